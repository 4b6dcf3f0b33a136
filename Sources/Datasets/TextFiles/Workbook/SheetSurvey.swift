internal import Base

/// What only the whole of a sheet tells.
struct SheetSurvey: Sendable {
    let name: String
    /// From the first to the last that has a value, counted from 0.
    let columns: Range<Int>
    /// As in `SheetCells`.
    let lastMergedRow: Int?
    let uncomputedRow: Int?

    init(_ workbook: Workbook, sheet: String) throws(LeibrixError) {
        var cells = try workbook.cells(of: sheet)
        var (first, end) = (Int.max, 0)
        while try cells.next() {
            guard cells.column < TextFileLimits.columnsMax else { throw FileLayout.tooManyColumns.at(line: cells.row) }
            (first, end) = (min(first, cells.column), max(end, cells.column + 1))
        }
        name = sheet
        columns = min(first, end)..<end
        (lastMergedRow, uncomputedRow) = (cells.lastMergedRow, cells.uncomputedRow)
    }
}
