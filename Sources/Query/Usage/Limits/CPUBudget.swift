internal import Base
internal import Catalog
internal import Synchronization

/// The CPU time that a role and its members have used in the current period of its cpu_quota.
final class CPUBudget: Sendable {
    private let period: RoleLimits.Period
    private let endMicros: Atomic<Int64>
    private let usedNanos: Atomic<Int>

    init(_ period: RoleLimits.Period, endMicros: Int64 = 0, usedNanos: Int = 0) {
        self.period = period
        self.endMicros = Atomic(endMicros)
        self.usedNanos = Atomic(usedNanos)
    }

    convenience init?(json: JSON) {
        guard let period = json["period"]?.string.flatMap(RoleLimits.Period.init) else { return nil }
        self.init(period, endMicros: json["end"]?.integer ?? 0, usedNanos: Int(json["used"]?.integer ?? 0))
    }

    /// nil once its period is over.
    func json(atMicros now: Int64) -> JSON? {
        let (end, used): (Int64, Int) = (endMicros.load(ordering: .relaxed), usedNanos.load(ordering: .relaxed))
        guard now < end else { return nil }
        return ["period": .string(period.rawValue), "end": .integer(end), "used": .integer(Int64(used))]
    }

    func add(nanos: Int) { usedNanos.wrappingAdd(nanos, ordering: .relaxed) }

    /// Begins a new period if it is time.
    func used(atMicros now: Int64) -> Int {
        let end: Int64 = endMicros.load(ordering: .relaxed)
        if now >= end,
            endMicros.compareExchange(expected: end, desired: period.end(after: now), ordering: .relaxed).exchanged
        {
            usedNanos.store(0, ordering: .relaxed)
        }
        return usedNanos.load(ordering: .relaxed)
    }
}

extension RoleLimits.Period {
    func end(after micros: Int64) -> Int64 {
        switch self {
        case .hour: return (micros / UsageLimits.hourMicros + 1) * UsageLimits.hourMicros
        case .day: return (micros / UsageLimits.dayMicros + 1) * UsageLimits.dayMicros
        case .month:
            let today = CivilDate(daysSinceEpoch: Int(micros / UsageLimits.dayMicros))
            let first = CivilDate(year: today.year + today.month / 12, month: today.month % 12 + 1, day: 1)
            return Int64(first.daysSinceEpoch) * UsageLimits.dayMicros
        }
    }
}
