internal import Base
internal import Platform

/// Changes on their way to one standby, in their order. More can be appended while a frame is sent.
final class StandbyFeed: Sendable {
    /// Brings a frame to the standby and waits until it is applied.
    typealias Send = @Sendable ([UInt8]) throws(LeibrixError) -> Void

    private let send: Send
    private let clock: Clock
    /// Held while a frame is sent. After a failure nothing more is: the standby would have a gap.
    private let failure = Lock<LeibrixError?>(nil)
    private let frame = Lock<[UInt8]>([])
    private let confirmedNanos = Lock<UInt64>(0)

    init(_ clock: Clock, _ send: @escaping Send) { (self.clock, self.send) = (clock, send) }

    /// The standby has every change that is older.
    var lagMS: Int { confirmedNanos.withLock { Int((clock.monotonicNanos() - $0) / 1_000_000) } }

    /// Returns the bytes that wait.
    func append(_ change: FileChange) -> Int {
        frame.withLock { frame in
            change.append(to: &frame)
            return frame.count
        }
    }

    /// Returns when the standby has all that was appended before.
    func flush() throws(LeibrixError) {
        try failure.withLock { (failure) throws(LeibrixError) in
            if let failure { throw failure }
            let begun = clock.monotonicNanos()
            do throws(LeibrixError) { try send(frame.withLock { exchange(&$0, with: []) }) } catch {
                failure = error
                throw error
            }
            confirmedNanos.withLock { $0 = begun }
        }
    }
}
