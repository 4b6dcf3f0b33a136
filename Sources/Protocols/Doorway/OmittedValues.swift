/// Which values the rows of a COPY leave out, so that they get their columns' defaults. Rows are counted from the
/// start of the COPY. A value is omitted until it is marked as given.
public struct OmittedValues: Sendable {
    package var rowCount: Int = 0
    /// For each column, the ascending runs of rows that have a value.
    private var given: [RangeSet<Int>]

    package init(columnCount: Int) { given = Array(repeating: RangeSet(), count: columnCount) }

    package mutating func markGiven(row: Int, column: Int) { given[column].insert(contentsOf: row..<row + 1) }

    package func contains(row: Int, column: Int) -> Bool { !given[column].contains(row) }

    /// The columns that at least one row leaves out.
    package var columns: [Int] { given.indices.filter { given[$0] != RangeSet(0..<rowCount) } }
}
