internal import Base
internal import Columnar
internal import ControlStore
internal import Platform
internal import StreamEngine
internal import WriteAheadLog

extension StreamHost {
    /// What a restart goes through, before anybody else has the host.
    ///
    ///   1. the objects that CREATE left in the control store, in their order
    ///   2. the newest checkpoint that is whole: its objects are made, the engine restored, views and buffers put back
    ///   3. the log behind it: objects made later are made at their place, records are told to the engine
    func recover() throws(LeibrixError) {
        var objects = try storedObjects()
        guard let directory = configuration.directory else {
            try makeCounter()
            let last = objects.map(\.createdAt).max() ?? 0
            state.withLock { ($0.position, $0.durable) = (last, last) }
            for step in HistoryStep.steps(objects) { take(step) }
            return rememberFailures(objects)
        }
        if !objects.isEmpty, configuration.keepsLog, !Files.exists(directory + "/host") { objects = try begunAnew(objects) }
        do throws(LeibrixError) { try restoreAll(objects, directory) } catch {
            guard Self.isDamage(error) else { return rest(objects, error) }
            do throws(LeibrixError) { try beginAnew(objects, directory, error) } catch { rest(objects, error) }
        }
    }

    /// What CREATE left in the control store. What does not read is there by its name.
    private func storedObjects() throws(LeibrixError) -> [StreamObject] {
        var objects: [StreamObject] = []
        var unread: Int64 = 0
        let stored: ControlState = try store.load(
            ControlScope(tenant: configuration.tenant, settings: [keyPrefix], hasEpochs: false))
        for (name, value) in stored.settings where name.hasPrefix(keyPrefix) {
            let json = try? JSON.parse(value)
            if let object = json.flatMap({ StreamObject(json: $0) }) {
                objects.append(object)
                continue
            }
            unread -= 1
            let kind = json?["kind"]?.string.flatMap(StreamObject.Kind.init(rawValue:)) ?? .stream
            var object = StreamObject(
                kind, String(name.dropFirst(keyPrefix.count)), tenant: configuration.tenant, owner: json?["owner"]?.string ?? "admin", text: json?["text"]?.string ?? "")
            (object.number, object.failure) = (unread, "its definition in the control store cannot be read")
            objects.append(object)
        }
        objects.sort { $0.number < $1.number }
        state.withLock { $0.nextNumber = max(objects.flatMap(\.numbers).max() ?? 0, 0) + 1 }
        return objects
    }

    /// Steps 2 and 3. `first` is the position to go on from where there is no checkpoint.
    func restoreAll(_ objects: [StreamObject], _ directory: String, from first: Int64 = 0) throws(LeibrixError) {
        try configuration.disk.createDirectory(directory)
        try configuration.disk.createDirectory(directory + "/host")
        let checkpoints = try CheckpointStore(
            directory: directory + "/checkpoints", keep: StreamHostLimits.checkpointsKept, disk: configuration.disk
        ) { _ in }
        checkpointStore = checkpoints
        let records = try checkpointRecords(directory)
        state.withLock { $0.checkpoints = records }
        let restored = try restoreNewest(records, objects, checkpoints, directory)
        try replay(directory, from: restored, objects)
        SinkBacklogs(self).noteStart(at: state.withLock { $0.position })
        rememberFailures(objects)
        // Positions are never used twice, also where the directory was moved away.
        let last = max(first, objects.map(\.createdAt).max() ?? 0)
        if records.isEmpty { try goOn(from: last) }
        for object in self.objects where object.failure == nil { startSink(object) }
        becameDurable(state.withLock { $0.position })
    }

    /// Counts as if there had been records up to a position.
    func goOn(from last: Int64) throws(LeibrixError) {
        let position = state.withLock { $0.position }
        guard position < last else { return }
        try countUp(to: last, from: position)
        state.withLock { ($0.position, $0.durable) = (last, last) }
    }

    private func makeCounter() throws(LeibrixError) {
        try engine.createSource(SourceDefinition(Self.logSource, [DataType.Field("n", .bigInt)]))
        let handle = try engine.source(Self.logSource)
        state.withLock { $0.handles[Self.logSource] = handle }
    }

    private func checkpointRecords(_ directory: String) throws(LeibrixError) -> [CheckpointRecord] {
        var records: [CheckpointRecord] = []
        for entry in try Files.list(directory + "/host") where entry.name.hasSuffix(".json") {
            guard let bytes = try? Files.read(directory + "/host/" + entry.name), let json = try? JSON.parse(utf8: bytes),
                let record = CheckpointRecord(json: json)
            else { continue }
            records.append(record)
        }
        return records.sorted { $0.number < $1.number }
    }

    /// What is restored: the position the engine is at, and up to where each buffer has its rows.
    struct Restored {
        var position: Int64 = 0
        var log: LSN?
        var skips: [String: Int64] = [:]
        var objects: Set<Int64> = []
        /// The last position that rows of views and buffers are of.
        var through: Int64 = 0
    }

    /// Damaged checkpoints are passed over, with a warning.
    func restoreNewest(
        _ records: [CheckpointRecord], _ objects: [StreamObject], _ checkpoints: CheckpointStore, _ directory: String
    ) throws(LeibrixError) -> Restored {
        for record in records.reversed() {
            do throws(LeibrixError) {
                return try restore(record, objects, checkpoints, directory)
            } catch {
                Log.warning("streams.checkpoint.damaged", .number("checkpoint", record.number), .text("error", error.message))
                state.withLock { $0.damaged[record.number] = error.message }
                startAgain()
            }
        }
        if let newest = records.last {
            throw LeibrixError(
                .streamCheckpointCorrupt, "no checkpoint of the streams is whole, the newest being \(newest.number)",
                hint: "Restore the directory \(directory) from a backup; without it the streams begin anew.")
        }
        try makeCounter()
        return Restored()
    }

    /// Forgets what a checkpoint that turned out to be damaged has left.
    func startAgain(keepingObjects: Bool = false) {
        let fresh = StreamEngine(clock: moment.clock, cores: configuration.cores, usesJIT: configuration.usesJIT)
        fresh.library = functions
        fresh.budget.bytesMax = engine.budget.bytesMax
        fresh.schedule(by: tasks.scheduler)
        engine = fresh
        interruptions.noteRestart()
        state.withLock { state in
            var fresh = State()
            (fresh.nextNumber, fresh.checkpoints, fresh.damaged) = (state.nextNumber, state.checkpoints, state.damaged)
            (fresh.intakes, fresh.isClosed) = (state.intakes, state.isClosed)
            if keepingObjects { fresh.objects = state.objects }
            state = fresh
        }
    }

    func restore(
        _ record: CheckpointRecord, _ objects: [StreamObject], _ checkpoints: CheckpointStore, _ directory: String
    ) throws(LeibrixError) -> Restored {
        try makeCounter()
        let known = Set(record.objects)
        for step in HistoryStep.steps(objects) where known.contains(step.number) { take(step) }
        try restoreEngine(checkpoints, record.number)
        var restored = Restored()
        restored.position = Int64(try engine.source(Self.logSource).offset)
        restored.log = LSN(rawValue: record.logEnd)
        restored.objects = known
        let rows = try RowCheckpoints(self, directory: directory).load(record.number)
        (restored.skips, restored.through) = (rows.skips, max(rows.through, restored.position))
        let position = restored.position
        let following = record.following
        state.withLock { state in
            (state.position, state.voided) = (position, record.voided)
            state.following = following
            state.following.members.formIntersection(state.objects.values.map(\.number))
        }
        follower.clock.mark(position, following.commit)
        return restored
    }

    /// The states of sources and streams. A stream whose state does not read fails alone.
    private func restoreEngine(_ checkpoints: CheckpointStore, _ number: Int) throws(LeibrixError) {
        var failures: [(stream: String, error: LeibrixError)] = []
        _ = try engine.restore(checkpoints, number: number) { failures.append(($0, $1)) }
        for (stream, error) in failures {
            let failed = objects.first { $0.name.lowercased() == stream || $0.hiddenStream.lowercased() == stream }
            if let failed, failed.failure == nil { fail(failed, error) }
        }
    }

    private func replay(_ directory: String, from restored: Restored, _ objects: [StreamObject]) throws(LeibrixError) {
        var replay = LogReplay(self, after: restored, objects)
        guard configuration.keepsLog else {
            replay.finish()
            state.withLock { $0.durable = $0.position }
            return
        }
        let from = restored.log.flatMap { $0 == .zero ? nil : $0 }
        var end = LSN.zero
        var logConfiguration = LogConfiguration(directory: directory + "/log", disk: configuration.disk, clock: configuration.clock)
        logConfiguration.allocatesLate = configuration.allocatesLogLate
        logConfiguration.expectsBatches = true
        let made = try WriteAheadLog(logConfiguration, from: from) { (record) throws(LeibrixError) in
            end = record.end
            try replay.apply(record)
        }
        replay.finish()
        log = made
        let position = state.withLock { $0.position }
        state.withLock { state in
            state.logEnd = end == .zero ? from ?? .zero : end
            state.durable = position
        }
    }

    /// Tells the engine a record again. What failed then fails now.
    func tell(_ record: LogRecord, _ number: Int64) throws(LeibrixError) {
        moment.enter(number, micros: try InputRecord.micros(record.payload))
        state.withLock { $0.position = number }
        countRecord()
        guard record.kind == InputRecord.answeredKind else { return try tell(record.kind, record.payload) }
        let answered = try AnsweredRecord(record.payload)
        lookups.replay(answered.answers)
        try tell(answered.kind, answered.payload)
        _ = lookups.take()
    }

    private func tell(_ kind: LogKind, _ payload: [UInt8]) throws(LeibrixError) {
        switch kind {
        case InputRecord.tickKind: try SourceInterruptions.replay(payload, self)
        case InputRecord.rowsKind:
            var offset = 0
            let head = try InputRecord.head(payload, &offset)
            let (name, handle) = state.withLock { state -> (String?, SourceHandle?) in
                let name = state.objects.values.first { $0.number == head.object }?.name
                return (name, name.flatMap { state.handles[$0] })
            }
            guard let name, let handle, let object = object(name) else { return }
            let types = object.types(at: state.withLock { $0.position })
            var batches: [Batch] = []
            while offset < payload.count { batches.append(try BatchCoding.read(payload, at: &offset, types: types)) }
            try? handle.push(all: batches, position: head.position)
        case InputRecord.endKind:
            let number = try InputRecord.object(payload)
            let handle = state.withLock { state in state.objects.values.first { $0.number == number }.flatMap { state.handles[$0.name] } }
            handle?.end()
        case InputRecord.changesKind:
            let object = try InputRecord.object(payload)
            let types = state.withLock { $0.followedTypes(object) }
            take(try ChangeRecord(payload, types: types))
        case InputRecord.cutKind: try CutInbox.replay(payload, self)
        case InputRecord.followKind: join(try FollowRecord(payload))
        case InputRecord.timeKind:
            let number = try InputRecord.object(payload)
            let handle = state.withLock { state in state.objects.values.first { $0.number == number }.flatMap { state.handles[$0.name] } }
            handle?.watermark(try InputRecord.time(payload))
        case InputRecord.beginKind:
            let number = try InputRecord.object(payload)
            guard let object = objects.first(where: { $0.number == number }), object.failure == nil else { return }
            do throws(LeibrixError) { try begin(object) } catch { fail(object, error) }
        default: throw LeibrixError(.corruptLog, "the streams' log holds a record of kind \(kind.rawValue)")
        }
    }
}
