// A database's collations follow its tenant's record, and the names that its source's relations have here. Each process
// checks them against its own libraries. The engine has them as a macro, so a change ends every kept plan and result.
package import Base
internal import Catalog
package import Collations
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import Platform
internal import Synchronization
internal import TableEngine

package final class CollationState: Sendable {
    fileprivate struct Basis {
        var encoded: String?
        /// Under the source's names.
        var checked: DatabaseCollations?
        var catalogVersion: UInt64?
        var mirrors: [DatasetName: SourceRelation] = [:]
    }

    fileprivate let database: Database
    /// The sum of the versions from which `current` was made.
    fileprivate let version = Atomic<UInt64>(.max)
    fileprivate let basis = Lock<Basis>(Basis())
    fileprivate let published = Lock<DatabaseCollations?>(nil)

    private let isInColumns = Atomic<Bool>(false)

    init(_ database: Database) { self.database = database }

    /// False while no column has named a collation, so that DDL need not look at all tables.
    package var mayBeInColumns: Bool { isInColumns.load(ordering: .acquiring) }
    package func expectInColumns() { isInColumns.store(true, ordering: .releasing) }

    /// nil where only columns and clauses have collations.
    package var current: DatabaseCollations? { published.withLock { $0 } }
    /// The default of the database's own tables.
    package var ofTables: String { published.withLock { $0?.ofTables } ?? CollationName.bytes }
    /// What the source has, and whether this machine agrees.
    package var imported: DatabaseCollations? { basis.withLock { $0.checked } }
}

extension SQLServer {
    /// Before a statement is planned. It blocks briefly after a change.
    package func renewCollations() throws(LeibrixError) {
        let catalogVersion: UInt64 = tables?.catalogVersion ?? 0
        let version: UInt64 = principals.version &+ (datasets?.directoryVersion ?? 0) &+ catalogVersion
        guard collations.version.load(ordering: .acquiring) != version else { return }
        let failure: LeibrixError? = collations.basis.withLock { basis in
            do throws(LeibrixError) {
                let wanted: DatabaseCollations? = try wantedCollations(&basis, catalogVersion: catalogVersion)
                if wanted != collations.current {
                    let macro: String = wanted?.engineMacro ?? "DROP MACRO lbx_collations"
                    try collations.database.connect().makeDialectMacro(macro)
                    collations.published.withLock { $0 = wanted }
                }
                collations.version.store(version, ordering: .releasing)
                return nil
            } catch { return error }
        }
        if let failure { throw failure }
    }

    /// Tells the engine of the collations of columns that were not defined by a session of this server. Blocks.
    func announceCollations(of new: TableCatalog, after old: TableCatalog?, on connection: Connection)
        throws(LeibrixError)
    {
        for macro in new.collationMacros(after: old) {
            collations.expectInColumns()
            try connection.makeDialectMacro(macro)
        }
    }

    /// Stores them for the first database. Blocks.
    package func importCollations(_ source: SourceCollations) throws(LeibrixError) {
        let (name, encoded): (String, String) = (engine.background.tenant, source.encoded)
        if principals.tenant(name)?.sourceCollations != encoded {
            try principals.setSourceCollations(of: name, encoded)
        }
        try renewCollations()
    }

    private func wantedCollations(_ basis: inout CollationState.Basis, catalogVersion: UInt64) throws(LeibrixError)
        -> DatabaseCollations?
    {
        let record: TenantRecord? = principals.tenant(engine.background.tenant)
        guard configuration.database == SQLServerConfiguration.firstDatabase else {
            return record?.database(configuration.database)?.collation.map { DatabaseCollations(locale: $0) }
        }
        if let encoded = record?.sourceCollations, encoded != basis.encoded {
            let checked: DatabaseCollations = try checkedCollations(encoded)
            for warning in checked.warnings where basis.checked?.warnings.contains(warning) != true {
                Log.warning("collation.differs", .text("reason", warning))
            }
            basis = CollationState.Basis(encoded: encoded, checked: checked)
        }
        guard let checked = basis.checked else { return nil }
        if basis.catalogVersion != catalogVersion {
            (basis.catalogVersion, basis.mirrors) = (catalogVersion, mirrorOrigins(of: checked.catalog))
        }
        var origins: [DatasetName: SourceRelation] = basis.mirrors
        for dataset in datasets?.directory.all ?? [] where dataset.spec.source.first == checked.catalog {
            origins[dataset.spec.qualifiedName] = SourceRelation(dataset)
        }
        // A drop-in server's relations are collated from the moment in which they appear.
        let local: DatabaseCollations = checked.localized(origins, standsIn: record?.databaseAlias != nil)
        return local.isNeeded ? local : nil
    }

    private func checkedCollations(_ encoded: String) throws(LeibrixError) -> DatabaseCollations {
        guard let source = SourceCollations(encoded: encoded) else {
            throw LeibrixError(.internal, "the collations that this tenant has imported cannot be read")
        }
        let connection: Connection = try collations.database.connect()
        return try DatabaseCollations(source) { (sql) throws(LeibrixError) -> [String] in
            try connection.rows(sql).compactMap { $0.first?.asText }
        }
    }

    private func mirrorOrigins(of catalog: String?) -> [DatasetName: SourceRelation] {
        var origins: [DatasetName: SourceRelation] = [:]
        for table in tables?.catalog.tables ?? [] {
            guard let origin = table.mirror, origin.catalog == catalog else { continue }
            origins[DatasetName(schema: table.schema, name: table.name)] = SourceRelation(origin)
        }
        return origins
    }
}
