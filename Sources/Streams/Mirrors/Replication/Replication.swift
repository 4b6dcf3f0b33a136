internal import Base
internal import Catalog
internal import Platform
internal import TableEngine

/// The work on one catalog's mirrors. Its durable state is all in the table engine, so any step can be abandoned, by an
/// error or a crash, and begun again. Unless it says otherwise, a method expects `shared.log` to be held.
struct Replication {
    let catalog: String
    let engine: TableEngine
    let source: any ChangeSource
    let shared: CatalogState
    let readers: any MirrorReaders
    let statements: BlockingStatements
    let clock: Clock
    let check: CancellationCheck

    var mirrors: [MirroredTable] { shared.mirrors(of: catalog, in: engine.catalog) }
    var running: [MirroredTable] { mirrors.filter(\.isRunning) }
    /// They all have one slot, and stand at its position.
    var followed: [MirroredTable] { mirrors.filter(\.isFollowed) }
    var isPaused: Bool { engine.isPaused(mirrors) }

    func stored(_ id: TableID) throws(LeibrixError) -> MirroredTable {
        guard let mirror = engine.catalog.table(id).flatMap({ MirroredTable($0) }) else {
            throw LeibrixError(.undefinedRelation, "the mirror was dropped")
        }
        return mirror
    }

    func update(_ ids: [TableID], _ change: (inout MirroredTable) -> Void) throws(LeibrixError) {
        let transaction = try MirrorTransaction(engine)
        for id in ids { try transaction.update(id, change) }
        try transaction.commit()
        shared.taskDue.ring()
    }

    /// For a snapshot or a verification: takes the log from the thread that follows it.
    func withLog<T>(_ body: () throws -> T) throws -> T {
        try shared.log.hold(check: check) {
            defer { source.endFollowing() }
            guard !isPaused else {
                throw LeibrixError(
                    .objectInUse, "the mirrors of catalog \"\(catalog)\" are paused",
                    hint: "This advances all of them: ALTER MIRROR … RESUME first.", sqlState: "55000")
            }
            try readers.resume([], check: check)
            return try body()
        }
    }

    func pause(milliseconds: Int) throws(LeibrixError) {
        for _ in 0..<milliseconds / 50 {
            try check()
            Pause.milliseconds(50)
        }
    }

    func setPaused(_ wanted: Bool) throws(LeibrixError) {
        guard wanted != isPaused else { return }
        let transaction = try MirrorTransaction(engine)
        for name in Set(running.map(\.mark.pauseName)) {
            try wanted ? transaction.base.setSinkEpoch(name, 1) : transaction.base.dropSinkEpoch(name)
        }
        try transaction.commit()
        shared.status.withLock { $0 = MirrorStatus() }
    }

    /// Drops the slots that nobody reads: they would make the source keep its log for ever.
    func dropUnusedSlots() throws(LeibrixError) {
        source.close()
        var used = (isPaused ? running : followed).map(\.mark)
        if let claim = shared.claim.withLock({ $0 }) { used.append(claim.mark) }
        for mark in SlotMark.all(in: engine) where mark.catalog == catalog && !used.contains(mark) {
            try source.dropSlot(mark.slot)
            try mark.forget(in: engine)
        }
    }

    /// Applies the log until the set of mirrors changes, one needs attention, or somebody else wants the log.
    func follow() throws {
        try readers.resume([], check: check)
        try dropUnusedSlots()
        let isApplying = !followed.isEmpty && !isPaused
        let mayConcernOthers = try handlingInterruptions { isApplying ? try applyLog() : try watch() }
        guard mayConcernOthers, isApplying else { return }
        source.endFollowing()
        try handlingInterruptions(migrateChangedTables)
    }

    /// Without a log to apply, tables that are still captured must not come to harm their source.
    private func watch() throws {
        let version = engine.catalog.version
        var schemas = SchemaCheck()
        try inspect(&schemas, at: nil)
        let end = clock.monotonicNanos() + MirrorLimits.checkNanos
        while !shared.log.isWanted, version == engine.catalog.version, clock.monotonicNanos() < end {
            try pause(milliseconds: 50)
        }
    }

    private func applyLog() throws {
        var version = engine.catalog.version
        let followed = followed
        guard let mark = followed.first?.mark else { return }
        let start = mark.position(in: engine)
        var schemas = SchemaCheck()
        try inspect(&schemas, at: start)
        let applier = try beginApplying(followed, mark, after: start, until: nil)
        var checkDue: UInt64 = 0
        while !shared.log.isWanted {
            if version != engine.catalog.version {
                version = engine.catalog.version
                // The applier knows the indexes of cascades.
                let isSame = self.followed.elementsEqual(applier.followed) {
                    $0.id == $1.id && $0.table.indexes == $1.table.indexes
                }
                if !isSame || applier.followed.isEmpty { return }
            }
            try readGroup(into: applier, mayCommit: true)
            let isCheckDue = clock.monotonicNanos() >= checkDue
            // The position is committed without rows, too: the slot must advance while only other tables are busy.
            guard applier.hasChanges || isCheckDue else { continue }
            let delay = applier.hasChanges ? applier.commitMicros : nil
            try commit(applier)
            if let delay { shared.status.withLock { $0.lagMicros = max(0, clock.wallMicros() &- delay) } }
            guard isCheckDue else { continue }
            // A snapshot will read the log again from its own position.
            if shared.claim.withLock({ $0 == nil }) { try source.confirm(applier.position) }
            try inspect(&schemas, at: applier.position)
            let behind = try source.bytes(after: applier.position)
            // After a failure, connecting is not enough: the log may fail again at the same place.
            if applier.position > start || behind == 0 || shared.status.withLock({ $0.state != .retrying }) {
                reportStreaming(lagBytes: behind)
            }
            // While the log explains changed tables, describing them ahead of it would only slow it down.
            let hurries = !exchange(&applier.hasAdopted, with: false) && schemas.isIncomplete
            let restNanos = hurries ? MirrorLimits.describeNanos : MirrorLimits.checkNanos
            checkDue = clock.monotonicNanos() + restNanos
        }
    }

    func commit(_ applier: ChangeApplier) throws {
        try confirmDescriptions(of: applier.takeRedescribed())
        try applier.commit(readFrom: source)
    }

    func reportStreaming(lagBytes: Int64?) {
        let now = clock.monotonicNanos()
        shared.followedNanos.withLock { $0 = now }
        shared.status.withLock {
            $0 = MirrorStatus(
                state: .streaming, lagBytes: lagBytes, lagMicros: lagBytes == 0 ? 0 : $0.lagMicros, heardNanos: now)
        }
    }

    /// Applies the log to the followed mirrors up to exactly a position, unless they are beyond it.
    func advance(to end: UInt64) throws {
        while case let followed = followed, let mark = followed.first?.mark, mark.position(in: engine) < end {
            defer { source.endFollowing() }
            try handlingInterruptions {
                let applier = try beginApplying(followed, mark, after: mark.position(in: engine), until: end)
                while applier.position < end {
                    try readGroup(into: applier, mayCommit: true)
                    try commit(applier)
                }
            }
        }
    }

    func beginApplying(
        _ mirrors: [MirroredTable], _ mark: SlotMark, after start: UInt64, until end: UInt64?,
        continuing transaction: MirrorTransaction? = nil
    ) throws -> ChangeApplier {
        let applier = try ChangeApplier(mirrors, engine, statements, mark, at: start, continuing: transaction)
        let applied = mark.position(in: engine)
        let range = LogRange(
            after: start, until: end, applied: applied, anchor: mark.anchor(in: engine),
            lastTransaction: start == applied ? mark.lastTransaction(in: engine) : nil)
        try source.follow(mirrors.map { FollowedTable(table: $0.source, after: start) }, slot: mark.slot, range)
        return applier
    }

    private var blamedBytesMin: Int {
        // A snapshot may be what fills the memory.
        if shared.claim.withLock({ $0 != nil }) { return .max }
        let isLasting = shared.status.withLock { $0.failures } >= MirrorLimits.memoryFailuresMax
        return max(MirrorLimits.largeTransactionBytes, isLasting ? 0 : (engine.memoryMax ?? 0) / 4)
    }

    /// Reads the source transactions that are there, whole ones only.
    func readGroup(into applier: ChangeApplier, mayCommit: Bool) throws {
        let deadline = clock.monotonicNanos() + MirrorLimits.groupCommitNanos
        if mayCommit { applier.blamedBytesMin = blamedBytesMin }
        var waits = true
        while true {
            try check()
            var event = try source.next(waits: waits)
            let now = clock.monotonicNanos()
            if event != nil { shared.status.withLock { $0.heardNanos = now } }
            while mayCommit, applier.isBetweenTransactions, let first = event, first.isLoggedDDL {
                event = try followDDL(from: first, applier)
            }
            // Inside a transaction, the rows before it cannot be committed first.
            if mayCommit, case .altered(let table, .some)? = event { event = .invalidated(table: table) }
            if let event { try applier.apply(event) }
            waits = !applier.isBetweenTransactions
            if !waits, event == nil || now >= deadline { return }
        }
    }

    /// Deals with the mirror that `body` stopped at, so that the others can go on. Returns whether there was one: the
    /// same may have happened to other tables.
    @discardableResult
    func handlingInterruptions(_ body: () throws -> Void) throws -> Bool {
        do {
            do {
                try body()
                return false
            } catch MirrorInterruption.altered(let id) {
                try migrate(try stored(id))
            } catch MirrorInterruption.rejected(let id, let error) {
                let mirror = try stored(id)
                let current = try blaming(id) { try describe(mirror) }
                let mayLackRows = error.code == .constraint && mirror.source.mayHaveOtherRows(than: current)
                if mirror.source.isContinued(by: current), !mayLackRows {
                    throw MirrorInterruption.failed(id, error)
                }
                throw MirrorInterruption.needsSnapshot(id, reason: "\(mirror.source.text) was altered")
            }
        } catch MirrorInterruption.needsSnapshot(let id, let reason) {
            try leaveLog([id], because: reason)
        } catch MirrorInterruption.renamed(let id, let path) {
            try leaveLog([id], because: "its table was renamed", movingTo: isClaimed(path, besides: id) ? nil : path)
        } catch MirrorInterruption.failed(let id, let error) {
            try stop([id], because: error)
        } catch let error as LeibrixError where error.code == .changesLost {
            try loseLog(error)
        }
        return true
    }

    func loseLog(_ error: LeibrixError) throws(LeibrixError) {
        if try failOver() { return }
        Log.warning("mirrors.gap", .text("catalog", catalog), .text("error", error.message))
        try leaveLog(followed.map(\.id), because: error.message)
    }

    /// Continues at another server, behind the last applied transaction. That server may have ordered transactions
    /// differently, or have some of its own, so the mirrors are verified.
    private func failOver() throws(LeibrixError) -> Bool {
        let followed = followed
        guard let old = followed.first?.mark, let last = old.lastTransaction(in: engine),
            let position = try source.position(after: last, movedFrom: old.slot)
        else { return false }
        let new = SlotMark(slot: try source.makeSlotName(), catalog: catalog)
        let transaction = try MirrorTransaction(engine)
        try new.advance(to: position, nil, in: engine, transaction)
        try new.setLastTransaction(last, in: engine, transaction)
        for mirror in followed {
            try transaction.update(mirror.id) {
                $0.origin.slot = new.slot
                $0.state.raiseDoubt("its source has failed over")
            }
        }
        try transaction.commit()
        Log.info("mirrors.failover", .text("catalog", catalog))
        return true
    }

    /// The mirrors keep their rows until their next snapshot, which is taken in the background.
    func leaveLog(_ ids: [TableID], because reason: String, movingTo path: [String]? = nil) throws(LeibrixError) {
        try update(ids) { mirror in
            guard mirror.isFollowed else { return }
            mirror.leaveLog(because: reason)
            if let path { mirror.source.move(to: path) }
        }
    }

    /// For many mirrors in one commit: those that need a snapshot, and those that stop.
    func leaveLog(stale: [TableID: String], failures: [TableID: LeibrixError]) throws(LeibrixError) {
        if stale.isEmpty, failures.isEmpty { return }
        try update(Array(stale.keys) + failures.keys) { mirror in
            if mirror.isFollowed, let reason = stale[mirror.id] { mirror.leaveLog(because: reason) }
            if mirror.isRunning, let error = failures[mirror.id] { mirror.stop(because: error) }
        }
        shared.checks.withLock { checks in for id in failures.keys { checks[id] = nil } }
    }

    func stop(_ ids: [TableID], because error: LeibrixError) throws(LeibrixError) {
        try update(ids) { $0.stop(because: error) }
        shared.checks.withLock { checks in for id in ids { checks[id] = nil } }
    }
}

extension MirroredTable {
    mutating func leaveLog(because reason: String) {
        Log.info("mirrors.snapshot_due", .text("mirror", table.name), .text("reason", reason))
        state.staleReason = reason
    }

    mutating func stop(because error: LeibrixError) {
        Log.warning("mirrors.stopped", .text("mirror", table.name), .text("error", error.message))
        origin.failure = "\(error.message). \(error.hint ?? "REFRESH MIRROR takes a new snapshot.")"
        (state.awaitsSource, state.ownerAction) = (error.isMendable, error.ownerAction)
    }
}

extension TableEngine {
    /// Of one catalog's mirrors.
    func isPaused(_ mirrors: [MirroredTable]) -> Bool {
        mirrors.contains { $0.isRunning && sinkEpoch($0.mark.pauseName) != nil }
    }
}
