// A snapshot runs beside the thread that follows the log, and holds the log only for its short steps:
//
// 1. The slot is claimed, so that the source keeps its log from here on.
// 2. The source opens a snapshot at a position S. This may wait for its open transactions.
// 3. The mirrors leave the log, durably: after a failure or a crash they get another snapshot.
// 4. Their rows are loaded in one local transaction, while the catalog's other mirrors go on to a position P.
// 5. The log from S to P is applied to the loaded rows, or that from P to S to the others. The transaction commits.
//
// So readers never see a mirror half loaded, and all followed mirrors of a catalog show one moment of the source.
//
// A sink that has to start again with new columns would miss the rows that step 5 deletes, unless it replaces its
// target's. For such a sink step 3 gives the old rows the new columns first.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import TableEngine

struct SnapshotRequest {
    var ids: Set<TableID>
    let new: [MirroredTable]
    private let newIDs: Set<TableID>
    /// The mirror whose failure is thrown.
    var requested: TableID?
    /// Whether only the key ranges that differ are replaced.
    var repairs = false
    /// Why mirrors were left out.
    fileprivate var failures: [TableID: LeibrixError] = [:]
    /// How often each has interrupted an attempt. The worst is read first, which leaves DDL the least time.
    fileprivate var interruptions: [TableID: Int] = [:]

    init(ids: Set<TableID>, new: [MirroredTable] = [], requested: TableID? = nil, repairs: Bool = false) {
        (self.ids, self.new, self.requested, self.repairs) = (ids, new, requested, repairs)
        newIDs = Set(new.map(\.id))
    }

    func creates(_ id: TableID) -> Bool { newIDs.contains(id) }
}

/// These methods expect `shared.task` to be held, and take the log themselves.
extension Replication {
    private typealias Plan = (mirror: MirroredTable, migration: Migration)

    /// Returns why the mirrors failed that were left out.
    @discardableResult
    func snapshot(_ request: SnapshotRequest) throws -> [TableID: LeibrixError] {
        defer { shared.claim.withLock { $0 = nil } }
        var request = request
        let unsettled = LeibrixError(
            .sourceUnavailable, "the source table was altered during each attempt to load it", hint: "Try again later.")
        var attempts = 0
        while attempts < MirrorLimits.snapshotAttemptsMax + request.ids.count {
            defer {
                source.close()
                shared.progress.withLock { $0 = nil }
            }
            do {
                try attemptSnapshot(&request)
                return request.failures
            } catch MirrorInterruption.failed(let id, let error), MirrorInterruption.rejected(let id, let error) {
                try withLog { try stop([id], because: error) }
                try leaveOut(id, because: error, &request)
                continue
            } catch MirrorInterruption.altered(let id) {
                request.interruptions[id, default: 0] += 1
                if request.creates(id), request.interruptions[id] == MirrorLimits.snapshotAttemptsMax {
                    try leaveOut(id, because: unsettled, &request)
                    attempts = 0
                }
            } catch MirrorInterruption.renamed(let id, let path) {
                try withLog { if !isClaimed(path, besides: id) { try update([id]) { $0.source.move(to: path) } } }
            } catch is MirrorInterruption {
            } catch let error as LeibrixError where error.code == LeibrixError.scanYielded.code {
            } catch let error as LeibrixError where error.code == .changesLost {
                try withLog { if shared.claim.withLock({ $0 }).map(isCurrent) == true { try loseLog(error) } }
            }
            attempts += 1
        }
        throw unsettled
    }

    private func leaveOut(_ id: TableID, because error: LeibrixError, _ request: inout SnapshotRequest) throws {
        if id == request.requested { throw error }
        request.ids.remove(id)
        request.failures[id] = error
    }

    /// False once the other mirrors have moved to another server.
    private func isCurrent(_ claim: CatalogState.Claim) -> Bool { followed.allSatisfy { $0.mark == claim.mark } }

    private func wanted(by request: SnapshotRequest) -> [MirroredTable] {
        (mirrors + request.new).filter { request.ids.contains($0.id) }.sorted {
            (request.interruptions[$1.id] ?? 0, $0.id.rawValue) < (request.interruptions[$0.id] ?? 0, $1.id.rawValue)
        }
    }

    private func attemptSnapshot(_ request: inout SnapshotRequest) throws {
        guard let (claim, isNew) = try withLog({ try makeClaim(&request) }) else { return }
        let request = request
        let position = try openSnapshot(claim, isNew: isNew)
        let plans = try withLog { try detach(request, claim) }
        let transaction = try MirrorTransaction(engine)
        let loaded = try plans.map { plan in
            do {
                return try blaming(plan.mirror.id) {
                    try load(plan.mirror, plan.migration, request, claim.mark, transaction)
                }
            } catch let error as LeibrixError where error.code == LeibrixError.scanYielded.code {
                throw MirrorInterruption.altered(plan.mirror.id)
            }
        }
        source.endSnapshot()
        let checked = try recheck(loaded, claim.mark)
        try withLog {
            if isCurrent(claim) { try advance(to: position) }
            guard isCurrent(claim) else { throw LeibrixError(.changesLost, "the source has failed over") }
            let end = max(position, claim.mark.position(in: engine))
            let applier = try beginApplying(loaded, claim.mark, after: position, until: end, continuing: transaction)
            while applier.position < end { try readGroup(into: applier, mayCommit: false) }
            shared.checks.withLock { checks in for mirror in loaded { checks[mirror.id] = checked[mirror.id] } }
            let changes = try adaptDependents(to: plans, transaction)
            try suspendingReaders(for: changes, transaction) {
                if let first = loaded.first { try blaming(first.id) { try commit(applier) } }
            }
            reportStreaming(lagBytes: nil)
        }
        shared.failures.withLock { failures in for id in request.ids { failures[id] = nil } }
    }

    /// Interrupts the snapshot if a table was altered while it loaded. The others need no description at the next check.
    private func recheck(_ loaded: [MirroredTable], _ mark: SlotMark) throws -> [TableID: TableCheck] {
        var checks: [TableID: TableCheck] = [:]
        for (mirror, version) in zip(loaded, try versions(of: loaded.map(\.source))) {
            guard mirror.source.isDescribed(by: try redescribe(mirror, from: mirror.source, mark)) else { continue }
            checks[mirror.id] = TableCheck(version: version, outcome: .equal, nanos: clock.monotonicNanos())
        }
        return checks
    }

    /// The changes of definitions that step 5 commits together with rows.
    private func adaptDependents(to plans: [Plan], _ transaction: MirrorTransaction) throws -> [MirrorChange] {
        var (catalog, changes) = (engine.catalog, [MirrorChange]())
        for (mirror, migration) in plans {
            let found = try blaming(mirror.id) { try change(of: mirror.id, migration, addsKey: true, in: catalog) }
            guard var change = found else { continue }
            change.replacesRows =
                change.old.columns.map(\.definition) != change.new.columns.map(\.definition)
                || change.old.columns.map(\.attributeNumber) != change.new.columns.map(\.attributeNumber)
            // A sink was created meanwhile: the next attempt prepares for it.
            if readers.obstacle(to: change) != nil { throw MirrorInterruption.altered(mirror.id) }
            try transaction.adaptViews(change, from: catalog)
            catalog = change.catalog
            changes.append(change)
        }
        return changes
    }

    /// The tables of the request, which gains the mirrors that cascades connect them with.
    private func describeWanted(_ request: inout SnapshotRequest, slot: String) throws -> [TableID: SourceTable] {
        let failures = request.failures
        let all = (mirrors + request.new).filter { failures[$0.id] == nil }
        let byPath = Dictionary(all.map { ($0.source.path, $0) }) { $1 }
        let children = all.filter { $0.isRunning && !$0.source.cascades.isEmpty }
        var (open, others) = (wanted(by: request)[...], running)
        var described: [MirroredTable] = []
        while var mirror = open.popFirst() {
            let formerPath = mirror.source.path
            mirror.source = try blaming(mirror.id) { [mirror, isNew = request.creates(mirror.id)] in
                let table = try describe(mirror, slot: slot)
                let partitions = !mirror.isRunning || isNew ? table.partitions : []
                try refuseOverlap(of: table, with: table.ancestors + partitions, among: others)
                return try migration(of: mirror, to: table, nil).table
            }
            if request.creates(mirror.id) { others.append(mirror) }
            described.append(mirror)
            let paths = mirror.source.paths + [formerPath]
            let related =
                mirror.source.cascades.compactMap { byPath[$0.parent] }
                + children.filter { $0.source.cascades.contains { paths.contains($0.parent) } }
            for other in related where request.ids.insert(other.id).inserted { open.append(other) }
        }
        for mirror in described {
            for key in mirror.source.cascades {
                let parent = described.first { $0.source.path == key.parent }
                if let error = Cascade.obstacle(to: key, of: mirror, parent) {
                    throw MirrorInterruption.failed(mirror.id, error)
                }
            }
        }
        return Dictionary(described.map { ($0.id, $0.source) }) { $1 }
    }

    /// Step 1. nil where no mirror is left to load.
    private func makeClaim(_ request: inout SnapshotRequest) throws -> (CatalogState.Claim, isNew: Bool)? {
        shared.claim.withLock { $0 = nil }
        try dropUnusedSlots()
        if wanted(by: request).isEmpty { return nil }
        let existing = followed.first?.mark
        let mark = try existing ?? SlotMark(slot: source.makeSlotName(), catalog: catalog)
        let claim = CatalogState.Claim(mark: mark, tables: try describeWanted(&request, slot: mark.slot))
        if existing == nil {
            // The name is durable before the slot exists, so that no crash leaves a slot that nobody knows of.
            let transaction = try MirrorTransaction(engine)
            try transaction.base.setSinkEpoch(mark.name, 0)
            try transaction.commit()
        }
        shared.claim.withLock { $0 = claim }
        shared.checks.withLock { checks in for id in claim.tables.keys { checks[id] = nil } }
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
    private func detach(_ request: SnapshotRequest, _ claim: CatalogState.Claim) throws -> [Plan] {
        let reason = request.repairs ? "it is being repaired" : "it is being refreshed"
        func leave(_ mirror: inout MirroredTable) { mirror.state.staleReason = mirror.state.staleReason ?? reason }
        var plans: [Plan] = []
        for var mirror in wanted(by: request) {
            guard let claimed = claim.tables[mirror.id] else { continue }
            let (id, table) = (mirror.id, try redescribe(mirror, from: claimed, claim.mark))
            try blaming(id) {
                var migration = try self.migration(of: mirror, to: table, nil)
                if try reshapesFirst(id, migration) {
                    try reshapeInPlace([(id, migration.keepingStoredLabels)], addsKey: false) {
                        (transaction) throws(LeibrixError) in
                        try transaction.update(id, leave)
                    }
                    mirror = try stored(id)
                    migration = try Migration(from: mirror.source, to: table, nil)
                }
                plans.append((mirror, migration))
            }
        }
        try update(plans.map(\.mirror.id), leave)
        return plans
    }

    private func reshapesFirst(_ id: TableID, _ migration: Migration) throws(LeibrixError) -> Bool {
        guard engine.hasChangeReaders(id), var change = try change(of: id, migration, addsKey: true, in: engine.catalog)
        else { return false }
        try readers.requireReady(for: change)
        change.replacesRows = true
        return readers.obstacle(to: change) != nil
    }

    /// Interrupts the snapshot if the table is no longer what it was opened for.
    private func redescribe(_ mirror: MirroredTable, from earlier: SourceTable, _ mark: SlotMark) throws -> SourceTable
    {
        let table = try blaming(mirror.id) { try describe(mirror, slot: mark.slot) }
        guard earlier.isContinued(by: table) else { throw MirrorInterruption.altered(mirror.id) }
        return table
    }

    /// Step 4.
    private func load(
        _ old: MirroredTable, _ migration: Migration, _ request: SnapshotRequest, _ mark: SlotMark,
        _ transaction: MirrorTransaction
    ) throws(LeibrixError) -> MirroredTable {
        let repairs = request.repairs && migration.reshape(old.table, addsKey: true, engine).new == old.table
        try transaction.statement { (base) throws(LeibrixError) in
            if request.creates(old.id) { return try base.createTable(old.table) }
            return repairs ? try base.lockTable(old.id) : try base.truncate(old.id)
        }
        try transaction.reshape(old.id, migration, addsKey: true)
        var mirror = old
        mirror.table = try transaction.definition(old.id)
        (mirror.source, mirror.origin.slot, mirror.origin.failure) = (migration.table, mark.slot, nil)
        mirror.source.formerColumns = []
        for place in mirror.source.columns.indices { mirror.source.columns[place].isAdded = false }

        let checksums = repairs ? try deleteDifferentRanges(of: mirror, transaction) : nil
        if checksums?.differentRanges != 0 { try insertRows(of: mirror, in: checksums, transaction) }
        let now = clock.wallMicros()
        mirror.state = MirrorState(
            filter: old.state.filter, settings: old.state.settings, repairCount: old.state.repairCount,
            provenMicros: now)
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
        let changes = try TableChanges(mirror, computing: nil)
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
