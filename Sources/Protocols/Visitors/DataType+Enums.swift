public import Columnar

extension DataType {
    /// Also inside a list, a struct or a map.
    public var hasEnum: Bool {
        switch self {
        case .enumeration: true
        case .list(let inner), .array(let inner, _), .alias(_, let inner): inner.hasEnum
        case .structure(let fields), .union(let fields): fields.contains { $0.type.hasEnum }
        case .map(let key, let value): key.hasEnum || value.hasEnum
        default: false
        }
    }

    public var withEnumsAsText: DataType {
        guard hasEnum else { return self }
        return switch self {
        case .list(let inner), .array(let inner, _): .list(inner.withEnumsAsText)
        case .alias(_, let inner): inner.withEnumsAsText
        case .structure(let fields): .structure(fields.map { Field($0.name, $0.type.withEnumsAsText) })
        case .union(let fields): .union(fields.map { Field($0.name, $0.type.withEnumsAsText) })
        case .map(let key, let value): .map(key: key.withEnumsAsText, value: value.withEnumsAsText)
        default: .varchar
        }
    }
}
