// The rows of a materialized view: a multiset that a stream's rows are added to (+1) and taken from (-1). A statement that reads the view gets row
// groups of them, made again only where something changed.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import StreamEngine
internal import Synchronization
internal import TableEngine

final class StreamView: LiveRelation {
    struct State {
        var rows: RowSet
        /// By segment, as they were laid out last.
        var parts: [Int: ViewPart] = [:]
        var cursor: Int
        /// All rows that records up to here made are in.
        var position: Int64
        var snapshot: RelationSnapshot?
        var history = ViewHistory()
        var chargedBytes = 0
        /// It no longer follows its tables, and has every commit up to this one.
        var lastCommit: UInt64?
    }

    /// As rows come: texts in the place of lists.
    let columns: [DataType.Field]
    let relationColumns: [RelationColumn]
    /// By column.
    private let lists: [Int: ListReader]
    private let buffer: OutputBuffer
    private let hold: Int
    private let account: StateAccount?
    private let rowBytes: Int
    /// How long a statement waits for the stream's backlog.
    private let waitMS: Int
    /// Charged for rows that wait in the buffer.
    private let expectedBytes = Atomic<Int>(0)
    private let isSuperseded = Atomic<Bool>(false)
    let state: Lock<State>
    /// For a view that follows tables: what a statement's snapshot is of.
    let versions: ViewVersions?

    /// A view of what leaves the buffer from a cursor on.
    init(
        _ columns: [DataType.Field], _ buffer: OutputBuffer, position: Int64, versions: ViewVersions? = nil,
        lists: [Int: ListReader] = [:], account: StateAccount? = nil, waitMS: Int = StreamHostLimits.viewWaitMS
    ) {
        self.waitMS = waitMS
        self.account = account
        rowBytes = columns.reduce(0) { $0 + $1.type.carried.physicalWidth }
        self.columns = columns.map { DataType.Field($0.name, $0.type.carried) }
        self.lists = lists
        self.versions = versions
        relationColumns = columns.map { RelationColumn($0.name, $0.type.withoutEnum) }
        self.buffer = buffer
        let cursor = buffer.cursor(after: position) ?? buffer.end
        hold = buffer.hold(cursor)
        state = Lock(State(rows: Self.empty(self.columns), cursor: cursor, position: position))
    }

    static func empty(_ columns: [DataType.Field]) -> RowSet { RowSet(columns.map(\.type), limit: StreamHostLimits.viewRowsMax) }

    /// For tests: all rows, in no order.
    var allRows: [[Value]] {
        state.withLock { state in
            (0..<state.rows.segmentCount).flatMap { state.rows.batches(segment: $0) }.flatMap { batch in (0..<batch.rowCount).map { batch.row($0) } }
        }
    }

    var rowCount: Int { state.withLock { $0.rows.count } }

    /// Counts rows before they are durable: a single record may join into more of them than there is memory for.
    func expect(rows: Int) {
        expectedBytes.add(rows * rowBytes, ordering: .relaxed)
        account?.charge(rows * rowBytes)
    }

    /// The rows whose columns `key` have one of these values, as of all that is durable.
    func rows(withKeys keys: [[Value]], in key: [Int]) throws(LeibrixError) -> [[Value]] {
        advance()
        if keys.isEmpty { return [] }
        let wanted = Batch.rows(keys, key.map { columns[$0] })
        let rows = state.withLock { state -> [[Value]] in
            guard let found = state.rows.rows(matching: wanted, in: key) else { return [] }
            return (0..<found.rowCount).map { found.row($0) }
        }
        try account?.requireRunning()
        return rows
    }

    /// Takes what is durable. Any thread; calls take turns.
    func advance() {
        let next = state.withLock { state -> Int in
            while true {
                let (entries, next) = buffer.take(state.cursor, after: state.position, rowsMax: StreamHostLimits.recordRowsMax)
                state.cursor = next
                guard let last = entries.last, account?.isStopped != true else {
                    if account?.isStopped == true, state.rows.segmentCount > 0 {
                        (state.rows, state.parts, state.snapshot) = (Self.empty(columns), [:], nil)
                    }
                    if let versions { state.history.trim(oldest: versions.tables.oldestSnapshot) }
                    return next
                }
                for entry in entries {
                    state.rows.change(entry.batch) { entry.weight($0) }
                    if let versions { for part in entry.byRecord { state.history.add(part, versions.clock) } }
                }
                let bytes = state.rows.byteCount
                account?.charge(bytes - state.chargedBytes - expectedBytes.exchange(0, ordering: .relaxed))
                state.chargedBytes = bytes
                state.position = last.position
                state.snapshot = nil
            }
        }
        buffer.move(hold, to: next)
    }

    /// Before its stream is dropped: statements that were planned over it can still read their snapshots. Blocks.
    func retire() {
        guard let versions else { return }
        let commit = versions.tables.snapshot
        if (try? versions.wait(commit)) != nil { state.withLock { $0.lastCommit = commit } }
        _ = buffer.waitForBacklog(milliseconds: StreamHostLimits.retiringViewMS)
    }

    /// A stream that has yielded may be behind what was pushed before the statement.
    private func awaitBacklog() throws(LeibrixError) {
        guard buffer.state.withLock({ $0.expected > 0 }) else { return }
        do throws(LeibrixError) { try buffer.requireBacklog(milliseconds: waitMS) } catch {
            try requireCurrent()
            throw error
        }
        advance()
    }

    /// Another view has taken its place, and it gets no more rows.
    func supersede() { isSuperseded.store(true, ordering: .releasing) }

    private func requireCurrent() throws(LeibrixError) {
        try account?.requireRunning()
        guard isSuperseded.load(ordering: .acquiring) else { return }
        throw LeibrixError(
            .serializationFailure, "the materialized view is being restored", hint: "Run the statement again.")
    }

    /// The view is gone.
    func close() {
        buffer.release(hold)
        account?.charge(-state.withLock { $0.chargedBytes })
    }

    // MARK: reading

    func facts() -> RelationFacts {
        RelationFacts(
            rows: rowCount, columns: columns.map { _ in ColumnStatistics(nullCount: ColumnStatistics.nullsUnknown) }, version: 1)
    }

    func snapshot(token: UInt64) throws(LeibrixError) -> RelationSnapshot {
        try requireCurrent()
        let layout: Layout
        if let versions {
            let commit = versions.tables.snapshot(ofToken: token) ?? versions.tables.snapshot
            do throws(LeibrixError) { try versions.wait(commit) } catch {
                guard let last = state.withLock({ $0.lastCommit }), commit <= last else { throw error }
            }
            try awaitBacklog()
            layout = try locked { (state) throws(LeibrixError) in try self.layout(at: commit, &state) }
        } else {
            try awaitBacklog()
            layout = try locked { (state) throws(LeibrixError) in try newest(&state) }
        }
        try requireCurrent()
        if let snapshot = layout.snapshot { return snapshot }
        var groups: [RowGroup] = []
        for part in layout.parts { groups += try part.groups(relationColumns.map(\.type), lists) }
        let snapshot = try RelationSnapshot(columns: relationColumns, rowGroups: groups, statisticsVersion: 1)
        if let position = layout.position { state.withLock { if $0.position == position { $0.snapshot = snapshot } } }
        return snapshot
    }

    func locked<T>(_ body: (inout sending State) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        let result = state.withLock { state -> Result<T, LeibrixError> in
            do throws(LeibrixError) { return .success(try body(&state)) } catch { return .failure(error) }
        }
        return try result.get()
    }

    /// What a statement reads, taken out under the lock.
    struct Layout {
        var parts: [ViewPart] = []
        /// Of the newest rows: what statements after this one can have too.
        var position: Int64?
        var snapshot: RelationSnapshot?
    }

    func newest(_ state: inout State) throws(LeibrixError) -> Layout {
        if state.rows.isFull { throw Self.tooLarge }
        if let snapshot = state.snapshot { return Layout(snapshot: snapshot) }
        return Layout(parts: (0..<state.rows.segmentCount).map { part($0, &state) }, position: state.position)
    }

    /// A segment laid out.
    func part(_ segment: Int, _ state: inout State) -> ViewPart {
        if !state.rows.takeChange(segment: segment), let part = state.parts[segment] { return part }
        let part = part(state.rows.batches(segment: segment))
        state.parts[segment] = part
        return part
    }

    func part(_ batches: [Batch]) -> ViewPart { ViewPart(batches, hasLists: !lists.isEmpty) }

    static var tooLarge: LeibrixError {
        LeibrixError(
            .streamStateFull, "the materialized view has more than \(StreamHostLimits.viewRowsMax) rows",
            hint: "Aggregate more, or let a sink write the rows into a table.")
    }

    // MARK: what a checkpoint keeps

    /// Reads a view's part of `WholeRows`: u32 batches and each batch, then the same for rows that were retracted
    /// before they arrived. Call it before anything is appended to the buffer.
    func load(position: Int64, _ bytes: [UInt8], from start: Int) throws(LeibrixError) {
        let rows = Self.empty(columns)
        var offset = start
        let types = columns.map(\.type)
        for weight in [1, -1] {
            let count = Int(try bytes.integer(UInt32.self, at: &offset))
            for number in 0..<count {
                rows.change(try BatchCoding.read(bytes, at: &offset, types: types)) { _ in weight }
                // The first batch tells how many different rows the others have.
                if number == 0, weight > 0 { rows.reserve(rows.distinctCount * (count - 1)) }
            }
        }
        replace(rows, position: position)
    }

    /// Takes the rows of a checkpoint, after its buffer has.
    func replace(_ rows: RowSet, position: Int64) {
        let end = buffer.end
        state.withLock { $0 = State(rows: rows, cursor: end, position: position) }
        buffer.move(hold, to: end)
    }
}
