// Shares a machine among the server's process and its tenants'. It samples what each does, and applies the decisions of
// FairShare: whose background work waits, who gives way to quiet tenants, and which loads may begin.
internal import FairShare
internal import Glibc
package import Platform
internal import ResourceControl

package final class MachineShare: Sendable {
    private struct Member {
        let usage: ProcessUsage
        /// Called when it no longer gives way, so that it replaces the threads whose priority cannot be raised.
        let didRecover: @Sendable () -> Void
        var cpuNanos: Int = 0
        var statementNanos: Int = 0
        var backgroundNanos: Int = 0
    }

    private struct State {
        var members: [Int32: Member]
        var budget: BackgroundBudget<Int32>
        var recentUse = RecentUse<Int32>()
        /// With the time at which the governor was last told.
        var givingWay: [Int32: UInt64] = [:]
        var turns = LoadTurns<Int32>()
        var waiters: [Int: Doorbell] = [:]
        var sampledNanos: UInt64 = 0
    }

    /// The threads that a process has started meanwhile give way from then on.
    private static let renewNanos: UInt64 = 1_000_000_000
    private static let sampleSecondsMax: Double = 1
    private static let growthSecondsMax: Double = 10

    private let governor: ResourceGovernor
    private let processors: Int
    private let state: Lock<State>

    init(_ governor: ResourceGovernor, processors: Int, backgroundPercent: Int) {
        (self.governor, self.processors) = (governor, processors)
        let own = Member(usage: .own, didRecover: { BlockingPool.replaceThreads() })
        let budget = BackgroundBudget<Int32>(processors: processors, percent: backgroundPercent)
        state = Lock(State(members: [getpid(): own], budget: budget))
    }

    package func add(process: Int32, _ usage: ProcessUsage, didRecover: @escaping @Sendable () -> Void) {
        state.withLock { $0.members[process] = Member(usage: usage, didRecover: didRecover) }
    }

    package func remove(process: Int32) {
        state.withLock { state in
            (state.members[process], state.givingWay[process]) = (nil, nil)
            for ticket in state.turns.remove(process) { state.waiters.removeValue(forKey: ticket)?.ring() }
            startLoads(&state)
        }
    }

    /// The server's and its tenants'.
    package var processes: Set<Int32> { state.withLock { Set($0.members.keys) } }

    /// Whether `sample` still has to be called.
    package var isShared: Bool {
        state.withLock { $0.members.count > 1 || !$0.givingWay.isEmpty || ProcessUsage.own[.isBackgroundPaused] != 0 }
    }

    /// Call it about ten times a second, from one thread. Returns the processes that have run since the last call.
    package func sample() -> Set<Int32> {
        let (now, usesCgroups): (UInt64, Bool) = (Clock.system.monotonicNanos(), governor.usesCgroups)
        let (active, lowered, recovered) = state.withLock { state -> (Set<Int32>, [Int32], [Int32: Member]) in
            let seconds = min(Double(now - exchange(&state.sampledNanos, with: now)) / 1e9, Self.sampleSecondsMax)
            var samples: [Int32: UsageSample] = [:]
            for process in Array(state.members.keys) {
                samples[process] = Self.sample(process, &state.members[process], seconds: seconds)
            }
            let paused: Set<Int32> = state.budget.advance(seconds: seconds, samples)
            for (process, member) in state.members {
                member.usage.set(.isBackgroundPaused, to: paused.contains(process) ? 1 : 0)
            }
            startLoads(&state)
            var heavy: Set<Int32> = state.recentUse.advance(seconds: seconds, samples)
            // The server has no cgroup's weight to lower, and would take what other heavy tenants give up.
            if usesCgroups, heavy.contains(getpid()) { heavy = [] }
            let recovered = state.members.filter { state.givingWay[$0.key] != nil && !heavy.contains($0.key) }
            let lowered: [Int32] = heavy.filter { state.givingWay[$0].map { now - $0 >= Self.renewNanos } ?? true }
            for process in recovered.keys { state.givingWay[process] = nil }
            for process in lowered { state.givingWay[process] = now }
            return (Set(samples.filter { $0.value.cpuSeconds > 0 }.keys), lowered, recovered)
        }
        for process in lowered { governor.setGivesWay(true, process: process) }
        for (process, member) in recovered {
            governor.setGivesWay(false, process: process)
            if !usesCgroups { member.didRecover() }
        }
        return active
    }

    private static func sample(_ process: Int32, _ member: inout Member?, seconds: Double) -> UsageSample {
        var sample = UsageSample()
        guard var known = member else { return sample }
        func growth(_ last: inout Int, _ now: Int) -> Double {
            // Another process has written the counter, and may have written anything.
            min(Double(max(now &- exchange(&last, with: now), 0)) / 1e9, growthSecondsMax)
        }
        let usage: ProcessUsage = known.usage
        sample.cpuSeconds = growth(&known.cpuNanos, ProcessTree(process).rootCPUNanos ?? 0)
        if usage[.busyLoaders] > 0 { sample.cpuSeconds += seconds }
        sample.statementSeconds = growth(&known.statementNanos, usage[.statementNanos])
        // A long statement has not added its time yet.
        if sample.statementSeconds == 0, usage[.runningStatements] > 0 {
            sample.statementSeconds = min(sample.cpuSeconds, seconds)
        }
        sample.backgroundSeconds = growth(&known.backgroundNanos, usage[.backgroundNanos])
        sample.hasJobs = usage[.backgroundJobs] > 0
        member = known
        return sample
    }

    // MARK: Loads

    package var loadCounts: (running: Int, waiting: Int) { state.withLock { $0.turns.counts } }

    /// Blocks until a load of the process may begin, or the process is removed. `endLoad` takes the result.
    package func awaitLoadTurn(process: Int32) -> Int {
        let bell = Doorbell()
        let ticket: Int? = state.withLock { state in
            guard state.members[process] != nil else { return nil }
            let ticket: Int = state.turns.request(for: process, atMS: Self.nowMS)
            state.waiters[ticket] = bell
            startLoads(&state)
            return ticket
        }
        guard let ticket else { return 0 }
        // `sample` is not called while the server's process is alone, and turns also end by time.
        while !bell.wait(milliseconds: 1_000) { state.withLock { startLoads(&$0) } }
        return ticket
    }

    package func endLoad(_ ticket: Int, process: Int32) {
        state.withLock { state in
            state.turns.end(ticket, of: process)
            startLoads(&state)
        }
    }

    private static var nowMS: Int64 { Int64(Clock.system.monotonicNanos() / 1_000_000) }

    private func startLoads(_ state: inout State) {
        guard !state.waiters.isEmpty else { return }
        let slots: Int = max(2, state.budget.isContended ? processors / 2 : processors)
        for ticket in state.turns.start(slots: slots, atMS: Self.nowMS) {
            state.waiters.removeValue(forKey: ticket)?.ring()
        }
    }
}
