// When a set of epochs that a worker has loaded and checked becomes a dataset's READY set.
//
// Workers load by themselves, so two copies may have read different states of a source that moves. What keeps time from going back: a
// worker remembers which READY set it knew of before it asked the source. If that is still the newest, what it read is not older.

public struct ReadySet: Sendable, Hashable {
    /// Larger for each later set of a dataset.
    public var token: Int64
    /// What the source said of its state, with a digest of the rows where that alone does not identify them.
    public var mark: String?
    /// Rows by epoch.
    public var rows: [String: Int64]

    public init(token: Int64, mark: String?, rows: [String: Int64]) {
        self.token = token
        self.mark = mark
        self.rows = rows
    }
}

public enum ReadyDecision: Sendable, Hashable {
    /// The dataset's next set.
    case next
    /// The same state of the source as the set that is READY: one more copy of it.
    case copy(token: Int64)
    /// Read before the set that is READY, or not the same although it claims to be: it has to be loaded again.
    case refuse(reason: String)
}

public enum ReadyRule {
    /// - Parameter known: the token of the READY set that the worker knew before it asked the source; 0 for none.
    public static func decide(_ ready: ReadySet?, proposed mark: String?, rows: [String: Int64], known: Int64) -> ReadyDecision {
        guard let ready else { return .next }
        if mark != nil, mark == ready.mark, rows == ready.rows { return .copy(token: ready.token) }
        guard known >= ready.token else { return .refuse(reason: "another worker made a newer set READY while this one was loaded") }
        return .next
    }
}
