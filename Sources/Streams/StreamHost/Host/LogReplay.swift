internal import Base
internal import Platform
internal import StreamEngine
internal import WriteAheadLog

/// Tells the engine the log behind a checkpoint again, and makes the objects that are newer at their places in it.
struct LogReplay {
    private let host: StreamHost
    private let restored: StreamHost.Restored
    private var later: ArraySlice<HistoryStep>

    init(_ host: StreamHost, after restored: StreamHost.Restored, _ objects: [StreamObject]) {
        (self.host, self.restored) = (host, restored)
        later = HistoryStep.steps(objects).filter { !restored.objects.contains($0.number) }[...]
    }

    mutating func apply(_ record: LogRecord) throws(LeibrixError) {
        let number = Int64(record.transaction)
        guard number > restored.position else { return }
        try host.goOn(from: number - 1)
        while let next = later.first, next.position < number {
            later.removeFirst()
            host.take(next)
        }
        try host.tell(record, number)
        // As after a push: a stream that was stopped during the record shows no part of it.
        _ = host.touched.take(number)
        _ = host.lookups.take()
        if host.engine.budget.hasStopped { host.engine.unloadStopped() }
        for (name, position) in restored.skips where position >= number {
            host.state.withLock { $0.buffers[name] }?.dropRows(of: number)
        }
        host.becameDurable(number)
    }

    /// Makes the objects that are newer than the last record.
    mutating func finish() { while let step = later.popFirst() { host.take(step) } }

    /// Applies the records of the open log up to a position, and finishes.
    mutating func read(through last: Int64) throws(LeibrixError) {
        if let log = host.log, last > restored.position {
            var reader = try log.read(from: restored.log.flatMap { $0 == .zero ? nil : $0 } ?? log.status.oldest)
            while let record = try reader.next(), Int64(record.transaction) <= last { try apply(record) }
        }
        finish()
    }
}
