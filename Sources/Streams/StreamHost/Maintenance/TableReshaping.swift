// Lets a mirror change its columns under the streams, materialized views and sinks that read it. Those whose own columns
// stay as they are go on, since their inputs name columns by attribute number. The others start again:
//
//   1. `suspend` has the sinks write what they have, and parks all of them, marked in the control store
//   2. the mirror commits its new definition, or fails to
//   3. `resume` makes them again from the table as it then is
//
// After a crash the mirror does step 3 before it applies another change. So a sink with a key misses no delete: it
// finds the rows that it has written, and writes them again. If step 2 also replaces the rows, only a sink that
// replaces its target's can follow.
package import Base
package import Catalog
internal import Columnar
internal import ControlStore
internal import Platform
internal import SQLPlanning
internal import StreamEngine
internal import TableEngine

/// Its calls block.
package struct TableReshaping: Sendable {
    static let suspension = "it starts again with the new columns of its table"

    private let host: StreamHost
    private let old: TableDefinition
    private let new: TableDefinition
    private let catalog: TableCatalog
    private let keepsLayout: Bool
    private let replacesRows: Bool

    /// `catalog` has the new definition. With `keepsLayout` no column has another place or type.
    package init(
        _ host: StreamHost, from old: TableDefinition, to new: TableDefinition, in catalog: TableCatalog,
        keepsLayout: Bool, replacesRows: Bool
    ) {
        (self.host, self.old, self.new, self.catalog) = (host, old, new, catalog)
        (self.keepsLayout, self.replacesRows) = (keepsLayout, replacesRows)
    }

    /// The host's own streams, views and sinks that read a table directly.
    package static func queries(reading table: TableDefinition, _ host: StreamHost)
        -> [(name: String, query: String, searchPath: [String])]
    {
        host.namedObjects.filter { $0.failure == nil && $0.input(of: table) != nil }.map {
            ($0.label, $0.query ?? "", $0.searchPath)
        }
    }

    /// Those that have to start again, with all that read them, in the order of their creation.
    private var restarted: [StreamObject] {
        ViewMaintenance(host).withReaders(host.objects.filter { $0.failure == nil && mustRestart($0) })
    }

    private func mustRestart(_ object: StreamObject) -> Bool {
        guard let input = object.input(of: old) else { return false }
        // `ViewBacking` describes all columns of its tables.
        if object.backing != nil, !keepsLayout || replacesRows { return true }
        for (number, field) in zip(input.attributeNumbers(in: old), input.columns) {
            guard let before = old.position(ofAttribute: number), let after = new.position(ofAttribute: number),
                new.columns[after].name == field.name,
                new.columns[after].type.mirrored(for: object) == old.columns[before].type.mirrored(for: object)
            else { return true }
        }
        guard object.kind == .sink else { return false }
        // It may count on the key to be unique.
        if !object.delivery.mayCopyInput, let key = old.primaryKey, key.columns != new.primaryKey?.columns {
            return true
        }
        return writer(of: object)?.followsSchema == true && new.columns.count > old.columns.count
            && SinkNotices(object, host).selectsStar
    }

    private func runner(of sink: StreamObject) -> SinkRunner? { host.state.withLock { $0.sinks[sink.name] } }
    private func writer(of sink: StreamObject) -> TransactionalWriter? {
        runner(of: sink)?.writer as? TransactionalWriter
    }

    /// Why a reader cannot follow, as a clause that names it.
    package var obstacle: LeibrixError? {
        do throws(LeibrixError) { _ = try successors() } catch { return error }
        return nil
    }

    private func refusal(_ object: StreamObject, _ reason: String = "depends on it", hint: String? = nil)
        -> LeibrixError
    {
        LeibrixError(
            .objectInUse, "\(object.label) \(reason)", hint: hint ?? "Change or drop that, and the mirror goes on.")
    }

    /// The definitions that step 3 will be given.
    private func successors() throws(LeibrixError) -> [StreamObject] {
        for object in host.objects where object.failure == nil {
            let asked = object.lookups.filter { $0.table == old.id.rawValue }.flatMap(\.columns)
            if !Set(asked).isSubset(of: new.lookupColumns) { throw refusal(object) }
        }
        return try restarted.map { (object) throws(LeibrixError) in
            // A view of the catalog is computed where no stream can keep it.
            if object.backing != nil { return object }
            guard object.kind == .view || object.kind == .sink, object.sharding == nil, object.emitsAtOnce,
                let tables = tables(behind: object)
            else { throw refusal(object, "cannot start again without losing or repeating rows") }
            if object.kind == .sink { try checkRestart(of: object, reading: tables) }
            return object.input(of: old) == nil ? object : try replanned(object)
        }
    }

    /// nil where its rows do not follow from tables alone.
    private func tables(behind object: StreamObject) -> Set<UInt32>? {
        guard object.lookups.isEmpty, object.asked.isEmpty else { return nil }
        var ids = Set(object.tables.map(\.id))
        let inputs = host.inputs(of: object)
        for input in host.objects where inputs.contains(input.name.lowercased()) {
            guard input.kind == .view, let more = tables(behind: input) else { return nil }
            ids.formUnion(more)
        }
        return ids
    }

    /// Whether the sink may select other keys, because a column's name passes to another one, as after RENAME and ADD.
    private func changesKeys(of sink: StreamObject) -> Bool {
        let moved = old.columns.filter { was in
            new.columns.contains { $0.attributeNumber == was.attributeNumber }
                && new.columns.contains { $0.name == was.name && $0.attributeNumber != was.attributeNumber }
        }
        if moved.isEmpty { return false }
        guard SinkNotices(sink, host).copiesTable, let writer = writer(of: sink),
            let columns = host.state.withLock({ $0.buffers[sink.hiddenStream] })?.columns
        else { return true }
        return writer.key.contains { place in moved.contains { $0.name == columns[place].name } }
    }

    private func checkRestart(of sink: StreamObject, reading tables: Set<UInt32>) throws(LeibrixError) {
        let target = sink.table.flatMap { catalog.table(schema: $0[0], name: $0[1]) }
        guard writer(of: sink)?.key.isEmpty == false || target?.primaryKey != nil else {
            throw refusal(sink, "has no key, and would repeat rows if it started again")
        }
        if writer(of: sink)?.replacesRows == true { return }
        // Only the mirrors of this catalog stand still meanwhile.
        if replacesRows || changesKeys(of: sink)
            || tables.contains(where: { catalog.table(TableID($0))?.mirror?.catalog != old.mirror?.catalog })
        {
            throw refusal(
                sink, "could miss deletes while it starts again",
                hint: "Create it again with replace_rows = true, and the mirror goes on.")
        }
    }

    /// Binds a direct reader's query to the new columns, and checks that its own readers or its target take the result.
    private func replanned(_ object: StreamObject) throws(LeibrixError) -> StreamObject {
        var successor = object
        let writer = writer(of: object)
        if writer?.followsSchema != true {
            successor.pinnedColumns = object.tables.flatMap { input in input.columns.map { "\(input.id).\($0.name)" } }
        }
        var probe = successor
        probe.meaning?.planVersion = .current
        guard (try? host.resolveInputs(of: &probe, in: catalog)) != nil,
            let after = try? host.explainUnmade(probe).explanation.columns,
            let before = host.state.withLock({ $0.buffers[object.kind == .sink ? object.hiddenStream : object.name] })?
                .columns
        else { throw refusal(object) }
        if after == before { return successor }
        if object.kind == .view {
            let dependents = ViewMaintenance(host).dependents(of: object, in: catalog)
            guard after.map(\.name) == before.map(\.name), dependents.streams.isEmpty, dependents.views.isEmpty else {
                throw refusal(object)
            }
            successor.declared.removeAll { column in after.contains { $0.name == column.name && !before.contains($0) } }
            return successor
        }
        // The order is that of the table, and a target matches columns by name.
        if Set(after) == Set(before) { return successor }
        guard let writer, writer.followsSchema else {
            throw refusal(
                object, hint: "Create it again, for Iceberg with follow_schema = true, and the mirror goes on.")
        }
        for key in writer.key.map({ before[$0] }) {
            guard let type = after.first(where: { $0.name == key.name })?.type else { throw refusal(object) }
            let isWidened = [.smallInt, .integer].contains(key.type) && [.integer, .bigInt].contains(type)
            guard type == key.type || isWidened || writer.replacesRows else {
                throw refusal(
                    object, "has it as its key",
                    hint: "Create it again with replace_rows = true, and the mirror goes on.")
            }
        }
        return successor
    }

    /// Throws `streamRejected` while `suspend` would.
    package func requireReady() throws(LeibrixError) {
        // While the streams rest every reader looks failed, and `suspend` would store that.
        if !keepsLayout, (try? host.checkRunning()) == nil,
            let reader = host.objects.first(where: { $0.input(of: old) != nil })
        {
            throw Self.waiting(for: reader)
        }
        for object in restarted {
            let isBusy =
                host.state.withLock { $0.loading.contains(object.name) }
                || object.kind == .sink && StreamMemory(host).stopReason(object) != nil
                || runner(of: object).map { $0.isPaused || $0.status.error != nil } == true
                || object.kind == .sink && !object.tables.isEmpty && host.stopReason([object.number]) != nil
            if isBusy { throw Self.waiting(for: object) }
        }
    }

    private static func waiting(for object: StreamObject) -> LeibrixError {
        LeibrixError(.streamRejected, "its new columns wait for \(object.label), which is not running")
    }

    /// Step 1. Returns the names that `resume` must be given. Throws `obstacle`, and `streamRejected`.
    package func suspend() throws(LeibrixError) -> [String] {
        var objects = try successors()
        try requireReady()
        if let sink = objects.first(where: { $0.kind == .sink }), let tables = host.tables {
            let roots = Set(objects.filter { !$0.tables.isEmpty }.map(\.number))
            guard (try? host.waitForTables(tables.snapshot, roots)) != nil else { throw Self.waiting(for: sink) }
        }
        let position = host.state.withLock { $0.durable }
        StreamTasks(host).catchUp(objects.filter { $0.kind == .sink })
        for (place, sink) in objects.enumerated() where sink.kind == .sink {
            guard (try? runner(of: sink)?.writeAll(through: position, waitMS: StreamHostLimits.sinkWaitMS)) != nil
            else {
                throw Self.waiting(for: sink)
            }
            let ledger = writer(of: sink)?.lastLedger
            objects[place].delivery.inheritedIdentity = ledger?.identity
            objects[place].delivery.inheritedEpochOffset = ledger?.epochOffset ?? 0
        }
        let maintenance = ViewMaintenance(host)
        // One that has failed would keep the table in the feed.
        for object in host.objects where !keepsLayout && object.input(of: old) != nil {
            guard let reason = object.failure else { continue }
            try host.defining { () throws(LeibrixError) in try maintenance.park([object], reason: reason) }
        }
        if !keepsLayout { try storeAttributeNumbers() }
        if objects.isEmpty { return [] }
        try maintenance.suspend(objects)
        host.configuration.fault("readers-suspended")
        return objects.map(\.name)
    }

    /// Inputs of earlier releases know their columns by places alone, which are about to change.
    private func storeAttributeNumbers() throws(LeibrixError) {
        try host.defining { () throws(LeibrixError) in
            for var object in host.objects where object.failure == nil {
                guard let place = object.tables.firstIndex(where: { $0.tableID == old.id && $0.attributes == nil })
                else { continue }
                let numbers = object.tables[place].attributeNumbers(in: old)
                object.tables[place].attributes = numbers
                try host.store.commit([.put(.setting(name: host.key(object), value: object.json.text()))])
                host.state.withLock { [object] in $0.objects[object.name] = object }
            }
        }
    }

    /// Step 3, also for those that a crash has left. What fails is recorded with the view or sink.
    package static func resume(_ names: [String], _ host: StreamHost) {
        if !names.isEmpty { host.configuration.fault("readers-committed") }
        let maintenance = ViewMaintenance(host)
        maintenance.finish(names)
        for sink in host.objects where sink.failure == suspension && !maintenance.isSuspended(sink.name) {
            guard host.object(sink.name)?.number == sink.number, (try? host.checkRunning()) != nil else { continue }
            do throws(LeibrixError) { try host.create(sink, orReplace: true) } catch {
                if error.code == .shuttingDown || host.state.withLock({ $0.isClosed }) { return }
                Log.warning("streams.failed", .text("stream", sink.name), .text("error", error.message))
                try? host.defining { () throws(LeibrixError) in
                    guard host.object(sink.name)?.number == sink.number else { return }
                    try maintenance.store(sink, failure: "it could not start again with new columns: \(error.message)")
                }
            }
        }
    }

    /// Throws if resting streams have kept step 3 from a sink, which would miss the mirror's next deletes.
    package static func requireResumed(_ host: StreamHost) throws(LeibrixError) {
        if host.objects.contains(where: { $0.failure == suspension }) { try host.checkRunning() }
    }
}

extension StreamObject {
    fileprivate var label: String { "\(kind.rawValue.lowercased()) \(name)" }

    fileprivate func input(of table: TableDefinition) -> TableInput? { tables.first { $0.tableID == table.id } }
}
