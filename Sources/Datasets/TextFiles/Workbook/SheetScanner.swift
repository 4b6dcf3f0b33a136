internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform

/// A sheet's rows from DuckDB's extension, with dates and truth values written out. It occupies the connection.
final class SheetScanner: RecordScanner {
    private let survey: SheetSurvey
    private let skip: Int
    private var result: QueryResult
    private var batch: Batch?
    private var next = 0
    private var row = 0
    private var typedCount = 0
    /// Those that are not passed yet.
    private var filledRows: ArraySlice<Range<Int>>
    /// For each column, how many of its changes of kind are passed.
    private var passed: [Int]

    init(_ pattern: String, _ survey: SheetSurvey, skipping skip: Int, _ connection: Connection) throws(LeibrixError) {
        let (first, last) = (survey.columns.lowerBound, max(survey.columns.upperBound - 1, 0))
        let range = "\(SheetSurvey.letters(first))1:\(SheetSurvey.letters(last))\(max(survey.lastRow, 1))"
        result = try connection.query(
            """
            FROM read_xlsx(\(sqlString(pattern)), sheet = \(sqlString(survey.name)), range = '\(range)', header = false,
              all_varchar = true, stop_at_empty = false)
            """, streaming: true)
        self.survey = survey
        self.skip = skip
        filledRows = survey.filledRows[...]
        passed = survey.kinds.map { _ in 0 }
    }

    func read(into record: inout Record) throws(LeibrixError) -> Bool {
        repeat {
            try advanceToFilledRow()
            guard let values = batch?.row(next) else {
                guard typedCount != survey.typedCount else { return false }
                throw LeibrixError(
                    .invalidValue,
                    "the sheet has \(survey.typedCount) numbers and dates, but reading finds \(typedCount)",
                    hint: "Save the workbook again, or the sheet as CSV.")
            }
            (next, row) = (next + 1, row + 1)
            record = Record(line: row, lastLine: row)
            for (column, value) in zip(survey.columns, values) {
                guard case .string(let text) = value, !text.isEmpty else {
                    record.append("")
                    continue
                }
                append(text, kind(in: column), to: &record)
            }
        } while row <= skip
        return true
    }

    /// One stray cell at the bottom of a sheet has a million empty rows above it.
    private func advanceToFilledRow() throws(LeibrixError) {
        if filledRows.first?.upperBound == row + 1 { filledRows.removeFirst() }
        let wanted = filledRows.first?.lowerBound ?? 0
        repeat {
            if next == batch?.rowCount ?? 0 { (batch, next) = (try result.next(), 0) }
            guard let count = batch?.rowCount else { return }
            let empty = min(max(wanted - (row + 1), 0), count - next)
            (next, row) = (next + empty, row + empty)
        } while next == batch?.rowCount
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

    private func kind(in column: Int) -> SheetSurvey.Kind {
        let changes = survey.kinds[column]
        while passed[column] < changes.count, changes[passed[column]].row <= row { passed[column] += 1 }
        return passed[column] == 0 ? .text : changes[passed[column] - 1].kind
    }

    private func append(_ text: String, _ kind: SheetSurvey.Kind, to record: inout Record) {
        guard kind != .text else { return record.append(Self.unescaped(text)) }
        typedCount += 1
        guard let number = Double(text), number.isFinite else { return record.append(text) }
        if kind == .boolean { return record.append(number == 0 ? "false" : "true") }
        if kind != .number, number >= 0, number < 2_900_000 { return record.append(moment(number, kind)) }
        // Excel computes with 15 digits, and saves 1.1 as 1.1000000000000001.
        let isExact = text.utf8.allSatisfy {
            $0.isDigit || $0 == Byte.minus || $0 == Byte.point && text.utf8.count <= 16
        }
        record.append(isExact ? text : (Double(number.scientific(digits: 15)) ?? number).description, kind: .number)
    }

    /// Dates are saved as days, and times as their fractions.
    private func moment(_ serial: Double, _ kind: SheetSurvey.Kind) -> String {
        let total = Int((serial * 86_400_000).rounded())
        let (days, ms) = kind == .duration ? (0, total) : total.quotientAndRemainder(dividingBy: 86_400_000)
        let seconds = padded(ms / 1_000 % 60, 2) + (ms % 1_000 == 0 ? "" : "." + padded(ms % 1_000, 3))
        let clock = "\(padded(ms / 3_600_000, 2)):\(padded(ms / 60_000 % 60, 2)):\(seconds)"
        if days == 0, kind != .date { return clock }
        // Excel's calendar has a 29 February 1900.
        let epochDays = survey.countsFrom1904 ? days - 24_107 : days - (days < 61 ? 25_568 : 25_569)
        return CivilDate(daysSinceEpoch: epochDays).iso + (kind == .date && ms == 0 ? "" : " " + clock)
    }
}
