package import Base
package import Catalog

/// The engine that keeps a tenant's mirrors. `check` throws once the statement is cancelled.
package protocol MirrorAdministration: Sendable {
    /// Returns notices.
    func create(
        schema: String, name: String, owner: String, source: [String], options: [SpecOption],
        check: @escaping @Sendable () throws(LeibrixError) -> Void
    ) async throws(LeibrixError) -> [LeibrixError]
    /// Throws where the source is not set up for mirrors, with what to change there.
    func importableTables(
        of catalog: String, options: [SpecOption], check: @escaping @Sendable () throws(LeibrixError) -> Void
    ) async throws(LeibrixError) -> [(path: [String], isImplied: Bool, isView: Bool, mirror: DatasetName?)]
    /// From one snapshot. Returns, for each, why it could not be created.
    func create(
        _ mirrors: [(table: [String], dataset: DatasetName)], from catalog: String, owner: String,
        options: [SpecOption], sourceIndexes: [[String]: [String]],
        check: @escaping @Sendable () throws(LeibrixError) -> Void
    ) async throws(LeibrixError) -> [LeibrixError?]
    func sourceTables(of catalog: String, check: @escaping @Sendable () throws(LeibrixError) -> Void)
        async throws(LeibrixError) -> [ListedTable]
    /// For questions about a PostgreSQL source's catalog.
    func querySource<Answer: Sendable>(
        of catalog: String, check: @escaping @Sendable () throws(LeibrixError) -> Void,
        _ body: @escaping @Sendable (SourceQuery) throws(LeibrixError) -> Answer
    ) async throws(LeibrixError) -> Answer
    /// Views and functions, over mirrors or datasets. They follow their source from then on.
    func importDefinitions(_ request: DefinitionRequest, check: @escaping @Sendable () throws(LeibrixError) -> Void)
        async throws(LeibrixError) -> DefinitionReport
    func checkImport(_ options: [SpecOption], isLimited: Bool) throws(LeibrixError)
    /// After an import: begins or ends following its schema, if its options say so.
    func follow(
        _ source: [String], into schema: String?, except: [[String]], owner: String, options: [SpecOption],
        check: @escaping @Sendable () throws(LeibrixError) -> Void
    ) async throws(LeibrixError)
    /// Why the mirror does not follow its source; nil while it does, or is paused.
    func outage(of table: TableDefinition) -> String?
    /// A catalog whose new tables are imported in this role's name.
    func followedCatalog(ownedBy role: String) -> String?
    func refresh(_ table: TableDefinition, check: @escaping @Sendable () throws(LeibrixError) -> Void)
        async throws(LeibrixError)
    /// Returns a notice with the result. Throws where the rows differ and are not repaired.
    func verify(_ table: TableDefinition, repairs: Bool, check: @escaping @Sendable () throws(LeibrixError) -> Void)
        async throws(LeibrixError) -> LeibrixError
    func set(
        _ options: [SpecOption], of table: TableDefinition, check: @escaping @Sendable () throws(LeibrixError) -> Void)
        async throws(LeibrixError)
    /// Returns notices.
    func setPaused(_ isPaused: Bool, _ table: TableDefinition) async throws(LeibrixError) -> [LeibrixError]
    /// Before a catalog is dropped. Throws while it has mirrors. Returns a notice if a slot is left.
    func release(catalog: String) async throws(LeibrixError) -> LeibrixError?
    /// Whether `release` would have anything to give up, such as a replication slot.
    func follows(catalog: String) -> Bool
}
