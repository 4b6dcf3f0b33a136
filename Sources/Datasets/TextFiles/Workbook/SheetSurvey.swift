internal import Base

/// Where a sheet has values, and of what kind each is.
struct SheetSurvey: Sendable {
    enum Kind: Sendable { case text, number, boolean, date, time, timestamp, duration }

    private static let rowsMax = 1 << 20

    let name: String
    let countsFrom1904: Bool
    /// Counted from 1; 0 in an empty sheet.
    private(set) var lastRow = 0
    /// For each column from A on, the rows at which the kind of its values changes.
    private(set) var kinds: [[(row: Int, kind: Kind)]] = []
    /// The runs of rows that have values.
    private(set) var filledRows: [Range<Int>] = []
    /// The lowest row in which cells are merged with those below.
    private(set) var lastMergedRow: Int?
    /// Values that are not text. DuckDB must find as many.
    private(set) var typedCount = 0
    /// The first row with a formula that was saved without its result.
    private(set) var uncomputedRow: Int?

    var columns: Range<Int> { (kinds.firstIndex { !$0.isEmpty } ?? 0)..<kinds.count }

    init(_ name: String, _ tags: XMLTags, styles: [Kind], countsFrom1904: Bool) throws(LeibrixError) {
        (self.name, self.countsFrom1904) = (name, countsFrom1904)
        var tags = tags
        var (row, column, kind, hasValue, isFormula) = (0, -1, Kind.text, false, false)
        while try tags.next(), tags.name != "/sheetData" {
            switch tags.name {
            case "row":
                (row, column) = (tags["r"].flatMap { Int($0) } ?? row + 1, -1)
                guard (1...Self.rowsMax).contains(row) else { throw ZipArchive.damaged }
            case "c":
                column = tags["r"].map(Self.column) ?? column + 1
                let (type, style) = (tags["t"] ?? "n", tags["s"].flatMap { Int($0) } ?? 0)
                kind =
                    type == "b"
                    ? .boolean : type != "n" ? .text : styles.indices.contains(style) ? styles[style] : .number
                (hasValue, isFormula) = (false, false)
            case "f": isFormula = kind != .text
            case "v", "t":
                guard tags.hasText, !hasValue else { break }
                hasValue = true
                try add(kind, row: row, column: column)
            case "rPh":
                // DuckDB would append it to the value. In shared strings, where Excel puts it, it is skipped.
                throw LeibrixError(
                    .invalidValue, "cell \(Self.letters(max(column, 0)))\(row) has phonetic text in an inline string",
                    hint: "Save the workbook again with Excel or LibreOffice, or the sheet as CSV.")
            case "/c": if isFormula, !hasValue { uncomputedRow = uncomputedRow ?? row }
            default: break
            }
        }
        while try tags.next(), tags.name != "/mergeCells" {
            guard tags.name == "mergeCell", let corners = tags["ref"]?.split(separator: ":") else { continue }
            let rows = corners.compactMap { Int($0.drop(while: \.isLetter)) }
            guard rows.count == 2, rows[0] < rows[1], rows[0] < lastRow else { continue }
            lastMergedRow = max(lastMergedRow ?? 0, rows[0])
        }
    }

    private mutating func add(_ kind: Kind, row: Int, column: Int) throws(LeibrixError) {
        guard column >= 0, row >= max(lastRow, 1) else { throw ZipArchive.damaged }
        guard column < TextFileLimits.columnsMax else { throw FileLayout.tooManyColumns.at(line: row) }
        while kinds.count <= column { kinds.append([]) }
        if kinds[column].last?.kind != kind { kinds[column].append((row, kind)) }
        if row > lastRow {
            let start = filledRows.last?.upperBound == row ? filledRows.removeLast().lowerBound : row
            filledRows.append(start..<row + 1)
        }
        lastRow = row
        if kind != .text { typedCount += 1 }
    }

    /// From 0, of a reference such as `AB12`.
    private static func column(_ reference: String) -> Int {
        reference.utf8.prefix(while: \.isLetter).prefix(4).reduce(0) { $0 * 26 + Int($1 & 0x1F) } - 1
    }

    static func letters(_ column: Int) -> String {
        (column >= 26 ? letters(column / 26 - 1) : "") + String(Unicode.Scalar(UInt8(65 + column % 26)))
    }
}
