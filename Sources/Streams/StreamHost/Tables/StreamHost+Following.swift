public import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import StreamEngine
internal import Synchronization
internal import TableEngine
internal import WriteAheadLog

/// The feed's rounds: each reads the commits that are there, and ends; `whenReady` begins the next. Nobody polls.
extension StreamHost {
    /// Readers of the tables' log that belong to this host.
    var readerPrefix: String { "streams/\(configuration.tenant)/" }

    /// After a restart: the feed goes on behind the last record of the log. What cannot be gone on from stays as it is, with the error.
    func resumeFollowing() {
        guard let tables else { return }
        let following = state.withLock { $0.following }
        for reader in tables.changeReaderNames.map(\.name) where reader.hasPrefix(readerPrefix) {
            if reader != following.reader || following.members.isEmpty { try? tables.dropReader(reader) }
        }
        guard !following.members.isEmpty else { return }
        let followed = state.withLock { state in Set(state.objects.values.filter { following.members.contains($0.number) }.flatMap { $0.tables.map(\.tableID) }) }
        do throws(LeibrixError) {
            let position = ChangePosition(rawValue: following.position)
            let feed = try tables.changes(of: followed.sorted(), reader: following.reader, from: position)
            follower.follow(feed, from: position)
            wakeFollower()
        } catch {
            failFollowing(error)
        }
    }

    /// Looks for commits, soon. Any thread.
    func wakeFollower() {
        let isWanted = follower.state.withLock { state -> Bool in
            if state.isScheduled || state.isClosed || state.feed == nil { return false }
            state.isScheduled = true
            return true
        }
        if isWanted { follower.pool.start { [weak self] in self?.followOnce() } }
    }

    private func followOnce() {
        while follower.isJoining.load(ordering: .acquiring) { Pause.milliseconds(1) }
        follower.feeding.withLock { _ in
            let feed = follower.state.withLock { state -> ChangeFeed? in
                state.isScheduled = false
                return state.isClosed ? nil : state.feed
            }
            guard let feed else { return }
            do throws(LeibrixError) {
                if try round(feed) { return wakeFollower() }
                feed.whenReady { [weak self] in self?.wakeFollower() }
            } catch {
                failFollowing(error)
            }
        }
    }

    /// Tells what is there, up to a bound; true when there may be more.
    private func round(_ feed: ChangeFeed) throws(LeibrixError) -> Bool {
        try waitForSinks()
        var last: (number: Int64, end: LSN?)?
        var rows = 0
        var isMore = false
        while let set = try feed.next() {
            last = try tell(set, to: 0)
            rows += 1 + set.rowCount
            isMore = rows >= StreamHostLimits.followedRowsMax
            if isMore { break }
        }
        // Commits to other tables move the feed, too: now and then the log is told how far.
        let recorded = state.withLock { $0.following }
        if log != nil, feed.position.rawValue &- recorded.position > StreamHostLimits.passedBytesMax {
            last = try tell(ChangeRecord(object: 0, commit: recorded.commit, position: feed.position.rawValue, rows: []))
        }
        if let last { try settle(last.number, last.end) }
        acknowledge(feed)
        follower.reached(feed.position)
        return isMore
    }

    /// What the host's log has the tables' log need not keep.
    func acknowledge(_ feed: ChangeFeed) {
        feed.acknowledge(log == nil ? feed.position : ChangePosition(rawValue: state.withLock { $0.following.position }))
    }

    /// A commit to all that follow, or to one object.
    @discardableResult
    func tell(_ set: ChangeSet, to object: Int64) throws(LeibrixError) -> (number: Int64, end: LSN?) {
        let inputs: [TableInput] = set.insertedAttributes.isEmpty ? [] : state.withLock { $0.followedInputs(object) }
        let rows = try set.changedRows(for: inputs)
        // Durable is before visible: nobody may see in a view what a table does not show yet.
        tables?.waitUntilPublished(set.commit)
        return try tell(ChangeRecord(object: object, commit: set.commit, position: set.position.rawValue, rows: rows))
    }

    func tell(_ record: ChangeRecord) throws(LeibrixError) -> (number: Int64, end: LSN?) {
        try StreamTasks(self).waitForRoom(TaskScheduler.tables)
        // Who is being made is not made.
        if engine.budget.hasStopped, let object = objects.first(where: { $0.number == record.object }) {
            if let error = StreamMemory(self).stopReason(object) { throw error }
        }
        if record.object != 0, state.withLock({ !$0.refusing(record).isEmpty }) { throw .notStreamed }
        let payload = log == nil ? [] : record.encoded(state.withLock { $0.followedPlaces(record.object) })
        return try told(payload, InputRecord.changesKind, urgency: .now) { () in self.take(record) }
    }

    /// Gives the engine a record's rows. In the log's order.
    func take(_ record: ChangeRecord) {
        let targets = state.withLock { state -> [(SourceHandle, TableInput)] in
            if record.object == 0 {
                (state.following.commit, state.following.position) = (record.commit, record.position)
                // Who does not hold a row stays behind alone, here and when the log is told again.
                let refusing = state.refusing(record)
                state.following.members.subtract(refusing)
                state.following.refused.formUnion(refusing)
            }
            let targets = state.followers(record.object)
            if record.object != 0, !targets.isEmpty { state.following.begun.insert(record.object) }
            return targets
        }
        if record.object == 0 { follower.clock.mark(moment.position, record.commit) }
        for (handle, input) in targets {
            for run in ChangedRows.effective(record.rows.filter { $0.table == input.id }, input) {
                try? handle.push(run.batch, weights: run.isAdded ? nil : Array(repeating: -1, count: run.batch.rowCount))
            }
        }
    }

    /// A stream follows with the others from now on. In the log's order.
    func join(_ record: FollowRecord) {
        let view = state.withLock { state -> StreamView? in
            let object = state.objects.values.first { $0.number == record.object }
            if record.isAlone { state.following.members = [] }
            if object != nil { state.following.members.insert(record.object) }
            state.following.reader = record.reader
            state.following.tables = record.tables
            state.following.position = record.position
            state.following.commit = max(state.following.commit, record.commit)
            return object.flatMap { state.views[$0.name] }
        }
        follower.clock.mark(moment.position, record.commit)
        view?.begin(at: record.commit)
    }

    private func failFollowing(_ error: LeibrixError) {
        if follower.state.withLock({ $0.isClosed }) || state.withLock({ $0.isClosed }) { return }
        Log.warning("streams.tables", .text("error", error.message))
        follower.stop(error)
    }

    /// Waits until every commit up to `commit` is in the views. Blocks. Throws `streamBehind` when that takes too long, and why the
    /// tables are not followed any more.
    func waitForTables(_ commit: UInt64, _ roots: Set<Int64>) throws(LeibrixError) {
        guard let tables else { return }
        if let error = stopReason(roots) { throw Self.stopped(error) }
        let position = tables.changePosition(after: commit)
        let bell = Doorbell()
        enum Answer { case now, wait, failed(LeibrixError) }
        let answer = follower.state.withLock { state -> Answer in
            if state.feed == nil || state.done >= position { return .now }
            state.waiting.append(TableFollower.Waiting(position: position, bell: bell))
            return .wait
        }
        switch answer {
        case .now: return
        case .failed(let error): throw Self.stopped(error)
        case .wait: break
        }
        let stepMS: Int = StreamHostLimits.interruptPollMS
        for _ in stride(from: 0, to: configuration.viewWaitMS, by: stepMS) where !ScanningSession.isInterrupted {
            guard bell.wait(milliseconds: stepMS) else { continue }
            if let error = stopReason(roots) { throw Self.stopped(error) }
            return
        }
        follower.state.withLock { $0.waiting.removeAll { $0.bell === bell } }
        try ScanningSession.checkInterrupt()
        throw LeibrixError(
            .streamBehind, "the materialized view has not come to the statement's snapshot within \(configuration.viewWaitMS / 1_000) seconds",
            hint: "leibrix.streams shows how far behind the tables it is; try again later.")
    }

    /// Returns when a view has every commit of its tables that was there. One that no longer follows them is made again, with a new snapshot.
    /// Blocks. Throws what `create` throws.
    public func refresh(_ object: StreamObject) throws(LeibrixError) {
        if object.failure != nil { return try create(object, orReplace: true) }
        if StreamMemory(self).stopReason(object) != nil { return try StreamMemory(self).refresh(object) }
        let roots = state.withLock { $0.roots[object.name.lowercased()] ?? [] }
        guard let tables, !roots.isEmpty else { return }
        if stopReason(roots) == nil { return try waitForTables(tables.snapshot, roots) }
        guard !object.tables.isEmpty else {
            throw LeibrixError(
                .streamStopped, "what \"\(object.name)\" reads no longer follows its tables",
                hint: "REFRESH the materialized view that it reads, or create that stream again. \(Self.lossWarning)")
        }
        if try ViewMaintenance(self).rebuildWithReaders(object) { return }
        try create(object, orReplace: true)
    }

    /// Why a stream over these objects gets no commits; nil where it does.
    func stopReason(_ roots: Set<Int64>) -> LeibrixError? {
        let (isFollowing, isRefused) = state.withLock { (roots.isSubset(of: $0.following.members), !roots.isDisjoint(with: $0.following.refused)) }
        if isRefused { return .notStreamed }
        let error = follower.state.withLock { $0.error }
        if isFollowing { return error }
        return error ?? ChangesLost.before
    }

    static func stopped(_ error: LeibrixError) -> LeibrixError {
        LeibrixError(
            .streamStopped, "the materialized view no longer follows its tables: \(error.message)", detail: error.detail,
            hint: "REFRESH MATERIALIZED VIEW begins anew, with a new snapshot. \(lossWarning)")
    }

    /// For every hint that advises creating something again.
    static let lossWarning: String = "What it holds of a source's rows is then lost."
    static let sinkLossHint: String =
        "Drop the sink and create it again. What it has not written of a source's rows is then lost."
    package static let readersLossWarning: String =
        "Its readers must be dropped first, and lose what they hold of its rows."

    /// No commit is told after this. Blocks.
    func closeFollower() {
        follower.state.withLock { $0.isClosed = true }
        follower.feeding.withLock { _ in }
        follower.stop(nil)
    }
}

extension StreamHost.State {
    /// Sources that a record's rows go to, streams in the order they were made.
    func followers(_ object: Int64) -> [(SourceHandle, TableInput)] {
        following(object).flatMap { object in
            object.tables.compactMap { input in handles[input.source(of: object.name)].map { ($0, input) } }
        }
    }

    func followedInputs(_ object: Int64) -> [TableInput] { following(object).flatMap(\.tables) }

    private func following(_ number: Int64) -> [StreamObject] {
        objects.values.filter { number == 0 ? following.members.contains($0.number) : $0.number == number }.sorted { $0.number < $1.number }
    }

    /// Whose columns have a value in a record that they do not hold.
    func refusing(_ record: ChangeRecord) -> [Int64] {
        following(record.object).filter { object in
            object.tables.contains { input in record.rows.contains { $0.table == input.id && $0.batch(input) == nil } }
        }.map(\.number)
    }

    /// The columns that somebody wants, by table.
    func followedPlaces(_ object: Int64) -> [UInt32: [Int]] {
        var places: [UInt32: Set<Int>] = [:]
        for object in following(object) {
            for input in object.tables { places[input.id, default: []].formUnion(input.places) }
        }
        return places.mapValues { $0.sorted() }
    }

    /// Their types.
    func followedTypes(_ object: Int64) -> [UInt32: [Int: DataType]] {
        var types: [UInt32: [Int: DataType]] = [:]
        for object in following(object) {
            for input in object.tables {
                for (place, column) in zip(input.places, input.columns) { types[input.id, default: [:]][place] = column.type.carried }
            }
        }
        return types
    }
}

private enum ChangesLost {
    static let before = LeibrixError(.changesLost, "changes of its tables were lost before the others began anew")
}

extension ChangeSet {
    /// `inputs` are needed for mirrors only.
    fileprivate func changedRows(for inputs: [TableInput]) throws(LeibrixError) -> [ChangedRows] {
        try changes.map { (change) throws(LeibrixError) -> ChangedRows in
            switch change {
            case .deleted(let table, let batch):
                return ChangedRows(table, isAdded: false, batch).renumbered(from: deletedAttributes[table], for: inputs)
            case .inserted(let table, let batch):
                return ChangedRows(table, isAdded: true, batch).renumbered(from: insertedAttributes[table], for: inputs)
            case .emptied(let table):
                throw LeibrixError(
                    .changesLost, "table \(table) was emptied while it began to be followed",
                    hint: "Take a new snapshot and begin from there.")
            }
        }
    }

    var rowCount: Int {
        changes.reduce(0) { sum, change in
            switch change {
            case .deleted(_, let batch), .inserted(_, let batch): sum + batch.rowCount
            case .emptied: sum
            }
        }
    }
}
