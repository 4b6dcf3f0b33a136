package import Base
package import Catalog
internal import Platform
package import TableEngine

/// Keeps a tenant's mirrors current, with one worker per catalog.
package final class MirrorEngine: Sendable {
    /// Looks a catalog up, and checks that the tenant may reach it. Called again after every failure.
    package typealias MakeSource =
        @Sendable (_ catalog: String, @escaping CancellationCheck) throws(LeibrixError) -> any ChangeSource

    final class Server: Sendable {
        let statements = Lock<(any MirrorStatements)?>(nil)
    }

    struct Configuration {
        let tables: TableEngine
        let makeSource: MakeSource
        let readers: any MirrorReaders
        let server = Server()
    }

    private let configuration: Configuration
    /// nil after `close`.
    private let workers = Lock<[String: CatalogWorker]?>([:])
    /// Why no source is contacted; nil where mirrors run.
    let suspension = Lock<LeibrixError?>(nil)
    var tables: TableEngine { configuration.tables }

    package init(_ tables: TableEngine, readers: any MirrorReaders, makeSource: @escaping MakeSource) {
        configuration = Configuration(tables: tables, makeSource: makeSource, readers: readers)
    }

    /// Before `start`.
    package func runStatements(by statements: any MirrorStatements) {
        configuration.server.statements.withLock { $0 = statements }
    }

    package func followedCatalog(ownedBy role: String) -> String? {
        SchemaFollowing.all(in: tables).first { $0.schemas.contains { $0.owner == role } }?.catalog
    }

    /// Whether a mirror of the catalog was created with `keep_definitions`.
    package func keepsDefinitions(of catalog: String) -> Bool {
        MirroredTable.all(in: tables.catalog).contains { $0.origin.catalog == catalog && $0.source.keepsDefinitions }
    }

    /// Before `start`, where the replication slots may be another server's. Statements on mirrors throw `reason`.
    package func suspend(_ reason: LeibrixError) { suspension.withLock { $0 = reason } }

    package func start() { for catalog in followedCatalogs { _ = try? worker(catalog) } }

    /// The catalogs whose rows or definitions it follows.
    package var followedCatalogs: Set<String> {
        let mirrored = SlotMark.all(in: tables).map(\.catalog) + tables.catalog.tables.compactMap(\.mirror?.catalog)
        let imported: [String] = tables.catalog.importOrigins.filter { $0.base == .datasets }.map(\.catalog)
        return Set(mirrored + imported + SchemaFollowing.all(in: tables).map(\.catalog))
    }

    /// Before the table engine closes. Blocks.
    package func close() { for worker in (workers.withLock { $0.take() } ?? [:]).values { worker.stop() } }

    /// Returns notices when the snapshot is committed. `source` starts with the catalog's name.
    package func create(
        schema: String, name: String, owner: String, source: [String], options: [SpecOption],
        check: @escaping CancellationCheck
    ) async throws(LeibrixError) -> [LeibrixError] {
        guard (2...3).contains(source.count) else {
            throw LeibrixError(
                .undefinedSourceTable, "\"\(source.joined(separator: "."))\" names no table of a catalog",
                hint: "Write catalog.schema.table.")
        }
        let options = try MirrorOptions(options, isNew: true)
        let empty = emptyTable(DatasetName(schema: schema, name: name), owner: owner)
        return try await runTask(of: source[0], check: check) {
            try $0.create(empty, from: Array(source[1...]), options)
        }
    }

    /// A table without columns, with its name, owner and default privileges.
    func emptyTable(_ name: DatasetName, owner: String) -> TableDefinition {
        TableDefinition(
            id: tables.makeID(), schema: name.schema, name: name.name, columns: [], owner: owner,
            privileges: tables.catalog.defaultGrants(.relation, in: name.schema, of: owner))
    }

    /// For a catalog that may not exist.
    func runTask<T: Sendable>(
        of catalog: String, check: @escaping CancellationCheck, _ body: @escaping @Sendable (Replication) throws -> T
    ) async throws(LeibrixError) -> T {
        do throws(LeibrixError) { return try await worker(catalog).runTask(check: check, body) } catch {
            if error.code == .undefinedCatalog { retire(catalog) }
            throw error
        }
    }

    /// Takes a new snapshot, which also restarts a stopped mirror.
    package func refresh(_ table: TableDefinition, check: @escaping CancellationCheck) async throws(LeibrixError) {
        guard let origin = table.mirror else { return }
        try await worker(origin.catalog).runTask(check: check) {
            _ = try $0.snapshot(SnapshotRequest(ids: [table.id], requested: table.id))
        }
    }

    /// Returns a notice with the result. Throws `validationFailed` where the rows differ and are not repaired.
    package func verify(_ table: TableDefinition, repairs: Bool, check: @escaping CancellationCheck)
        async throws(LeibrixError) -> LeibrixError
    {
        try await worker(table.mirror?.catalog ?? "").runTask(check: check) {
            try $0.verifyOnRequest(table.id, repairs: repairs)
        }
    }

    package func set(_ options: [SpecOption], of table: TableDefinition, check: @escaping CancellationCheck)
        async throws(LeibrixError)
    {
        let options = try MirrorOptions(options, isNew: false, isAlteration: true)
        try await worker(table.mirror?.catalog ?? "").runTask(check: check) { try $0.alter(table.id, options) }
    }

    /// Applies to all running mirrors of the table's catalog, since they share one position. A notice names the others.
    package func setPaused(_ isPaused: Bool, _ table: TableDefinition) async throws(LeibrixError) -> [LeibrixError] {
        guard let origin = table.mirror, origin.failure == nil else {
            throw LeibrixError(
                .objectInUse, "mirror \"\(table.name)\" is stopped", hint: "REFRESH MIRROR restarts it.",
                sqlState: "55000")
        }
        try await worker(origin.catalog).setPaused(isPaused)
        let others = tables.catalog.tables.filter {
            $0.id != table.id && $0.mirror?.catalog == origin.catalog && $0.mirror?.failure == nil
        }
        if others.isEmpty { return [] }
        let names = others.map(\.name).sorted().joined(separator: ", ")
        return [LeibrixError(.objectInUse, "also \(isPaused ? "paused" : "resumed"), in the same catalog: \(names)")]
    }

    package func follows(catalog: String) -> Bool { workers.withLock { $0?[catalog] != nil } }

    /// Before a catalog is dropped: the last chance to drop its slots. A source that is gone does not prevent it.
    package func release(catalog: String) async throws(LeibrixError) -> LeibrixError? {
        if let mirror = tables.catalog.tables.first(where: { $0.mirror?.catalog == catalog }) {
            throw LeibrixError(
                .objectInUse, "mirror \"\(mirror.name)\" depends on catalog \"\(catalog)\"", hint: "DROP MIRROR first.",
                sqlState: "2BP01")
        }
        guard let worker = workers.withLock({ $0?[catalog] }) else { return nil }
        try await worker.forgetSchemas()
        try? await worker.runTask { replication in
            try replication.shared.log.hold(check: replication.check) { try replication.dropUnusedSlots() }
        }
        // With datasets the catalog stays, and the views over them go on following it.
        let server: (any MirrorStatements)? = configuration.server.statements.withLock { $0 }
        if server?.datasets(of: catalog).isEmpty != false { retire(catalog) }
        let left = SlotMark.all(in: tables).filter { $0.catalog == catalog }
        try await worker.forget(left)
        if left.isEmpty { return nil }
        for mark in left { Log.warning("mirrors.slot_left", .text("catalog", catalog), .text("slot", mark.slot)) }
        let statements = left.map {
            "SELECT pg_drop_replication_slot('\($0.slot)'); DROP PUBLICATION IF EXISTS \($0.slot);"
        }
        return LeibrixError(
            .sourceUnavailable, "a replication slot could not be dropped, and retains the source's log",
            hint: "Run there: " + statements.joined(separator: " "))
    }

    private func retire(_ catalog: String) { workers.withLock { $0?.removeValue(forKey: catalog) }?.retire() }

    func worker(_ catalog: String) throws(LeibrixError) -> CatalogWorker {
        if let reason = suspension.withLock({ $0 }) { throw reason }
        let found = workers.withLock { workers in
            if workers?[catalog] == nil { workers?[catalog] = CatalogWorker(catalog, configuration) }
            return workers?[catalog]
        }
        guard let found else { throw LeibrixError(.shuttingDown, "the server is shutting down") }
        return found
    }

    func state(of catalog: String) -> CatalogState? { workers.withLock { $0?[catalog] }?.shared }
}
