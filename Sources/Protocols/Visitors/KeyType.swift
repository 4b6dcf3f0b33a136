public import Columnar

/// The types of column that can be locked: those in which a token's value names exactly one value. Floats would round
/// it to a neighbour's, and an instant would move with the time zone that the visitor chooses.
public enum KeyType: String, Sendable {
    case number, text, uuid, boolean, date

    /// nil for any other type.
    public init?(_ type: DataType) {
        switch type {
        case .tinyInt, .smallInt, .integer, .bigInt, .hugeInt, .unsignedTinyInt, .unsignedSmallInt, .unsignedInteger,
            .unsignedBigInt, .unsignedHugeInt, .decimal, .alias("open_numeric", _):
            self = .number
        case .varchar, .enumeration: self = .text
        case .uuid: self = .uuid
        case .boolean: self = .boolean
        case .date: self = .date
        case .alias("JSON", _), .alias("jsonb", _): return nil
        case .alias(_, let base): self.init(base)
        default: return nil
        }
    }
}
