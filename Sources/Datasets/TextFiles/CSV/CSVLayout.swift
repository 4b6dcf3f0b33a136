internal import Base
internal import Catalog

/// The delimiter of a CSV file and its header, from the beginning of its text.
struct CSVLayout: Sendable {
    private(set) var dialect: CSVDialect
    private(set) var header = HeaderGuess()
    /// Lines that are not split into cells at all: those of `skip`, or Excel's `sep=`.
    private(set) var skippedLines = 0
    private(set) var isMarkup = false

    init(head: (bytes: [UInt8], isWhole: Bool), _ options: FileOptions) throws(LeibrixError) {
        if let index = head.bytes.prefix(1 << 16).firstIndex(of: 0) {
            throw .malformed(
                line: head.bytes.lineFeeds(in: 0..<index) + 1, "it has NUL bytes, so it is not text",
                hint: "Save the file as CSV in UTF-8.")
        }
        let opening = String(decoding: head.bytes.prefix(200), as: UTF8.self)
        isMarkup = ["<!doctype ", "<html", "<?xml "].contains(where: opening.trimmed.lowercased().hasPrefix)
        let firstLine = opening.prefix { !$0.isNewline }
        let named = firstLine.hasPrefix("sep=") && firstLine.utf8.count == 5 ? String(firstLine.suffix(1)) : nil
        let given = options.delimiter ?? named
        dialect = CSVDialect(
            delimiter: (given ?? ",").utf8.first, quote: (options.quote ?? "\"").utf8.first,
            hasBackslashEscapes: options.escape == "\\")
        var best: (rank: (Int, Int, Int), table: SampleTable, dialect: CSVDialect, skip: Int)?
        for delimiter in given.map({ [$0] }) ?? ["\t", ";", ",", "|"] {
            var candidate = dialect
            candidate.delimiter = delimiter.utf8.first
            let skip = try Self.lines(skipping: options.skip ?? (named == nil ? 0 : 1), head, candidate)
            let table = SampleTable(try Self.sample(head, candidate, skipping: skip), options)
            // Without any delimiter the file has one column, in which a comma is reported.
            let rank = table.width > 1 ? table.rank : (Int.max, delimiter == "," ? 0 : 1, 0)
            if best.map({ rank < $0.rank }) ?? true { best = (rank, table, candidate, skip) }
        }
        guard let best else { return }
        guard best.table.width <= TextFileLimits.columnsMax else { throw FileLayout.tooManyColumns }
        (dialect, skippedLines, header) = (best.dialect, best.skip, HeaderGuess(best.table, options))
    }

    /// A title cell with a line break is skipped whole.
    private static func lines(skipping count: Int, _ head: (bytes: [UInt8], isWhole: Bool), _ dialect: CSVDialect)
        throws(LeibrixError) -> Int
    {
        guard count > 0, let last = try sample(head, dialect, skipping: 0).last(where: { $0.line <= count }),
            !last.isFlawed
        else { return count }
        return max(count, last.lastLine)
    }

    private static func sample(_ head: (bytes: [UInt8], isWhole: Bool), _ dialect: CSVDialect, skipping lines: Int)
        throws(LeibrixError) -> [SampleRecord]
    {
        var scanner = CSVScanner(nil, dialect, skipping: lines)
        var records = try SampleRecord.take(from: &scanner, Record(bytes: head.bytes))
        if !head.isWhole, !scanner.endsWithLineEnd, records.count > 1 { records.removeLast() }
        return records
    }
}
