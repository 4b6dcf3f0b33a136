package import Catalog

/// A column as a stored query knows it.
package struct BoundColumn: Sendable, Hashable {
    package let name: String
    package let id: String

    package init(name: String, id: String) { (self.name, self.id) = (name, id) }
}

/// A dataset or a mirror at one moment.
package struct RelationColumns: Sendable, Hashable {
    package let relation: DatasetName
    /// Differs from that of an earlier relation with the same name.
    package let id: Int64
    /// In their order. Empty where only the source knows them.
    package let columns: [BoundColumn]
    /// nil for a mirror.
    package let lineage: ColumnLineage?

    package init(dataset: DatasetName, id: Int64, names: [String], _ lineage: ColumnLineage) {
        (relation, self.id, self.lineage) = (dataset, id, lineage)
        columns = names.map { BoundColumn(name: $0, id: lineage.id(of: $0)) }
    }

    /// `names` are its columns where they are known better than the record knows them.
    package init(_ record: DatasetRecord, names: [String]? = nil) {
        self.init(
            dataset: record.spec.qualifiedName, id: record.boundID, names: names ?? record.columns.map(\.name),
            record.lineage)
    }

    /// A mirror's columns have their attribute numbers as ids, unless `columnID` gives others.
    package init(mirror table: TableDefinition, columnID: (TableColumn) -> String = { String($0.attributeNumber) }) {
        relation = DatasetName(schema: table.schema, name: table.name)
        (id, lineage) = (Int64(table.id.rawValue), nil)
        columns = table.columns.map { BoundColumn(name: $0.name, id: columnID($0)) }
    }

    /// What a query of a release before 0.9 was written for.
    var firstColumns: [BoundColumn] {
        lineage?.firstNames?.map { BoundColumn(name: $0, id: ColumnLineage.firstID(of: $0)) } ?? columns
    }

    /// The column as it is now; nil if it has gone. A relation that was dropped and created again takes the old one's
    /// place with the columns that it began with.
    func current(_ column: BoundColumn, boundTo relationID: Int64) -> BoundColumn? {
        guard let lineage else {
            return columns.first { relationID == id ? $0.id == column.id : $0.name == column.name }
        }
        let wanted: String = relationID == id ? column.id : ColumnLineage.firstID(of: column.name)
        guard columns.isEmpty else { return columns.first { $0.id == wanted } }
        return lineage.name(of: wanted).map { BoundColumn(name: $0, id: wanted) }
    }
}

extension DatasetName {
    /// As the engine compares names.
    package var folded: DatasetName {
        let schema: String = ColumnDefinition.folded(schema)
        return DatasetName(
            schema: schema == "main" ? TableCatalog.publicSchema : schema, name: ColumnDefinition.folded(name))
    }
}
