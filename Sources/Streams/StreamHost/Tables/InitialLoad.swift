// Making a stream over tables, in steps:
//
// 1. It is made in the engine, with sources of its own, under a name that nobody can read yet.
// 2. A feed begins, of its tables and the others', with a snapshot. Writers go on meanwhile.
// 3. The snapshot's rows and the commits behind it are told to this stream alone, in bounded records of the log.
// 4. The others' feed is brought as far as the new one, and the new one takes its place. From here on a commit is one record for all.
// 5. The control store gets the object, and its name can be read.
//
// A sink that replaces its target's rows commits them between 4 and 5, also one that reads views alone.
//
// A crash before 5 leaves records of an object that nobody knows, which the replay passes over, and a reader that is dropped.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import RemoteCalls
internal import StreamEngine
internal import Synchronization
internal import TableEngine
internal import WriteAheadLog

/// Its calls block.
struct InitialLoad {
    private let host: StreamHost
    /// Throws once the statement is cancelled or has timed out.
    private var check: StopCheck?
    private var follower: TableFollower { host.follower }
    private var tables: TableEngine? { host.tables }

    init(_ host: StreamHost, check: StopCheck? = nil) { (self.host, self.check) = (host, check) }

    func create(_ wanted: StreamObject, orReplace: Bool) throws(LeibrixError) {
        // The wait for another stream's load can be cancelled too.
        try wait { check != nil && host.state.withLock { !$0.loading.isEmpty } }
        let maintenance: ViewMaintenance = ViewMaintenance(host)
        var load: InitialLoad = self
        var replaced: StreamObject? = host.object(wanted.name).flatMap { $0.failure == nil ? $0 : nil }
        // What is replaced goes first, so a cancel must not leave neither of them.
        if let old = replaced, !maintenance.isRebuildable(old) { (load.check, replaced) = (nil, nil) }
        let result = follower.making.withLock { _ in
            Result { () throws(LeibrixError) in try load.fill(wanted, orReplace: orReplace) }
        }
        if case .failure = result, var old = replaced {
            old.tables = []
            try? host.defining { () throws(LeibrixError) in
                if host.object(old.name) == nil { try maintenance.store(old, failure: ViewMaintenance.rebuilding) }
            }
        }
        try result.get()
    }

    private func fill(_ wanted: StreamObject, orReplace: Bool) throws(LeibrixError) {
        let made = try host.defining { () throws(LeibrixError) in
            let made = try host.begin(wanted, orReplace: orReplace)
            host.state.withLock { _ = $0.loading.insert(made.object.name) }
            return made
        }
        defer { host.state.withLock { _ = $0.loading.remove(made.object.name) } }
        do throws(LeibrixError) {
            // What it writes it writes while rows come: nobody holds a whole table in memory.
            host.startSink(made.object)
            if !made.object.tables.isEmpty { try load(made.object) }
            try waitForBacklog(of: made.object)
            try host.commitReplacement(of: made.object)
        } catch {
            try? host.defining { () throws(LeibrixError) in for one in made.all.reversed() { try? host.forget(one) } }
            throw error
        }
        try host.defining { () throws(LeibrixError) in try host.finish(made) }
    }

    /// Steps 2 to 4 for an object that there is.
    func followAgain(_ object: StreamObject) throws(LeibrixError) {
        try follower.making.withLock { _ in Result { () throws(LeibrixError) in try load(object) } }.get()
    }

    private func wait(while isBusy: () -> Bool) throws(LeibrixError) {
        while true {
            try check?()
            guard isBusy() else { return }
            if host.state.withLock({ $0.isClosed }) { throw LeibrixError(.shuttingDown, "the server is shutting down") }
            Pause.milliseconds(1)
        }
    }

    private func waitForRoom() throws(LeibrixError) {
        try wait { host.isSinkBehind || host.tasks.scheduler?.isFull(for: TaskScheduler.tables) == true }
    }

    /// A slow query works on its rows in a lane. Definitions are not locked meanwhile, so other DDL goes on.
    private func waitForBacklog(of object: StreamObject) throws(LeibrixError) {
        guard let buffer = host.state.withLock({ $0.buffers[object.queryStream] }) else { return }
        let wanted: Int64 = buffer.state.withLock { min($0.offered, $0.expected) }
        try wait { buffer.state.withLock { $0.complete < wanted && !$0.isAbandoned } }
    }

    /// Steps 2 to 4.
    private func load(_ object: StreamObject) throws(LeibrixError) {
        guard let tables else {
            throw LeibrixError(.notSupported, "this host has no tables", hint: "Read sources and streams.")
        }
        let reader = host.readerPrefix + String(object.number)
        // A DROP takes its view's tables out of the registered readers only. One that came in between would leave them
        // in this reader, which would be lost when they are dropped.
        let (feed, isAlone) = try host.defining { () throws(LeibrixError) -> (ChangeFeed, Bool) in
            let (others, isAlone) = living
            let wanted = Set((others + [object]).flatMap { $0.tables.map(\.tableID) })
            return (try tables.changes(of: wanted.sorted(), reader: reader), isAlone)
        }
        let all = feed.tables.map(\.rawValue)
        do throws(LeibrixError) {
            let begun = feed.snapshot?.snapshot ?? 0
            if let snapshot = feed.snapshot {
                defer { snapshot.rollback() }
                try copy(snapshot, to: object)
            }
            try waitForBacklog(of: object)
            host.configuration.fault("tables-snapshot")
            let commit = try catchUp(feed, object, begun)
            host.configuration.fault("tables-caught-up")
            follower.isJoining.store(true, ordering: .releasing)
            defer { follower.isJoining.store(false, ordering: .releasing) }
            let result = follower.feeding.withLock { _ -> Result<Void, LeibrixError> in
                do throws(LeibrixError) { return .success(try join(feed, object, all, commit, isAlone: isAlone)) } catch
                { return .failure(error) }
            }
            try result.get()
            host.wakeFollower()
        } catch {
            try? tables.dropReader(reader)
            throw error
        }
    }

    /// Those whose feed the new one takes along; none where it has stopped.
    private var living: (objects: [StreamObject], isAlone: Bool) {
        let isStopped = follower.state.withLock { $0.error != nil }
        let members = host.state.withLock { state in
            state.objects.values.filter { state.following.members.contains($0.number) }
        }
        return isStopped ? ([], true) : (members, members.isEmpty)
    }

    /// A table's rows, one record of the log a batch. An empty table says so.
    private func copy(_ snapshot: TableTransaction, to object: StreamObject) throws(LeibrixError) {
        for input in object.tables {
            let empty = ChangedRows(
                input.id, isAdded: true, Batch.rows([], input.columns.map { DataType.Field($0.name, $0.type.carried) }),
                input.places)
            var last = try host.tell(
                ChangeRecord(object: object.number, commit: snapshot.snapshot, position: 0, rows: [empty]))
            var rows = 0
            let attributes = snapshot.catalog.table(input.tableID)?.columns.map(\.attributeNumber)
            try snapshot.scan(input.tableID) { (batch) throws(LeibrixError) in
                try waitForRoom()
                let run = ChangedRows(input.tableID, isAdded: true, batch).renumbered(from: attributes, for: [input])
                last = try host.tell(
                    ChangeRecord(object: object.number, commit: snapshot.snapshot, position: 0, rows: [run]))
                rows += batch.rowCount
                guard rows >= StreamHostLimits.followedRowsMax else { return }
                try host.settle(last.number, last.end)
                rows = 0
            }
            try host.settle(last.number, last.end)
        }
    }

    /// Commits that are there, to this object alone. The last one's number.
    private func catchUp(_ feed: ChangeFeed, _ object: StreamObject, _ begun: UInt64) throws(LeibrixError) -> UInt64 {
        var commit = begun
        var last: (number: Int64, end: LSN?)?
        var rows = 0
        guard let tables else { return commit }
        // What came while the snapshot was read, then what came meanwhile; the rest is little, and the others wait for it.
        var (end, rounds) = (tables.changeEnd, 0)
        while let set = try feed.next() {
            try check?()
            last = try host.tell(set, to: object.number)
            commit = set.commit
            if feed.position >= end {
                rounds += 1
                if rounds == 4 { break }
                end = tables.changeEnd
            }
            rows += 1 + set.rowCount
            guard rows >= StreamHostLimits.followedRowsMax, let told = last else { continue }
            try host.settle(told.number, told.end)
            rows = 0
        }
        if let last { try host.settle(last.number, last.end) }
        return commit
    }

    /// Step 4, while no round runs.
    private func join(_ feed: ChangeFeed, _ object: StreamObject, _ all: [UInt32], _ begun: UInt64, isAlone: Bool)
        throws(LeibrixError)
    {
        var commit = begun
        var told: (number: Int64, end: LSN?)?
        // The others come as far as the new feed is.
        let old = isAlone ? nil : follower.state.withLock { $0.feed }
        if let old {
            while old.position < feed.position, let set = try old.next() { told = try host.tell(set, to: 0) }
            commit = max(commit, host.state.withLock { $0.following.commit })
        }
        // What they have the new one gets, too; what came since is for all.
        let end = old?.position ?? feed.position
        var next: ChangeSet?
        var position = feed.position
        while feed.position < end, let set = try feed.next() {
            guard set.position <= end else {
                next = set
                break
            }
            told = try host.tell(set, to: object.number)
            commit = max(commit, set.commit)
            position = feed.position
        }
        if next == nil { position = feed.position }
        if let told { try host.settle(told.number, told.end) }
        let before = host.state.withLock { $0.following.reader }
        let record = FollowRecord(
            object: object.number, commit: commit, position: position.rawValue, reader: feed.reader, tables: all,
            isAlone: isAlone)
        var last = try host.told(host.log == nil ? [] : record.encoded, InputRecord.followKind, urgency: .now) { () in
            host.join(record)
        }
        try host.settle(last.number, last.end)
        follower.follow(feed, from: position)
        if let next {
            last = try host.tell(next, to: 0)
            try host.settle(last.number, last.end)
        }
        host.acknowledge(feed)
        follower.reached(feed.position)
        if !before.isEmpty, before != feed.reader { try tables?.dropReader(before) }
    }
}
