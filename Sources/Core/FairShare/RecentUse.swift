/// Tells processes that have lately used much CPU time from quiet ones, whose short statements are to go first.
package struct RecentUse<Member: Hashable & Sendable>: Sendable {
    private struct Use: Sendable {
        var cpu = MovingAverage(memorySeconds: 1)
        var isHeavy: Bool = false
        var secondsSinceStatement: Double = .infinity
    }

    /// In processors. Starting a process, or one page of a dashboard, stays below the first.
    private static var heavyFrom: Double { 0.4 }
    private static var quietFrom: Double { 0.15 }
    /// For so long after a statement, a quiet process expects another.
    private static var activeSeconds: Double { 60 }

    private var uses: [Member: Use] = [:]

    package init() {}

    /// `samples` has every process, and covers the last `seconds`. Returns those that are to give way: the heavy ones,
    /// unless there is nobody to give way to.
    package mutating func advance(seconds: Double, _ samples: [Member: UsageSample]) -> Set<Member> {
        if uses.count > samples.count { uses = uses.filter { samples[$0.key] != nil } }
        for (member, sample) in samples {
            var use: Use = uses[member] ?? Use()
            use.cpu.add(sample.cpuSeconds, over: seconds)
            use.isHeavy = use.cpu.value > (use.isHeavy ? Self.quietFrom : Self.heavyFrom)
            use.secondsSinceStatement = sample.statementSeconds > 0 ? 0 : use.secondsSinceStatement + seconds
            uses[member] = use
        }
        guard uses.values.contains(where: { !$0.isHeavy && $0.secondsSinceStatement < Self.activeSeconds }) else {
            return []
        }
        return Set(uses.filter(\.value.isHeavy).keys)
    }
}
