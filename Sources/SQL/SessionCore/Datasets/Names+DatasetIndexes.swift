// Indexes of datasets share each schema's names with relations, but are stored with their datasets, not in the tables'
// catalog. So each side checks the other's names.
package import Base
package import Catalog
package import SQLSyntax

extension Names {
    private var indexedDatasets: [DatasetSpec] { context.datasets?.directory.indexed ?? [] }

    package func datasetIndexNames(in schema: String) -> Set<String> {
        Set(indexedDatasets.filter { $0.qualifiedName.schema == schema }.flatMap(\.indexes.keys))
    }

    /// Whether a relation or an index of any kind has the name.
    package func isTaken(_ name: String, in schema: String) -> Bool {
        context.tableCatalog.lookup(schema: schema, exactly: name) != nil || isDataset(schema: schema, name: name)
            || datasetIndexNames(in: schema).contains(name)
            || streamInTheWay(schema, Identifier(name, position: 1)) != nil
    }

    /// The dataset that a name stands for, unless a relation of the tables' catalog comes first in the search path.
    package func unshadowedDataset(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> DatasetName? {
        try search(name) { isDataset(schema: $0, name: $1) ? DatasetName(schema: $0, name: $1) : nil }
    }

    /// The same for the dataset that has an index of this name.
    package func dataset(withIndex name: SQLSyntax.ObjectName) throws(LeibrixError) -> DatasetName? {
        try search(name) { schema, index in
            indexedDatasets.first { $0.qualifiedName.schema == schema && $0.indexes[index] != nil }?.qualifiedName
        }
    }

    private func search(_ name: SQLSyntax.ObjectName, _ find: (_ schema: String, _ name: String) -> DatasetName?)
        throws(LeibrixError) -> DatasetName?
    {
        let (written, last) = try split(name)
        for schema in written.map({ [$0] }) ?? context.searchSchemas + [TableCatalog.publicSchema] {
            if context.tableCatalog.lookup(schema: schema, name: last.name) != nil { return nil }
            if let found = find(schema, last.name) { return found }
        }
        return nil
    }

    /// Throws if a definition has given a table, view, sequence or index the name of a dataset's index.
    package func requireNoDatasetIndexNames(since before: TableCatalog) throws(LeibrixError) {
        for dataset in indexedDatasets {
            let schema = dataset.qualifiedName.schema
            for name in dataset.indexes.keys where context.tableCatalog.lookup(schema: schema, exactly: name) != nil {
                guard before.lookup(schema: schema, exactly: name) == nil else { continue }
                throw LeibrixError(
                    .duplicateRelation, "relation \"\(name)\" already exists",
                    detail: "It is an index of dataset \(dataset.qualifiedName).", hint: "Choose another name.")
            }
        }
    }

    /// Throws unless the indexes of a dataset can move with it to another schema.
    package func requireFreeIndexNames(of dataset: DatasetName, in schema: String) throws(LeibrixError) {
        guard schema != dataset.schema, let spec = indexedDatasets.first(where: { $0.name == dataset.key }),
            let name = spec.indexes.keys.sorted().first(where: { isTaken($0, in: schema) })
        else { return }
        throw LeibrixError(
            .duplicateRelation, "relation \"\(name)\" already exists in schema \"\(schema)\"",
            hint: "Drop the dataset's index of that name first.")
    }
}
