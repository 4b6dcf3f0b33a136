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
        var places: [Int] = []
        let shape: TextShape = TextShape(sql, isNormalized: true) { place in
            guard sql.tokens[place].isLiteral else { return nil }
            places.append(place)
            return TextShape.Mark(text: "$\(highest + places.count)")
        }
        (text, lifted) = (shape.key, places)
        hash = shape.key.utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }

    /// 16 hexadecimal digits.
    public var hexadecimal: String {
        let digits = String(hash, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}
