/// Names a row group's content: an epoch's id is a hash of its segments.
struct GroupKey: Hashable, Sendable {
    let epoch: UInt64
    let ordinal: UInt32

    /// A table's row group that still takes rows. Only its indexes are cached, and only if it has an ordinal.
    var isOpen: Bool { epoch == 0 }

    func hash(into hasher: inout Hasher) { hasher.combine(epoch &+ UInt64(ordinal)) }
}

/// One row group of a run, and what is found for it before rows are aggregated. One task at a time changes it.
final class Scan {
    let index: Int
    let group: GroupKey
    let rows: Int
    let step: Int
    let range: (low: Int64, high: Int64)?
    /// By the request's columns, as are `indexes` and `ids`.
    var chunks: [Chunk]
    /// The paths whose chunks have all rows.
    var paths: [Int: PathChunk] = [:]
    /// The paths that are worth computing for all rows, and keeping.
    var duePaths: [Int] = []
    var indexes: [Int: RowIndex] = [:]
    var ids: [GroupIds?]

    /// The rows that the snapshot sees; nil for all.
    var visible: Bitmap?
    /// Of the rows of dimensions that the filters may look up.
    var filterVersion: UInt64 = 0
    /// The visible rows that pass the filters. Unless one of those is an expression, whatever their time.
    var selection: Selection
    /// The same with the hidden ones, which is what holds for every snapshot; nil unless this run has found them.
    var reusable: CachedSelection?
    /// The rows that were looked at to find them.
    var rowsRead: Int
    var isSelected: Bool = false
    /// The column whose index found them.
    var usedIndex: Int?
    /// Without an index: how many rows each filter by values was given, and kept.
    var filtered: [(column: Int, before: Int, after: Int)] = []
    /// The selected rows that lie in the range.
    var inRange: Selection = Selection(all: 0)

    /// The rows that an open row group has never change, so an index of them holds while more are added.
    var takesIndex: Bool { !group.isOpen || group.ordinal > 0 && rows >= KernelLimits.openIndexRowsMin }

    init(index: Int, group: GroupKey, rows: Int, step: Int, range: (low: Int64, high: Int64)?, chunks: [Chunk]) {
        (self.index, self.group, self.rows, self.step) = (index, group, rows, step)
        (self.range, self.chunks) = (range, chunks)
        ids = Array(repeating: nil, count: chunks.count)
        (selection, rowsRead) = (Selection(all: rows), rows)
    }
}

/// The rows of a scan that one aggregation reads.
struct Piece {
    let scan: Scan
    let rows: Selection
    /// Bounds of their times.
    var low: Int64
    var high: Int64
    /// The number of rows in the pieces before it.
    var offset: Int = 0

    init(_ scan: Scan, rows: Selection, low: Int64 = .min, high: Int64 = .max) {
        (self.scan, self.rows) = (scan, rows)
        (self.low, self.high) = (max(low, scan.range?.low ?? .min), min(high, scan.range?.high ?? .max))
    }

    /// nil if all are NULL.
    func times(ofColumn column: Int) -> ClosedRange<Int64>? {
        guard let bounds = scan.chunks[column].bounds else { return nil }
        let (first, last) = (max(low, bounds.lowerBound), min(high, bounds.upperBound))
        return first <= last ? first...last : nil
    }
}

extension [Piece] {
    /// Of a column's values; nil if some piece has values without bounds.
    func bounds(ofColumn column: Int) -> ClosedRange<Int64>? {
        var (least, greatest) = (Int64.max, Int64.min)
        for piece in self where piece.scan.chunks[column].encoding != .allNull {
            guard let bounds = piece.scan.chunks[column].bounds else { return nil }
            (least, greatest) = (Swift.min(least, bounds.lowerBound), Swift.max(greatest, bounds.upperBound))
        }
        return least <= greatest ? least...greatest : 0...0
    }

    var rowCount: Int { reduce(0) { $0 + $1.rows.count } }
}
