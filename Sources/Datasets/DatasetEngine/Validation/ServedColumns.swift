// The statistics of all rows that a dataset will serve, the epochs that stay included, beside what the source says of the same snapshot.
internal import Base
internal import Catalog
internal import Columnar
internal import ColumnStore
internal import DuckDBKit

struct ServedColumns {
    private let columns: [ColumnDefinition]
    private var sums: [StatisticsSum]
    private var rows: Int64 = 0

    init(_ columns: [ColumnDefinition]) {
        self.columns = columns
        sums = columns.map { _ in StatisticsSum() }
    }

    /// Written for these very columns.
    mutating func add(_ file: SegmentSummary) {
        rows += Int64(file.rows)
        for place in sums.indices { sums[place].add(file.statistics[place], rows: file.rows) }
    }

    /// Written for the columns that the dataset had then.
    mutating func add(_ segment: MappedSegment) {
        rows += Int64(segment.rows)
        let places = Dictionary(segment.columns.enumerated().map { (ColumnDefinition.folded($1.name), $0) }, uniquingKeysWith: { first, _ in first })
        for (place, column) in columns.enumerated() {
            let statistics = places[column.foldedName].map { segment.statistics[$0] } ?? ColumnStatistics(nullCount: UInt64(segment.rows))
            sums[place].add(statistics, rows: segment.rows)
        }
    }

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
