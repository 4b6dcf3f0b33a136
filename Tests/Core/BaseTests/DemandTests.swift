import Foundation
import Synchronization
import Testing
import Waiting

@testable import Platform

@Suite struct DemandTests {
    private final class Count: Sendable {
        private let value = Atomic(0)
        var now: Int { value.load(ordering: .sequentiallyConsistent) }
        @discardableResult func add() -> Int { value.add(1, ordering: .sequentiallyConsistent).newValue }
    }

    private func threads(named name: String) -> Int {
        let tasks = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/task")) ?? []
        return tasks.count {
            (try? String(contentsOfFile: "/proc/self/task/\($0)/comm", encoding: .utf8)) == name + "\n"
        }
    }

    @Test func aTimerFollowsUpAndThenHasNoThread() throws {
        let calls = Count()
        let timer = DemandTimer(name: "follows-up", periodMS: 1, followUps: 3) {
            calls.add()
            return nil
        }
        #expect(threads(named: "follows-up") == 0)
        timer.noteWork()
        try eventually { calls.now > 0 && threads(named: "follows-up") == 0 }
        #expect(calls.now == 4)
        timer.wake()
        try eventually { calls.now == 5 }
        withExtendedLifetime(timer) {}
    }

    @Test func aDistantDeadlineIsKept() throws {
        let calls = Count()
        let timer = DemandTimer(name: "distant", periodMS: 1) { calls.add() == 1 ? 2_100 : nil }
        timer.wake()
        try eventually { calls.now == 2 }
        withExtendedLifetime(timer) {}
    }

    @Test func noActivityIsMissed() throws {
        let (work, seen) = (Count(), Count())
        let timers = ["first", "second"].map { name in
            DemandTimer(name: name, periodMS: 0) {
                while name == "second", seen.now < work.now { seen.add() }
                return nil
            }
        }
        for timer in timers { timer.followActivity() }
        for round in 1...300 {
            work.add()
            ProcessActivity.note()
            try eventually { seen.now == round }
        }
        withExtendedLifetime(timers) {}
    }

    @Test func aLoopsThreadEndsWhenIdleAndStartsWithTheNextRing() throws {
        let (thread, rounds) = (DemandThread(name: "rung"), Count())
        thread.setLoop {
            repeat { if rounds.add() == 3 { return true } } while thread.waitOrEnd()
            return false
        }
        thread.ring()
        try eventually { rounds.now == 2 && threads(named: "rung") == 0 }
        thread.ring()
        try eventually { rounds.now == 3 }
    }

    @Test func onlyHolesAndZeroesAreBlank() throws {
        let path = NSTemporaryDirectory() + "blank-\(UUID().uuidString)"
        defer { try? Files.remove(path) }
        let file = try File(path, .create)
        for (byte, offset) in [(UInt8(1), 10), (0, (16 << 20) - 1)] {
            try unsafe file.write([byte].span.bytes, at: offset)
        }
        let before = [file.isBlank(from: 10), file.isBlank(from: 11)]
        try unsafe file.write([UInt8(1)].span.bytes, at: 8 << 20)
        let after = file.isBlank(from: 11)
        #expect(before == [false, true] && !after)
    }
}
