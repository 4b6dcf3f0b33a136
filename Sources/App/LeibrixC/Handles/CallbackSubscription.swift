internal import CLeibrix
internal import Glibc
internal import Platform

/// Reads a stream on a thread of its own, so that callbacks may block and call back into the library.
@safe
final class CallbackSubscription: Handle, @unchecked Sendable {
    let stream: StreamHandle
    let userData: UnsafeMutableRawPointer?
    private let onBatch: leibrix_batch_callback
    private let onEnd: leibrix_end_callback?
    private let pool = BlockingPool(name: "callback", threads: 1)
    private let thread = Lock<pthread_t?>(nil)
    private let finished = Doorbell()

    init(
        _ stream: StreamHandle, onBatch: leibrix_batch_callback, onEnd: leibrix_end_callback?,
        userData: UnsafeMutableRawPointer?
    ) {
        self.stream = stream
        unsafe self.onBatch = onBatch
        unsafe self.onEnd = onEnd
        unsafe self.userData = userData
    }

    func start() { pool.start { self.run() } }

    func cancel() {
        stream.cancel()
        guard thread.withLock({ $0 }) != pthread_self() else { return }
        finished.wait()
        // For the next caller.
        finished.ring()
    }

    private func run() {
        thread.withLock { $0 = pthread_self() }
        let outcome = status {
            while let batch = try unsafe stream.next(timeoutMS: nil)?.retained() {
                unsafe onBatch(userData, batch)
                unsafe BatchHandle.consume(batch)
            }
        }
        unsafe onEnd?(userData, outcome)
        finished.ring()
    }
}
