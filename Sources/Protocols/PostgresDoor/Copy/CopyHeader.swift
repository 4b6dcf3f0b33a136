// What HEADER makes of a file's first lines. Fields are the columns' by their place, as in PostgreSQL, unless a line names the same columns in another
// order. When the first line names no column it may be a title, and the names are looked for below it.
internal import Base
internal import Doorway
internal import PostgresInput

struct CopyHeader {
    enum Line { case names, titleOrRow, row }

    private let format: CopyFormat
    private let columns: [String]
    private var isFirst: Bool
    /// Lines among which the names may still be.
    private var titleLines = 0
    /// The column of each field, where the names have another order than the columns.
    private var order: [Int?]?
    /// PostgreSQL would not read this file, so numbers and empty rows may be a spreadsheet's.
    private(set) var isSpreadsheet = false
    /// Set when fields were copied by their place under names that are no column's.
    private(set) var warning: LeibrixError?

    init(_ format: CopyFormat, columns: [String]) {
        self.format = format
        self.columns = columns
        isFirst = format.header
    }

    /// Every further line is a row as PostgreSQL reads it.
    var isPlain: Bool { !isFirst && titleLines == 0 && order == nil && !isSpreadsheet }

    mutating func classify(_ bytes: [UInt8], _ line: Range<Int>, _ splitter: inout DelimitedText) throws(LeibrixError) -> Line {
        guard isFirst || titleLines > 0 else { return .row }
        defer { isFirst = false }
        if format.matchesHeader {
            try match(splitter.texts(bytes, line))
            return .names
        }
        if let header = splitter.header(bytes, line, columns: columns, isExact: !isFirst) {
            (titleLines, warning, isSpreadsheet) = (0, nil, !isFirst || splitter.delimiter != format.delimiter)
            try adopt(header)
            return .names
        }
        let filled = splitter.texts(bytes, line).filter { !$0.isEmpty }
        if isFirst {
            titleLines = TableHeader.linesAboveMax
            warn(of: filled, into: columns)
            return .names
        }
        titleLines = filled.count <= 2 && filled.count < columns.count ? titleLines - 1 : 0
        return titleLines > 0 ? .titleOrRow : .row
    }

    private func match(_ names: [String]) throws(LeibrixError) {
        let hint = "Name the columns in COPY, or leave HEADER MATCH out."
        guard names.count == columns.count else {
            throw LeibrixError(.invalidValue, "wrong number of fields in header line: got \(names.count), expected \(columns.count)", hint: hint, sqlState: "22P04")
        }
        for (index, column) in columns.enumerated() where names[index] != column {
            throw LeibrixError(
                .invalidValue, "column name mismatch in header line field \(index + 1): got \"\(names[index])\", expected \"\(column)\"", hint: hint, sqlState: "22P04")
        }
    }

    private mutating func adopt(_ header: TableHeader) throws(LeibrixError) {
        if header.places.count == columns.count, zip(header.places, columns.indices).allSatisfy({ $0 == nil || $0 == $1 }) {
            return warn(of: header.unknown, into: header.missing)
        }
        guard header.unknown.isEmpty, header.missing.isEmpty else {
            throw LeibrixError(
                .invalidValue, header.unknown.first.map { "\"\($0)\" of the header is no column that is copied" } ?? "the header has no column \"\(header.missing[0])\"",
                hint: "Name the file's columns in COPY \(format.relation) (…), in the order that they have there.", sqlState: "22P04")
        }
        order = header.places
    }

    private mutating func warn(of unknown: [String], into columns: [String]) {
        guard !unknown.isEmpty else { return }
        warning = LeibrixError(
            .invalidValue, "line 1 names \(TableHeader.listed(unknown)), which is no column: copied by position into \(TableHeader.listed(columns))",
            hint: "HEADER MATCH refuses such a file.", sqlState: "01000")
    }

    func place(ofField index: Int) -> Int? {
        guard let order else { return index }
        return index < order.count ? order[index] : nil
    }

    /// The fields in the order of the columns; as they are when there are too few or too many.
    func arranged(_ fields: [[UInt8]?]) -> [[UInt8]?] {
        guard order != nil, fields.count >= columns.count else { return fields }
        var all = [[UInt8]?](repeating: nil, count: columns.count)
        for (index, field) in fields.enumerated() {
            if let place = place(ofField: index) { all[place] = field } else if !(field ?? []).isEmpty { return fields }
        }
        return all
    }
}
