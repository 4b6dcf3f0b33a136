/// The advisory locks of one session, each as often as it is held. Written on the engine's thread while the session
/// waits for it.
package struct AdvisoryState: Sendable {
    /// Until they are given back, or the session ends.
    package var session: [AdvisoryRequest] = []
    /// Until the transaction ends.
    package var transaction: [AdvisoryRequest] = []
    /// Taken by the running statement.
    package var taken: [(request: AdvisoryRequest, isOfTransaction: Bool)] = []
    /// Taken by a run that had to wait: the next run's calls find them here. They are in neither list above meanwhile.
    package var carried: [AdvisoryRequest] = []
    package var wanted: AdvisoryRequest?

    package init() {}

    package var isEmpty: Bool { session.isEmpty && transaction.isEmpty }

    package mutating func takeWanted() -> AdvisoryRequest? { wanted.take() }

    /// Keeps what the run has taken, and still holds, for the next run.
    package mutating func carryTaken() {
        while let (request, isOfTransaction) = taken.popLast() {
            guard let place = (isOfTransaction ? transaction : session).lastIndex(of: request) else { continue }
            carried.append(isOfTransaction ? transaction.remove(at: place) : session.remove(at: place))
        }
    }

    package func sessionChanges(since earlier: AdvisoryState) -> (gained: [AdvisoryRequest], lost: [AdvisoryRequest]) {
        var counts: [AdvisoryRequest: Int] = [:]
        for request in session { counts[request, default: 0] += 1 }
        for request in earlier.session { counts[request, default: 0] -= 1 }
        return (
            counts.flatMap { repeatElement($0.key, count: max($0.value, 0)) },
            counts.flatMap { repeatElement($0.key, count: max(-$0.value, 0)) }
        )
    }
}
