// Blocking reads with a timeout over an asynchronous source. At most one fetch runs; one that outlasts the reader's
// timeout leaves its batch for the next read. The source is closed once, when no fetch is running.
internal import Base
internal import Columnar
internal import Platform

final class StreamHandle: Handle, Sendable {
    private struct State {
        var isFetching = false
        var hasEnded = false
        var batch: Batch?
        var failure: LeibrixError?
    }

    let source: any BatchSource
    private let onClosed: @Sendable (StreamHandle) -> Void
    private let state = Lock(State())
    private let changed = Doorbell()

    init(_ source: any BatchSource, onClosed: @escaping @Sendable (StreamHandle) -> Void) {
        (self.source, self.onClosed) = (source, onClosed)
    }

    /// An error that has not been read yet counts, so that a reader who polls cannot take it for the end.
    var isActive: Bool { state.withLock { !$0.hasEnded || $0.failure != nil } }

    /// nil at the end, and when the timeout has passed.
    func next(timeoutMS: Int?) throws(LeibrixError) -> BatchHandle? {
        while true {
            let before = state.withLock { state in
                let before = state
                if state.batch == nil && !state.hasEnded { state.isFetching = true }
                (state.batch, state.failure) = (nil, nil)
                return before
            }
            if let failure = before.failure { throw failure }
            if before.hasEnded { return nil }
            if let batch = before.batch { return BatchHandle(source.columns, batch) }
            if !before.isFetching {
                fetch()
            } else if !changed.wait(milliseconds: timeoutMS) {
                return nil
            }
        }
    }

    /// With a reason, the reader gets that error instead of a normal end.
    func cancel(reason: LeibrixError? = nil) {
        let before = state.withLock { state in
            let before = state
            if !state.hasEnded { (state.hasEnded, state.failure) = (true, reason) }
            return before
        }
        changed.ring()
        if before.isFetching { source.cancel() } else if !before.hasEnded { close() }
    }

    private func fetch() {
        do { if let batch = try source.poll() { return fetched(batch) } } catch { return fetched(nil, error) }
        Task {
            do throws(LeibrixError) { fetched(try await source.next()) } catch { fetched(nil, error) }
        }
    }

    private func fetched(_ batch: Batch?, _ failure: LeibrixError? = nil) {
        let hasEnded = state.withLock { state in
            state.isFetching = false
            if !state.hasEnded { (state.batch, state.failure, state.hasEnded) = (batch, failure, batch == nil) }
            return state.hasEnded
        }
        changed.ring()
        if hasEnded { close() }
    }

    private func close() {
        Task {
            await source.close()
            onClosed(self)
        }
    }
}
