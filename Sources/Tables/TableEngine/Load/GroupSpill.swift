internal import Base
internal import Platform

/// One row group of a running transaction, and the file that it is being written to.
final class GroupSpill: Sendable {
    /// The rows as they lie in the file; nil for a group that is too large to be encoded.
    typealias Outcome = Result<FrozenRows?, LeibrixError>

    private struct State {
        var outcome: Outcome?
        var waiting: [@Sendable () -> Void] = []
    }

    let store: TableStore
    let group: RowGroupStore
    let file: String
    private let state = Lock(State())

    init(store: TableStore, group: RowGroupStore, file: String) {
        (self.store, self.group, self.file) = (store, group, file)
    }

    /// nil while the file is being written.
    var outcome: Outcome? { state.withLock { $0.outcome } }

    func finish(_ outcome: Outcome) {
        let waiting = state.withLock { state in
            defer { state.waiting = [] }
            state.outcome = outcome
            return state.waiting
        }
        for body in waiting { body() }
    }

    /// Calls `body` once there is an outcome: at once, or on the writing thread.
    func whenFinished(_ body: @escaping @Sendable () -> Void) {
        let isFinished = state.withLock { state in
            if state.outcome == nil { state.waiting.append(body) }
            return state.outcome != nil
        }
        if isFinished { body() }
    }

    func waitBlocking() {
        let bell = Doorbell()
        whenFinished { bell.ring() }
        bell.wait()
    }

    func wait() async {
        await withCheckedContinuation { continuation in whenFinished { continuation.resume() } }
    }
}
