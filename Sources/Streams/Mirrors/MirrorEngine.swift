package import Base
package import Catalog
internal import Columnar
internal import Platform
package import TableEngine

/// Keeps a tenant's mirrors current, with one worker per catalog.
package final class MirrorEngine: Sendable {
    /// Looks a catalog up, and checks that the tenant may reach it. Called again after every failure.
    package typealias MakeSource =
        @Sendable (_ catalog: String, @escaping CancellationCheck) throws(LeibrixError) -> any ChangeSource

    struct Configuration {
        let tables: TableEngine
        let makeSource: MakeSource
    }

    private let configuration: Configuration
    /// nil after `close`.
    private let workers = Lock<[String: CatalogWorker]?>([:])
    private var tables: TableEngine { configuration.tables }

    package init(_ tables: TableEngine, makeSource: @escaping MakeSource) {
        configuration = Configuration(tables: tables, makeSource: makeSource)
    }

    package func start() { for mark in SlotMark.all(in: tables) { _ = try? worker(mark.catalog) } }

    /// Before the table engine closes. Blocks.
    package func close() { for worker in (workers.withLock { $0.take() } ?? [:]).values { worker.stop() } }

    /// Returns when the snapshot is committed. `source` starts with the catalog's name.
    package func create(
        schema: String, name: String, owner: String, source: [String], check: @escaping CancellationCheck
    ) async throws(LeibrixError) {
        guard (2...3).contains(source.count) else {
            throw LeibrixError(
                .undefinedSourceTable, "\"\(source.joined(separator: "."))\" names no table of a catalog",
                hint: "Write catalog.schema.table.")
        }
        let grants = tables.catalog.defaultGrants(.relation, in: schema, of: owner)
        let empty = TableDefinition(
            id: tables.makeID(), schema: schema, name: name, columns: [], owner: owner, privileges: grants)
        do throws(LeibrixError) {
            try await worker(source[0]).perform(check: check) { try $0.create(empty, from: Array(source[1...])) }
        } catch {
            if error.code == .undefinedCatalog { retire(source[0]) }
            throw error
        }
    }

    /// Takes a new snapshot, which also restarts a stopped mirror.
    package func refresh(_ table: TableDefinition, check: @escaping CancellationCheck) async throws(LeibrixError) {
        guard let origin = table.mirror else { return }
        try await worker(origin.catalog).perform(check: check) { try $0.snapshot([table.id], requested: table.id) }
    }

    /// Applies to all running mirrors of the table's catalog, since they share one position. A notice names the others.
    package func setPaused(_ isPaused: Bool, _ table: TableDefinition) async throws(LeibrixError) -> [LeibrixError] {
        guard let origin = table.mirror, origin.failure == nil else {
            throw LeibrixError(
                .objectInUse, "mirror \"\(table.name)\" is stopped", hint: "REFRESH MIRROR restarts it.",
                sqlState: "55000")
        }
        try await worker(origin.catalog).perform { try $0.setPaused(isPaused) }
        let others = tables.catalog.tables.filter {
            $0.id != table.id && $0.mirror?.catalog == origin.catalog && $0.mirror?.failure == nil
        }
        if others.isEmpty { return [] }
        let names = others.map(\.name).sorted().joined(separator: ", ")
        return [LeibrixError(.objectInUse, "also \(isPaused ? "paused" : "resumed"), in the same catalog: \(names)")]
    }

    /// Before a catalog is dropped: the last chance to drop its slots. A source that is gone does not prevent it.
    package func release(catalog: String) async throws(LeibrixError) -> LeibrixError? {
        if let mirror = tables.catalog.tables.first(where: { $0.mirror?.catalog == catalog }) {
            throw LeibrixError(
                .objectInUse, "mirror \"\(mirror.name)\" depends on catalog \"\(catalog)\"", hint: "DROP MIRROR first.",
                sqlState: "2BP01")
        }
        guard let worker = workers.withLock({ $0?[catalog] }) else { return nil }
        try? await worker.perform { try $0.dropUnusedSlots() }
        retire(catalog)
        let left = SlotMark.all(in: tables).filter { $0.catalog == catalog }
        try await worker.forget(left)
        if left.isEmpty { return nil }
        for mark in left { Log.warning("mirrors.slot_left", .text("catalog", catalog), .text("slot", mark.slot)) }
        let statements = left.map { "SELECT pg_drop_replication_slot('\($0.slot)'); DROP PUBLICATION \($0.slot);" }
        return LeibrixError(
            .sourceUnavailable, "a replication slot could not be dropped, and retains the source's log",
            hint: "Run there: " + statements.joined(separator: " "))
    }

    private func retire(_ catalog: String) { workers.withLock { $0?.removeValue(forKey: catalog) }?.retire() }

    private func worker(_ catalog: String) throws(LeibrixError) -> CatalogWorker {
        let found = workers.withLock { workers in
            if workers?[catalog] == nil { workers?[catalog] = CatalogWorker(catalog, configuration) }
            return workers?[catalog]
        }
        guard let found else { throw LeibrixError(.shuttingDown, "the server is shutting down") }
        return found
    }

    /// leibrix.mirrors
    package func systemTable(tenant: String) -> SystemTable {
        let texts = ["tenant", "schema", "mirror", "catalog", "source", "slot", "state", "error"].map {
            DataType.Field($0, .varchar)
        }
        let numbers = ["position", "lag_bytes", "lag_ms"].map { DataType.Field($0, .bigInt) }
        return SystemTable(schema: "leibrix", name: "mirrors", columns: texts + numbers) {
            [weak self] () throws(LeibrixError) in
            guard let self else { return [] }
            return MirroredTable.all(in: tables.catalog).map { mirror in
                [tenant, mirror.table.schema, mirror.table.name, mirror.origin.catalog, mirror.source.text].map(
                    Value.string) + self.progress(mirror.origin)
            }
        }
    }

    private func progress(_ origin: MirrorOrigin) -> [Value] {
        if let failure = origin.failure { return [.null, "STOPPED", .string(failure), .null, .null, .null] }
        var status = workers.withLock { $0?[origin.catalog] }?.status.withLock { $0 } ?? MirrorStatus()
        let mark = SlotMark(slot: origin.slot, catalog: origin.catalog)
        if tables.sinkEpoch(mark.pauseName) != nil { status = MirrorStatus(state: .paused) }
        let position = tables.sinkEpoch(mark.name)
        return [
            .string(origin.slot), .string(status.state.rawValue.uppercased()), .optional(status.error),
            .optional(position.map { Int64(clamping: $0) }), .optional(status.lagBytes),
            .optional(status.lagMicros.map { $0 / 1_000 }),
        ]
    }
}
