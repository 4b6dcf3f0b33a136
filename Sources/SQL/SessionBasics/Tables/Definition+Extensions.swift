internal import Base
package import Catalog
internal import Columnar
package import StreamHost

extension CheckConstraint {
    /// WITH CHECK OPTION, which takes no row that the view would not show. No constraint that anybody has made.
    package static func view(_ name: String, _ condition: String) -> CheckConstraint {
        CheckConstraint(id: TableID(1), name: name, sql: "(\(condition)) IS TRUE")
    }

    package var isOfView: Bool { id == TableID(1) }
}

extension CheckConstraint {
    /// What a row must be to be one of a partition's, or of a partitioned table's. No constraint that anybody has made.
    package static func partition(_ name: String, _ condition: String) -> CheckConstraint {
        CheckConstraint(id: TableID(0), name: name, sql: condition)
    }

    var isOfPartition: Bool { id == TableID(0) }
}

extension TableColumn {
    package var ifLimited: TableColumn? { modifier == nil || modifier == .anyLength ? nil : self }
}

/// schema.name with quotes where SQL needs them.
func sqlIdentifierIfNeeded(_ schema: String, _ name: String) -> String {
    (schema.isEmpty ? [name] : [schema, name]).map { sqlIdentifierIfNeeded($0) }.joined(separator: ".")
}

extension SequenceDefinition {
    /// The default of a serial column.
    package var nextValueSQL: String { nextValueSQL(in: schema) }

    package func nextValueSQL(in schema: String?) -> String { "nextval(\(sqlString(spelled(in: schema)))::regclass)" }
}

extension TableDefinition {
    /// Whether this stands for a source's columns, as INSERT and COPY see them.
    package var isSource: Bool { id == Self.sourceID }
    private static var sourceID: TableID { TableID(0) }

    package init(source: StreamObject) {
        let columns = source.columns.enumerated().map { place, field in
            var column = TableColumn(attributeNumber: Int16(place + 1), name: field.name, type: field.type)
            column.modifier = source.rules.lengths[field.name].map(TypeModifier.length)
            return column
        }
        self.init(id: Self.sourceID, schema: "public", name: source.name, columns: columns, owner: source.owner)
    }
}

extension TableDefinition {
    /// With its schema, as a statement names it.
    package var quotedName: String { "\(sqlIdentifier(schema)).\(sqlIdentifier(name))" }
}

extension ViewDefinition {
    package var quotedName: String { "\(sqlIdentifier(schema)).\(sqlIdentifier(name))" }
}
