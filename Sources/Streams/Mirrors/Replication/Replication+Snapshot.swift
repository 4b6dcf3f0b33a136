// A snapshot is one local transaction:
//
// 1. The tables are read at a position S of the source's log.
// 2. The catalog's other mirrors, which stand at an earlier position, apply the log up to S or a little beyond.
// 3. Rows, definitions and the position commit together.
//
// So readers never see a mirror half loaded, and all running mirrors of a catalog show one moment of the source.
internal import Base
internal import Catalog
internal import Columnar
internal import TableEngine

extension Replication {
    /// `empty` has the mirror's name and owner.
    func create(_ empty: TableDefinition, from name: [String]) throws {
        guard let table = try source.describe(name) else {
            throw LeibrixError(
                .undefinedSourceTable, "catalog \"\(catalog)\" has no table \(name.joined(separator: "."))",
                hint: "Write catalog.schema.table.")
        }
        if let other = mirrors.first(where: { $0.source.path == table.path }) {
            throw LeibrixError(
                .duplicateObject, "\(table.text) already has the mirror \"\(other.table.name)\"",
                hint: "A view gives it a second name.")
        }
        try snapshot(
            [empty.id], creating: try MirroredTable(empty, of: table, catalog: catalog, engine), requested: empty.id)
    }

    /// Loads these mirrors again, and any other that turns out to need it. Throws the failure of `requested`.
    func snapshot(_ ids: Set<TableID>, creating new: MirroredTable? = nil, requested: TableID? = nil) throws {
        guard !isPaused else {
            throw LeibrixError(
                .objectInUse, "the mirrors of catalog \"\(catalog)\" are paused",
                hint: "A snapshot advances all of them: ALTER MIRROR … RESUME first.", sqlState: "55000")
        }
        report { $0 = MirrorStatus(state: .snapshotting) }
        var ids = ids
        while true {
            try check()
            try dropUnusedSlots()
            let others = running.filter { !ids.contains($0.id) }
            do {
                let wanted = (mirrors + [new].compactMap(\.self)).filter { ids.contains($0.id) }
                if wanted.isEmpty { return }
                try checkSchemas(others)
                return try attemptSnapshot(of: try wanted.map(redescribed), creating: new?.id, beside: others)
            } catch MirrorInterruption.needsSnapshot(let id) {
                ids.insert(id)
            } catch MirrorInterruption.failed(let id, let error) {
                try stop([id], because: error)
                if id == requested { throw error }
                ids.remove(id)
            } catch let error as LeibrixError where error.code == .changesLost && !others.isEmpty {
                ids.formUnion(others.map(\.id))
            }
        }
    }

    private func attemptSnapshot(of wanted: [MirroredTable], creating new: TableID?, beside others: [MirroredTable])
        throws
    {
        let mark = SlotMark(slot: try others.first?.origin.slot ?? source.makeSlotName(), catalog: catalog)
        let preparation = try MirrorTransaction(engine)
        // The name is durable before the slot exists, so that no crash leaves a slot that nobody knows of.
        if others.isEmpty { try preparation.base.setSinkEpoch(mark.name, 0) }
        // Streams cannot follow a commit that changes both the columns and the rows of a table.
        for mirror in wanted where engine.hasChangeReaders(mirror.id) { try preparation.widen(mirror) }
        try preparation.commit()

        let position = try source.beginSnapshot(of: wanted.map(\.source), slot: mark.slot, isNew: others.isEmpty)
        let transaction = try MirrorTransaction(engine)
        let loaded = try wanted.map { mirror in
            try blaming(mirror) { try load(mirror, isNew: mirror.id == new, slot: mark.slot, transaction) }
        }
        try checkSchemas(loaded)
        let start = others.isEmpty ? position : engine.sinkEpoch(mark.name) ?? 0
        let applier = ChangeApplier(loaded + others, engine, mark, at: start, continuing: transaction)
        if !others.isEmpty {
            let tables =
                loaded.map { FollowedTable(table: $0.source, after: position) }
                + others.map { FollowedTable(table: $0.source, after: start) }
            try source.follow(tables, slot: mark.slot, after: start)
            while applier.position < position { try readGroup(into: applier) }
        }
        try blaming(wanted[0], applier.commit)
        report { $0 = MirrorStatus(state: .streaming) }
    }

    private func load(_ mirror: MirroredTable, isNew: Bool, slot: String, _ transaction: MirrorTransaction)
        throws(LeibrixError) -> MirroredTable
    {
        var mirror = mirror
        mirror.origin = MirrorOrigin(catalog: catalog, slot: slot, layout: mirror.source.layout)
        try transaction.statement { (base) throws(LeibrixError) in
            isNew ? try base.createTable(mirror.table) : try base.truncate(mirror.id)
        }
        try transaction.widen(mirror)
        try transaction.storeOrigin(of: mirror)
        mirror.table = try transaction.definition(mirror.id)
        let changes = TableChanges(mirror)
        try source.scan(mirror.source) { (row) throws(LeibrixError) in
            changes.load(row)
            guard changes.isFull else { return }
            try check()
            try changes.flush(transaction)
        }
        try changes.flush(transaction)
        return mirror
    }
}
