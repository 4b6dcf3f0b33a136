// Where a table begins, and whether with a header. The one proof of a header is text above a column of numbers or dates.
// Without it, a first row of text is taken for the header, and a first row that looks like the rows below for data;
// what could be either is a doubt, which only an option or the table's known columns remove.
internal import Base
internal import Catalog

struct HeaderGuess: Sendable {
    /// The second, third or a later column of one name.
    struct Repetition: Hashable, Sendable {
        let foldedName: String
        let occurrence: Int
    }

    /// Empty for a blank file.
    private(set) var names: [String] = []
    /// By column.
    private(set) var repetitions: [Int: Repetition] = [:]
    private(set) var hasHeader = true
    /// Of the header, or else of the first row.
    private(set) var line = 1
    /// A space follows each delimiter, and is not part of the value.
    private(set) var isPadded = false
    private(set) var doubt: LeibrixError?

    init() {}

    init(_ sample: SampleTable, _ options: FileOptions) {
        var table = sample.records[sample.start...]
        let mayHaveTitle = options.skip == nil && options.hasHeader != false
        // A sentence or comment can have as many commas as the table.
        while mayHaveTitle, table.count > 2, Self.isRemark(table), FirstRow(table.dropFirst()).isProvenHeader {
            table = table.dropFirst()
        }
        guard let first = table.first else { return }
        let (row, titles) = (FirstRow(table), sample.records[..<table.startIndex])
        let verdict = titles.isEmpty || row.isHeader == true ? row.isHeader : nil
        (line, isPadded, hasHeader) = (first.line, first.isPadded, options.hasHeader ?? verdict ?? true)
        nameColumns(first.cells)
        let shown = sqlString(String(first.cells.joined(separator: ", ").prefix(60)))
        if let title = titles.last, !row.isProvenHeader, !Self.isSetApart(titles, from: first),
            options.hasHeader == nil || row.isHeader == true
        {
            doubt = .malformed(
                line: line, "\(shown) may be the header below a title, or a row below the header on line \(title.line)",
                hint: "Say how many lines come before the header with skip = \(line - 1) or skip = \(title.line - 1)"
                    + (title.cells.count == 1 ? "; for a file of one column, delimiter = 'none'." : "."))
        } else if mayHaveTitle, table.count > 1, Self.isRemark(table), FirstRow(table.dropFirst()).hasOnlyText,
            !(first.isPadded && table[table.startIndex + 1].hasIndentedQuote)
        {
            doubt = .malformed(
                line: line, "\(shown) may be the header or a title",
                hint: "Say how many lines come before the header with skip = \(line - 1) or skip = \(first.lastLine).")
        } else if options.hasHeader == nil, verdict == nil {
            doubt = .malformed(
                line: line, "\(shown) may be a header or a row of values",
                hint: "Say which with header = true or header = false; skip = \(first.lastLine) skips it.")
        } else if mayHaveTitle, options.headerRows == nil, let later = Self.headerBelowNotes(table) {
            doubt = .malformed(
                line: line, "\(shown) may be the header, or a note above the header on line \(later.line)",
                hint: "Say how many lines come before the header with skip = \(line - 1) or skip = \(later.line - 1).")
        }
    }

    private mutating func nameColumns(_ cells: [String]) {
        var (taken, occurrences): (Set<String>, [String: Int]) = ([], [:])
        for (index, cell) in cells.enumerated() {
            var name = hasHeader && !cell.trimmed.isEmpty ? Self.name(cell) : "column\(index + 1)"
            let repetition = Repetition(foldedName: name.lowercased(), occurrence: occurrences[name.lowercased()] ?? 0)
            occurrences[repetition.foldedName] = repetition.occurrence + 1
            if repetition.occurrence > 0 { repetitions[index] = repetition }
            while !taken.insert(name.lowercased()).inserted { name += "_\(index + 1)" }
            names.append(name)
        }
    }

    /// The first complete row, if it is a proven header and has only scattered text above it.
    private static func headerBelowNotes(_ table: ArraySlice<SampleRecord>) -> SampleRecord? {
        guard let index = table.prefix(20).firstIndex(where: { $0.filledCount == $0.cells.count }),
            index >= table.startIndex + 2,
            (table.startIndex...index).allSatisfy({ FirstRow(table[$0...]).hasOnlyText }),
            FirstRow(table[index...]).isProvenHeader
        else { return nil }
        return table[index]
    }

    private static func name(_ cell: String) -> String { String(cell.trimmed.map { $0.isNewline ? " " : $0 }) }

    private static func isRemark(_ table: ArraySlice<SampleRecord>) -> Bool {
        let (first, next) = (table[table.startIndex], table[table.startIndex + 1])
        return first.cells[0].hasPrefix("# ") || first.cells[0].hasSuffix(":") || first.isPadded && !next.isPadded
    }

    /// By a blank line, as comments, or as a sentence that is too short for a row.
    private static func isSetApart(_ titles: ArraySlice<SampleRecord>, from first: SampleRecord) -> Bool {
        guard let last = titles.last else { return true }
        let isSentence = last.cells[0].contains(" ") && last.cells.count == 1 && first.cells.count > 2
        return last.lastLine + 1 < first.line || titles.allSatisfy(\.isComment) || isSentence
    }
}

/// A table's first row, compared with those below it.
private struct FirstRow {
    private enum Kind {
        case blank, text
        /// A number, date, time or truth value.
        case value
        /// Text that hardly names a column of its like: an address, a range, a serial number.
        case code
    }

    private let cells: [String]
    private let kinds: [Kind]
    /// The kind of most cells of each column below.
    private let below: [Kind]
    /// One of its texts is also a value further down.
    private let recurs: Bool

    init(_ table: ArraySlice<SampleRecord>) {
        let cells = table.first?.cells ?? []
        let rows = table.dropFirst().prefix(50).map(\.cells).filter { $0 != cells }
        let columns = cells.indices.map { index in rows.compactMap { index < $0.count ? $0[index] : nil } }
        let kinds = cells.map(Self.kind)
        below = columns.map { column in
            let filled = column.map(Self.kind).filter { $0 != .blank }
            let common = [Kind.value, .code].first { kind in filled.count { $0 == kind } * 2 > filled.count }
            return common ?? (filled.isEmpty ? .blank : .text)
        }
        recurs = cells.indices.contains { kinds[$0] == .text && columns[$0].contains(cells[$0]) }
        (self.cells, self.kinds) = (cells, kinds)
    }

    private static func kind(_ cell: String) -> Kind {
        let traits = ColumnProfile.traits(of: cell)
        if traits.isDisjoint(with: Traits.kinds.subtracting(.notFinite)) { return .blank }
        guard traits.contains(.text) else { return .value }
        let isDigits = cell.contains(where: \.isNumber) && cell.allSatisfy { $0.isNumber || " +-.,:/".contains($0) }
        let isAddress = cell.contains("://") || cell.dropFirst().contains("@") && cell.contains(".")
        return isDigits || isAddress && !cell.trimmed.contains(" ") ? .code : .text
    }

    private var values: [Int] {
        cells.indices.filter { kinds[$0] == .value || kinds[$0] == .code && below[$0] == .code }
    }

    private func isPeriod(_ index: Int) -> Bool {
        (1900...2100).contains(Int(cells[index].trimmed.prefix(while: \.isNumber)) ?? 0)
    }

    var hasOnlyText: Bool { values.isEmpty }

    private var hasTextAboveValues: Bool {
        zip(kinds, below).contains { ($0 == .text || $0 == .code) && $1 == .value || $0 == .text && $1 == .code }
    }

    var isProvenHeader: Bool { hasTextAboveValues && values.allSatisfy(isPeriod) }

    /// nil where it cannot be told: years and percentiles are as good names as they are values.
    var isHeader: Bool? {
        if isProvenHeader { return true }
        if hasOnlyText { return recurs ? nil : true }
        if hasTextAboveValues || values.contains(where: { below[$0] == .text }) { return nil }
        if recurs { return false }
        let isNumbering = cells.count > 1 && cells == cells.indices.map { String($0) }
        let hasYears = values.count(where: isPeriod) > 1 || values.contains { isPeriod($0) && Int(cells[$0]) != nil }
        return values.first != 0 || hasYears || isNumbering ? nil : false
    }
}
