internal import Platform
internal import StreamEngine

/// What takes a stream's rows from the engine: their buffer, and the view that is made of them.
final class StreamOutput: @unchecked Sendable {
    let buffer: OutputBuffer
    /// Set between two records.
    var view: StreamView?
    /// Whether it is among those that have rows since somebody last took them. Guarded by the host's order.
    fileprivate var isTouched = false

    /// Of the stream. Set between two records.
    var account: StateAccount?

    var deferredRecord: Int64?
    private let touched: TouchedList

    init(_ buffer: OutputBuffer, _ touched: TouchedList) { (self.buffer, self.touched) = (buffer, touched) }

    /// On a lane's thread, which may still be in a turn when the stream is dropped.
    func append(deferred rows: borrowing StreamRows, position: Int64) {
        if !buffer.state.withLock({ $0.isAbandoned }) { append(rows, position: position) }
    }

    func append(_ rows: borrowing StreamRows, position: Int64) {
        if account?.isStopped == true { return }
        buffer.append(rows, position: position)
        view?.expect(rows: rows.count)
    }

    /// Records up to `number` are durable. No lock is held.
    func becameDurable(_ number: Int64) {
        buffer.advance(number)
        view?.advance()
        buffer.deliver()
    }
}

extension StreamOutput: TaskOutput {
    func limit(to record: Int64?) { buffer.state.withLock { $0.complete = record ?? .max } }

    func expect(_ record: Int64) {
        buffer.state.withLock { $0.expected = record }
        touched.add(self)
    }

    func complete(_ record: Int64) {
        guard buffer.state.withLock({ $0.complete < record }) else { return }
        if account?.isStopped == true { buffer.dropRows(of: record) }
        buffer.state.withLock { $0.complete = max($0.complete, record) }
    }

    /// The buffer remembers how far the log is durable.
    func publish() { becameDurable(0) }

    func abandon() { buffer.state.withLock { $0.isAbandoned = true } }
}

/// The streams that got rows and were not asked for since. Guarded by the host's order.
final class TouchedList: @unchecked Sendable {
    private var outputs = TouchedOutputs()

    func add(_ output: StreamOutput) {
        if output.isTouched { return }
        output.isTouched = true
        outputs.add(output)
    }

    /// All of them; none are left. A stream that was stopped during the record shows no part of it.
    func take(_ record: Int64, _ tickets: TaskScheduler.Tickets? = nil) -> TouchedOutputs {
        var taken = outputs
        taken.tickets = tickets
        // swift-format-ignore: ReplaceForEachWithForLoop
        taken.forEach { output in
            output.isTouched = false
            if output.account?.isStopped == true { output.buffer.dropRows(of: record) }
        }
        outputs = TouchedOutputs()
        return taken
    }
}

/// A few streams: a push looks at those that it gave rows to, and no others. Four of them cost no allocation.
struct TouchedOutputs {
    private var first: StreamOutput?
    private var second: StreamOutput?
    private var third: StreamOutput?
    private var fourth: StreamOutput?
    private var others: [StreamOutput] = []
    /// Set if some of them have yielded.
    var tickets: TaskScheduler.Tickets?

    init() {}

    /// Shows their rows: at once, and those of streams that have yielded when they are made. No lock is held.
    @inline(__always)
    func becameDurable(_ number: Int64) {
        forEach { $0.becameDurable(number) }
        guard let tickets else { return }
        tickets.wait()
        forEach { $0.becameDurable(number) }
    }

    mutating func add(_ output: StreamOutput) {
        if first == nil {
            first = output
        } else if second == nil {
            second = output
        } else if third == nil {
            third = output
        } else if fourth == nil {
            fourth = output
        } else {
            others.append(output)
        }
    }

    @inline(__always)
    func forEach(_ body: (StreamOutput) -> Void) {
        if let first { body(first) }
        if let second { body(second) }
        if let third { body(third) }
        if let fourth { body(fourth) }
        if !others.isEmpty { for other in others { body(other) } }
    }
}
