internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// Checks a dataset's WHERE. It runs in a loader, beside credentials and files, and epochs that it made are kept for
/// months. So it may depend on the row alone: no subquery, no clock, and only the functions listed here.
struct RowFilter {
    private static let nodes: Set = ["CONSTANT", "COMPARISON", "CONJUNCTION", "OPERATOR", "BETWEEN", "CASE", "CAST"]
    /// Without `/`, whose result for integers depends on the dialect.
    private static let operators: Set = [
        "+", "-", "*", "%", "||", "~~", "!~~", "~~*", "!~~*", "->>", "like_escape", "not_like_escape",
    ]
    private static let functions: Set = [
        "abs", "ceil", "floor", "round", "nullif", "least", "greatest", "lower", "upper", "length", "trim", "ltrim",
        "rtrim", "left", "right", "substr", "substring", "replace", "split_part", "starts_with", "date_part",
        "date_trunc",
    ]

    let columns: [ColumnDefinition]

    /// Throws `syntax`, `notSupported`, `undefinedColumn` and `typeMismatch`.
    func check(_ condition: String, _ connection: Connection) throws(LeibrixError) {
        // Parsed here without brackets and below within them, it can neither close one nor carry another clause.
        let rows = try connection.rows(
            "SELECT json_serialize_sql(\(sqlString("SELECT 1 WHERE " + condition)))::VARCHAR")
        let tree = try JSON.parse(rows.first?.first?.text ?? "")
        guard let statements = tree["statements"]?.array, statements.count == 1 else {
            throw LeibrixError(
                .syntax, "the row filter is not a condition: \(tree["error_message"]?.string ?? condition)",
                hint: "Write one such as region = 'eu' AND amount > 0.")
        }
        try walk(statements[0])
        let row = columns.map { "NULL::\($0.type) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")
        guard try connection.prepare("SELECT (\(condition)\n) FROM (SELECT \(row))").columns?.first?.type == .boolean
        else {
            throw LeibrixError(.typeMismatch, "the row filter is not of type boolean", hint: "Compare it with a value.")
        }
    }

    private func walk(_ node: JSON) throws(LeibrixError) {
        switch node["class"]?.string {
        case "COLUMN_REF": _ = try EpochKeys.column(node["column_names"]?.array?.first?.string ?? "", columns)
        case "FUNCTION":
            // In `x.lower()`, x is an argument that the tree shows as a schema.
            let name = node["function_name"]?.string?.lowercased() ?? ""
            let isPlain = ["", "main"].contains(node["schema"]?.string ?? "")
            guard isPlain, Self.operators.contains(name) || Self.functions.contains(name) else { throw refusal(name) }
        case let kind? where !Self.nodes.contains(kind): throw refusal("a " + kind.lowercased())
        default: break
        }
        for child in node.array ?? node.members?.map(\.value) ?? [] { try walk(child) }
    }

    private func refusal(_ what: String) -> LeibrixError {
        LeibrixError(
            .notSupported, "a dataset's row filter cannot use \(what)",
            hint: "It takes comparisons, LIKE, CASE, casts and \(Self.functions.sorted().joined(separator: ", ")). "
                + "For a moving window use the option retain.")
    }
}
