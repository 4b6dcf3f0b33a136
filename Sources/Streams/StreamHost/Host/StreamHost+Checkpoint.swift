// Checkpoints of the whole host. The engine's own part is a barrier between two records; the rest is told by position:
//
//   checkpoints/checkpoint-N/    the engine's states (StreamEngine)
//   host/N.json                  what the engine knew then (numbers of objects), where the log goes on
//   host/N.rows                  rows of views and of those who may subscribe again, each with its own position, not before N's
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

    func checkpointIfChanged() {
        let isChanged = state.withLock { state in !state.isClosed && state.position != state.checkpoints.last?.position ?? 0 }
        guard isChanged else { return }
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
            if checkpointStore != nil { try SinkProgress(self).requireCaughtUp() }
            return try defining(checkpointAlone)
        }
    }

    /// While nothing is defined.
    func checkpointAlone() throws(LeibrixError) -> Int {
        guard let store = checkpointStore, let directory = configuration.directory else { return 0 }
        try StreamMemory(self).prepareCheckpoint()
        try lookups.requireBacklog(atMost: 0)
        var waitingRows = 0
        let begun = configuration.clock.monotonicNanos()
        let (logEnd, objects) = state.withLock { ($0.logEnd, $0.objects.values.flatMap(\.numbers)) }
        configuration.fault("checkpoint-begin")
        var following = TableFollowing()
        store.retain(checkpoint: state.withLock { $0.checkpoints.last?.number })
        // Between two records: what one of them tells is in whole.
        let number = try engine.checkpoint(store) { capture in
            order.withLock { _ in
                capture()
                waitingRows = lookups.backlog.rows
                following = state.withLock { $0.following }
            }
        }
        configuration.fault("checkpoint-engine")
        if waitingRows > 0 { throw LookupRecorder.outage }
        // What the barrier saw is not after this; the views and sinks must have that much.
        // Between two records again: of one that is being told, readers would be shown a part.
        let (position, end) = order.withLock { _ in state.withLock { ($0.position, $0.logEnd) } }
        try settle(position, log == nil ? nil : end)
        let rows = savedRows(lateSinks: SinkProgress(self).lateSinks(at: position))
        // Before this checkpoint counts: it may hold the incomplete state of a stream that was stopped meanwhile.
        try StreamMemory(self).prepareCheckpoint()
        try configuration.disk.replaceFile("\(directory)/host/\(number).rows", with: rows)
        configuration.fault("checkpoint-rows")
        let elapsed = Int64((configuration.clock.monotonicNanos() &- begun) / 1_000)
        let record = CheckpointRecord(
            number: number, position: position, createdMicros: configuration.clock.wallMicros(), durationMicros: elapsed, bytes: rows.count,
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
        if let oldest = state.withLock({ $0.checkpoints.first }) { try log?.truncate(below: LSN(rawValue: oldest.logEnd)) }
        return number
    }

    // MARK: rows beside the engine's state

    ///   u32 count, then each: u8 kind (1 view, 3 buffer, 2 buffer as version 1 wrote it) · u64 object · u64 position · u32 bytes · bytes
    private func savedRows(lateSinks: Set<String>) -> [UInt8] {
        let (objects, views, buffers) = state.withLock { ($0.objects, $0.views, $0.buffers) }
        var bytes: [UInt8] = []
        var count: UInt32 = 0
        bytes.append(integer: count)
        // A part is written in place, since a view may have hundreds of megabytes; `write` returns its position.
        func part(_ kind: UInt8, _ name: String, _ write: (inout [UInt8]) -> Int64) {
            guard let object = objects[name] else { return }
            bytes.append(kind)
            bytes.append(integer: UInt64(bitPattern: object.number))
            let head = bytes.count
            bytes += repeatElement(0, count: 12)
            let position = write(&bytes)
            bytes.store(integer: UInt64(bitPattern: position), at: head)
            bytes.store(integer: UInt32(bytes.count - head - 12), at: head + 8)
            count += 1
        }
        for (name, view) in views { part(1, name) { view.save(to: &$0) } }
        for (name, object) in objects {
            // The rows of a sink's own query are in its target by now, unless it is paused, lacks a privilege, is late,
            // or its commit is not due.
            let sink = state.withLock { $0.sinks[name] }
            let uncommitted = sink?.uncommitted
            let hasBacklog = object.isPaused || sink?.isPaused == true || lateSinks.contains(name) || uncommitted != nil
            guard let buffer = buffers[hasBacklog ? object.hiddenStream : name] else { continue }
            part(3, name) { bytes in
                let saved = buffer.saved(from: uncommitted)
                bytes.append(integer: UInt64(bitPattern: saved.lostThrough))
                bytes.append(integer: UInt32(saved.rows.count))
                for (page, rows) in saved.rows { BatchCoding.append(page.batch(rows, added: true), to: &bytes) }
                return saved.durable
            }
        }
        bytes.store(integer: count, at: 0)
        bytes.append(integer: LogChecksum.crc32c(bytes, from: 0))
        return bytes
    }

    /// Puts views and buffers back. `skips` gets, by buffer, the position up to which the replay's rows are there already; `through` is the last
    /// that there are rows of.
    func loadRows(_ bytes: [UInt8]) throws(LeibrixError) -> (skips: [String: Int64], through: Int64) {
        guard bytes.count >= 8 else { throw .damagedRows }
        var end = bytes.count - 4
        let checksum = LogChecksum.crc32c(bytes, 0..<end)
        guard try bytes.integer(UInt32.self, at: &end) == checksum else { throw .damagedRows }
        let (objects, views, buffers) = state.withLock { ($0.objects, $0.views, $0.buffers) }
        let names = Dictionary(uniqueKeysWithValues: objects.values.map { ($0.number, $0.name) })
        var offset = 0
        var skips: [String: Int64] = [:]
        var through: Int64 = 0
        var loads: [(String, StreamView, Int64, Int)] = []
        // The whole is as it was written: what does not read is of other columns, and of one stream.
        var failures: [(String, LeibrixError)] = []
        for _ in 0..<Int(try bytes.integer(UInt32.self, at: &offset)) {
            guard offset < bytes.count else { throw .damagedRows }
            let kind = bytes[offset]
            offset += 1
            let number = Int64(bitPattern: try bytes.integer(UInt64.self, at: &offset))
            let position = Int64(bitPattern: try bytes.integer(UInt64.self, at: &offset))
            let count = Int(try bytes.integer(UInt32.self, at: &offset))
            guard offset + count <= bytes.count else { throw .damagedRows }
            let start = offset
            offset += count
            guard let name = names[number] else { continue }
            through = max(through, position)
            let stream = objects[name].flatMap { $0.kind == .sink ? $0.hiddenStream : nil } ?? name
            if kind == 1 {
                if let view = views[name] { loads.append((name, view, position, start)) }
            } else if let buffer = buffers[stream] {
                let (part, types) = (Array(bytes[start..<offset]), buffer.columns.map(\.type.carried))
                do throws(LeibrixError) {
                    if kind == 3 {
                        try buffer.loadRows(part, types: types)
                    } else {
                        try buffer.loadEntries(part, types: types)
                    }
                    skips[stream] = position
                } catch { failures.append((name, error)) }
            }
        }
        for (name, view, position, start) in loads {
            do throws(LeibrixError) { try view.load(position: position, bytes, from: start) } catch { failures.append((name, error)) }
        }
        for (name, error) in failures { if let object = object(name), object.failure == nil { fail(object, error) } }
        return (skips, through)
    }
}

extension CheckpointRecord {
    var json: JSON {
        [
            "number": .integer(Int64(number)), "position": .integer(position), "created": .integer(createdMicros),
            "duration": .integer(durationMicros), "bytes": .integer(Int64(bytes)), "log": .string(String(logEnd)),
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
            bytes: Int(json["bytes"]?.integer ?? 0), logEnd: log, objects: objects.compactMap(\.integer),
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
