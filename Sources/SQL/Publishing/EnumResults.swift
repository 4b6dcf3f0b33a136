internal import Base
internal import Columnar
public import Doorway

/// The type of an enum lists all its labels, also those that only other customers' rows have.
public enum EnumResults {
    /// The statement with its enums as text; nil if its result has none. The cast comes last, so that the statement
    /// still compares and sorts them in the order of their labels.
    public static func asText(_ sql: String, columns: [ResultColumn]) -> String? {
        guard columns.contains(where: { hasEnum($0.type) }) else { return nil }
        let names: [String] = columns.indices.map { sqlIdentifier("#\($0)") }
        let items: [String] = zip(names, columns).map { name, column in
            (hasEnum(column.type) ? "CAST(\(name) AS text)" : name) + " AS " + sqlIdentifier(column.name)
        }
        return "SELECT \(items.joined(separator: ", ")) FROM (\(sql)) AS \"#result\" (\(names.joined(separator: ", ")))"
    }

    private static func hasEnum(_ type: DataType) -> Bool {
        switch type {
        case .enumeration: true
        case .list(let inner), .array(let inner, _), .alias(_, let inner): hasEnum(inner)
        case .structure(let fields), .union(let fields): fields.contains { hasEnum($0.type) }
        case .map(let key, let value): hasEnum(key) || hasEnum(value)
        default: false
        }
    }
}
