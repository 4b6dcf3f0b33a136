// A view at an earlier commit. What statements see is one moment of tables and views alike: a view waits until it has come to the
// statement's snapshot, and what it was told of later commits is left out again.
//
// The rows told last are kept with their commits. Taken back they say how often each row was there at the snapshot: its segment is laid out with
// that, and rows that are no longer there beside them.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import StreamEngine
internal import TableEngine

/// Where a view's statements get their snapshots from.
struct ViewVersions: Sendable {
    let clock: CommitClock
    let tables: TableEngine
    /// Returns when the view has every commit up to the number.
    let wait: @Sendable (UInt64) throws(LeibrixError) -> Void
}

/// What a view was told last, by commit.
struct ViewHistory {
    private var entries: [(commit: UInt64, entry: OutputEntry)] = []
    private var rows = 0
    /// Snapshots from here on can be read.
    private(set) var oldest: UInt64 = 0

    mutating func add(_ entry: OutputEntry, _ clock: CommitClock) {
        let (commit, isExact) = clock.commit(at: entry.position)
        // The stream is so far behind that the commit of these rows is forgotten: they cannot be taken back.
        guard isExact else { return begin(at: commit) }
        entries.append((commit, entry))
        rows += entry.batch.rowCount
        var gone = 0
        while rows > StreamHostLimits.viewHistoryRowsMax, gone < entries.count {
            rows -= entries[gone].entry.batch.rowCount
            oldest = max(oldest, entries[gone].commit)
            gone += 1
        }
        entries.removeFirst(gone)
    }

    /// No snapshot before `oldest` is asked for any more.
    mutating func trim(oldest: UInt64) {
        var gone = 0
        while gone < entries.count, entries[gone].commit <= oldest {
            rows -= entries[gone].entry.batch.rowCount
            gone += 1
        }
        entries.removeFirst(gone)
    }

    /// The view begins at a commit: it never was anything else.
    mutating func begin(at commit: UInt64) {
        (entries, rows) = ([], 0)
        oldest = max(oldest, commit)
    }

    func behind(_ commit: UInt64) -> ArraySlice<(commit: UInt64, entry: OutputEntry)> {
        let first = entries.firstIndex { $0.commit > commit } ?? entries.count
        return entries[first...]
    }
}

extension StreamView {
    /// The view begins at a commit of its tables.
    func begin(at commit: UInt64) { state.withLock { $0.history.begin(at: commit) } }

    /// The rows as of a commit that the view has come to. O(rows told since), and the segments that they lie in.
    func layout(at commit: UInt64, _ state: inout State) throws(LeibrixError) -> Layout {
        guard commit >= state.history.oldest else {
            throw LeibrixError(
                .streamSnapshotTooOld, "snapshot too old: the materialized view no longer has its rows of that moment",
                detail: "The last \(StreamHostLimits.viewHistoryRowsMax) changes are kept for transactions that began before them.",
                hint: "End the transaction and begin a new one.")
        }
        let later = state.history.behind(commit)
        if later.isEmpty { return try newest(&state) }
        if state.rows.isFull { throw Self.tooLarge }
        // What was told since, taken back.
        let before = Self.empty(columns)
        for (_, entry) in later { before.change(entry.batch) { -entry.weight($0) } }
        let (counts, missing) = state.rows.with(before)
        if counts.isEmpty, missing.isEmpty { return try newest(&state) }
        let touched = Set(counts.keys.map { $0 / RowSet.segmentRecords })
        var layout = Layout()
        for segment in 0..<state.rows.segmentCount {
            let isTouched = touched.contains(segment)
            layout.parts.append(isTouched ? part(state.rows.batches(segment: segment, counts: counts)) : part(segment, &state))
        }
        layout.parts.append(part(missing))
        return layout
    }
}
