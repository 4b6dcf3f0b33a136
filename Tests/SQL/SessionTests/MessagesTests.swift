import Platform
import Base
import Synchronization
import Testing

@testable import Session
@testable import SessionBasics

/// Who was woken, in their order, and with what.
private final class Woken: Sendable {
    private let list = Mutex<[String]>([])
    var names: [String] { list.withLock { $0 } }
    func wake(_ name: String) -> @Sendable (LeibrixError?) -> Void { { error in self.list.withLock { $0.append(error.map { name + ":" + $0.sqlState } ?? name) } } }
}

@Suite struct MessagesTests {
    private func request(_ number: Int64, shared: Bool = false) -> AdvisoryRequest { .init(key: AdvisoryKey(first: number, second: nil), isShared: shared) }

    @Test func locksGoToThoseWhoWaitedLongest() throws {
        let (locks, woken) = (AdvisoryLocks(), Woken())
        #expect(try locks.take(request(1), 1) && locks.take(request(1), 1))
        #expect(try !locks.take(request(1), 2) && locks.take(request(2), 2))
        #expect(locks.wait(request(1, shared: true), 2, woken.wake("b")) && locks.wait(request(1, shared: true), 3, woken.wake("c")))
        #expect(locks.wait(request(1), 4, woken.wake("d")))
        #expect(locks.release(request(1), 1) && woken.names.isEmpty)
        #expect(locks.release(request(1), 1) && woken.names == ["b", "c"])
        // Behind one who waits nobody passes, and who holds it may have it once more.
        #expect(try !locks.take(request(1, shared: true), 5) && locks.take(request(1, shared: true), 2))
        #expect(!locks.release(request(1), 2))
        locks.cancelWait(4, LeibrixError(.cancelled, "stop"))
        #expect(woken.names == ["b", "c", "d:57014"])
        for session in [2, 2, 3] as [Int32] { #expect(locks.release(request(1, shared: true), session)) }
        #expect(locks.all.map(\.session) == [2])
    }

    @Test func findsDeadlocks() throws {
        let (locks, woken) = (AdvisoryLocks(), Woken())
        for session in 1...3 as ClosedRange<Int32> { #expect(try locks.take(request(Int64(session)), session)) }
        #expect(locks.wait(request(2), 1, woken.wake("1")) && locks.wait(request(3), 2, woken.wake("2")) && woken.names.isEmpty)
        #expect(locks.wait(request(1), 3, woken.wake("3")))
        #expect(woken.names == ["3:40P01"])
        #expect(locks.release(request(3), 3) && woken.names == ["3:40P01", "2"])
    }

    @Test func notificationsReachWhoListens() throws {
        let hub = NotificationHub()
        let (a, b) = (NotificationInbox(), NotificationInbox())
        hub.listen("x", 1, a)
        hub.listen("y", 1, a)
        hub.listen("x", 2, b)
        let sent = ["x", "y", "z"].map { Notification(processID: 9, channel: $0, payload: "p") }
        hub.deliver(sent)
        #expect(a.take() == Array(sent[..<2]) && b.take() == [sent[0]] && a.isEmpty)
        hub.unlisten(nil, 1)
        hub.deliver(sent)
        #expect(a.take().isEmpty && b.take() == [sent[0]])
        // A client that takes nothing makes the next transaction fail, and loses nothing.
        let large = Notification(processID: 9, channel: "x", payload: String(repeating: "p", count: 7_000))
        hub.deliver(Array(repeating: large, count: SessionLimits.notificationBytesMax / 7_000 + 1))
        #expect(throws: LeibrixError.self) { try hub.requireRoom([large]) }
        try hub.requireRoom([sent[1]])
        _ = b.take()
        try hub.requireRoom([large])
    }
}
