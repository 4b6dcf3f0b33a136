// What a dataset in PostgreSQL's dialect keeps of PostgreSQL's types beyond what the scanner gives.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

extension PostgresColumn {
    /// Of an array, the type of its elements. nil where the scanner's is right.
    var keptType: DataType? {
        if isLoose || type == "money" { return .numeric }
        if type == "citext" || type.hasSuffix(".citext") { return .citext }
        return ["jsonb": .alias("jsonb", .varchar), "json": .json][type]
    }

    /// An item of the server's select list that gives a numeric or money with all its digits.
    var digitsAtServer: String? {
        let (column, brackets) = (sqlIdentifier(name), isArray ? "[]" : "")
        return keptType == .numeric ? "\(column)::numeric\(brackets)::text\(brackets) AS \(column)" : nil
    }

    /// varchar(n) and char(n), as clients are told of them.
    var declared: ColumnDefinition.Declared? {
        let name = isArray ? nil : ["character varying": "varchar", "character": "bpchar"][type]
        return name.flatMap { PostgresType[$0] }.map { ColumnDefinition.Declared(oid: $0.oid, modifier: modifier) }
    }
}

extension DataType {
    /// Lists as deep as this one's, of another type.
    func withElements(_ type: DataType) -> DataType {
        if case .list(let inner) = self { .list(inner.withElements(type)) } else { type }
    }
}
