// Accounts for every record of a CSV file or sheet: it is blank, the header, a row, or skipped with a note of its line.
// Anything else is an error.
internal import Base
internal import Catalog

struct RowLedger {
    /// Totals of nested groups that stand together.
    private static let candidatesMax = 16

    private let header: HeaderGuess
    private let dialect: CSVDialect?
    private let options: FileOptions
    private let context: ValueContext
    private let width: Int
    private let allowsShortRows: Bool
    /// Whether `quote` is left to be guessed.
    private let checksQuotes: Bool
    private let seeksTotals: Bool
    private var headerRowsLeft: Int
    private var headerCells: [[UInt8]] = []
    /// The last records, which are the footer unless more follow.
    private var footer: [Record] = []
    /// Remarks below a blank line, which are the footer unless a row follows.
    private var remarks: [Record] = []
    private var totals: TotalRows
    /// Rows that may be totals, until the row below them is known.
    private var candidates: [Record] = []
    private var hasReportedDoubt = false
    private var lastFilledLine = 0
    private var lastRowLine: Int?
    private var hasReportedBlank = false

    private(set) var amounts: Amounts
    private(set) var columns: [ColumnProfile]
    private(set) var rows: Int64 = 0
    private(set) var firstRowLine = Int.max
    /// Those from the first row on that are not blank and not rows.
    private(set) var skippedLines: Set<Int> = []
    private(set) var notes: [FileNote] = []
    /// Every line after the header is a row with all its cells.
    private(set) var isRegular = true
    /// A row's width or quotes were wrong, so another dialect may fit.
    private(set) var hasMisfit = false

    init(_ header: HeaderGuess, _ dialect: CSVDialect?, _ options: FileOptions, _ context: ValueContext) {
        (self.header, self.dialect, self.options, self.context) = (header, dialect, options, context)
        (width, allowsShortRows) = (header.names.count, options.allowsShortRows)
        (checksQuotes, seeksTotals) = (options.quote == nil, options.skipsTotals != false)
        totals = TotalRows(width: header.names.count)
        headerRowsLeft = header.hasHeader ? options.headerRows ?? 1 : 0
        amounts = Amounts(header.names, options)
        columns = header.names.map { _ in ColumnProfile() }
    }

    mutating func read(_ scanner: inout some RecordScanner) throws(LeibrixError) {
        var record = Record()
        let footerRows = options.skipFooter
        while try scanner.read(into: &record) {
            guard !record.isBlank else {
                isRegular = false
                continue
            }
            let isBelowBlank = exchange(&lastFilledLine, with: record.lastLine) + 1 < record.line
            if record.line < header.line {
                // A stray quote may have made a title of the first rows.
                if record.flaw != nil, record.lastLine > record.line { try check(record) }
                note(record, "a title above the header", option: "skip = \(header.line - 1)")
            } else if headerRowsLeft > 0 {
                try readHeader(record)
            } else if let footerRows, footerRows > 0 {
                footer.append(record.detached)
                guard footer.count > footerRows else { continue }
                var row = footer.removeFirst()
                try readRow(&row)
            } else if footerRows == nil, isBelowBlank || !remarks.isEmpty, isRemark(record) {
                remarks.append(record.detached)
            } else {
                while !remarks.isEmpty {
                    var row = remarks.removeFirst()
                    try readRow(&row)
                }
                try readRow(&record)
            }
        }
        try settleCandidates(next: nil, isAtEnd: true)
        for record in footer { try skip(record, "the footer", option: "skip_footer = \(footerRows ?? 0)") }
        for record in remarks { try skip(record, "a remark below the table", option: "skip_footer = 0") }
    }

    /// Text alone in a line. The first must be more than a name: `Source: our shop`, `* estimated`, a sentence, or
    /// text below a column that has none.
    private func isRemark(_ record: Record) -> Bool {
        let filled = record.cells.filter { !record.isBlank($0) }
        guard width > 1, rows > 0, record.flaw == nil, remarks.count < FileOptions.skipMax, let first = filled.first,
            first.column < width, filled.count < width
        else { return false }
        // A comma in a sentence is followed by a space.
        let isProse = !header.isPadded && filled.dropFirst().allSatisfy { record.bytes[$0.start] == Byte.space }
        let text = record.text(first).trimmed
        guard filled.count == 1 || isProse, ColumnProfile.traits(of: text).has(.text) else { return false }
        let words = text.split(separator: " ")
        let isMarked = words.contains { $0.hasSuffix(":") } || ["*", "©", "†", "# "].contains(where: text.hasPrefix)
        let isBelowValues = columns[first.column].count > 0 && columns[first.column].textCount == 0
        return !remarks.isEmpty || isMarked || words.count > 4 || isBelowValues && words.count > 1
    }

    private mutating func readHeader(_ record: Record) throws(LeibrixError) {
        headerRowsLeft -= 1
        guard record.line == header.line else { return note(record, "a further row of the header", option: nil) }
        if record.flaw != nil || record.lastLine > record.line { try check(record) }
        headerCells = record.cells.map { Array(record.bytes[$0.start..<$0.end]) }
    }

    private mutating func readRow(_ record: inout Record) throws(LeibrixError) {
        if record.cells.count != width || record.flaw != nil || record.lastLine > record.line { try check(record) }
        if repeatsHeader(record) { return try skip(record, "a repetition of the header", option: nil) }
        if amounts.rewrite(&record) { isRegular = false }
        if width == 1 { reportBlank(before: record) }
        guard seeksTotals, totals.isCandidate(record) else {
            if !candidates.isEmpty { try settleCandidates(next: record) }
            return addData(record)
        }
        if candidates.count == Self.candidatesMax { try settleCandidates(next: nil) }
        candidates.append(record.detached)
    }

    private mutating func settleCandidates(next: Record?, isAtEnd: Bool = false) throws(LeibrixError) {
        let held = exchange(&candidates, with: [])
        for record in held {
            let isLast = isAtEnd && record.line == held.last?.line
            switch totals.judge(record, columns, next: next) {
            case .data: addData(record)
            case .doubtful:
                if !exchange(&hasReportedDoubt, with: true) {
                    let option = isLast && options.skipFooter == nil ? "skip_footer = 1" : nil
                    warn(record, "this row looks like a total, and is read as data", option: option)
                }
                addData(record)
            case .total(let isProven):
                let before = columns
                try readTotal(record, isSole: isLast && totals.count == 0, isProven: isProven)
                totals.addTotal(before: before, after: columns)
            }
        }
    }

    /// Without an option, a total is skipped only where it is the last row and the only total, and has both a label
    /// and a column's sum.
    private mutating func readTotal(_ record: Record, isSole: Bool, isProven: Bool) throws(LeibrixError) {
        if options.skipsTotals == true { return try skip(record, "a total", option: "skip_totals = true") }
        if isSole, isProven, options.skipFooter == nil {
            return try skip(record, "the total of the rows above", option: "skip_footer = 0")
        }
        if !isSole || options.skipFooter != 0 {
            warn(record, "this row is a total, and is read as data, so sums are too high", option: "skip_totals = true")
        }
        add(record)
    }

    private mutating func addData(_ record: Record) {
        if seeksTotals { totals.addData(record) }
        add(record)
    }

    /// In a table of one column, a missing value looks like a blank line.
    private mutating func reportBlank(before record: Record) {
        defer { lastRowLine = record.lastLine }
        guard !hasReportedBlank, let line = lastRowLine, line + 1 < record.line else { return }
        hasReportedBlank = true
        notes.append(FileNote(.skipped, "blank lines are not rows, though they may be missing values", line: line + 1))
    }

    private mutating func add(_ record: Record) {
        if rows == 0 { firstRowLine = record.line }
        if rows == 0, width > 1, header.hasHeader, options.headerRows == nil,
            record.cells.allSatisfy({ record.isBlank($0) || record.text($0).trimmed == "-" })
        {
            warn(
                record, "this row has only dashes, as a row of units may, and is read as data",
                option: "header_rows = 2")
        }
        rows += 1
        for index in 0..<min(width, record.cells.count) {
            columns[index].add(record.cells[index], in: record.bytes, line: record.line, context)
        }
    }

    private mutating func check(_ record: Record) throws(LeibrixError) {
        isRegular = false
        var (cause, hint): (String, String)
        if let flaw = record.flaw {
            (cause, hint) = (flaw, "Correct it, read quotes as text with quote = 'none', or say that a backslash ")
            hint += "escapes them with escape = '\\'."
        } else if checksQuotes, swallowsRows(record) {
            cause = "a quote here ends on line \(record.lastLine), but each line between has the cells of a row"
            hint = "Say which it is: quote = 'none' reads rows, and quote = '\"' one cell of several lines."
        } else if record.cells.count < width, !allowsShortRows {
            cause = "Columns expected: \(width), found: \(record.cells.count), in \(Self.excerpt(record))"
            hint = "If the file is not cut, short_rows = true fills short rows with NULL, and skip_footer = 1 skips a "
            hint += "last line that is no row."
        } else if record.cells.dropFirst(width).contains(where: { !record.isBlank($0) }) {
            cause = "Columns expected: \(width), found: \(record.cells.count), in \(Self.excerpt(record))"
            hint = "Put quotes around cells that have the delimiter, or give the layout with the options delimiter, "
            hint += "skip and header" + (width == 1 ? "; for a file of one column, delimiter = 'none'." : ".")
        } else {
            return
        }
        hasMisfit = true
        throw .malformed(line: record.line, cause, hint: hint)
    }

    /// Whether the lines of a quoted cell would be complete rows if its quotes were inch marks. Prose has spaces after
    /// its commas.
    private func swallowsRows(_ record: Record) -> Bool {
        guard let delimiter = dialect?.delimiter, width > 1, record.lastLine > record.line else { return false }
        return record.cells.contains { cell in
            let bytes = record.bytes[cell.start..<cell.end]
            let lines = bytes.split(separator: Byte.lineFeed, omittingEmptySubsequences: false)
            let counts = lines.map { line in line.count { $0 == delimiter } }
            let isProse = zip(bytes, bytes.dropFirst()).contains { $0 == delimiter && $1 == Byte.space }
            guard counts.count > 1, delimiter == Byte.tab || !isProse && width + counts.count > 4 else { return false }
            return cell.column + counts[0] == width - 1 && counts[counts.count - 1] == cell.column
                && counts.dropFirst().dropLast().allSatisfy { $0 == width - 1 }
        }
    }

    /// Files that were concatenated have it, perhaps with a byte order mark.
    private func repeatsHeader(_ record: Record) -> Bool {
        guard headerCells.count > 1, record.cells.count == width else { return false }
        for index in (0..<width).reversed() {
            let cell = record.cells[index]
            let isMarked = index == 0 && record.bytes[cell.start..<cell.end].starts(with: [0xEF, 0xBB, 0xBF])
            guard record.bytes.spells(headerCells[index], in: cell.start + (isMarked ? 3 : 0)..<cell.end) else {
                return false
            }
        }
        return true
    }

    private mutating func skip(_ record: Record, _ what: String, option: String?) throws(LeibrixError) {
        guard skippedLines.count < TextFileLimits.skippedRowsMax else {
            throw LeibrixError(
                .limitExceeded, "more than \(TextFileLimits.skippedRowsMax) rows are totals or headers, the limit",
                hint: "Remove them from the file."
            ).at(line: record.line)
        }
        skippedLines.insert(record.line)
        note(record, what, option: option)
    }

    private mutating func note(_ record: Record, _ what: String, option: String?) {
        isRegular = false
        guard notes.count <= TextFileLimits.notesMax else { return }
        notes.append(FileNote(.skipped, what, line: record.line, value: Self.text(record), option: option))
    }

    private mutating func warn(_ record: Record, _ message: String, option: String?) {
        guard notes.count <= TextFileLimits.notesMax else { return }
        notes.append(FileNote(.warning, message, line: record.line, value: Self.text(record), option: option))
    }

    private static func text(_ record: Record) -> String {
        String(
            record.cells.prefix(20).filter { !record.isBlank($0) }.map { record.text($0) }.joined(separator: ", ")
                .prefix(60))
    }

    private static func excerpt(_ record: Record) -> String { sqlString(text(record)) }

    /// A first row whose texts are the only ones in columns of numbers or dates: units, or the rest of the header.
    var secondHeader: LeibrixError? {
        let typed = columns.filter { $0.count - $0.textCount >= 2 && $0.textCount <= 1 }
        let isFirst = { (column: ColumnProfile, kind: Traits) in column.examples[kind]?.line == firstRowLine }
        let hasValue = columns.contains { column in
            Traits.kinds.subtracting(.text).each.contains { isFirst(column, $0) }
        }
        guard header.hasHeader, options.headerRows == nil, !hasValue,
            let unit = typed.first(where: { isFirst($0, .text) })?.examples[.text]
        else { return nil }
        return .malformed(
            line: firstRowLine,
            "\(sqlString(unit.value)) stands above numbers or dates, so this line may be a row, a "
                + "second row of the header, or the header below a title",
            hint: "Say which with header_rows = 1, header_rows = 2 or skip = \(firstRowLine - 1).")
    }
}
