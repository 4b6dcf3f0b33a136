internal import Base
internal import Platform
internal import Reactor

/// A copy that follows its primary over one link. A link that broke is not resumed: the primary makes a new copy.
final class Standby: Sendable {
    private let folder: String
    private let link: Link
    /// Held while a frame is applied.
    private let isSealed = Lock(false)
    private let heardNanos = Lock(Clock.system.monotonicNanos())
    private let pool = BlockingPool(name: "standby", threads: 1)

    init(_ folder: String, _ link: Link) {
        self.folder = folder
        self.link = link
    }

    var silenceMS: Int { heardNanos.withLock { Int((Clock.system.monotonicNanos() - $0) / 1_000_000) } }

    /// Nothing changes in the folder after this returns, so nothing that it lacks is confirmed.
    func seal() {
        isSealed.withLock { $0 = true }
        link.socket.abort()
    }

    /// Until the link ends or a change cannot be made. `completed` is called when the first copy is whole.
    func follow(completed: @escaping @Sendable () throws(LeibrixError) -> Void) async throws(LeibrixError) {
        while true {
            let frame = try await link.receive()
            heardNanos.withLock { $0 = Clock.system.monotonicNanos() }
            try await pool.run { [self] () throws(LeibrixError) in
                try isSealed.withLock { (isSealed) throws(LeibrixError) in
                    guard !isSealed else { throw LeibrixError(.cancelled, "the standby follows no more") }
                    for change in try FileChange.decode(frame) {
                        try change.apply(in: folder)
                        if change.kind == .complete { try completed() }
                    }
                }
            }
            try await link.reply()
        }
    }
}
