package import Catalog

/// The age of a dataset's rows, and the option `fresh_within`.
package enum Freshness {
    /// What a load has read of a source.
    package struct SourceState: Sendable {
        let mark: String?
        let snapshotID: String?

        package init(mark: String?, snapshotID: String?) { (self.mark, self.snapshotID) = (mark, snapshotID) }
    }

    /// Whether a load that has changed epochs makes the rows younger. One that reads the same state again, for a new
    /// definition or a narrower window, does not. `foundDifference`: it has compared the rows, and some were others.
    package static func renewsAge(from old: SourceState, to new: SourceState, foundDifference: Bool) -> Bool {
        // A table's metadata, and so its mark, also changes without a new snapshot.
        foundDifference || old.mark != new.mark && (new.snapshotID == nil || old.snapshotID != new.snapshotID)
    }

    /// A month counts as 30 days, as in the option `refresh`.
    package static func limitMS(_ within: CalendarDuration) -> Int64 {
        within.milliseconds + Int64(within.months) * 30 * 86_400_000
    }

    /// When rows that changed at `changedMicros` become stale.
    package static func deadlineMicros(changedMicros: Int64, within: CalendarDuration) -> Int64 {
        Int64(clamping: Int128(changedMicros) + Int128(limitMS(within)) * 1_000)
    }
}
