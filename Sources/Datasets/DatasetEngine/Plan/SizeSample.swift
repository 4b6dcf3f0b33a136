// What a plan's epochs will take, found by writing some of their rows. No statistics of a source tell it: encodings are chosen by the span and
// the repetitions of values within each row group. Rows are taken at even distances through the epochs, or through the files of a single one.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit

struct SizeSample {
    let plan: LoadPlan
    let isConfined: Bool
    let connection: Connection

    func estimatedBytes() throws(LeibrixError) -> Int64 {
        let loads = plan.loads.filter { $0.expected.rows > 0 }
        // Header, footer and sketches, which each epoch has once.
        let fixed = try write(nil).bytes
        var samples: [[(rows: Int64, bytes: Int64)]] = [try sample(loads)]
        if let append = plan.append {
            let served: [EpochRecord] = append.epochs.sorted { $0.key < $1.key }.map(\.value)
            samples.append(Self.spread(served, rows: \.rows).map { ($0.first.rows, $0.first.bytes) })
        }
        let means: [Double] = samples.compactMap { sample in
            let widths: [Double] = sample.filter { $0.rows > 0 }.map {
                Double(max($0.bytes - fixed, 0)) / Double($0.rows)
            }
            return widths.isEmpty ? nil : widths.reduce(0, +) / Double(widths.count)
        }
        // Few rows, new or served, seem far wider than they are. Too high an estimate would refuse every retry, while
        // too low a one only begins a load, whose bytes are counted.
        guard let width = means.min() else { return plan.roughBytes }
        return fixed * Int64(loads.count) + Int64(width * Double(plan.rows))
    }

    private func sample(_ loads: [PlannedEpoch]) throws(LeibrixError) -> [(rows: Int64, bytes: Int64)] {
        let queries: [String] = try queries(loads)
        var written: [String: (rows: Int64, bytes: Int64)] = [:]
        let distinct: Set<String> = Set(queries)
        let width: Int64 = max(plan.roughBytes / max(plan.rows, 1), 1)
        let rows: Int64 = min(DatasetLimits.sampleRowsMax, DatasetLimits.sampleBytesMax / width)
        for query in distinct { written[query] = try write("\(query) LIMIT \(max(rows / Int64(distinct.count), 1))") }
        return queries.compactMap { written[$0] }
    }

    /// Each stands for as many rows as the others.
    private func queries(_ loads: [PlannedEpoch]) throws(LeibrixError) -> [String] {
        if plan.keys.isWhole, let part = plan.table.part, plan.rows > DatasetLimits.sampleRowsMax {
            return try Self.spread(plan.table.files) { $0.rows ?? 1 }.map { found throws(LeibrixError) in
                "SELECT \(plan.selection) FROM \(try part(Array(found.rest)))"
            }
        }
        // A few new rows would say little of their size.
        var whole: LoadPlan = plan
        whole.bases = [:]
        return try Self.spread(loads, rows: \.expected.rows).map { found throws(LeibrixError) in
            try whole.query(of: found.first)
        }
    }

    /// The items that have the middle row of each of some equal shares of all rows, each with those behind it up to the end of its share.
    private static func spread<T>(_ items: [T], rows: (T) -> Int64) -> [(first: T, rest: ArraySlice<T>)] {
        var total: Int64 = 0
        let ends = items.map { item in
            total += rows(item)
            return total
        }
        let shares = DatasetLimits.samplePlaces
        return (0..<shares).compactMap { share in
            let (middle, end) = (total * (2 * share + 1) / (2 * shares), total * (share + 1) / shares)
            guard let first = ends.firstIndex(where: { $0 > middle }) else { return nil }
            return (items[first], items[first...max(first, ends.firstIndex { $0 >= end } ?? first)])
        }
    }

    private func write(_ query: String?) throws(LeibrixError) -> (rows: Int64, bytes: Int64) {
        let writer = try SegmentWriter(
            directory: LoaderDatabase.notes(of: connection), name: "sample",
            columns: plan.columns.map { RelationColumn($0.name, $0.type) }, options: SegmentWriterOptions(packs: true))
        if let query { try connection.copy(query, into: writer, isConfined: isConfined) }
        let files = try writer.finish()
        return (Int64(files.reduce(0) { $0 + $1.rows }), Int64(files.reduce(0) { $0 + $1.bytes }))
    }
}
