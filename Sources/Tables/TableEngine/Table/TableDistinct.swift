// How many distinct values the columns have: sketches of the row groups that were encoded, in which values that
// have gone stay counted, and a sample of the rows that are not encoded yet.
internal import Columnar
internal import ColumnStore

struct TableDistinct {
    /// Fewer rows cost little under any plan.
    private static let sampledRowsMin: Int = 256

    private var sketches: [DistinctSketch]
    private var estimates: [UInt64]
    private var rows = 0
    private var sample: HotSample?

    init(columns: Int) {
        sketches = Array(repeating: DistinctSketch(), count: columns)
        estimates = Array(repeating: 0, count: columns)
    }

    mutating func add(_ frozen: FrozenRows) {
        let added: [DistinctSketch] = frozen.readSketches()
        guard added.count == sketches.count else { return }
        rows += frozen.rows
        for (place, sketch) in added.enumerated() {
            sketches[place].merge(sketch)
            estimates[place] = sketches[place].estimate()
        }
    }

    /// Samples the largest hot group, if it matters beside the encoded rows and has grown by half since the last time.
    /// Under the table's lock, which does not guard a group that a load has reserved.
    mutating func sampleHotRows(of groups: [RowGroupStore]) {
        var largest: RowGroupStore?
        var versions: Int = max(Self.sampledRowsMin, rows / 8)
        // Groups are encoded as they fill up, so only the last few are hot.
        for group: RowGroupStore in groups.suffix(4) where group.frozen == nil && !group.isReserved {
            if group.publishedRows >= versions { (largest, versions) = (group, group.publishedRows) }
        }
        guard let largest else { return }
        if let sample, sample.group == largest.number, versions * 2 < sample.versions * 3 { return }
        sample = HotSample(of: largest)
    }

    /// For a table of so many rows; 0 is unknown. The larger of the two parts says whether a column is unique.
    func estimate(_ place: Int, rows all: Int) -> UInt64 {
        guard all > 0 else { return 0 }
        let (encoded, hot): (UInt64, UInt64) = (estimates[place], sample?.distinct[place] ?? 0)
        let hotRows: Int = sample?.liveRows ?? 0
        let grown: UInt64 =
            hotRows > rows ? Self.extrapolate(hot, in: hotRows, to: all) : Self.extrapolate(encoded, in: rows, to: all)
        return min(max(grown, encoded, hot), UInt64(all))
    }

    /// What was seen to be nearly unique grows with the rows.
    private static func extrapolate(_ known: UInt64, in seen: Int, to all: Int) -> UInt64 {
        guard known > 0, known * 10 >= UInt64(seen) * 9, all > seen else { return known }
        return UInt64(Double(known) * Double(all) / Double(seen))
    }
}
