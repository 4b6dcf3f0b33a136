internal import Base
internal import Catalog

/// The delimiter of a CSV file, where its table begins, and the names of its columns.
struct CSVLayout: Sendable {
    static let sampleLines = FileOptions.skipMax + 200
    private static let titleRecordsMax = 20

    private struct Record {
        /// Counted from 0.
        var line: Int
        var cells: [String]
        var filledCount: Int { cells.count { !$0.trimmed.isEmpty } }
        /// One cell, a sentence with commas, or a label with its value.
        var isProse: Bool { filledCount == 1 || cells[1].hasPrefix(" ") || cells[0].hasSuffix(":") }
    }

    private(set) var delimiter: Unicode.Scalar
    /// Lines before the header, or before the first row.
    private(set) var skip = 0
    private(set) var hasHeader = true
    /// Empty for a blank file.
    private(set) var names: [String] = []
    /// A space follows each delimiter, and is not part of the value.
    private(set) var isPadded = false

    /// Throws `invalidValue` where the first row may be a header as well as data.
    init(_ lines: [String], _ options: FileOptions) throws(LeibrixError) {
        // Excel's way to name the delimiter.
        let named = lines.first.flatMap { $0.hasPrefix("sep=") ? Unicode.Scalar(String($0.dropFirst(4))) : nil }
        let body = lines.dropFirst(options.skip ?? (named == nil ? 0 : 1))
        let given = options.delimiter ?? named
        delimiter = given ?? ","
        var table = Self.records(body, delimiter)[...]
        var best = (firstRowMisfits: Int.max, line: 0, misfits: 0)
        for candidate in given.map({ [$0] }) ?? ["\t", ";", ",", "|"] {
            let hasTitle = options.skip == nil && options.hasHeader != false
            guard let found = Self.table(in: Self.records(body, candidate), mayHaveTitle: hasTitle),
                let first = found.first
            else { continue }
            let isMisfit = { (record: Record) in record.cells.count != first.cells.count }
            let rank = (found.prefix(2).count(where: isMisfit), first.line, found.count(where: isMisfit))
            if rank < best { (best, delimiter, table) = (rank, candidate, found) }
        }
        guard let first = table.first else { return }
        skip = first.line
        guard let isHeader = options.hasHeader ?? Self.startsWithHeader(table) else {
            throw LeibrixError(
                .invalidValue, "line \(skip + 1) may be a header or a row of values",
                hint: "Say which with header = true or false, and how many lines come before it with skip.")
        }
        hasHeader = isHeader
        isPadded = first.cells.count > 1 && first.cells.dropFirst().allSatisfy { $0.hasPrefix(" ") }
        var taken: Set<String> = []
        names = zip(1..., first.cells).map { number, cell in
            var name = isHeader && !cell.trimmed.isEmpty ? cell.trimmed : "column\(number)"
            while !taken.insert(name.lowercased()).inserted { name += "_\(number)" }
            return name
        }
    }

    /// The records from the header on; nil unless most of them have several cells.
    private static func table(in records: [Record], mayHaveTitle: Bool) -> ArraySlice<Record>? {
        let counts = Dictionary(grouping: records.drop { $0.cells.count == 1 }, by: \.cells.count).mapValues(\.count)
        guard let width = counts.max(by: { ($0.value, $0.key) < ($1.value, $1.key) })?.key, width > 1 else {
            return nil
        }
        // A title fills half of the cells at most. So may a header above an unnamed index, as pandas writes it.
        let start = records.prefix(titleRecordsMax).firstIndex {
            !mayHaveTitle || $0.filledCount * 2 > width || $0.cells.count == width && $0.cells.last != ""
        }
        guard let start else { return records[0].cells.count == width ? records[...] : nil }
        // Names directly above wider rows are a header that is too short, which reading reports.
        if start > 0, !records[start - 1].isProse, records[start - 1].line + 1 == records[start].line {
            return records[(start - 1)...]
        }
        return records[start].cells.count > 1 && (start == 0 || start + 1 < records.count) ? records[start...] : nil
    }

    /// nil where it cannot be told: years are as good names as they are values.
    private static func startsWithHeader(_ table: ArraySlice<Record>) -> Bool? {
        func isValue(_ cell: String) -> Bool {
            cell.contains(where: \.isNumber) && cell.allSatisfy { $0.isNumber || " +-.,:/".contains($0) }
        }
        let first = table.first?.cells ?? []
        guard first.contains(where: isValue) else { return true }
        // What was taken for a title may have been a header, or rows.
        guard table.startIndex == 0 else { return nil }
        let pairs = zip(first, table.dropFirst().first?.cells ?? [])
        let isUnlikeNext = pairs.contains { !isValue($0) && isValue($1) }
        let periods = first.count { (1900...2100).contains(Int($0.trimmed.prefix(while: \.isNumber)) ?? 0) }
        return isUnlikeNext || periods > 1 || first.contains { (1900...2100).contains(Int($0) ?? 0) } ? nil : false
    }

    /// Without blank ones. A quoted cell may span lines.
    private static func records(_ lines: ArraySlice<String>, _ delimiter: Unicode.Scalar) -> [Record] {
        var records: [Record] = []
        var (record, cell, isQuoted) = (Record(line: lines.startIndex, cells: []), "", false)
        for (number, line) in zip(lines.indices, lines) {
            var wasClosed = false
            for scalar in line.unicodeScalars {
                let isQuote = scalar == "\"" && (isQuoted || wasClosed || cell.isEmpty || cell == " ")
                if isQuote {
                    if wasClosed { cell += "\"" }
                    isQuoted.toggle()
                } else if scalar == delimiter, !isQuoted {
                    record.cells.append(cell)
                    cell = ""
                } else {
                    cell.unicodeScalars.append(scalar)
                }
                wasClosed = isQuote && !isQuoted
            }
            if isQuoted, number + 1 < lines.endIndex {
                cell += " "
                continue
            }
            record.cells.append(cell)
            if record.cells.contains(where: { !$0.trimmed.isEmpty }) { records.append(record) }
            (record, cell) = (Record(line: number + 1, cells: []), "")
        }
        return records
    }
}

extension String {
    fileprivate var trimmed: String {
        lastIndex { !$0.isWhitespace }.map { String(self[...$0].drop(while: \.isWhitespace)) } ?? ""
    }
}
