internal import Base
internal import Columnar
public import Doorway
internal import Visitors

/// The type of an enum lists all its labels, also those that only other customers' rows have.
public enum EnumResults {
    /// The statement with its enums as text; nil if its result has none. The cast comes last, so that the statement
    /// still compares and sorts them in the order of their labels.
    public static func asText(_ sql: String, columns: [ResultColumn]) -> String? {
        guard columns.contains(where: { $0.type.hasEnum }) else { return nil }
        let names: [String] = columns.indices.map { sqlIdentifier("#\($0)") }
        let items: [String] = zip(names, columns).map { name, column in
            (column.type.hasEnum ? "CAST(\(name) AS text)" : name) + " AS " + sqlIdentifier(column.name)
        }
        return "SELECT \(items.joined(separator: ", ")) FROM (\(sql)) AS \"#result\" (\(names.joined(separator: ", ")))"
    }
}
