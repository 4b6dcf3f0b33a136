internal import Base
internal import Columnar
internal import Platform

/// A sheet's rows that have values, with dates and truth values written out.
struct SheetScanner: RecordScanner {
    private static let dayMS = 86_400_000
    /// Of 9999-12-31, since 1970.
    private static let lastDay = 2_932_896

    private let columns: Range<Int>
    private let skip: Int
    private let formats: [CellFormat]
    private let strings: SharedStrings
    private let countsFrom1904: Bool
    private var cells: SheetCells
    /// Whether `cells` is at the first cell of the next row.
    private var hasMore: Bool

    init(_ workbook: Workbook, _ survey: SheetSurvey, skipping skip: Int) throws(LeibrixError) {
        (columns, self.skip, countsFrom1904) = (survey.columns, skip, workbook.countsFrom1904)
        formats = try workbook.formats()
        strings = try workbook.sharedStrings()
        var cells = try workbook.cells(of: survey.name)
        hasMore = try cells.next()
        self.cells = cells
    }

    mutating func read(into record: inout Record) throws(LeibrixError) -> Bool {
        while hasMore, cells.row <= skip { hasMore = try cells.next() }
        guard hasMore else { return false }
        let row = cells.row
        record = Record(cells: (0..<columns.count).map { Cell(start: 0, end: 0, column: $0) }, line: row, lastLine: row)
        while hasMore, cells.row == row {
            // The file may have been replaced since its survey.
            guard columns.contains(cells.column) else { throw WorkbookArchive.damaged }
            let (place, start) = (cells.column - columns.lowerBound, record.bytes.count)
            let (text, kind) = try currentValue()
            record.bytes += text.utf8
            record.cells[place] = Cell(start: start, end: record.bytes.count, column: place, kind: kind)
            guard record.bytes.count <= TextFileLimits.sheetRowBytesMax else {
                throw LeibrixError(
                    .limitExceeded, "the row is longer than \(TextFileLimits.sheetRowBytesMax >> 20) MB, the limit",
                    hint: "Shorten its texts."
                ).at(line: row)
            }
            hasMore = try cells.next()
        }
        return true
    }

    private func currentValue() throws(LeibrixError) -> (String, Cell.Kind) {
        let text = String(decoding: cells.value, as: UTF8.self)
        if cells.storage == .text { return (Self.unescaped(text), .text) }
        if cells.storage == .sharedString {
            guard let index = Int(text) ?? Int(text.trimmed), let shared = strings[index] else {
                throw WorkbookArchive.damaged
            }
            return (Self.unescaped(String(decoding: shared, as: UTF8.self)), .text)
        }
        guard let number = Double(text), number.isFinite else { return (text, .text) }
        if cells.storage == .boolean { return (number == 0 ? "false" : "true", .text) }
        let format = formats.indices.contains(cells.style) ? formats[cells.style] : .number
        if let moment = moment(number, format) { return (moment, format == .duration ? .duration : .text) }
        // Excel computes with 15 digits, and saves 1.1 as 1.1000000000000001.
        let isExact = text.utf8.allSatisfy {
            $0.isDigit || $0 == Byte.minus || $0 == Byte.point && text.utf8.count <= 16
        }
        return (isExact ? text : (Double(number.scientific(digits: 15)) ?? number).description, .number)
    }

    /// XML cannot hold control characters, so a carriage return is saved as `_x000D_`, and the first underscore of text
    /// that looks like this as `_x005F_`.
    static func unescaped(_ text: String) -> String {
        guard text.utf8.contains(UInt8(ascii: "_")) else { return text }
        var (rest, units): (ArraySlice<UInt16>, [UInt16]) = (Array(text.utf16)[...], [])
        while let unit = rest.first {
            let isEscape = rest.starts(with: "_x".utf16) && rest.dropFirst(6).first == unit
            let hex = isEscape ? String(decoding: rest.dropFirst(2).prefix(4), as: UTF16.self) : ""
            let escaped = hex.allSatisfy(\.isHexDigit) ? UInt16(hex, radix: 16) : nil
            units.append(escaped ?? unit)
            rest = rest.dropFirst(escaped == nil ? 1 : 7)
        }
        return String(decoding: units, as: UTF16.self)
    }

    /// Dates are saved as days, and times as their fractions. nil for a number that is neither.
    private func moment(_ serial: Double, _ format: CellFormat) -> String? {
        guard format != .number, abs(serial) < 3_000_000, serial >= 0 || format == .duration else { return nil }
        let total = Int((abs(serial) * Double(Self.dayMS)).rounded())
        let (days, ms) = format == .duration ? (0, total) : total.quotientAndRemainder(dividingBy: Self.dayMS)
        let seconds = padded(ms / 1_000 % 60, 2) + (ms % 1_000 == 0 ? "" : "." + padded(ms % 1_000, 3))
        let clock = "\(padded(ms / 3_600_000, 2)):\(padded(ms / 60_000 % 60, 2)):\(seconds)"
        if days == 0, format != .date { return serial < 0 && ms > 0 ? "-" + clock : clock }
        // Excel's calendar has a 29 February 1900.
        let epochDays = countsFrom1904 ? days - 24_107 : days - (days < 61 ? 25_568 : 25_569)
        guard epochDays <= Self.lastDay else { return nil }
        return CivilDate(daysSinceEpoch: epochDays).iso + (format == .date && ms == 0 ? "" : " " + clock)
    }
}
