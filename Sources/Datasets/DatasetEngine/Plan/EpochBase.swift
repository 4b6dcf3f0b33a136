// An epoch that has only gained rows keeps its segment files, and gets one more. Derived data is kept for each segment,
// so it stays too. Two rules bound the number of files:
//
//   a tail, of less than half a row group     is written again with the new rows
//   sixteen small segments                    are merged into one, which is no longer small
//
// So a row that has left the tail is usually written only once more.
internal import Catalog
internal import Columnar

/// The READY version of an epoch whose rows are all still at the source.
struct EpochBase: Sendable {
    private static let tailRows: Int64 = Int64(rowGroupRowsMax / 2)
    private static let tailBytes: Int64 = 4 << 20
    private static let mergedSegments: Int64 = 16

    /// The next version has these files as they are.
    let inherited: [SegmentRecord]
    /// The rows of these are written again.
    let copied: [SegmentRecord]
    /// The new rows are in the files of this age and later. nil where the plan's `Append` has only those.
    let sinceAge: Int64?

    /// Without `mayInherit` all rows are copied: the segments of one epoch must have the same columns.
    init(_ segments: [SegmentRecord], mayInherit: Bool, sinceAge: Int64?) {
        func isBelow(tails: Int64, _ segment: SegmentRecord) -> Bool {
            segment.rows < tails * Self.tailRows && segment.bytes < tails * Self.tailBytes
        }
        let small: Int = segments.count { isBelow(tails: Self.mergedSegments, $0) && !isBelow(tails: 1, $0) }
        let tails: Int64 = small >= Self.mergedSegments ? Self.mergedSegments : 1
        inherited = segments.filter { mayInherit && !isBelow(tails: tails, $0) }
        copied = segments.filter { !mayInherit || isBelow(tails: tails, $0) }
        self.sinceAge = sinceAge
    }
}
