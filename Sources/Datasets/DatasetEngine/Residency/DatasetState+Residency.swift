internal import Catalog
internal import Residency

/// A dataset's epochs as the residency policy sees them.
struct Occupancy {
    private var byStart: [Int64: ResidencyPolicy.Period] = [:]
    /// Of rows without a time, which no range could ask the source for. They are never evicted.
    private var fixedBytes: Int64 = 0

    init(_ epochs: [EpochRecord]) {
        for epoch in epochs {
            add(epoch.range, rows: epoch.rows, bytes: epoch.eviction?.bytes ?? epoch.bytes, epoch.eviction == nil)
        }
    }

    mutating func add(_ range: TimeRange?, rows: Int64, bytes: Int64, _ isIncumbent: Bool) {
        guard let start = range?.startMS, rows > 0 else {
            fixedBytes += bytes
            return
        }
        let known = byStart[start]
        byStart[start] = ResidencyPolicy.Period(
            start: start, rows: rows + (known?.rows ?? 0), bytes: bytes + (known?.bytes ?? 0),
            isIncumbent: isIncumbent && known?.isIncumbent != false)
    }

    var periods: [ResidencyPolicy.Period] { Array(byStart.values) }
    var bytes: Int64 { byStart.values.reduce(fixedBytes) { $0 + $1.bytes } }

    /// The starts of the periods that do not stay in memory, given `room` bytes for the dataset.
    func evictions(_ policy: ResidencyPolicy, room: Int64) -> Set<Int64> {
        let bytesMax = Int64(Double(room) * DatasetLimits.residentShare) - fixedBytes
        return Set(byStart.keys).subtracting(policy.choose(from: periods, bytesMax: bytesMax))
    }
}

extension DatasetState {
    /// Whether some of its epochs are only at the source.
    var isPartial: Bool { !spec.isSpread && totals.hasEvictions }
    var residentBytes: Int64 { totals.residentBytes }
    var evictedStarts: Set<Int64> {
        totals.hasEvictions ? Set(ready.compactMap { $0.eviction == nil ? nil : $0.range?.startMS }) : []
    }

    /// By the start of each period; empty for a dataset that is wholly resident.
    var scores: [Int64: Double] {
        let periods = isPartial ? Occupancy(ready).periods : []
        return Dictionary(uniqueKeysWithValues: zip(periods.map(\.start), residency.scores(of: periods)))
    }
}

extension EngineState {
    /// The bytes that a dataset may take. Partial datasets share equally what the others leave, unless it
    /// is `takingAll` of theirs.
    func room(for key: TenantName, tenantQuota: Int64?, takingAll: Bool) -> Int64 {
        func share(of limit: Int64?, among others: [DatasetState]) -> Int64 {
            guard let limit else { return .max / 2 }
            let whole = others.filter { !$0.isPartial }
            return max(whole.reduce(limit) { $0 - $1.residentBytes }, 0) / Int64(others.count - whole.count + 1)
        }
        let others = datasets.values.filter { $0.spec.key != key && !(takingAll && $0.isPartial) }
        return min(
            share(of: budgetBytes, among: others),
            share(of: tenantQuota, among: others.filter { $0.spec.tenant == key.tenant }))
    }
}

extension Set<Int64> {
    func containsStart(of range: TimeRange?) -> Bool { range.map { contains($0.startMS) } ?? false }
}
