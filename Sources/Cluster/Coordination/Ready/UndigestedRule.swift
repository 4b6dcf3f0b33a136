// Workers of releases before 0.8 give a database's table a mark without a digest of its rows. They take their copy for
// current whenever that mark is the READY set's, although the table may have changed under it. So such a mark makes a
// READY set only once, and a copy only once at each worker. Anything else starts a new revision of the dataset, as
// REFRESH … FULL does. The revision is part of every mark, so all copies are then outdated, and known to be.
//
// Marks of two releases are never compared, since they spell one state of the source differently.

/// What a leader remembers of one dataset.
package struct UndigestedRule: Sendable {
    package enum Decision: Sendable, Hashable {
        case ordinary(ReadyDecision)
        /// Refuse it, and have every worker load again.
        case reloadAll
    }

    /// The last mark that this leader has accepted from such a worker, and from which of them.
    private var last: (mark: String, workers: Set<String>)?

    package init() {}

    /// Remembers what it accepts. `isOfNewRevision`: the mark has a later revision than the READY set's.
    package mutating func decide(
        _ ready: ReadySet?, proposed mark: String, rows: [String: Int64], known: Int64, from worker: String,
        isOfNewRevision: Bool
    ) -> Decision {
        // Without its mark it cannot pass for a copy of a set that it was read before.
        let decision: ReadyDecision = ReadyRule.decide(ready, proposed: nil, rows: rows, known: known)
        guard decision == .next else { return .ordinary(decision) }
        guard let ready, !isOfNewRevision, mayHaveBeenReady(mark, before: ready) else {
            last = (mark, [worker])
            return .ordinary(.next)
        }
        guard rows == ready.rows, last?.workers.insert(worker).inserted == true else {
            // The marks of the next revision are then known to be new, even if an upgraded worker is faster.
            last = (mark, [worker])
            return .reloadAll
        }
        return .ordinary(.copy(token: ready.token))
    }

    /// A set with a digest does not show which mark an earlier leader has accepted last.
    private func mayHaveBeenReady(_ mark: String, before ready: ReadySet) -> Bool {
        if let last { return last.mark == mark }
        return ready.mark == mark || ready.mark?.contains(" digest ") == true
    }
}
