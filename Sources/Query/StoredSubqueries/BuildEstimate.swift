/// What building all rows of a subquery will take, from running its plan over two samples. Their difference leaves out
/// the costs that do not grow with the rows.
struct BuildEstimate: Equatable {
    struct Sample {
        let share: Double
        let nanos: Int
        let bytes: Int
    }

    let nanos: Int
    let bytes: Int

    /// nil if the samples are too alike. Without a key their groups may be those of all rows, so their size says little.
    init?(_ small: Sample, _ large: Sample, hasKey: Bool) {
        guard large.share >= 2 * small.share else { return nil }
        let factor: Double = (1 - large.share) / (large.share - small.share)
        nanos = large.nanos + Int(Double(max(large.nanos - small.nanos, 0)) * factor)
        bytes = large.bytes + (hasKey ? Int(Double(max(large.bytes - small.bytes, 0)) * factor) : 0)
    }
}
