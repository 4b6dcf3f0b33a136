internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// Checks a dataset's WHERE, or one of its checks. It runs in a loader, beside credentials and files, and epochs that it made are kept for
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
    /// What errors call the condition.
    var subject: String = "row filter"

    /// Throws `syntax`, `notSupported`, `undefinedColumn` and `typeMismatch`.
    func check(_ condition: String, _ connection: Connection) throws(LeibrixError) {
        // Parsed here without brackets and below within them, it can neither close one nor carry another clause.
        let rows = try connection.rows(
            "SELECT json_serialize_sql(\(sqlString("SELECT 1 WHERE " + condition)))::VARCHAR")
        let tree = try JSON.parse(rows.first?.first?.text ?? "")
        guard let statements = tree["statements"]?.array, statements.count == 1 else {
            throw LeibrixError(
                .syntax, "the \(subject) is not a condition: \(tree["error_message"]?.string ?? condition)",
                hint: "Write one such as region = 'eu' AND amount > 0.")
        }
        try walk(statements[0])
        let row = columns.map { "NULL::\($0.type) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")
        guard try connection.prepare("SELECT (\(condition)\n) FROM (SELECT \(row))").columns?.first?.type == .boolean
        else {
            throw LeibrixError(.typeMismatch, "the \(subject) is not of type boolean", hint: "Compare it with a value.")
        }
    }

    /// Checks a condition, and returns those operands of its AND that read only columns with these folded names.
    func conjuncts(of condition: String, on names: Set<String>, _ connection: Connection) throws(LeibrixError)
        -> [String]
    {
        try check(condition, connection)
        let subset: RowFilter = RowFilter(columns: columns.filter { names.contains($0.foldedName) })
        guard let tree = try Self.tree(condition, connection) else { return [] }
        if (try? subset.walk(tree)) != nil { return [condition] }
        guard tree["type"]?.string == "CONJUNCTION_AND" else { return [] }
        let operands: [JSON] = (tree["children"]?.array ?? []).filter { (try? subset.walk($0)) != nil }
        // Printing a tree can change the types of constants, so the text is cut at each AND. One in a string, in
        // brackets or of BETWEEN leaves no whole condition before it. A piece counts if it parses to an operand.
        let (text, word): ([UInt8], [UInt8]) = (Array(condition.utf8), Array("and".utf8))
        var (found, start): ([String], Int) = ([], 0)
        for end in text.map({ $0 | 0x20 }).ranges(of: word).map(\.lowerBound) + [text.count] {
            let neighbours: [UInt8] = [end - 1, end + word.count].filter(text.indices.contains).map { text[$0] }
            guard end == text.count || neighbours.allSatisfy(" \t\r\n()'\"".utf8.contains) else { continue }
            let piece: String = String(decoding: text[start..<end], as: UTF8.self)
            guard let parsed = try Self.tree(piece, connection) else { continue }
            let parts: [JSON] = parsed["type"]?.string == "CONJUNCTION_AND" ? parsed["children"]?.array ?? [] : [parsed]
            if parts.allSatisfy(operands.contains) { found.append(piece) }
            start = end + word.count
        }
        return found
    }

    /// The folded names of the columns that a condition reads.
    static func names(readBy condition: String, _ connection: Connection) throws(LeibrixError) -> Set<String> {
        func names(in node: JSON) -> [String] {
            if node["class"]?.string == "COLUMN_REF" { return [node["column_names"]?.array?.first?.string ?? ""] }
            return (node.array ?? node.members?.map(\.value) ?? []).flatMap { names(in: $0) }
        }
        return Set(names(in: try tree(condition, connection) ?? .null).map(ColumnDefinition.folded))
    }

    /// The syntax tree without positions; nil for a text that is no condition.
    private static func tree(_ condition: String, _ connection: Connection) throws(LeibrixError) -> JSON? {
        let serialized: String = "json_serialize_sql(\(sqlString("SELECT 1 WHERE " + condition)))::VARCHAR"
        let rows: [[Value]] = try connection.rows(
            #"SELECT regexp_replace(\#(serialized), ',"query_location":\d+', '', 'g')"#)
        return try JSON.parse(rows.first?.first?.text ?? "")["statements"]?.array?.first?["node"]?["where_clause"]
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
            .notSupported, "a dataset's \(subject) cannot use \(what)",
            hint: "It takes comparisons, LIKE, CASE, casts and \(Self.functions.sorted().joined(separator: ", ")). "
                + "For a moving window use the option retain.")
    }
}
