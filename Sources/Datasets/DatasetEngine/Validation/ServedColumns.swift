// The statistics of all rows that a dataset will serve, the epochs that stay included, beside what the source says of the same snapshot.
internal import Base
internal import Catalog
internal import Columnar
internal import ColumnStore
internal import DuckDBKit

/// What a segment's footer says of its columns.
struct SegmentStatistics: Sendable {
    let rows: Int
    let names: [String]
    let columns: [ColumnStatistics]

    init(_ segment: MappedSegment) {
        (rows, names, columns) = (segment.rows, segment.columns.map(\.name), segment.statistics)
    }
}

struct ServedColumns {
    private let columns: [ColumnDefinition]
    private var sums: [StatisticsSum]
    private var rows: Int64 = 0
    /// The last segment's names, and the place of each column among them.
    private var layout: (names: [String], places: [Int?])

    init(_ columns: [ColumnDefinition]) {
        self.columns = columns
        sums = columns.map { _ in StatisticsSum() }
        layout = ([], columns.map { _ in nil })
    }

    /// Written for these very columns.
    mutating func add(_ file: SegmentSummary) {
        rows += Int64(file.rows)
        for place in sums.indices { sums[place].add(file.statistics[place], rows: file.rows) }
    }

    /// Written for the columns that the dataset had then.
    mutating func add(_ segment: SegmentStatistics) {
        rows += Int64(segment.rows)
        if segment.names != layout.names {
            let places = Dictionary(zip(segment.names.map(ColumnDefinition.folded), 0...)) { first, _ in first }
            layout = (segment.names, columns.map { places[$0.foldedName] })
        }
        for (column, place) in layout.places.enumerated() {
            let statistics = place.map { segment.columns[$0] } ?? ColumnStatistics(nullCount: UInt64(segment.rows))
            sums[column].add(statistics, rows: segment.rows)
        }
    }

    mutating func add(_ segment: MappedSegment) { add(SegmentStatistics(segment)) }

    var bounds: [ValueBounds] { sums.map { ValueBounds($0.statistics(distinct: 0), rows: rows) } }

    /// nil when every column can be the source's, else which cannot, and why.
    func disagreement(with table: SourceTable) -> String? {
        let isAll = !table.hasDeletions && table.rowsTotal == rows
        for (column, sum) in zip(columns, sums) {
            guard let range = table.ranges[column.foldedName] else { continue }
            if let reason = range.disagreement(sum.statistics(distinct: 0), rows: rows, isAll: isAll) {
                return "column \"\(column.name)\": \(reason)"
            }
        }
        return nil
    }
}
