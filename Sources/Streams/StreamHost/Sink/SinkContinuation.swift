// Where a restored sink goes on, when the original server wrote more to the target than this one knows. The place is
// known exactly in two cases:
//
// 1. The restored log has the target's last epoch. Its rows are the original's.
// 2. The target's tally exceeds the ledger's by n rows, and the backlog's first n have that digest. Sources have then
//    given the same rows again, although under other epochs.
//
// Otherwise the whole backlog is written, so rows may be repeated but none is lost.
internal import Base
internal import Connectors
internal import StreamEngine

struct SinkContinuation {
    typealias Decision = (ledger: SinkLedger, notice: LeibrixError)

    private let ledger: SinkLedger
    private let targetEpoch: Int64
    private let hasKey: Bool

    init(_ ledger: SinkLedger, targetEpoch: Int64, hasKey: Bool) {
        (self.ledger, self.targetEpoch, self.hasKey) = (ledger, targetEpoch, hasKey)
    }

    /// Throws where rows may be repeated, unless that is allowed. See `TransactionalWriter.continueBehindTarget`.
    func decide(
        allowsRepeats: Bool, _ sink: (any TallyingSink)?, _ backlog: (Int64?, Int) -> [OutputEntry],
        convert: ([OutputEntry]) throws(LeibrixError) -> [SinkRows]
    ) throws(LeibrixError) -> Decision {
        var (new, reason) = (ledger, "The target does not tell which rows it has.")
        if case let epoch = targetEpoch - ledger.epochOffset, epoch <= ledger.sharedThrough ?? .min {
            new.align(targetEpoch: targetEpoch, with: epoch, skipping: 0)
            return (new, Self.exact)
        }
        if let sink, let theirs = sink.tally, let own = ledger.tally, own.rows >= 0, theirs.rows > own.rows {
            let count = Int(min(theirs.rows - own.rows, Int64(Int32.max)))
            let entries = backlog(ledger.committed, ledger.skippedRows + count + 1)
            let unwritten = entries.dropping(through: .min, andThen: ledger.skippedRows)
            let first = unwritten.prefix(rows: count)
            if first.rowCount == count, own + (try sink.tally(of: try convert(first))) == theirs {
                // The rest of a record that the target has in part is skipped by count.
                let next = unwritten.dropping(through: .min, andThen: count).first
                let epoch = next.map { $0.page.epoch($0.rows.lowerBound) - 1 } ?? first[first.count - 1].position
                let whole = entries.rowCount - entries.dropping(through: epoch, andThen: 0).rowCount
                new.align(targetEpoch: targetEpoch, with: epoch, skipping: ledger.skippedRows + count - whole)
                return (new, Self.exact)
            }
            reason =
                first.rowCount < count
                ? "The target has \(count) more rows, and the backlog only \(first.rowCount): sources may still be reading."
                : "The target has \(count) more rows, which are not the first of the backlog."
        }
        let risk =
            hasKey
            ? "changes may be written again, and those that the restore has lost stay at the target"
            : "rows that the target has already may be written again"
        guard allowsRepeats else {
            throw LeibrixError(
                .objectInUse, "the sink cannot continue exactly: \(risk)", detail: reason,
                hint: "ALTER SINK … CONTINUE WITH REPEATS writes the whole backlog.", sqlState: "55000")
        }
        new.align(targetEpoch: targetEpoch, with: ledger.committed ?? 0, skipping: ledger.skippedRows)
        var warning = LeibrixError(
            .streamConnector, "the sink continues with its whole backlog: \(risk)", detail: reason, sqlState: "01000")
        warning.level = .warning
        return (new, warning)
    }

    private static var exact: LeibrixError {
        LeibrixError(.streamConnector, "the sink continues exactly after its target's last row", sqlState: "00000")
    }
}
