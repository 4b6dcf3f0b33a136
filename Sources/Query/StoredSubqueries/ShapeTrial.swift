/// What the statements of one shape have gained from a stored subquery since it was last built.
struct ShapeTrial: Sendable {
    private var hits: Int = 0
    private var baselineNanos: Int = 0
    private(set) var savedNanos: Int = 0
    private var usedAt: Double

    init(at now: Double) { usedAt = now }

    mutating func add(baselineNanos baseline: Int, savedNanos saved: Int, at now: Double) {
        (hits, baselineNanos, savedNanos, usedAt) = (hits + 1, baselineNanos + baseline, savedNanos + saved, now)
    }

    private var isPaying: Bool { hits > 0 && Double(savedNanos) >= StoredLimits.savedShareMin * Double(baselineNanos) }

    /// Its statements should do without the rows, also while other shapes keep them.
    var isHarmed: Bool {
        let share: Double = hits >= StoredLimits.judgedHits ? StoredLimits.savedShareMin : 1
        return hits >= StoredLimits.harmfulHits && Double(savedNanos) < -share * Double(baselineNanos)
    }

    /// Why the rows are of no use to this shape, once that is known.
    var failure: String? {
        if isHarmed { return "its statements were slower with it" }
        return hits >= StoredLimits.judgedHits && !isPaying ? "its statements were hardly faster with it" : nil
    }

    /// The shape is still in use, and gains from the rows or may yet.
    func needsRows(at now: Double) -> Bool {
        failure == nil && now - usedAt < (isPaying ? StoredLimits.benefitHalfLifeSeconds : StoredLimits.unjudgedSeconds)
    }
}
