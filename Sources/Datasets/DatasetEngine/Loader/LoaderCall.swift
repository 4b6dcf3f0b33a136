internal import Base
internal import Platform

/// Lets another thread end the loader that works for a statement.
final class LoaderCall: Sendable {
    private static let stopped = LeibrixError(.cancelled, "the statement was stopped")

    private let state = Lock<(worker: LoaderWorker?, isStopped: Bool)>((nil, false))

    /// Throws `cancelled` after `interrupt`: a loader that was ended for its statement is no fault of the source.
    func ask(_ worker: LoaderWorker, _ request: JSON) throws(LeibrixError) -> JSON {
        let wasStopped = state.withLock { state in
            if !state.isStopped { state.worker = worker }
            return state.isStopped
        }
        if wasStopped { throw Self.stopped }
        let answer = DatasetEngine.caught { () throws(LeibrixError) in try worker.ask(request) }
        let isStopped = state.withLock { state in
            state.worker = nil
            return state.isStopped
        }
        if isStopped { throw Self.stopped }
        return try answer.get()
    }

    /// Any thread.
    func interrupt() {
        let worker = state.withLock { state in
            state.isStopped = true
            return state.worker
        }
        worker?.interrupt()
    }
}
