public import Base
public import Columnar
internal import Platform
public import StreamEngine
internal import Synchronization
internal import WriteAheadLog

extension StreamHost {
    /// Gives rows to a source. When it returns they are durable, and every view shows what follows from them; a slow
    /// stream may still be working on them, and its view's readers wait for that. Returns their
    /// position, the epoch of the rows they make. Blocks: not on an event loop.
    ///
    /// `position` is the producer's own, kept with the rows. Throws `streamUndefined`, `streamSchema`, and what the log throws.
    @discardableResult
    public func push(_ source: String, _ batches: [Batch], position: String = "") throws(LeibrixError) -> Int64 {
        guard let object = object(source), object.kind == .source else {
            throw LeibrixError(.streamUndefined, "source \"\(source)\" does not exist", hint: "SHOW SOURCES lists what there is.")
        }
        if object.failure != nil { throw Self.failed(object) }
        if object.runsInTasks { throw ShardPlanner.insertion(into: object) }
        // A connector tries again by itself. While it waited here it could not be paused, dropped or shut down.
        if !position.isEmpty, isSinkBehind {
            throw LeibrixError(.streamRejected, "a sink is too far behind", hint: "leibrix.sinks shows its backlog.")
        }
        try waitForSinks(mayReject: true)
        try StreamTasks(self).waitForRoom(source, isConnector: !position.isEmpty)
        if let refusal = LookupWaits(self).refusal(ofRowsFor: source) { throw refusal }
        let screen = SourceScreen(self, object)
        let batches = try screen.admit(batches.filter { $0.rowCount > 0 }, isFromConnector: !position.isEmpty)
        guard !batches.isEmpty || !position.isEmpty else { return state.withLock { $0.position } }
        var payload =
            log == nil
            ? []
            : InputRecord.rows(
                micros: 0, object: object.number, position: position, batches)
        let check = { () throws(LeibrixError) in
            if let refusal = self.state.withLock({ $0.refusal }) { throw refusal }
            try self.checkRows(batches, for: source)
        }
        let made = try recorded(&payload, InputRecord.rowsKind, urgency: .now, checking: check) { () throws(LeibrixError) in
            guard let handle = self.state.withLock({ $0.handles[source] }) else {
                throw LeibrixError(.streamUndefined, "source \"\(source)\" does not exist")
            }
            try handle.push(all: batches, position: position)
        }
        try waitForLog(made.end)
        show(made.number, made.touched)
        return made.number
    }

    /// Puts a record into the log and tells the engine, both at one place in the order.
    func told(
        _ payload: [UInt8], _ kind: LogKind, urgency: LogUrgency, _ body: () throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> (number: Int64, end: LSN?) {
        var payload = payload
        let made = try recorded(&payload, kind, urgency: urgency, checking: nil, body)
        made.touched.tickets?.wait()
        return (made.number, made.end)
    }

    /// The same, with the streams that got rows. What `check` throws leaves no record. The time is written into `payload`, which nobody else has:
    /// millions of rows are not copied for it.
    private func recorded(
        _ payload: inout [UInt8], _ kind: LogKind, urgency: LogUrgency, checking check: (() throws(LeibrixError) -> Void)?,
        _ body: () throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> (number: Int64, end: LSN?, touched: TouchedOutputs) {
        var room = try admitted(payload.count)
        // Ticks go to all streams, and must not queue behind the slowest.
        let waiting: TaskScheduler.Waiting = kind == InputRecord.tickKind ? .ifFirst : .always
        let result = order.withLock { _ -> Result<(Int64, LSN?, TouchedOutputs), LeibrixError> in
            do throws(LeibrixError) {
                try check?()
                let micros = moment.next(by: configuration.clock)
                try recordInterruptions(until: micros, isTick: kind == InputRecord.tickKind)
                let number = state.withLock { $0.position } + 1
                if log != nil { for index in 0..<8 { payload[index] = UInt8(truncatingIfNeeded: micros >> (Int64(index) * 8)) } }
                if state.withLock({ $0.asksLookups }) {
                    let end = try toldFirst(number, micros, payload, kind, urgency, body)
                    return .success((number, end, touched.take(number, tasks.scheduler?.end(waiting: waiting))))
                }
                var end: LSN?
                if let log, let admission = room.take() {
                    end = try unsafe log.append(kind, transaction: UInt64(number), payload: payload.span.bytes, admission, urgency: urgency)
                }
                enter(number, micros, end)
                try body()
                return .success((number, end, touched.take(number, tasks.scheduler?.end(waiting: waiting))))
            } catch {
                _ = tasks.scheduler?.end(waiting: .never)
                return .failure(error)
            }
        }
        return try result.get()
    }

    /// Under the order. The record makes no rows, and becomes durable with the next one.
    private func recordInterruptions(until micros: Int64, isTick: Bool) throws(LeibrixError) {
        let sources: [StreamObject] = interruptions.sources(of: self, before: micros, isTick: isTick)
        if sources.isEmpty { return }
        let payload: [UInt8] = InputRecord.interruption(micros: micros, objects: sources.map(\.number))
        let number: Int64 = state.withLock { $0.position } + 1
        _ = try toldFirst(number, micros, payload, InputRecord.tickKind, .later) { () throws(LeibrixError) in
            engine.interrupt(sources.map(\.name))
        }
        _ = touched.take(number, tasks.scheduler?.end(waiting: .never))
    }

    private func enter(_ number: Int64, _ micros: Int64, _ end: LSN?) {
        moment.enter(number, micros: micros)
        ProcessActivity.note()
        tasks.scheduler?.begin(record: number, micros: micros)
        state.withLock { state in
            state.position = number
            if let end { state.logEnd = end }
        }
        countRecord()
    }

    /// The engine first: what its lookups are answered goes into the record. See RecordedLookup.
    private func toldFirst(
        _ number: Int64, _ micros: Int64, _ payload: [UInt8], _ kind: LogKind, _ urgency: LogUrgency, _ body: () throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> LSN? {
        enter(number, micros, nil)
        let failure: LeibrixError?
        do throws(LeibrixError) {
            try body()
            failure = nil
        } catch { failure = error }
        let answers = lookups.take()
        guard let log else {
            if let failure { throw failure }
            return nil
        }
        let record = answers.isEmpty ? (kind, payload) : (InputRecord.answeredKind, AnsweredRecord(kind: kind, payload: payload, answers: answers).encoded)
        guard let admission = try admitted(record.1.count, holdsOrder: true) else { return nil }
        let end = try unsafe log.append(record.0, transaction: UInt64(number), payload: record.1.span.bytes, admission, urgency: urgency)
        state.withLock { $0.logEnd = end }
        if let failure { throw failure }
        return end
    }

    /// Gives one row to a source where there is no log: all of it on this thread, and nothing is allocated. The row's position.
    @inline(__always)
    func pushRow(_ port: SourcePort, _ body: (borrowing RowWriter) -> Void) throws(LeibrixError) -> Int64 {
        try pushAtOnce(port) { $0.pushRow(body) }
    }

    /// The same for a batch that has the port's columns.
    func pushBatch(_ port: SourcePort, _ batch: Batch) throws(LeibrixError) -> Int64 {
        var failure: LeibrixError?
        let number = try pushAtOnce(port) { handle in
            do throws(LeibrixError) { try handle.push(batch) } catch { failure = error }
        }
        if let failure { throw failure }
        return number
    }

    @inline(__always)
    private func pushAtOnce(_ port: SourcePort, _ push: (SourceHandle) -> Void) throws(LeibrixError) -> Int64 {
        try waitForSinks(mayReject: true)
        if tasks.scheduler?.isFull(for: port.name) == true { try StreamTasks(self).waitForRoom(port.name) }
        var number: Int64 = -1
        var made = TouchedOutputs()
        order.withLock { _ in
            guard let handle = port.handle(self) else { return }
            let asksLookups = state.withLock { state in
                state.position += 1
                number = state.position
                return state.asksLookups
            }
            moment.enter(number, micros: moment.next(by: configuration.clock))
            ProcessActivity.note()
            tasks.scheduler?.begin(record: number, micros: moment.micros)
            if checkpointStore != nil { countRecord() }
            push(handle)
            // There is no log that wants the answers.
            if asksLookups { _ = lookups.take() }
            made = touched.take(number, tasks.scheduler?.end(waiting: .always))
        }
        guard number >= 0 else { throw port.undefined }
        show(number, made)
        return number
    }

    private func admitted(_ bytes: Int, holdsOrder: Bool = false) throws(LeibrixError) -> LogAdmission? {
        guard let log else { return nil }
        while true {
            if let admission = try log.tryAdmit(bytes, ignoresBufferLimit: holdsOrder) { return admission }
            Pause.milliseconds(1)
        }
    }

    /// Waits until a record is on stable storage, and shows what it made.
    func settle(_ number: Int64, _ end: LSN?) throws(LeibrixError) {
        try waitForLog(end)
        becameDurable(number)
    }

    func waitForLog(_ end: LSN?) throws(LeibrixError) {
        guard let log, let end else { return }
        let bell = Doorbell()
        let failure = Lock<LeibrixError?>(nil)
        log.whenDurable(end) { error in
            failure.withLock { $0 = error }
            bell.ring()
        }
        bell.wait()
        if let error = failure.withLock({ $0 }) { throw error }
    }

    /// Records up to `number` are durable; these streams have rows of the last.
    private func show(_ number: Int64, _ made: TouchedOutputs) {
        let hasSinks = state.withLock { state in
            state.durable = max(state.durable, number)
            return !state.sinks.isEmpty
        }
        made.becameDurable(number)
        if hasSinks { wakeSinks() }
    }

    /// Records up to `number` are durable.
    func becameDurable(_ number: Int64) {
        let (buffers, views) = state.withLock { state in
            state.durable = max(state.durable, number)
            return (Array(state.buffers.values), Array(state.views.values))
        }
        for buffer in buffers { buffer.advance(number) }
        for view in views { view.advance() }
        for buffer in buffers { buffer.deliver() }
        wakeSinks()
    }

    var isSinkBehind: Bool {
        state.withLock { state in
            !state.sinks.isEmpty && state.buffers.values.contains { $0.heldRows > StreamHostLimits.sinkLagRowsMax }
        }
    }

    /// Rows wait where a sink is too far behind.
    func waitForSinks(mayReject: Bool = false) throws(LeibrixError) {
        while isSinkBehind {
            if state.withLock({ $0.isClosed }) { throw LeibrixError(.shuttingDown, "the server is shutting down") }
            if mayReject { try SinkProgress(self).rejectIfStoppedSinkIsFull() }
            Pause.milliseconds(2)
        }
    }

    // MARK: rows out

    /// What takes a stream's rows from the engine. Runs where the engine runs, under the order.
    func capture(_ output: StreamOutput) -> (borrowing StreamRows) -> Void {
        let (moment, touched) = (moment, touched)
        return { rows in
            if let record = output.deferredRecord { return output.append(deferred: rows, position: record) }
            output.append(rows, position: moment.position)
            touched.add(output)
        }
    }

    /// Calls `body` with every row that leaves a stream from now on, as soon as it is durable, on the thread that pushed what made it; calls come one at
    /// a time and in the order of the rows. Nothing is locked meanwhile, and nothing allocated. It ends with the handle.
    public func listen(_ name: String, _ body: @escaping @Sendable (borrowing PageRows) -> Void) throws(LeibrixError) -> StreamListener {
        try readable(name).listen(body)
    }

    /// The rows of a stream, of a view or of those that came too late.
    private func readable(_ name: String) throws(LeibrixError) -> OutputBuffer {
        let object = try required(name)
        if object.failure != nil { throw Self.failed(object) }
        if let denial = denial(of: name) { throw denial }
        if object.runsInTasks { throw ShardPlanner.subscription(to: object) }
        if object.kind == .source {
            throw LeibrixError(
                .streamNotSupported, "\"\(name)\" is a source: its rows cannot be subscribed to",
                hint: "CREATE STREAM s AS SELECT * FROM \(name), and SUBSCRIBE s.")
        }
        if let buffer = state.withLock({ $0.buffers[name] }) { return buffer }
        throw LeibrixError(.streamUndefined, "stream \"\(name)\" does not exist", hint: "SHOW STREAMS lists what there is.")
    }

    /// Reads a stream's rows from now on, or behind an epoch. Throws `streamUndefined`, `streamNotSupported`, `streamRejected` when rows
    /// behind the epoch are gone.
    public func subscribe(_ name: String, after epoch: Int64? = nil, filter text: String? = nil) throws(LeibrixError) -> StreamSubscription {
        let buffer = try readable(name)
        guard let columns = subscribedColumns(of: name) else {
            throw LeibrixError(.streamUndefined, "stream \"\(name)\" does not exist", hint: "SHOW STREAMS lists what there is.")
        }
        let filter = try text.map { (text) throws(LeibrixError) in try RowFilter(text, name, columns, parser) }
        guard let epoch else {
            return StreamSubscription(name, columns, buffer, buffer.end, filter, rightsCheck(of: name))
        }
        let last = state.withLock { $0.durable }
        try checkEpoch(epoch)
        guard epoch <= last else {
            throw LeibrixError(.streamRejected, "epoch \(epoch) has not been: the last is \(last)", hint: "Leave AS OF EPOCH out.")
        }
        try buffer.requireBacklog(through: epoch, milliseconds: configuration.viewWaitMS)
        guard let cursor = buffer.cursor(after: epoch) else {
            throw LeibrixError(
                .streamRejected, "rows of \"\(name)\" behind epoch \(epoch) are gone",
                detail: "\(StreamHostLimits.retainedRowsMax) rows of a stream are kept.", hint: "The first epoch to ask for is \(buffer.lostThrough).")
        }
        return StreamSubscription(name, columns, buffer, cursor, filter, rightsCheck(of: name))
    }
}

extension SourceHandle {
    /// The position goes with the last rows.
    func push(all batches: [Batch], position: String) throws(LeibrixError) {
        for (index, batch) in batches.enumerated() {
            try push(batch, position: index == batches.count - 1 && !position.isEmpty ? position : nil)
        }
        if batches.isEmpty, !position.isEmpty { pass(to: position) }
    }
}
