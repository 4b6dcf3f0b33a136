// Locks, and what may happen under them.
import Glibc
import Testing

@testable import Platform

/// Two locks of two kinds.
private final class Pair: Sendable {
    let first = Lock(1)
    let second = Lock(2)
}

/// Without it the runtime reads all debug information to tell where the process ended.
private func endQuietly() { for number in [SIGILL, SIGTRAP, SIGABRT] { signal(number, SIG_DFL) } }

@Suite struct LockTests {
    @Test func aLockTakenTwiceEndsTheProcessWithBothPlaces() async throws {
        let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
            endQuietly()
            let pair = Pair()
            pair.first.withLock { _ in pair.first.withLock { $0 += 1 } }
        }
        let text = String(decoding: try #require(result).standardErrorContent, as: UTF8.self)
        #expect(text.contains("taken twice"))
        #expect(text.split(separator: "LockTests.swift:").count >= 4, "its declaration and both places: \(text)")
    }

    @Test func locksInAnotherOrderThanBeforeEndTheProcessWithBothPlaces() async throws {
        let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
            endQuietly()
            let one = Pair()
            let other = Pair()
            one.first.withLock { _ in one.second.withLock { $0 += 1 } }
            // Nobody waits here: that two threads could is enough.
            other.second.withLock { _ in other.first.withLock { $0 += 1 } }
        }
        let text = String(decoding: try #require(result).standardErrorContent, as: UTF8.self)
        #expect(text.contains("in another order"))
        #expect(text.split(separator: "LockTests.swift:").count >= 7, "both orders with their places: \(text)")
    }

    @Test func theSameOrderAgainIsFine() {
        let pairs = (0..<3).map { _ in Pair() }
        for pair in pairs {
            pair.first.withLock { _ in pair.second.withLock { $0 += 1 } }
            pair.second.withLock { $0 += 1 }
            pair.first.withLock { $0 += 1 }
        }
        #expect(pairs.allSatisfy { $0.second.withLock { $0 } == 4 })
    }

    /// Work that holds the last reference to something whose end wants the pool again, as a statement's does.
    @Test func whatWorkHeldEndsOutsideOfThePoolsLock() {
        let pool = BlockingPool(name: "ends", threads: 1)
        let bell = Doorbell()
        let gate = Doorbell()
        pool.start { gate.wait() }
        for number in 0..<5 {
            let held = Ending { pool.start { if number == 4 { bell.ring() } } }
            pool.start { withExtendedLifetime(held) {} }
        }
        gate.ring()
        bell.wait()
        #expect(pool.queued >= 0)
    }

    @Test func aQueueLetsGoOfWhatIsTakenOut() {
        var ended = 0
        var queue = FIFO<Ending>()
        withoutActuallyEscaping({ ended += 1 }) { end in
            for _ in 0..<200 { queue.append(Ending(end)) }
            for number in 0..<150 {
                _ = queue.popFirst()
                #expect(ended == number + 1)
            }
            #expect(queue.count == 50)
            _ = queue.remove { _ in true }
            #expect(ended == 151 && queue.count == 49)
            while queue.popFirst() != nil {}
        }
        #expect(ended == 200 && queue.isEmpty)
    }
}

private final class Ending: @unchecked Sendable {
    private let body: () -> Void
    init(_ body: @escaping () -> Void) { self.body = body }
    deinit { body() }
}
