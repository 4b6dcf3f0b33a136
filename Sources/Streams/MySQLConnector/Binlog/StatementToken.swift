/// A word, a quoted name or a mark of MySQL's SQL. Comments are left out, except those that the server executes.
struct StatementToken {
    /// As written, without quotes. Empty for a string.
    var text: String
    /// In lower case; empty where it is quoted.
    var word: String

    /// With `hasBackslashNames`, double quotes enclose names, in which a backslash escapes nothing.
    static func all(in statement: ArraySlice<UInt8>, hasBackslashNames: Bool = false) -> [StatementToken] {
        var (rest, tokens) = (statement, [StatementToken]())
        while let byte = rest.first {
            if rest.starts(with: "/*!".utf8) || rest.starts(with: "/*M!".utf8) {
                rest = rest.drop { $0 != UInt8(ascii: "!") }.dropFirst().drop { (48...57).contains($0) }
            } else if rest.starts(with: "/*".utf8) {
                rest = rest.dropFirst(2)
                while !rest.isEmpty, !rest.starts(with: "*/".utf8) { rest = rest.dropFirst() }
            } else if rest.starts(with: "*/".utf8) {
                rest = rest.dropFirst(2)
            } else if byte == UInt8(ascii: "#") || rest.starts(with: "--".utf8) && rest.dropFirst(2).first ?? 0 <= 32 {
                rest = rest.drop { $0 != 10 }
            } else if byte <= 32 {
                rest = rest.dropFirst()
            } else if "`\"'".utf8.contains(byte) {
                let isName = byte == UInt8(ascii: "`") || byte == UInt8(ascii: "\"") && hasBackslashNames
                let text = quoted(&rest, hasEscapes: !isName)
                tokens.append(StatementToken(text: byte == UInt8(ascii: "'") ? "" : text, word: ""))
            } else {
                let count = max(1, rest.prefix(while: isWordPart).count)
                let text = String(decoding: rest.prefix(count), as: UTF8.self)
                tokens.append(StatementToken(text: text, word: text.lowercased()))
                rest = rest.dropFirst(count)
            }
        }
        return tokens
    }

    private static func isWordPart(_ byte: UInt8) -> Bool {
        byte >= 128 || (48...57).contains(byte) || (97...122).contains(byte | 32) || "_$".utf8.contains(byte)
    }

    private static func quoted(_ rest: inout ArraySlice<UInt8>, hasEscapes: Bool) -> String {
        let quote = rest.removeFirst()
        var bytes: [UInt8] = []
        while let byte = rest.popFirst() {
            let escapes = byte == quote ? rest.first == quote : byte == UInt8(ascii: "\\") && hasEscapes
            if byte == quote, !escapes { break }
            bytes.append(escapes ? rest.popFirst() ?? byte : byte)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
