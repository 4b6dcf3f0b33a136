// A snapshot runs beside the thread that follows the log, and holds the log only for its short steps:
//
// 1. The slot is claimed, so that the source keeps its log from here on.
// 2. The source opens a snapshot at a position S. This may wait for its open transactions.
// 3. The mirrors leave the log, durably: after a failure or a crash they get another snapshot.
// 4. Their rows are loaded in one local transaction, while the catalog's other mirrors go on to a position P.
// 5. The log from S to P is applied to the loaded rows, or that from P to S to the others. The transaction commits.
//
// So readers never see a mirror half loaded, and all followed mirrors of a catalog show one moment of the source.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import TableEngine

struct SnapshotRequest {
    var ids: Set<TableID>
    var new: [MirroredTable] = []
    /// The mirror whose failure is thrown.
    var requested: TableID?
    /// Whether only the key ranges that differ are replaced.
    var repairs = false

    func creates(_ id: TableID) -> Bool { new.contains { $0.id == id } }
}

/// These methods expect `shared.task` to be held, and take the log themselves.
extension Replication {
    /// Returns why the mirrors failed that were left out.
    @discardableResult
    func snapshot(_ request: SnapshotRequest) throws -> [TableID: LeibrixError] {
        defer { shared.claim.withLock { $0 = nil } }
        var request = request
        var failures: [TableID: LeibrixError] = [:]
        for _ in 0..<MirrorLimits.snapshotAttemptsMax + request.ids.count {
            defer {
                source.close()
                shared.progress.withLock { $0 = nil }
            }
            do {
                try attemptSnapshot(request)
                return failures
            } catch MirrorInterruption.failed(let id, let error), MirrorInterruption.rejected(let id, let error) {
                try withLog { try stop([id], because: error) }
                if id == request.requested { throw error }
                request.ids.remove(id)
                failures[id] = error
            } catch is MirrorInterruption {
                continue
            } catch let error as LeibrixError where error.code == LeibrixError.scanYielded.code {
                continue
            } catch let error as LeibrixError where error.code == .changesLost {
                try withLog { if shared.claim.withLock({ $0 }).map(isCurrent) == true { try loseLog(error) } }
            }
        }
        throw LeibrixError(
            .sourceUnavailable, "the source table was altered during each attempt to load it", hint: "Try again later.")
    }

    /// False once the other mirrors have moved to another server.
    private func isCurrent(_ claim: CatalogState.Claim) -> Bool { followed.allSatisfy { $0.mark == claim.mark } }

    private func wanted(by request: SnapshotRequest) -> [MirroredTable] {
        (mirrors + request.new).filter { request.ids.contains($0.id) }
    }

    private func attemptSnapshot(_ request: SnapshotRequest) throws {
        guard let (claim, isNew) = try withLog({ try makeClaim(request) }) else { return }
        let position = try openSnapshot(claim, isNew: isNew)
        let plans = try withLog { try detach(request, claim) }
        let transaction = try MirrorTransaction(engine)
        let loaded = try plans.map { plan in
            try blaming(plan.mirror.id) { try load(plan.mirror, plan.migration, request, claim.mark, transaction) }
        }
        source.endSnapshot()
        for mirror in loaded { _ = try redescribe(mirror, from: mirror.source, claim.mark) }
        try withLog {
            if isCurrent(claim) { try advance(to: position) }
            guard isCurrent(claim) else { throw LeibrixError(.changesLost, "the source has failed over") }
            let end = max(position, claim.mark.position(in: engine))
            let applier = try beginApplying(loaded, claim.mark, after: position, until: end, continuing: transaction)
            while applier.position < end { try readGroup(into: applier, mayCommit: false) }
            if let first = loaded.first { try blaming(first.id) { try applier.commit(readFrom: source) } }
            reportStreaming(lagBytes: nil)
        }
        shared.failures.withLock { failures in for id in request.ids { failures[id] = nil } }
    }

    /// Step 1. nil where no mirror is left to load.
    private func makeClaim(_ request: SnapshotRequest) throws -> (CatalogState.Claim, isNew: Bool)? {
        shared.claim.withLock { $0 = nil }
        try dropUnusedSlots()
        let (wanted, existing) = (wanted(by: request), followed.first?.mark)
        if wanted.isEmpty { return nil }
        let mark = try existing ?? SlotMark(slot: source.makeSlotName(), catalog: catalog)
        var claim = CatalogState.Claim(mark: mark, tables: [:])
        for mirror in wanted {
            let others = running + request.new.filter { claim.tables[$0.id] != nil }
            claim.tables[mirror.id] = try blaming(mirror.id) {
                let table = try describe(mirror, slot: mark.slot)
                let isJoining = !mirror.isRunning || request.creates(mirror.id)
                try refuseOverlap(
                    of: table, with: table.ancestors + (isJoining ? table.partitions : []), among: others)
                return try migration(of: mirror, to: table, nil).table
            }
        }
        if existing == nil {
            // The name is durable before the slot exists, so that no crash leaves a slot that nobody knows of.
            let transaction = try MirrorTransaction(engine)
            try transaction.base.setSinkEpoch(mark.name, 0)
            try transaction.commit()
        }
        shared.claim.withLock { [claim] in $0 = claim }
        return (claim, existing == nil)
    }

    /// Step 2.
    private func openSnapshot(_ claim: CatalogState.Claim, isNew: Bool) throws(LeibrixError) -> UInt64 {
        var waits = MirrorLimits.snapshotWaitsMS[...]
        while true {
            do throws(LeibrixError) {
                return try source.beginSnapshot(
                    of: Array(claim.tables.values), slot: claim.mark.slot, isNew: isNew, waitMS: waits.removeFirst())
            } catch {
                guard error.code == .lockNotAvailable, !waits.isEmpty else { throw error }
            }
        }
    }

    /// Step 3.
    private func detach(_ request: SnapshotRequest, _ claim: CatalogState.Claim) throws
        -> [(mirror: MirroredTable, migration: Migration)]
    {
        var plans: [(mirror: MirroredTable, migration: Migration)] = []
        let preparation = try MirrorTransaction(engine)
        for mirror in wanted(by: request) {
            guard let claimed = claim.tables[mirror.id] else { continue }
            let table = try redescribe(mirror, from: claimed, claim.mark)
            let migration = try blaming(mirror.id) { try self.migration(of: mirror, to: table, nil) }
            // Streams cannot follow a commit that changes both the columns and the rows of a table.
            if engine.hasChangeReaders(mirror.id) {
                try blaming(mirror.id) { try preparation.reshape(mirror.id, migration) }
            }
            try preparation.update(mirror.id) {
                $0.state.staleReason =
                    $0.state.staleReason ?? (request.repairs ? "it is being repaired" : "it is being refreshed")
            }
            plans.append((mirror, migration))
        }
        try preparation.commit()
        return plans
    }

    /// Interrupts the snapshot if the table is no longer what it was opened for.
    private func redescribe(_ mirror: MirroredTable, from earlier: SourceTable, _ mark: SlotMark) throws -> SourceTable
    {
        let table = try blaming(mirror.id) { try describe(mirror, slot: mark.slot) }
        guard earlier.isContinued(by: table) else { throw MirrorInterruption.altered(mirror.id, nil) }
        return table
    }

    /// Step 4.
    private func load(
        _ old: MirroredTable, _ migration: Migration, _ request: SnapshotRequest, _ mark: SlotMark,
        _ transaction: MirrorTransaction
    ) throws(LeibrixError) -> MirroredTable {
        let repairs = request.repairs && migration.reshape(old.table).table == old.table
        try transaction.statement { (base) throws(LeibrixError) in
            if request.creates(old.id) { return try base.createTable(old.table) }
            return repairs ? try base.lockTable(old.id) : try base.truncate(old.id)
        }
        try transaction.reshape(old.id, migration)
        var mirror = old
        mirror.table = try transaction.definition(old.id)
        (mirror.source, mirror.origin.slot, mirror.origin.failure) = (migration.table, mark.slot, nil)
        mirror.source.formerColumns = []
        for place in mirror.source.columns.indices { mirror.source.columns[place].isAdded = false }

        let checksums = repairs ? try deleteDifferentRanges(of: mirror, transaction) : nil
        if checksums?.differentRanges != 0 { try insertRows(of: mirror, in: checksums, transaction) }
        let now = clock.wallMicros()
        mirror.state = MirrorState(
            filter: old.state.filter, verifyIntervalMS: old.state.verifyIntervalMS, provenMicros: now)
        mirror.state.verification = checksums.map {
            Verification(result: .repaired, micros: now, differentRanges: Int64($0.differentRanges))
        }
        try transaction.storeOrigin(of: mirror)
        return mirror
    }

    private func deleteDifferentRanges(of mirror: MirroredTable, _ transaction: MirrorTransaction) throws(LeibrixError)
        -> RangeChecksums
    {
        let checksums = try compare(mirror, with: transaction.base, isPaced: false)
        try transaction.statement { (base) throws(LeibrixError) in
            var rows: [RowID] = []
            try base.forEachRow(of: mirror.id, check: check) { if checksums.differs(at: $1) { rows.append($0) } }
            return try base.delete(mirror.id, rows)
        }
        return checksums
    }

    /// All rows, or those of the ranges that differ.
    private func insertRows(of mirror: MirroredTable, in checksums: RangeChecksums?, _ transaction: MirrorTransaction)
        throws(LeibrixError)
    {
        let changes = try TableChanges(mirror)
        shared.progress.withLock { $0 = SnapshotProgress(source: mirror.source.text) }
        if checksums == nil, try insertBatches(of: mirror, changes.mapping, transaction) { return }
        var count = 0
        try source.scan(mirror.source) { (values) throws(LeibrixError) in
            count += 1
            if count % 1_024 == 0 {
                try check()
                shared.progress.withLock { $0?.rows += 1_024 }
            }
            guard let row = try changes.mapping.row(values), checksums?.differs(at: row) != false else { return }
            changes.load(row)
            if changes.isFull { try changes.flush(transaction) }
        }
        try changes.flush(transaction)
    }
}
