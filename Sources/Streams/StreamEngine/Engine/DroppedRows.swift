// The rows that a stream has left out against its query's meaning. Their counts are kept in a checkpoint's manifest,
// so that a restart does not hide a loss.
internal import Base

package struct DroppedRows: Sendable, Hashable {
    /// Rows that arrived too late, unless LATE DATA TO received them.
    package var late: Int = 0
    /// Rows for which an expression failed, or for which there was no room.
    package var failed: Int = 0
    /// How many of both the restored checkpoint had.
    package var restored: Int = 0

    package var count: Int { late + failed }
}

extension StreamPipeline {
    func droppedRows(_ operators: [OperatorStatistics]) -> DroppedRows {
        DroppedRows(
            late: hasLateOutput ? 0 : operators.reduce(0) { $0 + $1.late },
            failed: operators.reduce(restoredDrops.failed) { $0 + $1.failed }, restored: restoredDrops.count)
    }

    /// The counts for a checkpoint, or nil if all are 0. No lane may be running the stream.
    var savedDrops: JSON? {
        let operators: [OperatorStatistics] = statistics
        let failed: Int = droppedRows(operators).failed
        guard failed > 0 || operators.contains(where: { $0.late > 0 }) else { return nil }
        return ["late": .array(operators.map { .integer(Int64($0.late)) }), "failed": .integer(Int64(failed))]
    }

    /// Failures are not given back to their operators, whose errors would then be shown for ever.
    func restoreDrops(_ saved: JSON) {
        for (made, count) in zip(cores[0].reversed(), saved["late"]?.array ?? []) {
            let late: Int = Int(count.integer ?? 0)
            made.counts.late += late
            made.counts.rowsIn += late
            if !hasLateOutput { restoredDrops.late += late }
        }
        restoredDrops.failed = Int(saved["failed"]?.integer ?? 0)
    }
}
