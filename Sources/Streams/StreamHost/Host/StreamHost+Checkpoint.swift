// Checkpoints of the whole host. The engine's own part is a barrier between two records; the rest is told by position:
//
//   checkpoints/checkpoint-N/    the engine's states (StreamEngine)
//   host/N.json                  what the engine knew then (numbers of objects), where the log goes on
//   host/N.rows                  rows of views and of those who may subscribe again, each with its own position, not before N's
//   host/N.segments              see `RowCheckpoints`
//
// A checkpoint counts once its json is there. The log is kept from the oldest of those that are kept.
public import Base
internal import Columnar
internal import Platform
internal import StreamEngine
internal import WriteAheadLog

/// A checkpoint as SHOW CHECKPOINT STATUS has it.
public struct CheckpointRecord: Sendable, Hashable {
    public var number: Int
    /// All records up to here are in.
    public var position: Int64
    public var createdMicros: Int64
    public var durationMicros: Int64
    public var bytes: Int
    /// Of the operators' state and the rows: what it wrote, and what a full checkpoint has. nil if 0.3 made it.
    package var writtenBytes: Int?
    package var fullBytes: Int?
    /// The log from here on goes with it.
    var logEnd: UInt64
    var objects: [Int64]
    var following = TableFollowing()
    /// What RESTORE took back before.
    var voided: [VoidEpochs] = []
}

extension StreamHost {
    static let logSource = "\u{1}log"

    /// One more record: the engine's own count of them is part of its checkpoints.
    func countRecord() { counter?.pushRow { row in row.set(0, Int64(1)) } }

    private var counter: SourceHandle? { state.withLock { $0.handles[Self.logSource] } }

    func checkpointIfChanged(mayPostpone: Bool = true) {
        let isChanged = state.withLock { state in !state.isClosed && state.position != state.checkpoints.last?.position ?? 0 }
        guard isChanged, !(mayPostpone && StreamTasks.postponesCheckpoint(of: self)) else { return }
        // A push that waits for a lookup holds the order: wait for it before DDL has to wait for this.
        order.withLock { _ in }
        do throws(LeibrixError) { _ = try defining(checkpointAlone) } catch {
            state.withLock { $0.checkpointError = error.message }
            Log.warning("streams.checkpoint", .text("error", error.message))
        }
    }

    /// Has all sinks commit, writes a checkpoint and returns its number; 0 for a host without a directory. Blocks.
    @discardableResult
    public func checkpoint() throws(LeibrixError) -> Int {
        try SinkRunner.draining(state.withLock { Array($0.sinks.values) }) { () throws(LeibrixError) in
            StreamTasks(self).catchUp()
            if checkpointStore != nil { try SinkProgress(self).requireCaughtUp() }
            tasks.scheduler?.catchUpHoldingSources()
            defer { tasks.scheduler?.releaseSources() }
            return try defining(checkpointAlone)
        }
    }

    /// While nothing is defined.
    func checkpointAlone() throws(LeibrixError) -> Int {
        guard let store = checkpointStore, let directory = configuration.directory else { return 0 }
        try StreamMemory(self).prepareCheckpoint()
        let begun = configuration.clock.monotonicNanos()
        let (logEnd, objects) = state.withLock { ($0.logEnd, $0.objects.values.flatMap(\.numbers)) }
        configuration.fault("checkpoint-begin")
        var following = TableFollowing()
        store.retain(checkpoint: state.withLock { $0.checkpoints.last?.number })
        // Between two records: what one of them tells is in whole.
        let number = try engine.checkpoint(store) { capture in
            order.withLock { _ in
                capture()
                following = state.withLock { $0.following }
            }
        }
        configuration.fault("checkpoint-engine")
        // What the barrier saw is not after this; the views and sinks must have that much.
        // Between two records again: of one that is being told, readers would be shown a part.
        let (position, end) = order.withLock { _ in state.withLock { ($0.position, $0.logEnd) } }
        try settle(position, log == nil ? nil : end)
        let rowFiles = RowCheckpoints(self, directory: directory)
        let rows = try rowFiles.write(number, lateSinks: SinkProgress(self).lateSinks(at: position))
        // Before this checkpoint counts: it may hold the incomplete state of a stream that was stopped meanwhile.
        try StreamMemory(self).prepareCheckpoint()
        configuration.fault("checkpoint-rows")
        let elapsed = Int64((configuration.clock.monotonicNanos() &- begun) / 1_000)
        let operators = engine.lastCheckpointBytes
        let record = CheckpointRecord(
            number: number, position: position, createdMicros: configuration.clock.wallMicros(),
            durationMicros: elapsed, bytes: rows.full,
            writtenBytes: rows.written + operators.written, fullBytes: rows.full + operators.full,
            logEnd: logEnd.rawValue, objects: objects, following: following, voided: state.withLock { $0.voided })
        try configuration.disk.replaceFile("\(directory)/host/\(number).json", with: Array(record.json.text().utf8))
        configuration.fault("checkpoint-done")
        let dropped = state.withLock { state -> [CheckpointRecord] in
            state.checkpointError = nil
            state.checkpoints.append(record)
            let count = max(0, state.checkpoints.count - StreamHostLimits.checkpointsKept - 1)
            defer { state.checkpoints.removeFirst(count) }
            return Array(state.checkpoints.prefix(count))
        }
        for old in dropped { removeCheckpoint(old.number, directory) }
        try rowFiles.prune()
        if let oldest = state.withLock({ $0.checkpoints.first }) { try log?.truncate(below: LSN(rawValue: oldest.logEnd)) }
        return number
    }
}

extension CheckpointRecord {
    var json: JSON {
        [
            "number": .integer(Int64(number)), "position": .integer(position), "created": .integer(createdMicros),
            "duration": .integer(durationMicros), "bytes": .integer(Int64(bytes)), "log": .string(String(logEnd)),
            "written": .optional(writtenBytes.map { Int64($0) }), "full": .optional(fullBytes.map { Int64($0) }),
            "objects": .array(objects.map { .integer($0) }), "following": following.json,
            "voided": .array(voided.map { .array([.integer($0.behind), .integer($0.through)]) }),
        ]
    }

    init?(json: JSON) {
        guard let number = json["number"]?.integer, let position = json["position"]?.integer, let log = json["log"]?.string.flatMap({ UInt64($0) }),
            let objects = json["objects"]?.array
        else { return nil }
        self.init(
            number: Int(number), position: position, createdMicros: json["created"]?.integer ?? 0, durationMicros: json["duration"]?.integer ?? 0,
            bytes: Int(json["bytes"]?.integer ?? 0), writtenBytes: json["written"]?.integer.map { Int($0) },
            fullBytes: json["full"]?.integer.map { Int($0) }, logEnd: log, objects: objects.compactMap(\.integer),
            following: json["following"].map { TableFollowing(json: $0) } ?? TableFollowing(),
            voided: (json["voided"]?.array ?? []).compactMap(\.array).filter { $0.count == 2 }.compactMap { pair in
                guard let behind = pair[0].integer, let through = pair[1].integer else { return nil }
                return VoidEpochs(behind: behind, through: through)
            })
    }
}

extension TableFollowing {
    var json: JSON {
        [
            "members": .array(members.sorted().map { .integer($0) }), "refused": .array(refused.sorted().map { .integer($0) }), "reader": .string(reader),
            "begun": .array(begun.sorted().map { .integer($0) }), "position": .string(String(position)),
            "commit": .string(String(commit)), "tables": .array(tables.map { .integer(Int64($0)) }),
        ]
    }

    init(json: JSON) {
        members = Set(json["members"]?.array?.compactMap(\.integer) ?? [])
        refused = Set(json["refused"]?.array?.compactMap(\.integer) ?? [])
        begun = Set(json["begun"]?.array?.compactMap(\.integer) ?? []).union(members).union(refused)
        reader = json["reader"]?.string ?? ""
        position = json["position"]?.string.flatMap { UInt64($0) } ?? 0
        commit = json["commit"]?.string.flatMap { UInt64($0) } ?? 0
        tables = (json["tables"]?.array ?? []).compactMap { $0.integer.map { UInt32(truncatingIfNeeded: $0) } }
    }
}
