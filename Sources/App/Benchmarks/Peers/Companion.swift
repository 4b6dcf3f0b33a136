internal import Base
internal import Foundation
internal import PostgresClient
internal import Synchronization

/// A connection that does the same again and again on a thread of its own, until it is stopped.
final class Companion: Sendable {
    private let isStopping = Atomic<Bool>(false)
    private let outcome = Mutex<(count: Int, seconds: Double, failure: String?)>((0, 0, nil))
    private let group = DispatchGroup()

    init(
        _ connection: PostgresConnection, _ body: @escaping @Sendable (PostgresConnection, Int) throws -> Void,
        prepare: (PostgresConnection) throws -> Void = { _ in }
    ) throws {
        let handed = Handed(connection)
        try prepare(handed.connection)
        group.enter()
        Thread.detachNewThread { [self] in
            defer { group.leave() }
            var count = 0
            var failure: String?
            let seconds = Timing.seconds {
                do {
                    while !isStopping.load(ordering: .relaxed) {
                        try body(handed.connection, count)
                        count += 1
                    }
                } catch { failure = "\(error)" }
            }.seconds
            handed.connection.close()
            let (done, failed) = (count, failure)
            outcome.withLock { $0 = (done, seconds, failed) }
        }
    }

    func stop() throws -> (count: Int, seconds: Double) {
        isStopping.store(true, ordering: .relaxed)
        group.wait()
        let (count, seconds, failure) = outcome.withLock { $0 }
        if let failure { throw LeibrixError(.internal, "a connection beside the queries failed: \(failure)") }
        return (count, seconds)
    }

    private final class Handed: @unchecked Sendable {
        let connection: PostgresConnection
        init(_ connection: PostgresConnection) { self.connection = connection }
    }
}
