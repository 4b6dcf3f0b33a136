internal import Scheduling

/// The estimated rows of a dataset's possible rollups. Each estimate scans an epoch, so it is made once, and only if the
/// tenant's account covers it. Advice that has run out of funds goes on from here.
struct RollupEstimates {
    /// By groups; nil for too many.
    private var rows: [RollupDefinition: Int?] = [:]
    /// Of the estimates that were put off.
    private var nanos: [RollupDefinition: Int] = [:]
    private var datasetRows: Int = 0
    /// The cost of the first estimate that was put off since `begin`.
    private(set) var neededNanos: Int?

    mutating func begin(datasetRows now: Int) {
        if abs(now - datasetRows) * 4 > now || rows.count + nanos.count > AccelerationLimits.candidatesMax * 8 {
            (rows, nanos, datasetRows) = ([:], [:], now)
        }
        neededNanos = nil
    }

    /// nil for too many, and if that cannot be afforded now.
    mutating func rows(of groups: RollupDefinition, _ builder: RollupBuilder, _ job: BackgroundJob) -> Int? {
        if let known = rows[groups] { return known }
        // Finer groups than too many are too many as well.
        if rows.contains(where: { $1 == nil && $0.settings == groups.settings && groups.hasGroups(of: $0) }) {
            return nil
        }
        guard !builder.isStopped() else { return nil }
        // The demands come in the order of their gain, so the funds are saved for the first that was put off.
        guard neededNanos == nil else { return nil }
        if nanos[groups] == nil, job.funds > 0 {
            let probe = builder.probe(groups)
            nanos[groups] = Int(probe.nanosPerRow * Double(probe.sampleRows))
        }
        guard let cost = nanos[groups], cost < job.funds else {
            neededNanos = nanos[groups] ?? 0
            return nil
        }
        let estimate: Int? = builder.estimateRows(groups)
        (rows[groups], nanos[groups]) = (.some(estimate), nil)
        return estimate
    }
}
