// Committing, in steps:
//
// 1. The records are encoded, without a lock: the rows are the transaction's own and do not change.
// 2. Under the commit lock the transaction is validated (SERIALIZABLE), takes its number and its place in the log, and its stamps
//    become the number. Nobody's snapshot reaches the number yet, so nobody sees half of it.
// 3. Without a lock it waits for the log. Whoever meets its rows meanwhile waits for it as for a running transaction.
// 4. Durable: the number is decided (on the log's thread, but for definitions), and published as soon as all before it are; the
//    transaction ends when it is published, so that its client sees what it did. Failed: stamps are undone first, then the number is
//    decided as one that changed nothing.
public import Base
internal import Catalog
internal import Platform
internal import Synchronization
internal import WriteAheadLog

extension TableTransaction {
    /// Makes everything durable and visible, then returns. Throws, with everything undone, when that cannot be: 40001 when a
    /// SERIALIZABLE transaction cannot have run in any order with the others, or what the log says. Without `waits`
    /// (synchronous_commit off) it returns when the commit is in the log's memory: a crash may lose the last ones. `isLocal`: it does not wait for a standby.
    public func commit(waits: Bool = true, isLocal: Bool = false) async throws(LeibrixError) {
        guard try mayCommit() else { return }
        let durability = engine.durability
        let number: UInt64
        let isPublished: Bool
        do throws(LeibrixError) {
            try engine.requireWritable()
            if writesMirrors, ownVersion != nil { try engine.overlay(self, isCommitting: true) }
            guard let durability else { return try commitInMemory(number: nil) }
            if let load { try await load.drain() }
            let position: LSN
            while true {
                let watch = engine.changeReaders.watch
                let payload = try encodeCommit(watch.tables)
                durability.faults.reach(.commitEncoded)
                let ticket = try await admit(payload.count, durability)
                if let done = try numbered(durability, payload, watch, ticket, !waits ? .later : isLocal ? .local : .now) {
                    (number, position) = done
                    break
                }
            }
            durability.faults.reach(.commitAppended)
            if waits, ownVersion == nil {
                isPublished = try await decided(durability, number, position)
            } else {
                if waits { try await wait(durability, number, position) }
                durability.faults.reach(.commitDurable)
                isPublished = engine.decide(number, hasFailed: false)
            }
        } catch {
            rollback()
            throw error
        }
        if !isPublished { await engine.waitForPublication(of: number) }
        let dropsRows = ownVersion.map { own in version.stores.contains { own.stores[$0.key] !== $0.value } } ?? false
        let isBulk: Bool = writtenBytes > TableEngineLimits.uncheckedBytesMax
        // A load writes little log, so the checkpoint that deletes its files could be far off.
        if dropsRows, version.stores.contains(where: { current.stores[$0.key] !== $0.value && $0.value.hasLoadFiles }) {
            durability?.requestCheckpoint(covering: number)
        }
        finish()
        if dropsRows { durability?.hasDroppedRows.store(true, ordering: .releasing) }
        if isBulk { await engine.waitForMaintenance() }
    }

    /// Room in the log. A commit that only changes definitions, such as DROP or REVOKE, may use reserved disk space.
    private func admit(_ bytes: Int, _ durability: Durability) async throws(LeibrixError) -> CommitTicket {
        do throws(LeibrixError) { return try await durability.log.admit(bytes) } catch {
            guard error.code == .diskFull, ownVersion != nil, writes.isEmpty,
                let loan = engine.configuration.borrowDiskSpace()
            else { throw error }
            defer { withExtendedLifetime(loan) {} }
            return try await durability.log.admitAfterFullDisk(bytes)
        }
    }

    /// Waits until the commit is durable, and decides it where that is known, on the log's thread: that tells of commits in their
    /// order, so by the time one goes on all before it are published, wherever their sessions run. Whether it is published.
    private func decided(_ durability: Durability, _ number: UInt64, _ position: LSN) async throws(LeibrixError) -> Bool {
        let engine = engine
        let outcome: Result<Bool, LeibrixError> = await unsafe withUnsafeContinuation { continuation in
            durability.log.log.whenDurable(position) { failure in
                if let failure { return unsafe continuation.resume(returning: .failure(failure)) }
                durability.faults.reach(.commitDurable)
                let isPublished = engine.decide(number, hasFailed: false)
                // Nobody else uses the transaction now. Who waits for its rows need not wait for its session's turn, too.
                if isPublished, let id = self.number, engine.waits.isAwaited(id) { self.finish() }
                unsafe continuation.resume(returning: .success(isPublished))
            }
        }
        if case .failure(let error) = outcome {
            engine.refuseWrites(error)
            failCommit(number)
            throw error
        }
        return try outcome.get()
    }

    /// Ends a transaction that has written nothing; false, with nothing done, for others.
    public func endReading() -> Bool {
        guard !hasEnded, !hasWritten else { return false }
        finish()
        return true
    }

    /// Steps 2 with a log; nil when somebody has begun to follow tables since the commit was encoded: then it is encoded again.
    private func numbered(
        _ durability: Durability, _ payload: [UInt8], _ watch: ChangeReaders.Watch, _ ticket: CommitTicket, _ urgency: LogUrgency
    ) throws(LeibrixError) -> (number: UInt64, position: LSN)? {
        try engine.number(self) { (number) throws(LeibrixError) in
            guard engine.changeReaders.isCurrent(watch) else { return nil }
            // Again under the commit lock: see `TableExport.endWrites`.
            try engine.requireWritable()
            return try durability.log.append(payload, number: number, ticket, urgency: urgency)
        }
    }

    private func wait(_ durability: Durability, _ number: UInt64, _ position: LSN) async throws(LeibrixError) {
        do throws(LeibrixError) {
            try await durability.log.log.durable(upTo: position)
        } catch {
            engine.refuseWrites(error)
            failCommit(number)
            throw error
        }
    }

    /// As `commit`, for threads that may block. Throws `diskFull` where it would have to wait for room.
    func commitBlocking(_ durability: Durability) throws(LeibrixError) {
        guard try mayCommit() else { return }
        let number: UInt64
        do throws(LeibrixError) {
            try engine.requireWritable()
            let position: LSN
            while true {
                let watch = engine.changeReaders.watch
                let payload = try encodeCommit(watch.tables)
                guard let ticket = try durability.log.tryAdmit(payload.count) else {
                    throw LeibrixError(.diskFull, "no room for the write-ahead log at the moment")
                }
                if let done = try numbered(durability, payload, watch, ticket, .now) {
                    (number, position) = done
                    break
                }
            }
            do throws(LeibrixError) {
                try durability.log.syncBlocking(position)
            } catch {
                engine.refuseWrites(error)
                failCommit(number)
                throw error
            }
        } catch {
            rollback()
            throw error
        }
        if !engine.decide(number, hasFailed: false) {
            let bell = Doorbell()
            let waits = engine.commits.withLock { $0.wait(for: number) { bell.ring() } }
            if waits { bell.wait() }
        }
        finish()
    }

    /// For engines without a log, and for replay, which gives the number that the commit had.
    func commitInMemory(number expected: UInt64? = nil) throws(LeibrixError) {
        precondition(expected != nil || engine.durability == nil, "a durable engine commits through its log")
        guard try mayCommit() else { return }
        let number = try numberInMemory(isReplay: expected != nil)
        precondition(expected == nil || number == expected, "replay gives a commit its own number")
        _ = engine.decide(number, hasFailed: false)
        finish()
    }

    private func numberInMemory(isReplay: Bool) throws(LeibrixError) -> UInt64 {
        while true {
            let watch = engine.changeReaders.watch
            let payload = isReplay || watch.tables.isEmpty ? nil : try encodeCommit(watch.tables)
            let done = try engine.number(self) { (number) throws(LeibrixError) -> LSN? in
                guard isReplay || engine.changeReaders.isCurrent(watch) else { return nil }
                if let payload { engine.memoryChanges.append(payload, number: number, micros: engine.configuration.clock.wallMicros()) }
                return .zero
            }
            if let done { return done.number }
        }
    }

    /// False when there is nothing to commit and the transaction has ended.
    private func mayCommit() throws(LeibrixError) -> Bool {
        guard !hasEnded else { throw LeibrixError(.internal, "a transaction was committed after its end") }
        guard hasWritten else {
            finish()
            return false
        }
        retakeSnapshot()
        return true
    }

    /// The log has refused: the commit never was.
    private func failCommit(_ number: UInt64) {
        engine.sinkEpochs.remove(number, sinkEdits)
        rollBack(to: Mark(writes: 0, edits: 0, sinks: 0))
        _ = engine.decide(number, hasFailed: true)
        finish()
    }

    /// Whether the first row of each write still has this transaction's stamp.
    fileprivate func ownsWrites(as id: TransactionID) -> Bool {
        writes.allSatisfy { entry in
            // A replayed load has an insert without rows.
            if entry.kind == .insert, entry.count == 0 { return true }
            guard let reader = unsafe touched[Int(entry.store)].reader(entry.row) else { return true }
            let stamps = unsafe entry.kind == .delete ? reader.pointee.deleted : reader.pointee.inserted
            let stamp: Stamp = unsafe stamps[entry.row.slot].load(ordering: .relaxed)
            return Stamps.isRunning(stamp) && Stamps.transaction(of: stamp) == id
        }
    }

    /// The stamps of all that was written become the commit's number.
    func stampWrites(_ number: UInt64) {
        for entry in writes {
            let store = touched[Int(entry.store)]
            guard let reader = unsafe store.reader(entry.row) else { continue }
            switch entry.kind {
            case .delete: unsafe reader.pointee.deleted[entry.row.slot].store(number, ordering: .releasing)
            case .insert:
                for slot in entry.row.slot..<entry.row.slot + Int(entry.count) {
                    unsafe reader.pointee.inserted[slot].store(number, ordering: .releasing)
                }
            }
        }
    }

    /// What the tables count at a commit.
    func countWrites(_ number: UInt64) {
        for (place, store) in touched.enumerated() {
            store.locked { state in
                for entry in writes where entry.store == UInt32(place) {
                    guard let group = state.group(entry.row.group) else { continue }
                    switch entry.kind {
                    case .insert:
                        state.liveRows += Int(entry.count)
                        group.uncommitted -= Int(entry.count)
                        Invariant.audit(group.uncommitted >= 0, "an inserted row is committed once")
                        group.newestInsert = max(group.newestInsert, number)
                    case .delete:
                        state.liveRows -= 1
                        group.ended += 1
                        state.endedRows.append((number, entry.row))
                    }
                }
                state.newestCommit = max(state.newestCommit, number)
                state.changes += 1
            }
        }
    }
}

extension TableTransaction {
    /// Its definitions as a commit makes them everybody's: behind those of all commits before it.
    fileprivate func makeVersion(after newest: CatalogVersion, _ number: UInt64) -> CatalogVersion? {
        guard let own = ownVersion else { return nil }
        let made = newest.catalog.version + 1
        madeVersion = made
        let moved = own.moved(from: version, onto: newest, as: made)
        var catalog = moved.catalog
        catalog.version = made
        return CatalogVersion(catalog, moved.stores, validFrom: number)
    }
}

extension TableEngine {
    /// Commits what the engine itself did. Blocks until it is durable and published. What fails is undone: it is done another time.
    func commitBehind(_ transaction: TableTransaction) {
        guard let durability else {
            try? transaction.commitInMemory()
            return
        }
        try? transaction.commitBlocking(durability)
    }

    /// Steps 2: number, log, stamps. nil, and nothing was done, when `append` gives no position.
    func number(
        _ transaction: TableTransaction, _ append: (UInt64) throws(LeibrixError) -> LSN?
    ) throws(LeibrixError) -> (number: UInt64, position: LSN)? {
        let id = transaction.id
        let result = commits.withLock { commits -> Result<(number: UInt64, position: LSN)?, LeibrixError> in
            do throws(LeibrixError) {
                try validate(transaction, commits)
                try sinkEpochs.require(transaction.sinkEdits)
                Invariant.audit(transaction.ownsWrites(as: id), "a commit stamps only rows that it has written")
                guard let position = try append(commits.last + 1) else { return .success(nil) }
                let newest = commits.catalog ?? published.withLock { $0 }
                let number = commits.add(id) { number in transaction.makeVersion(after: newest, number) }
                transaction.stampWrites(number)
                if !transaction.sinkEdits.isEmpty { sinkEpochs.add(number, transaction.sinkEdits, horizon: snapshots.horizon(newest: snapshot)) }
                commits.note(CommittedWrites(number: number, writes: transaction.writes, touched: transaction.touched))
                return .success((number, position))
            } catch {
                return .failure(error)
            }
        }
        let done = try result.get()
        if let done {
            transaction.countWrites(done.number)
            transaction.load?.committed(as: done.number)
        }
        return done
    }

    /// Step 4. Whether the number itself is published.
    func decide(_ number: UInt64, hasFailed: Bool) -> Bool {
        let (isPublished, waiting, catalog) = commits.withLock { commits in
            let ready = commits.decide(number, hasFailed: hasFailed)
            if ready.number > 0 {
                Invariant.audit(ready.number > committed.load(ordering: .relaxed), "commits are published in order")
                // First the definitions, then the number from which on they hold: `begin` looks in this order, too.
                if let catalog = ready.catalog { publish(catalog) }
                committed.store(ready.number, ordering: .releasing)
                commits.forget(upTo: validationFloor(ready.number))
            }
            return (ready.number >= number, ready.waiting, ready.catalog)
        }
        if let catalog { announce(catalog) }
        for resume in waiting { resume() }
        timers.noteWork()
        ProcessActivity.note()
        return isPublished
    }

    func waitForPublication(of number: UInt64) async {
        await withCheckedContinuation { continuation in
            let waits = commits.withLock { $0.wait(for: number) { continuation.resume() } }
            if !waits { continuation.resume() }
        }
    }

    /// Who is about to publish a number; nil when it is published.
    func committing(_ number: UInt64) -> TransactionID? {
        if number <= committed.load(ordering: .acquiring) { return nil }
        return commits.withLock { $0.transaction(number) }
    }

    private func publish(_ catalog: CatalogVersion) {
        let old = published.withLock { published in
            defer { published = catalog }
            return published
        }
        publishedVersion.store(catalog.catalog.version, ordering: .sequentiallyConsistent)
        var reshaped: Set<TableID> = []
        for (id, store) in old.stores where catalog.stores[id] !== store {
            store.isRetired.store(true, ordering: .releasing)
            if let new = catalog.stores[id], new.types == store.types || new.isFollowedOn.load(ordering: .acquiring) { continue }
            reshaped.insert(id)
        }
        if !reshaped.isEmpty { changeReaders.lose(reshaped) }
    }
}
