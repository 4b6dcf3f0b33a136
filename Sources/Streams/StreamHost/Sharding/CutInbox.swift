// The home's end of cuts. For each task it keeps the epoch of the last rows that it has, as the position of the cut's
// source: in the log with those rows, and in checkpoints. It takes only rows that follow that epoch directly, so a
// delivery that is repeated, or comes from a task's earlier owner, changes nothing.
//
//   record of kind 9: i64 micros · u64 object · u32 cut · i64 watermark · text epochs · parts to the end
//   part:             u32 weights · a byte for each (none: all +1) · a batch
internal import Base
internal import Columnar
internal import Platform
internal import StreamEngine
internal import TaskProtocol
internal import WriteAheadLog

struct CutInbox {
    private typealias Part = (batch: Batch, weights: [Int8]?)

    private let home: TaskHome
    private var host: StreamHost { home.host }

    init(_ home: TaskHome) { self.home = home }

    static func append(_ entry: OutputEntry, to bytes: inout [UInt8]) {
        bytes.append(integer: UInt32(entry.weights.count))
        bytes += entry.weights.map { UInt8(bitPattern: $0) }
        BatchCoding.append(entry.batch, to: &bytes)
    }

    private static func parts(_ bytes: [UInt8], from start: Int, _ types: [DataType]) throws(LeibrixError) -> [Part] {
        var (offset, parts) = (start, [Part]())
        while offset < bytes.count {
            let count = Int(try bytes.integer(UInt32.self, at: &offset))
            guard offset + count <= bytes.count else { throw .damagedRows }
            let weights = bytes[offset..<offset + count].map { Int8(bitPattern: $0) }
            offset += count
            parts.append((try BatchCoding.read(bytes, at: &offset, types: types), count == 0 ? nil : weights))
        }
        return parts
    }

    /// Makes the sources of an object's cuts.
    static func makeSources(of object: StreamObject, _ host: StreamHost) throws(LeibrixError) {
        for (name, cut) in zip(object.cutSources, object.sharding?.cuts ?? []) {
            var source = SourceDefinition(name, cut.types.enumerated().map { DataType.Field("c\($0)", $1) })
            // Such a source also has no event time of its own: its watermark is what it is told.
            source.isChanges = true
            try host.engine.createSource(source)
            let handle = try host.engine.source(name)
            host.state.withLock { $0.handles[name] = handle }
        }
    }

    /// Takes a task's rows, if they are the next. Returns the task's epoch here, once that is durable.
    func receive(_ message: TaskMessage) throws(LeibrixError) -> JSON {
        let object = try home.object(message.body["origin"])
        guard let sharding = object.sharding, let cut = message.body["cut"]?.integer.map({ Int($0) }),
            let task = message.body["task"]?.integer.map({ Int($0) }), sharding.cuts.indices.contains(cut),
            (0..<sharding.group.count).contains(task)
        else { throw TaskMessage.unreadable }
        let parts = try Self.parts(message.bytes, from: 0, sharding.cuts[cut].types)
        if !parts.isEmpty, let reason = try obstacle(object, cut, task) { return ["wait": .string(reason)] }
        let epoch = try home.registry.deliveries.withLock { (_) throws(LeibrixError) in
            // At rest, since the engine is rebuilt from the log when a paused stream resumes.
            let stored = try host.atRest { () throws(LeibrixError) in try Self.handle(object, cut, host).position }
            var epochs = stored.split(separator: " ").compactMap { Int64($0) }
            if epochs.isEmpty { epochs = [Int64](repeating: 0, count: sharding.group.count) }
            guard let last = parts.last?.batch, message.body["after"]?.integer == epochs[task],
                let through = message.body["through"]?.integer
            else { return epochs[task] }
            epochs[task] = through
            // Noted for others only when the rows are in the log.
            var progress = home.progress(of: sharding.group)
            let mark =
                sharding.cuts[cut].paneWidth == nil ? nil : last.columns.last?.load(last.rowCount - 1, as: Int64.self)
            let note = { (progress: inout TaskProgress) in
                if let mark, mark > .min { progress.noteDelivered(mark, of: object.cutName(cut), by: task) }
            }
            note(&progress)
            let position = epochs.map { String($0) }.joined(separator: " ")
            try record(object, cut, progress.mergedWatermark(of: object.cutName(cut)), position, parts, message.bytes)
            home.changeProgress(of: sharding.group, note)
            return through
        }
        host.configuration.fault("cut-logged")
        try settle()
        host.configuration.fault("cut-durable")
        return ["epoch": .integer(epoch)]
    }

    /// Why rows must wait in their task just now.
    private func obstacle(_ object: StreamObject, _ cut: Int, _ task: Int) throws(LeibrixError) -> String? {
        if host.isSinkBehind { return "a sink at the home is too far behind" }
        if host.tasks.scheduler?.isFull(for: object.cutSources[cut]) == true { return "the home is too far behind" }
        if let refusal = LookupWaits(host).refusal(ofRowsFor: object.name) { throw refusal }
        // Every pane that the slowest task has not passed is an open window here.
        guard let sharding = object.sharding, let width = sharding.cuts[cut].paneWidth else { return nil }
        let distance = Int64(clamping: Int128(width) * Int128(TaskLimits.panesAheadMax))
        return home.progress(of: sharding.group).taskAwaited(by: task, in: object.cutName(cut), distance: distance)
            .map { "it is far ahead of task \($0) in event time" }
    }

    /// Moves the event time of an object's cuts to what all tasks have delivered.
    func advance(_ object: StreamObject, by progress: TaskProgress) throws(LeibrixError) {
        for cut in object.cutSources.indices {
            guard let watermark = progress.mergedWatermark(of: object.cutName(cut)),
                let handle = try? Self.handle(object, cut, host), watermark > handle.currentWatermark
            else { continue }
            try record(object, cut, watermark, "", [], [])
            try settle()
        }
    }

    private func settle() throws(LeibrixError) {
        let (position, end) = host.order.withLock { _ in host.state.withLock { ($0.position, $0.logEnd) } }
        try host.settle(position, end)
    }

    private func record(
        _ object: StreamObject, _ cut: Int, _ watermark: Int64?, _ epochs: String, _ parts: [Part], _ bytes: [UInt8]
    ) throws(LeibrixError) {
        var payload = InputRecord.end(micros: 0, object: object.number)
        payload.append(integer: UInt32(cut))
        payload.append(integer: UInt64(bitPattern: watermark ?? .min))
        payload.append(text: epochs)
        _ = try host.told(payload + bytes, InputRecord.cutKind, urgency: .now) { () throws(LeibrixError) in
            try Self.push(parts, epochs, watermark ?? .min, into: Self.handle(object, cut, host))
        }
    }

    /// Tells the engine a record of kind 9 again.
    static func replay(_ payload: [UInt8], _ host: StreamHost) throws(LeibrixError) {
        let number = try InputRecord.object(payload)
        var offset = 16
        let cut = Int(try payload.integer(UInt32.self, at: &offset))
        let watermark = Int64(bitPattern: try payload.integer(UInt64.self, at: &offset))
        let epochs = try payload.text(at: &offset)
        guard let object = host.objects.first(where: { $0.number == number }), let cuts = object.sharding?.cuts,
            cuts.indices.contains(cut), let handle = try? handle(object, cut, host)
        else { return }
        try? push(try parts(payload, from: offset, cuts[cut].types), epochs, watermark, into: handle)
    }

    private static func push(_ parts: [Part], _ epochs: String, _ watermark: Int64, into handle: SourceHandle)
        throws(LeibrixError)
    {
        for part in parts { try handle.push(part.batch, weights: part.weights, position: epochs) }
        if watermark > .min { handle.watermark(watermark) }
    }

    /// Throws for an object that was dropped or replaced meanwhile.
    private static func handle(_ object: StreamObject, _ cut: Int, _ host: StreamHost) throws(LeibrixError)
        -> SourceHandle
    {
        let found = host.state.withLock {
            $0.objects[object.name]?.number == object.number ? $0.handles[object.cutSources[cut]] : nil
        }
        guard let found else { throw LeibrixError(.notReady, "\"\(object.name)\" does not run", hint: "Try again.") }
        return found
    }
}
