// The rows of any number of files as one plain CSV file with the table's columns, in which every value has one reading.
// The code that has recognised a value also rewrites it, so DuckDB needs to know nothing of a file's spelling.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

/// A file, and how its columns become the table's.
struct FileReading: Sendable {
    let profile: FileProfile
    /// For each of its columns, the table's.
    var targets: [Int]
    var rules: [CellRule]
}

struct RowCopy: ~Copyable {
    private enum Form { case text, json, boolean, number, date, timestamp, zoned, time }

    private static let truths = ["true", "t", "yes", "y", "1"].map { Array($0.utf8) }
    private static let untruths = ["false", "f", "no", "n", "0"].map { Array($0.utf8) }

    private let columns: [ColumnDefinition]
    private let forms: [Form]
    private let context: ValueContext
    private let file: File
    private var output: [UInt8] = []
    private var written = 0
    private var longestRow = 0
    private var hasLineBreaks = false

    init(to path: String, _ columns: [ColumnDefinition], _ context: ValueContext) throws(LeibrixError) {
        file = try File(path, .create)
        self.columns = columns
        self.context = context
        forms = columns.map { column in
            switch column.type {
            case .varchar: .text
            case .json, .list, .structure, .map: .json
            case .boolean: .boolean
            case .date: .date
            case .timestamp, .timestampNanos: .timestamp
            case .timestampTZ: .zoned
            case .time, .interval: .time
            default: .number
            }
        }
    }

    mutating func add(_ reading: FileReading, _ connection: Connection) throws(LeibrixError) {
        let profile = reading.profile
        let (ownCount, header) = (profile.ownCount, profile.layout.header)
        let (isJSON, isPadded, hasSkipped) = (header == nil, header?.isPadded == true, !profile.skippedLines.isEmpty)
        var scanner = try profile.layout.scanner(profile.file, connection)
        var (record, amounts) = (Record(), Amounts(header?.names ?? [], profile.layout.options))
        // For each of the table's columns, its cell in this row; those of partitions follow the record's.
        var slots = [Int](repeating: -1, count: columns.count)
        while try scanner.read(into: &record) {
            if !isJSON, record.line < profile.firstRowLine || record.isBlank { continue }
            if hasSkipped, profile.skippedLines.contains(record.line) { continue }
            amounts.rewrite(&record)
            for index in record.cells.indices where record.cells[index].column < ownCount {
                slots[reading.targets[record.cells[index].column]] = index
            }
            for index in profile.partitions.cells.indices {
                slots[reading.targets[ownCount + index]] = record.cells.count + index
            }
            // A first cell that is never empty keeps a row of NULLs from being a blank line.
            let start = output.count
            output.append(Byte.zero)
            for target in slots.indices {
                output.append(Byte.comma)
                let slot = exchange(&slots[target], with: -1)
                guard slot >= 0 else { continue }
                let isOwn = slot < record.cells.count
                var cell = isOwn ? record.cells[slot] : profile.partitions.cells[slot - record.cells.count]
                while isPadded, isOwn, cell.start < cell.end, record.bytes[cell.start] == Byte.space { cell.start += 1 }
                let rule = reading.rules[isOwn ? cell.column : ownCount + cell.column]
                let fits =
                    isOwn
                    ? write(cell, record.bytes, forms[target], rule)
                    : write(cell, profile.partitions.bytes, forms[target], rule)
                guard fits else {
                    throw misfit((isOwn ? record : profile.partitions).text(cell), target, line: record.line)
                }
            }
            output.append(Byte.lineFeed)
            longestRow = max(longestRow, output.count - start)
            if output.count >= TextFileLimits.chunkBytes { try flush() }
        }
    }

    private func misfit(_ value: String, _ target: Int, line: Int) -> LeibrixError {
        .malformed(
            line: line, "'\(value.prefix(60))' in column \"\(columns[target].name)\" is no \(columns[target].type)",
            hint: "Correct the value, or name it in null_values = \(sqlString(String(value.prefix(60)))).")
    }

    /// False for a value that is not of the form.
    private mutating func write(_ cell: Cell, _ bytes: [UInt8], _ form: Form, _ rule: CellRule) -> Bool {
        if form == .json, cell.kind == .string {
            let quoted = Array(JSON.string(String(decoding: bytes[cell.start..<cell.end], as: UTF8.self)).text().utf8)
            if cell.end > cell.start { writeText(quoted, quoted.indices) }
            return true
        }
        if form == .text || form == .json {
            if cell.end > cell.start || cell.kind == .string { writeText(bytes, cell.start..<cell.end) }
            return true
        }
        let range = bytes.trimmed(cell)
        guard !context.isMissing(bytes, range) else { return true }
        switch form {
        case .number:
            if let number = NumberText(bytes, range, isNative: cell.kind == .number) {
                let start = output.count
                number.write(bytes, range, hasDecimalComma: rule.hasDecimalComma, to: &output)
                if cell.kind == .percentage { divideByHundred(from: start) }
            } else {
                writeText(bytes, range)
            }
        case .boolean:
            let isTrue = Self.truths.contains { bytes.spells($0, in: range, ignoringCase: true) }
            output.append(UInt8(ascii: isTrue ? "t" : "f"))
            return isTrue || Self.untruths.contains { bytes.spells($0, in: range, ignoringCase: true) }
        case .time where cell.kind == .duration: output += bytes[range]
        case .time:
            guard let clock = ClockText(bytes, range) else { return false }
            clock.write(bytes, to: &output)
        default:
            guard let date = DateText(bytes, range, nearYear: context.nearYear),
                date.write(bytes, rule, withClock: form != .date, to: &output)
            else { return false }
            // The session's time zone must not count.
            if form == .zoned, !date.traits.has(.zonedTimestamp) { output += "+00".utf8 }
        }
        return true
    }

    /// Moves the point of the number that was written last. DuckDB would refuse `12e-2` for a DECIMAL(5,4).
    private mutating func divideByHundred(from start: Int) {
        let first = output[start] == Byte.minus ? start + 1 : start
        let point = output[first...].firstIndex(of: Byte.point) ?? output.count
        if point < output.count { output.remove(at: point) }
        output.insert(contentsOf: repeatElement(Byte.zero, count: 3), at: first)
        output.insert(Byte.point, at: point + 1)
    }

    private mutating func writeText(_ bytes: [UInt8], _ range: Range<Int>) {
        output.append(Byte.quote)
        for index in range {
            let byte = bytes[index]
            if byte == UInt8(ascii: "\"") { output.append(byte) }
            if byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "\r") { hasLineBreaks = true }
            output.append(byte)
        }
        output.append(Byte.quote)
    }

    private mutating func flush() throws(LeibrixError) {
        try unsafe file.write(output.span.bytes, at: written)
        written += output.count
        output.removeAll(keepingCapacity: true)
    }

    /// Returns the query of the rows.
    mutating func finish() throws(LeibrixError) -> String {
        try flush()
        let types = zip(columns, forms).enumerated().map {
            ", c\($0): \(sqlString($1.1 == .json || $1.0.type.needsOwnCast ? "VARCHAR" : "\($1.0.type)"))"
        }
        let cells = zip(columns, forms).enumerated().map { index, column in
            let json = "CAST(c\(index) AS JSON)"
            if column.0.type.needsOwnCast { return "CAST(c\(index) AS \(column.0.type))" }
            guard column.1 == .json else { return "c\(index)" }
            return column.0.type == .json
                ? json : "from_json(c\(index), \(sqlString(JSON.string("\(column.0.type)").text())))"
        }
        let lineBytes = max(longestRow + 16, 1 << 20)
        return """
            SELECT \(cells.joined(separator: ", ")) FROM read_csv(\(sqlString(file.path)), columns = {r: 'VARCHAR'\(types.joined())},
              auto_detect = false, header = false, delim = ',', quote = '"', escape = '"', new_line = '\\n',
              allow_quoted_nulls = false, hive_partitioning = false, compression = 'none', parallel = \(!hasLineBreaks),
              max_line_size = \(lineBytes), buffer_size = \(max(lineBytes * 2, TextFileLimits.scanBufferBytes)))
            """
    }
}

extension DataType {
    /// DuckDB's CSV reader makes NULL of a value that it cannot convert to these, where CAST fails.
    var needsOwnCast: Bool { self == .timestampTZ || self == .timestampNanos }
}
