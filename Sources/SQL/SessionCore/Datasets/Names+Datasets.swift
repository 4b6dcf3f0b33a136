package import Base
package import Catalog
package import SQLSyntax

extension Names {
    package var datasets: [DatasetName] { (context.datasets?.datasetNames ?? []).map { DatasetName(key: $0) } }

    package func isDataset(schema: String, name: String) -> Bool {
        context.datasetDirectory.dataset(schema: schema, name: name)?.spec.name
            == DatasetName(schema: schema, name: name).key
    }

    /// The dataset that a name stands for. As in queries, public is searched last if the path does not have it.
    package func dataset(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> DatasetName? {
        let (written, last) = try split(name)
        let schemas = written.map { [$0] } ?? context.searchSchemas + [TableCatalog.publicSchema]
        return schemas.first { isDataset(schema: $0, name: last.name) }.map { DatasetName(schema: $0, name: last.name) }
    }

    package func requireDataset(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> DatasetName {
        if let found = try dataset(name) { return found }
        let hint = suggestion(for: name.text, among: datasets.map(\.description), what: "datasets")
        throw LeibrixError(
            .undefinedDataset, "dataset \"\(name.text)\" does not exist", hint: hint ?? "CREATE DATASET makes one.",
            position: name.position)
    }

    /// What CREATE DATASET means by a name. Without a schema it has always been public, whatever the search path.
    package func createdDataset(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> DatasetName {
        let dataset = DatasetName(schema: try split(name).schema ?? TableCatalog.publicSchema, name: name.last.name)
        if !isDataset(schema: dataset.schema, name: dataset.name) { try requireFree(dataset, at: name.position) }
        return dataset
    }

    /// Throws unless a dataset can have this name. The engine does not tell names apart by their case.
    package func requireFree(_ dataset: DatasetName, at position: Int) throws(LeibrixError) {
        try dataset.check()
        guard !dataset.schema.hasPrefix("pg_temp") else {
            throw LeibrixError(
                .notSupported, "a dataset cannot be temporary", hint: "Name another schema.", position: position)
        }
        _ = try newName(
            SQLSyntax.ObjectName([dataset.schema, dataset.name].map { Identifier($0, position: position) }))
        let folded = TableCatalog.folded(dataset.key)
        guard context.tableCatalog.lookup(schema: dataset.schema, engineName: dataset.name) == nil,
            !datasetIndexNames(in: dataset.schema).contains(dataset.name),
            context.datasets?.datasetNames.contains(where: { TableCatalog.folded($0) == folded }) != true
        else {
            let other: DatasetName? = datasets.first { $0 != dataset && TableCatalog.folded($0.key) == folded }
            let hint: String? = other.map { "Choose a name that differs from \"\($0)\" in more than its case." }
            throw LeibrixError(
                .duplicateRelation, "relation \"\(dataset)\" already exists", hint: hint ?? "Choose another name.",
                position: position)
        }
    }

    /// The error for a query that names a catalog's table as if it were a relation.
    func catalogIsNoSchema(_ name: String, at position: Int?) -> LeibrixError? {
        guard context.datasets?.catalogNames.contains(name) == true, !context.tableCatalog.hasSchema(name) else {
            return nil
        }
        return LeibrixError(
            .undefinedRelation, "the tables of catalog \"\(name)\" are queried through datasets",
            hint: "IMPORT DATASETS FROM \(name) creates one for each table, CREATE DATASET for one.", position: position
        )
    }
}
