// One budget for the background work of all processes on a machine.
//
// A process is contended while statements of other processes run. Only then does its background work count, against a
// balance that all share. The balance grows by half of what statements use, within the limits below. While it is
// positive, the processes that have had the least take turns; otherwise all wait. Whether a process gives way to its own
// statements is for its scheduler to decide.

package struct BackgroundBudget<Member: Hashable & Sendable>: Sendable {
    private struct Use: Sendable {
        var statements = MovingAverage(memorySeconds: 1)
        var background = MovingAverage(memorySeconds: 10)
    }

    /// In processors. Less is a monitoring query now and then.
    private static var contendingLoadMin: Double { 0.02 }
    private static var busyShareMax: Double { 0.25 }
    /// In seconds of CPU time. With more than half of this saved, nobody waits for a turn.
    private static var balanceMax: Double { 2 }
    private static var owedSecondsMax: Double { 10 }
    /// A turn counts for so much even if it is not used, so that a process whose jobs cannot run does not keep it.
    private static var turnSecondsMin: Double { 0.001 }

    private let processors: Int
    private let shareMin: Double
    private var uses: [Member: Use] = [:]
    private var balance: Double = balanceMax

    /// `percent` of the processors is the least that background work gets; 100 never pauses it.
    package init(processors: Int, percent: Int) {
        (self.processors, shareMin) = (processors, Double(percent) / 100)
    }

    private var load: Double { uses.values.reduce(0) { $0 + $1.statements.value } }

    /// Whether any process is contended.
    package private(set) var isContended: Bool = false

    /// `samples` has every process, and covers the last `seconds`. Returns those whose background work has to wait.
    package mutating func advance(seconds: Double, _ samples: [Member: UsageSample]) -> Set<Member> {
        if uses.count > samples.count { uses = uses.filter { samples[$0.key] != nil } }
        for (member, sample) in samples {
            uses[member, default: Use()].statements.add(sample.statementSeconds, over: seconds)
            uses[member]?.background.add(sample.backgroundSeconds, over: seconds)
        }
        let (load, all): (Double, Double) = (load, Double(processors))
        let contended: [Member: UsageSample] = samples.filter {
            load - (uses[$0.key]?.statements.value ?? 0) >= Self.contendingLoadMin
        }
        isContended = shareMin < 1 && !contended.isEmpty
        let rate: Double = max(min(load / 2, all * Self.busyShareMax), all * shareMin)
        let spent: Double = contended.values.reduce(0) { $0 + $1.backgroundSeconds }
        balance = min(max(balance + rate * seconds - spent, -rate * Self.owedSecondsMax), Self.balanceMax)
        guard isContended, balance <= Self.balanceMax / 2 else { return [] }
        return Set(contended.keys).subtracting(balance > 0 ? takeTurns(among: contended) : [])
    }

    private mutating func takeTurns(among samples: [Member: UsageSample]) -> [Member] {
        let waiting: [(member: Member, use: Double)] = samples.filter(\.value.hasJobs).keys.map {
            ($0, uses[$0]?.background.value ?? 0)
        }
        let chosen: [Member] = waiting.sorted { $0.use < $1.use }.prefix(max(2, processors / 2)).map(\.member)
        for member in chosen { uses[member]?.background.add(Self.turnSecondsMin, over: 0) }
        return chosen
    }
}
