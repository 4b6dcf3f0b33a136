internal import SQLSyntax

/// JDBC and ADBC programs write parameters as `?`. Behind an operand that is jsonb's operator, and stays.
enum Placeholders {
    private static let beforeOperand: Set<String> = [
        "select", "distinct", "where", "having", "on", "and", "or", "not", "between", "like", "ilike", "escape", "case",
        "when", "then", "else", "limit", "offset", "by", "from", "for", "zone", "returning",
    ]

    /// The text with `$1`, `$2` … for each `?` that stands for a value.
    static func numbered(_ sql: String) -> String {
        guard sql.utf8.contains(UInt8(ascii: "?")), let text = try? SQLText(sql),
            !text.tokens.contains(where: { $0.kind == .parameter })
        else { return sql }
        var (out, copied, count, expectsOperand) = ([UInt8](), 0, 0, false)
        for token in text.tokens {
            guard token.kind == .symbol else {
                expectsOperand =
                    [.leftParen, .leftBracket, .comma].contains(token.kind)
                    || (token.kind == .word && beforeOperand.contains(text.name(token) ?? ""))
                continue
            }
            for offset in token.range {
                let isParameter =
                    expectsOperand && text.bytes[offset] == UInt8(ascii: "?")
                    && text.bytes[offset - 1] != UInt8(ascii: "@")
                expectsOperand = !isParameter
                guard isParameter else { continue }
                count += 1
                out += text.bytes[copied..<offset]
                out += " $\(count) ".utf8
                copied = offset + 1
            }
        }
        return String(decoding: out + text.bytes[copied...], as: UTF8.self)
    }
}
