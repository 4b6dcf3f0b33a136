// The rows of one statement on their way to a door. A result that ended in its first hop is a list of batches; a larger
// one is fetched a group at a time, one group ahead of the door, so that encoding and executing overlap and at most two
// groups are in memory. The door that does not ask stops the engine: back-pressure.
public import Base
public import Columnar
internal import Platform
internal import Synchronization

public final class SQLExecution: DoorExecution {
    package enum Tag: Sendable {
        /// "SELECT" with the rows sent.
        case rows(String)
        case fixed(String)
        /// "COPY" with the rows taken.
        case copied
    }

    package struct End: Sendable {
        package var rows: Int
        package var bytes: Int
        package var error: LeibrixError?
        /// Closed before its last row.
        package var isPartial: Bool

        package init(rows: Int, bytes: Int, error: LeibrixError? = nil, isPartial: Bool) {
            (self.rows, self.bytes, self.error, self.isPartial) = (rows, bytes, error, isPartial)
        }
    }

    private struct State {
        var ready: [Batch]
        var head = 0
        var isFinished: Bool
        var isFetching = false
        var isClosed = false
        var failure: LeibrixError?
        var waiters: [CheckedContinuation<Void, Never>] = []
        var rows = 0
        var bytes = 0
        var notices: [LeibrixError]
        var onEnd: (@Sendable (End) -> Void)?
        var replanned: PreparedStatement?

        /// True if the caller is to fetch the next group.
        mutating func claimFetch() -> Bool {
            !isFinished && !isClosed && failure == nil && !exchange(&isFetching, with: true)
        }

        mutating func pop() -> Batch? {
            guard head < ready.count else { return nil }
            let batch = ready[head]
            head += 1
            rows += batch.rowCount
            // Only the statement's record wants it.
            if onEnd != nil { bytes += batch.compactBytes }
            if head == ready.count {
                ready = []
                head = 0
            }
            return batch
        }
    }

    public let columns: [ResultColumn]
    private let tag: Tag
    private let stream: EngineStream?
    private let engine: Engine?
    private let givenControl: StatementControl?
    private let ownControl = AtomicLazyReference<StatementControl>()
    private let copy: (any CopyTarget)?
    private let feed: SubscriptionFeed?
    /// max_result_rows, of the tenant or a role.
    private let rowsMax: Int?
    private let willRead: (@Sendable () -> Void)?
    private let state: Lock<State>

    /// A result that is all there.
    package init(
        columns: [ResultColumn] = [], batches: [Batch] = [], tag: Tag, notices: [LeibrixError] = [],
        onEnd: (@Sendable (End) -> Void)? = nil
    ) {
        self.columns = columns
        self.tag = tag
        stream = nil
        engine = nil
        givenControl = nil
        (rowsMax, willRead) = (nil, nil)
        copy = nil
        feed = nil
        state = Lock(State(ready: batches, isFinished: true, notices: notices, onEnd: onEnd))
    }

    /// A COPY from the client.
    package init(copyingInto copy: any CopyTarget) {
        columns = []
        tag = .copied
        stream = nil
        engine = nil
        givenControl = nil
        (rowsMax, willRead) = (nil, nil)
        self.copy = copy
        feed = nil
        state = Lock(State(ready: [], isFinished: true, notices: []))
    }

    /// Rows of a subscription as they come.
    package init(
        columns: [ResultColumn], feed: SubscriptionFeed, tag: Tag, control: StatementControl,
        onEnd: @escaping @Sendable (End) -> Void
    ) {
        self.columns = columns
        self.tag = tag
        stream = nil
        engine = nil
        givenControl = control
        (rowsMax, willRead) = (nil, nil)
        copy = nil
        self.feed = feed
        state = Lock(State(ready: [], isFinished: true, notices: [], onEnd: onEnd))
    }

    /// The way to stop it; one that has all its rows has its own only if somebody asks.
    package var control: StatementControl {
        givenControl ?? ownControl.load() ?? ownControl.storeIfNil(StatementControl())
    }

    public package(set) var replanned: PreparedStatement? {
        get { state.withLock { $0.replanned } }
        set { state.withLock { $0.replanned = newValue } }
    }

    package var hasRowsInEngine: Bool { state.withLock { !$0.isFinished && !$0.isClosed } }

    public var mayWait: Bool { feed.map { !$0.polls } ?? false }

    private func next(_ feed: SubscriptionFeed) async throws(LeibrixError) -> Batch? {
        do throws(LeibrixError) {
            guard let batch = try await feed.next() else {
                if !feed.polls { end(error: nil, isPartial: false) }
                return nil
            }
            state.withLock { state in
                state.rows += batch.rowCount
                state.bytes += batch.compactBytes
            }
            return batch
        } catch {
            end(error: error, isPartial: true)
            throw error
        }
    }

    public func copy(_ rows: [[Value]]) async throws(LeibrixError) { try await copy?.take(rows) }
    public func copy(_ rows: Batch) async throws(LeibrixError) { try await copy?.take(rows) }
    public func useDefaults(for omitted: OmittedValues) { copy?.useDefaults(for: omitted) }
    public func endCopy() async throws(LeibrixError) {
        guard let copy else { return }
        try await copy.end()
        end(error: nil, isPartial: false)
    }

    /// Calls `body` with the statement's error, or nil, once it can no longer fail. That may be now.
    package func whenEnded(_ body: @escaping @Sendable (LeibrixError?) -> Void) {
        let isOver: Bool = state.withLock { state in
            guard state.onEnd != nil || copy != nil else { return true }
            state.onEnd = { [earlier = state.onEnd] end in
                earlier?(end)
                body(end.error)
            }
            return false
        }
        if isOver { body(nil) }
    }

    /// A result of the engine's, from its first rows on.
    package init(
        columns: [ResultColumn], _ started: Engine.Started, tag: Tag, engine: Engine, control: StatementControl,
        rowsMax: Int? = nil, notices: [LeibrixError] = [], willRead: (@Sendable () -> Void)? = nil,
        onEnd: @escaping @Sendable (End) -> Void
    ) {
        self.columns = columns
        self.tag = tag
        stream = started.stream
        self.engine = engine
        givenControl = control
        copy = nil
        feed = nil
        (self.rowsMax, self.willRead) = (rowsMax, willRead)
        state = Lock(State(ready: started.batches, isFinished: started.isFinished, notices: notices, onEnd: onEnd))
        guard !started.isFinished else { return }
        watchForStop()
        endQueryIfStopped()
    }

    deinit {
        // A door that forgets to close must not keep an executor.
        if let stream, !stream.isReleased { engine?.admission.startEnding { stream.release() } }
    }

    public func next() async throws(LeibrixError) -> Batch? {
        if let feed { return try await next(feed) }
        if let willRead, hasRowsInEngine { willRead() }
        while true {
            enum Step { case batch(Batch, fetch: Bool), wait, end, failed(LeibrixError) }
            let step = state.withLock { state -> Step in
                if let batch = state.pop() {
                    return .batch(batch, fetch: state.ready.isEmpty && state.claimFetch())
                }
                if let failure = state.failure { return .failed(failure) }
                return state.isFinished || state.isClosed ? .end : .wait
            }
            switch step {
            case .batch(let batch, let fetch):
                if fetch { startFetch() }
                if let rowsMax, state.withLock({ $0.rows }) > rowsMax { throw await tooManyRows(rowsMax) }
                return batch.filled(columns)
            case .failed(let error):
                end(error: error, isPartial: true)
                throw error
            case .end:
                end(error: nil, isPartial: false)
                return nil
            case .wait: await waitForGroup()
            }
        }
    }

    public func poll() throws(LeibrixError) -> PolledRows {
        guard stream == nil, feed == nil, rowsMax == nil else { return .unknown }
        if let batch = state.withLock({ $0.pop() }) { return .batch(batch.filled(columns)) }
        end(error: nil, isPartial: false)
        return .end
    }

    private func tooManyRows(_ rowsMax: Int) async -> LeibrixError {
        let error: LeibrixError = .resultTooLarge(rowsMax: rowsMax)
        end(error: error, isPartial: true)
        await close().finished()
        return error
    }

    private func waitForGroup() async {
        await withCheckedContinuation { continuation in
            enum Action { case resume, fetch, none }
            let action = state.withLock { state -> Action in
                if !state.ready.isEmpty || state.isFinished || state.isClosed || state.failure != nil { return .resume }
                state.waiters.append(continuation)
                if state.isFetching { return .none }
                state.isFetching = true
                return .fetch
            }
            switch action {
            case .resume: continuation.resume()
            case .fetch: startFetch()
            case .none: break
            }
        }
    }

    private func startFetch() {
        guard let engine, let stream else { return }
        engine.admission.startFetch(control) { [self] in
            var batches: [Batch] = []
            var isFinished = false
            var failure: LeibrixError?
            do throws(LeibrixError) {
                (batches, isFinished) = try stream.fetchGroup(control)
            } catch {
                failure = error
            }
            watchForStop()
            let waiters: [CheckedContinuation<Void, Never>] = state.withLock { state in
                state.isFetching = false
                if !state.isClosed { state.ready.append(contentsOf: batches) }
                state.isFinished = isFinished
                state.failure = failure
                defer { state.waiters = [] }
                return state.waiters
            }
            for waiter in waiters { waiter.resume() }
            endQueryIfStopped()
        }
    }

    /// A cancel or timeout must also end the query of a client that has stopped reading.
    private func watchForStop() { _ = control.wait { [weak self] in self?.endQueryIfStopped() } }

    /// The fetch fails at once, frees the executor, and leaves the error for the client's next read.
    private func endQueryIfStopped() {
        if (try? control.check()) == nil, state.withLock({ $0.claimFetch() }) { startFetch() }
    }

    public func commandTag(rows: Int) -> String {
        switch tag {
        case .rows("SELECT") where rows == 1: "SELECT 1"
        case .rows(let word): "\(word) \(rows)"
        case .fixed(let text): text
        case .copied: "COPY \(copy?.count ?? 0)"
        }
    }

    package func add(notices: [LeibrixError]) { if !notices.isEmpty { state.withLock { $0.notices += notices } } }

    public func takeNotices() -> [LeibrixError] {
        state.withLock { state in
            defer { state.notices = [] }
            return state.notices
        }
    }

    public func close() -> Closing {
        guard stream == nil, feed == nil, copy == nil else { return .goesOn { [self] in await stop() } }
        state.withLock { state in
            state.isClosed = true
            state.ready = []
        }
        end(error: nil, isPartial: false)
        return .done
    }

    /// Ends the query; a group on its way is stopped first, so that the executor is free when this returns.
    private func stop() async {
        await copy?.close()
        if copy != nil { end(error: LeibrixError(.invalidValue, "COPY was not completed"), isPartial: true) }
        feed?.close()
        enum Action { case release, stop, none }
        let action = state.withLock { state -> Action in
            guard !state.isClosed else { return .none }
            state.isClosed = true
            state.ready = []
            if state.isFinished || stream == nil { return .none }
            return state.isFetching ? .stop : .release
        }
        switch action {
        case .release: await releaseStream()
        case .stop:
            control.stop(.closed)
            await fetchEnded()
            await releaseStream()
        case .none: break
        }
        end(error: nil, isPartial: action != .none)
    }

    private func fetchEnded() async {
        await withCheckedContinuation { continuation in
            let isOver = state.withLock { state in
                if state.isFetching { state.waiters.append(continuation) }
                return !state.isFetching
            }
            if isOver { continuation.resume() }
        }
    }

    private func releaseStream() async {
        guard let engine, let stream, !stream.isReleased else { return }
        await engine.admission.complete { stream.release() }
    }

    private func end(error: LeibrixError?, isPartial: Bool) {
        let (onEnd, rows, bytes) = state.withLock { state in
            defer { state.onEnd = nil }
            return (state.onEnd, state.rows, state.bytes)
        }
        onEnd?(End(rows: rows, bytes: bytes, error: error, isPartial: isPartial))
    }

    /// Brings all that is left into memory and gives the executor back, for a result that outlives its snapshot's
    /// holder. Throws `limitExceeded` over `bytesMax`.
    package func materialize(bytesMax: Int) async throws(LeibrixError) {
        guard stream != nil else { return }
        var batches: [Batch] = []
        var bytes = 0
        let rowsBefore = state.withLock { $0.rows }
        while let batch = try await next() {
            let compact = batch.compacted()
            bytes += compact.bytes
            guard bytes <= bytesMax else {
                await close().finished()
                throw LeibrixError(
                    .limitExceeded, "the rows of an open cursor take more than \(bytesMax) bytes",
                    hint: "Read it to its end first, or read less.")
            }
            batches.append(compact.batch)
        }
        state.withLock { state in
            state.ready = batches
            state.head = 0
            state.rows = rowsBefore
            state.isFinished = true
        }
    }
}

extension Batch {
    /// character(n) as clients see it, with blanks up to its length. They are not stored.
    fileprivate func filled(_ columns: [ResultColumn]) -> Batch {
        let needsBlanks = columns.indices.contains { place in
            guard let declared = columns[place].declared, declared.oid == 1_042, place < self.columns.count else {
                return false
            }
            return self.columns[place].hasText(shorterThan: Int(declared.modifier) - 4, rows: rowCount)
        }
        guard needsBlanks else { return self }
        var filled = self.columns
        var owners: [Batch] = [self]
        for (place, column) in columns.enumerated() where place < filled.count {
            guard let declared = column.declared, declared.oid == 1_042, declared.modifier > 4, filled[place].type.base == .varchar else { continue }
            let source = filled[place]
            let values = (0..<rowCount).map { row -> [Value] in
                guard source.isValid(row) else { return [.null] }
                let text = source.text(at: row)
                return [.string(text + String(repeating: " ", count: max(Int(declared.modifier) - 4 - text.unicodeScalars.count, 0)))]
            }
            let made = Batch.rows(values, [DataType.Field(column.name, .varchar)])
            filled[place] = made.columns[0]
            owners.append(made)
        }
        return Batch(rowCount: rowCount, columns: filled, owner: FilledOwner(owners))
    }
}

extension Column {
    fileprivate func hasText(shorterThan characters: Int, rows: Int) -> Bool {
        guard case .varchar = type.base else { return false }
        return (0..<rows).contains { row in
            let text = bytes(at: row)
            return isValid(row) && text.indices.count { text[$0] & 0xC0 != 0x80 } < characters
        }
    }
}

/// Keeps the memory of batches that others were made of.
private final class FilledOwner {
    private let batches: [Batch]
    init(_ batches: [Batch]) { self.batches = batches }
}
