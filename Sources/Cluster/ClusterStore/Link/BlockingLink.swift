internal import Base
internal import Coordination
internal import Platform
internal import Reactor

/// A link for threads that may block, one call at a time. Closed when it is let go of, or when a call takes too long.
final class BlockingLink: Sendable {
    private let link: Link
    private let timeoutMS: Int

    init(_ worker: WorkerReport, _ request: JSON, secret: String, tls: TLSClientContext?, on loop: EventLoop, timeoutMS: Int) throws(LeibrixError) {
        self.timeoutMS = timeoutMS
        link = try Self.wait(on: loop, nil) { () async throws(LeibrixError) in try await Link.open(worker, request, secret: secret, tls: tls, on: loop) }
    }

    deinit { link.socket.abort() }

    /// The answer to a frame; without one, to the request.
    @discardableResult
    func answer(to frame: [UInt8]? = nil) throws(LeibrixError) -> JSON {
        try Self.wait(on: link.socket.loop, (link.socket, timeoutMS)) { [link] () async throws(LeibrixError) in
            if let frame { try await link.send(frame) }
            return try await link.answer()
        }
    }

    private static func wait<T: Sendable>(
        on loop: EventLoop, _ limit: (socket: Socket, timeoutMS: Int)?, _ body: @escaping @Sendable () async throws(LeibrixError) -> T
    ) throws(LeibrixError) -> T {
        let outcome = Outcome<T>()
        Task(executorPreference: loop) {
            let result: Result<T, LeibrixError>
            do throws(LeibrixError) { result = .success(try await body()) } catch { result = .failure(error) }
            outcome.result.withLock { $0 = result }
            outcome.bell.ring()
        }
        while true {
            if !outcome.bell.wait(milliseconds: limit?.timeoutMS) { limit?.socket.abort() }
            if let result = outcome.result.withLock({ $0 }) { return try result.get() }
        }
    }

    private final class Outcome<T: Sendable>: Sendable {
        let bell = Doorbell()
        let result = Lock<Result<T, LeibrixError>?>(nil)
    }
}
