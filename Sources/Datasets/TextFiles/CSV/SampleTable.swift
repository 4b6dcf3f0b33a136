internal import Base
internal import Catalog

/// One of a file's first records that are not blank.
struct SampleRecord: Sendable {
    let line: Int
    let lastLine: Int
    let cells: [String]
    let filledCount: Int
    let isFlawed: Bool
    /// A space stands between a delimiter and a quote.
    let hasIndentedQuote: Bool

    static func take(from scanner: inout some RecordScanner, _ window: Record = Record()) throws(LeibrixError)
        -> [SampleRecord]
    {
        var (record, records): (Record, [SampleRecord]) = (window, [])
        while records.count < TextFileLimits.sampleRecords, try scanner.read(into: &record) {
            guard !record.isBlank else { continue }
            records.append(
                SampleRecord(
                    line: record.line, lastLine: record.lastLine, cells: record.cells.map { record.text($0) },
                    filledCount: record.cells.count { !record.isBlank($0) }, isFlawed: record.flaw != nil,
                    hasIndentedQuote: record.cells.dropFirst().contains(where: \.isIndented)))
        }
        return records
    }

    /// A space follows each delimiter.
    var isPadded: Bool { cells.count > 1 && cells.dropFirst().allSatisfy { $0.hasPrefix(" ") } }
    var isComment: Bool { cells[0].hasPrefix("#") }
    /// One cell, a sentence with commas, or a label with its value.
    var isProse: Bool { filledCount <= 1 || cells[1].hasPrefix(" ") || cells[0].hasSuffix(":") || isComment }
}

/// A sample, divided by its shape alone into the records above the table and those of the table.
struct SampleTable {
    let records: [SampleRecord]
    /// The most common number of cells; 1 where the delimiter makes no table.
    private(set) var width = 1
    /// The index of the table's first record.
    private(set) var start = 0

    init(_ records: [SampleRecord], _ options: FileOptions) {
        self.records = records
        let body = records.drop { $0.cells.count == 1 || $0.cells[0].hasPrefix("# ") }
        let counts = Dictionary(grouping: body.isEmpty ? records[...] : body, by: \.cells.count).mapValues(\.count)
        // Of equally common widths the header's is the likeliest.
        let first = body.first.map { $0.isProse ? 0 : $0.cells.count }
        let usual = counts.max {
            ($0.value, $0.key == first ? .max : $0.key) < ($1.value, $1.key == first ? .max : $1.key)
        }
        guard let width = usual?.key, width > 1 else { return }
        var start = 0
        if options.skip == nil, options.hasHeader != false {
            let found = records.indices.prefix(FileOptions.skipMax).first { !Self.isTitle($0, in: records, width) }
            start = found ?? 0
            // Names directly above wider rows are a header that is too short, which reading reports.
            if start > 0, !records[start - 1].isProse, records[start - 1].lastLine + 1 == records[start].line {
                start -= 1
            }
        }
        guard records[start].cells.count > 1, start == 0 || start + 1 < records.count else { return }
        (self.width, self.start) = (width, start)
    }

    /// A title fills half of the cells at most. So may a header above an unnamed index, as pandas writes it.
    private static func isTitle(_ index: Int, in records: [SampleRecord], _ width: Int) -> Bool {
        let record = records[index]
        guard record.cells.count == width else {
            return record.filledCount * 2 <= width || record.isComment || record.cells[0].hasSuffix(":")
                || record.isProse && records.last?.isPadded != true
        }
        let isAmongComments = index + 1 < records.count && records[index + 1].isComment
        return record.cells[0].hasPrefix("# ") && isAmongComments
            || record.filledCount * 2 <= width && record.cells.last == ""
    }

    /// Smaller for a likelier delimiter.
    var rank: (Int, Int, Int) {
        let table = records[start...]
        let isMisfit = { (record: SampleRecord) in record.cells.count != records[start].cells.count || record.isFlawed }
        return (table.prefix(2).count(where: isMisfit), records[start].line, table.count(where: isMisfit))
    }
}
