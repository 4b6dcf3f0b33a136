// What a dataset in PostgreSQL's dialect keeps of PostgreSQL's types beyond what the scanner gives.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

extension PostgresColumn {
    /// A row of pg_type: the column's type behind its domains and arrays.
    struct Element {
        var oid: UInt32 = 0
        var name: String = ""
        /// Of pg_catalog, or the base type of an extension.
        var isBuiltIn: Bool = false
        /// The scanner takes its values apart, and drops a geometry's SRID.
        var isGeometric: Bool = false
        var isComposite: Bool = false
    }

    /// Of an array, the type of its elements. nil where the scanner's is right.
    var keptType: DataType? {
        if isLoose || type == "money" { return .numeric }
        if type == "citext" || type.hasSuffix(".citext") { return .citext }
        return ["jsonb": .alias("jsonb", .varchar), "json": .json][type] ?? mirroredType
    }

    /// With `keep_types`: a mirror's type, where the scanner gives another.
    var mirroredType: DataType? {
        guard keepsTypes, element.name != "citext" else { return nil }
        return ImportedTypes.kept(name: element.name, isBuiltIn: element.isBuiltIn, isArray: isArray)
            ?? (element.isGeometric ? .varchar : nil)
    }

    /// Its text depends on the source's DateStyle.
    var isRangeOfTimes: Bool {
        mirroredType != nil && [.date, .timestamp, .timestampTZ].contains(DataType.rangeElements[element.name])
    }

    /// An item of the server's select list, where the scanner would lose something: a numeric's digits, for instance.
    func itemAtServer(hasISODates: Bool) -> String? {
        let (column, brackets) = (sqlIdentifier(name), isArray ? "[]" : "")
        if keptType == .numeric { return "\(column)::numeric\(brackets)::text\(brackets) AS \(column)" }
        if keepsTypes, element.isGeometric { return "\(column)::text\(brackets) AS \(column)" }
        guard isRangeOfTimes, !hasISODates else { return nil }
        return "CASE WHEN set_config('DateStyle', 'ISO', true) <> '' THEN \(column)::text END AS \(column)"
    }

    /// `kept` within the lists of what the scanner gives as `scanned`.
    func shape(of kept: DataType, scanned: DataType) -> DataType {
        // It gives a shape as a list, and a domain of an array as one text.
        !element.isGeometric && !isDomain ? scanned.withElements(kept) : isArray ? .list(kept) : kept
    }

    /// The cast to `kept` of what the scanner gives as `scanned`.
    func cast(to kept: DataType, from scanned: DataType) -> String {
        "CAST(\(sqlIdentifier(name)) AS \(shape(of: kept, scanned: scanned)))"
    }

    /// A warning, if the dataset has as text what is none at the source.
    func note(servedAs served: DataType) -> FileNote? {
        guard keepsTypes else { return nil }
        return ImportedTypes.lostName(element.name, oid: element.oid, isArray: isArray, stored: served).map {
            FileNote(.warning, "its column \(name) of type \($0) is loaded as text.", column: name)
        }
    }

    /// varchar(n) and char(n), as clients are told of them.
    var declared: ColumnDefinition.Declared? {
        let name = isArray ? nil : ["character varying": "varchar", "character": "bpchar"][type]
        return name.flatMap { PostgresType[$0] }.map { ColumnDefinition.Declared(oid: $0.oid, modifier: modifier) }
    }
}

extension SourceUse {
    /// Whether the column gets its `keptType`.
    func keepsType(of column: PostgresColumn) -> Bool {
        dialect == .postgres && column.keptType != nil && mayRead(column.name)
    }
}

extension DataType {
    /// Lists as deep as this one's, of another type.
    func withElements(_ type: DataType) -> DataType {
        if case .list(let inner) = self { .list(inner.withElements(type)) } else { type }
    }
}
