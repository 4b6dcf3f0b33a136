public import Base
public import Catalog
public import ControlStore
public import DatasetEngine
public import DuckDBKit

/// What `DatasetStatement` asks of the engine, for one tenant. Datasets go by their keys (`DatasetName`).
public protocol DatasetDefinitions: DatasetAdministration {
    func definition(of name: String) -> DatasetSpec?
    /// Without its secrets.
    func catalog(_ name: String) -> CatalogSpec?
    func catalogWithSecrets(_ name: String) -> CatalogSpec?
    func tables(of catalog: String, in namespace: [String]) async throws(LeibrixError) -> [[String]]
    /// Those that columns of the catalog's tables have.
    func enums(of catalog: String) async throws(LeibrixError) -> [SourceEnum]
    /// The columns that the source looks rows up by, for each path of a table.
    func sourceIndexes(of catalog: String) async throws(LeibrixError) -> [[String]: [String]]
    func setSourceIndexes(_ columns: [String], of dataset: String) async throws(LeibrixError)
    func alterCatalog(_ name: String, options: [SpecOption], replacesAll: Bool) async throws(LeibrixError)
    /// Creates it, and picks the epochs of a large table unless the options do.
    func importDataset(_ name: String, source: [String], options: [SpecOption], dependsOnRowsOnly: Bool)
        async throws(LeibrixError)
    func replaceDataset(_ name: String, source: [String], options: [SpecOption]) async throws(LeibrixError)
    func renameDataset(_ name: String, to new: String) async throws(LeibrixError)
    func comment(on name: String, column: String?, text: String?) async throws(LeibrixError)
    func createIndex(_ name: String, on dataset: String, column: String) async throws(LeibrixError)
    func dropIndex(_ name: String, of dataset: String) async throws(LeibrixError)
    func addConstraint(_ constraint: DatasetConstraint, to dataset: String) async throws(LeibrixError)
    func dropConstraint(_ name: String, of dataset: String) async throws(LeibrixError)
    func addCheck(_ check: DatasetCheck, to dataset: String) async throws(LeibrixError)
    func dropCheck(_ name: String, of dataset: String) async throws(LeibrixError)
    /// The dataset without rows; nil while its columns are not known.
    func emptyRelation(of name: String) throws(LeibrixError) -> RelationChange?
    /// Takes over records that are in the store already. Blocks.
    func follow(_ writes: [ControlWrite])
    /// For leibrix.imports. `source` begins with the catalog's name.
    func noteFailedImport(of source: [String], as name: DatasetName, _ error: LeibrixError)
}
