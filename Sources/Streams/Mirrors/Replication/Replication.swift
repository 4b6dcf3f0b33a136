internal import Base
internal import Catalog
internal import Platform
internal import TableEngine

/// The work on one catalog's mirrors. It keeps no state: all of that is in the table engine, so any step can be
/// abandoned, by an error or a crash, and begun again.
struct Replication {
    let catalog: String
    let engine: TableEngine
    let source: any ChangeSource
    let clock: Clock
    let check: CancellationCheck
    let report: ((inout MirrorStatus) -> Void) -> Void

    var mirrors: [MirroredTable] { MirroredTable.all(in: engine.catalog).filter { $0.origin.catalog == catalog } }
    var running: [MirroredTable] { mirrors.filter { $0.origin.failure == nil } }

    private var pauseName: String? { running.first.map { SlotMark(slot: $0.origin.slot, catalog: catalog).pauseName } }
    var isPaused: Bool { pauseName.flatMap(engine.sinkEpoch) != nil }

    func setPaused(_ wanted: Bool) throws(LeibrixError) {
        guard let pauseName, wanted != isPaused else { return }
        let transaction = try MirrorTransaction(engine)
        try wanted ? transaction.base.setSinkEpoch(pauseName, 1) : transaction.base.dropSinkEpoch(pauseName)
        try transaction.commit()
        report { $0 = MirrorStatus() }
    }

    /// Drops the slots that no running mirror reads: they would make the source keep its log for ever.
    func dropUnusedSlots() throws(LeibrixError) {
        source.close()
        for mark in SlotMark.all(in: engine) where mark.catalog == catalog && mark.slot != running.first?.origin.slot {
            try source.dropSlot(mark.slot)
            try engine.forget(mark)
        }
    }

    /// Applies the log until the set of mirrors changes, one needs attention, or `shouldYield` says so.
    func follow(until shouldYield: () -> Bool) throws {
        do {
            try applyLog(until: shouldYield)
        } catch MirrorInterruption.needsSnapshot(let id) {
            try snapshot([id])
        } catch MirrorInterruption.failed(let id, let error) {
            try stop([id], because: error)
        } catch let error as LeibrixError where error.code == .changesLost {
            Log.warning("mirrors.gap", .text("catalog", catalog), .text("error", error.message))
            let all = Set(running.map(\.id))
            if source.repairsGaps { try snapshot(all) } else { try stop(all, because: error) }
        }
    }

    private func applyLog(until shouldYield: () -> Bool) throws {
        var version = engine.catalog.version
        let followed = running
        guard let slot = followed.first?.origin.slot, !isPaused else { return }
        let mark = SlotMark(slot: slot, catalog: catalog)
        let start = engine.sinkEpoch(mark.name) ?? 0
        try checkSchemas(followed)
        try source.follow(followed.map { FollowedTable(table: $0.source, after: start) }, slot: slot, after: start)
        let applier = ChangeApplier(followed, engine, mark, at: start)
        var checkDue: UInt64 = 0
        while !shouldYield() {
            if version != engine.catalog.version {
                version = engine.catalog.version
                if running.map(\.id) != followed.map(\.id) { return }
            }
            try readGroup(into: applier)
            let isCheckDue = clock.monotonicNanos() >= checkDue
            // The position is committed without rows, too: the slot must advance while only other tables are busy.
            guard applier.hasChanges || isCheckDue else { continue }
            let delay = applier.hasChanges ? applier.commitMicros : nil
            try applier.commit()
            if let delay { report { $0.lagMicros = max(0, clock.wallMicros() &- delay) } }
            guard isCheckDue else { continue }
            try source.confirm(applier.position)
            try checkSchemas(followed)
            let behind = try source.bytes(after: applier.position)
            report { $0 = MirrorStatus(state: .streaming, lagBytes: behind, lagMicros: behind == 0 ? 0 : $0.lagMicros) }
            checkDue = clock.monotonicNanos() + MirrorLimits.checkNanos
        }
    }

    /// Reads the source transactions that are there, whole ones only.
    func readGroup(into applier: ChangeApplier) throws {
        let deadline = clock.monotonicNanos() + MirrorLimits.groupCommitNanos
        var waits = true
        while true {
            try check()
            let event = try source.next(waits: waits)
            if let event { try applier.apply(event) }
            waits = !applier.isBetweenTransactions
            if !waits, event == nil || clock.monotonicNanos() >= deadline { return }
        }
    }

    /// A log does not show every change of a schema, and none until the table's next write.
    func checkSchemas(_ mirrors: [MirroredTable]) throws {
        for mirror in mirrors where try redescribed(mirror).source != mirror.source {
            throw MirrorInterruption.needsSnapshot(mirror.id)
        }
    }

    /// The mirror with its source as it is now.
    func redescribed(_ mirror: MirroredTable) throws -> MirroredTable {
        try blaming(mirror) {
            guard let table = try source.describe(mirror.source.path) else {
                throw LeibrixError(.incompatibleSchema, "\(mirror.source.text) no longer exists")
            }
            if let reason = table.incompatibility(with: mirror.source) {
                throw LeibrixError(.incompatibleSchema, reason, hint: "Drop the mirror and create it again.")
            }
            return MirroredTable(table: mirror.table, origin: mirror.origin, source: table)
        }
    }

    /// What is wrong with one table stops that mirror alone.
    func blaming<T>(_ mirror: MirroredTable, _ body: () throws -> T) throws -> T {
        let lasting: [ErrorCode] = [.incompatibleSchema, .memoryBudget, .limitExceeded, .constraint]
        do { return try body() } catch let error as LeibrixError where lasting.contains(error.code) {
            throw MirrorInterruption.failed(mirror.id, error)
        }
    }

    func stop(_ ids: Set<TableID>, because error: LeibrixError) throws(LeibrixError) {
        let transaction = try MirrorTransaction(engine)
        for var mirror in mirrors where ids.contains(mirror.id) {
            Log.warning("mirrors.stopped", .text("mirror", mirror.table.name), .text("error", error.message))
            mirror.origin.failure = "\(error.message). \(error.hint ?? "REFRESH MIRROR takes a new snapshot.")"
            try transaction.storeOrigin(of: mirror)
        }
        try transaction.commit()
    }
}

extension TableEngine {
    func forget(_ mark: SlotMark) throws(LeibrixError) {
        let transaction = try MirrorTransaction(self)
        try transaction.base.dropSinkEpoch(mark.name)
        if sinkEpoch(mark.pauseName) != nil { try transaction.base.dropSinkEpoch(mark.pauseName) }
        try transaction.commit()
    }
}
