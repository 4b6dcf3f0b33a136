/// The shape of a statement: its text with blanks, comments, case and constants taken out.
///
/// Two statements that differ only in those have the same `text` and `hash`. The constants are lifted, in order, as if
/// they were parameters numbered after the statement's own.
public struct Fingerprint: Sendable, Hashable {
    public let text: String
    /// FNV-1a of `text`, 64 bits.
    public let hash: UInt64
    /// Tokens (their indexes in the `SQLText`) that were lifted.
    public let lifted: [Int]

    /// Linear in the text's length.
    public init(_ sql: SQLText) {
        let highest: Int = sql.tokens.reduce(0) { max($0, sql.parameterNumber($1) ?? 0) }
        var (places, bytes): ([Int], [UInt8]) = ([], [])
        bytes.reserveCapacity(sql.bytes.count + 8)
        for (place, token) in sql.tokens.dropLast().enumerated() {
            if Self.needsBlank(sql.token(at: place - 1).kind, token.kind) { bytes.append(0x20) }
            if token.isLiteral {
                places.append(place)
                bytes += "$\(highest + places.count)".utf8
            } else if token.kind == .word {
                for byte in sql.bytes[token.range] { bytes.append(SQLText.lower(byte)) }
            } else {
                bytes += sql.bytes[token.range]
            }
        }
        (text, lifted) = (String(decoding: bytes, as: UTF8.self), places)
        hash = bytes.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }

    /// 16 hexadecimal digits.
    public var hexadecimal: String {
        let digits = String(hash, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    private static func needsBlank(_ left: Token.Kind, _ right: Token.Kind) -> Bool {
        switch (left, right) {
        case (.end, _), (.leftParen, _), (_, .rightParen), (_, .comma), (.dot, _), (_, .dot): false
        case (_, .cast), (.cast, _), (.leftBracket, _), (_, .rightBracket), (_, .leftBracket), (_, .semicolon): false
        default: true
        }
    }
}
