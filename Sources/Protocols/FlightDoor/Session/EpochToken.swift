// `x-epoch-token: orders=7,lineitem=12`: the snapshots that a caller wants to read, as leibrix.datasets and WatchEpochs name them. Whoever serves another one
// refuses the call, so that answers of several workers, or of several calls, are of one state of the source.
internal import Base
internal import SessionLink

struct EpochToken {
    private let snapshots: [(dataset: String, snapshot: String)]

    init(_ text: String) throws(LeibrixError) {
        snapshots = try text.split(separator: ",", omittingEmptySubsequences: false).map { pair throws(LeibrixError) in
            let parts = pair.drop { $0 == " " }.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2 else {
                throw LeibrixError(.invalidOption, "the epoch token cannot be read", hint: "Write dataset=snapshot_id, with commas between several.")
            }
            return (parts[0], parts[1])
        }
    }

    /// Replaces the session's empty transaction by one that reads these snapshots.
    func pin(_ session: RelayedSession) async throws(LeibrixError) {
        // What is served before and after the transaction has taken its snapshot is what it has taken. One text, so that a gateway sends it all to one worker.
        let served = "SELECT dataset, snapshot_id FROM leibrix.datasets WHERE state = 'READY' AND tenant = (SELECT tenant FROM leibrix.users WHERE name = current_user)"
        let reads = snapshots.map { "SELECT 1 FROM \(sqlIdentifier($0.dataset)) LIMIT 0" }
        try await session.query("COMMIT")
        let results = try await session.results(
            of: (["BEGIN", served, "COMMIT", "BEGIN ISOLATION LEVEL REPEATABLE READ"] + reads + [served]).joined(
                separator: "; "))
        for rows in [results[0], results[results.count - 1]] { try check(rows) }
    }

    private func check(_ served: [[String?]]) throws(LeibrixError) {
        for (dataset, snapshot) in snapshots where !served.contains([dataset, snapshot]) {
            throw LeibrixError(
                .notReady, "snapshot \(snapshot) of dataset \"\(dataset)\" is not served here",
                detail: served.first { $0[0] == dataset }?[1].map { "Snapshot \($0) is." },
                hint: "Ask another worker, or take a new token from leibrix.datasets.")
        }
    }
}
