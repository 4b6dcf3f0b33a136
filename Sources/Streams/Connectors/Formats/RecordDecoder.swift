// Bytes in any cut into rows. The caller keeps what was not consumed and brings it again with what follows it, so a record
// never lies across two calls.
public import Base
public import Columnar
internal import PostgresInput

public final class RecordDecoder {
    public let format: RecordFormat
    public let fields: [DataType.Field]
    /// Inside a record that was too long: what follows is passed over until it ends. Part of a position.
    public internal(set) var isSkipping = false
    /// CSV: which column each field of a line is; nil until the header was read.
    public internal(set) var header: [Int]?
    /// Names that are no column and were passed over: those of a header, or the first member of JSON records.
    public internal(set) var extra: [String] = []
    /// Members that are no column are passed over even where a column has none: they may be the misspelt names of columns.
    public let ignoresUnknown: Bool
    /// Columns that a CSV header does not name. They are NULL.
    public internal(set) var missing: [String] = []
    /// The last CSV line was decoded without its line end. Part of a position.
    var isUnterminated = false
    /// The input may go on after it was decoded with `isLast`.
    var tracksLineEnds = false
    /// Whether JSON records are the elements of an array; nil until the input has told.
    var isArray: Bool?
    /// Sees each JSON value of a column first, for a connector whose values have encodings of their own.
    package var intercept: ((_ column: Int, JSONToken) throws(RecordFault) -> JSONToken.Reading)?
    /// With this, an unknown member is refused only where it looks like a column that the record lacks.
    package var spelling: MemberSpelling?
    var scratch: [UInt8] = []
    let names: ColumnNames
    var csv = CSVReading(RecordFormat.CSVStyle())
    var splitter = DelimitedText(.none)

    /// `format` is JSON or CSV.
    public init(_ format: RecordFormat, _ fields: [DataType.Field], ignoresUnknown: Bool = false) throws(LeibrixError) {
        if case .table(let name) = format {
            throw LeibrixError(.streamConnector, "\(name) is read a file at a time", hint: "Records one by one are JSON or CSV.")
        }
        self.format = format
        self.fields = fields
        self.ignoresUnknown = ignoresUnknown
        names = ColumnNames(fields)
        if case .csv(let style) = format {
            csv = CSVReading(style)
            splitter = DelimitedText(.wholeFields, delimiter: style.delimiter, quote: style.quote, hasHeader: style.hasHeader)
            if !style.hasHeader { header = Array(fields.indices) }
        }
    }

    /// Decodes whole records of `bytes[start...]` until the builder is full or has `rowsMax` rows. Returns where the next one begins; with
    /// `isLast` nothing follows the bytes, and what is left is a record without an end of line.
    ///
    /// Records that do not read go to `bad` with the index where they begin. Throws for a header that does not fit.
    public func decode(
        _ bytes: [UInt8], from start: Int, isLast: Bool, rowsMax: Int = .max, into builder: BatchBuilder,
        bad: (Int, String, ArraySlice<UInt8>) -> Void
    ) throws(LeibrixError) -> Int {
        detectArray(bytes[start...])
        if isArray == true { return try decodeElements(bytes, start, isLast: isLast, rowsMax: rowsMax, builder, bad) }
        // A lone "[" is no record yet.
        if isArray == nil, !isLast, bytes.count - start <= ConnectorLimits.recordBytesMax { return start }
        var at = start
        if isSkipping { at = skip(bytes, from: at) }
        while at < bytes.count, !builder.isFull, builder.count < rowsMax, !isSkipping {
            guard let end = recordEnd(bytes, from: at, isLast: isLast) else {
                if bytes.count - at <= ConnectorLimits.recordBytesMax { break }
                tooLong(bytes, at, bad)
                isSkipping = true
                return skip(bytes, from: at)
            }
            if isUnterminated, !isBlank(bytes[DelimitedText.trimmed(at..<end, of: bytes)]) {
                bad(at, "this continues a line that was read without its line end: raise quiet_time", bytes[at..<end])
            } else if end - at > ConnectorLimits.recordBytesMax {
                tooLong(bytes, at, bad)
            } else {
                try decodeRecord(bytes, DelimitedText.trimmed(at..<end, of: bytes), at, builder, bad)
            }
            isUnterminated = tracksLineEnds && end == bytes.count && format != .json
            at = min(end + 1, bytes.count)
        }
        if isLast, at == bytes.count { try requireHeader() }
        return at
    }

    /// Learns from the beginning of a file what the rest of it is read by: its line ends and, in CSV, its names. `head` may end anywhere.
    func learn(_ head: [UInt8]) throws(LeibrixError) {
        detectArray(head[...])
        var at = 0
        while at < head.count, splitter.lineEnd == nil || isHeaderDue, let end = recordEnd(head, from: at, isLast: true) {
            let line = DelimitedText.trimmed(at..<end, of: head)
            if isHeaderDue, !isBlank(head[line]) { try findHeader(head, line) }
            csv.line += 1
            at = min(end + 1, head.count)
        }
    }

    /// False where the rest of the bytes plainly is only the beginning of a record.
    func mayBeRecord(_ bytes: [UInt8], from start: Int) -> Bool {
        if format == .json { return isArray == false && JSONLineReader.isValue(bytes, start..<bytes.count) }
        var (at, count) = (start, 0)
        while at <= bytes.count {
            guard splitter.field(bytes, &at, bytes.count, scratch: &scratch) != nil else { return false }
            count += 1
        }
        return count >= header?.count ?? .max
    }

    private var isHeaderDue: Bool {
        if case .csv = format { return header == nil }
        return false
    }

    /// Throws when lines were read, and none of them names the columns.
    func requireHeader() throws(LeibrixError) {
        if isHeaderDue, csv.linesAbove > 0 { throw noHeader() }
    }

    private func tooLong(_ bytes: [UInt8], _ at: Int, _ bad: (Int, String, ArraySlice<UInt8>) -> Void) {
        bad(at, "the record is longer than \(ConnectorLimits.recordBytesMax) bytes", bytes[at..<at + ConnectorLimits.recordBytesMax])
    }

    /// Passes over the rest of a record that was too long.
    private func skip(_ bytes: [UInt8], from start: Int) -> Int {
        guard let end = bytes[start...].firstIndex(of: splitter.lineEnd ?? 10) else { return bytes.count }
        isSkipping = false
        return end + 1
    }

    /// Lines that end in a text.
    package func lines(_ text: ArraySlice<UInt8>) -> Int { text.count { $0 == splitter.lineEnd ?? 10 } }

    private func recordEnd(_ bytes: [UInt8], from start: Int, isLast: Bool) -> Int? {
        var search = DelimitedText.Search(from: start)
        return splitter.end(ofLineIn: bytes, &search, isLast: isLast) ?? (isLast ? bytes.count : nil)
    }

    func decodeRecord(
        _ bytes: [UInt8], _ range: Range<Int>, _ start: Int, _ builder: BatchBuilder, _ bad: (Int, String, ArraySlice<UInt8>) -> Void
    ) throws(LeibrixError) {
        if isHeaderDue { csv.line += 1 }
        if isBlank(bytes[range]) { return }
        if isHeaderDue { return try findHeader(bytes, range) }
        builder.beginRow()
        do throws(RecordFault) {
            guard isText(bytes[range]) else {
                throw RecordFault("the text is not UTF-8: name the encoding it was saved in, 'windows-1252' for instance")
            }
            switch format {
            case .csv: try readCSV(bytes, range, builder)
            default: try readJSON(bytes, range, builder)
            }
            builder.endRow()
        } catch {
            bad(start, error.reason, bytes[range])
        }
    }
}

extension RecordDecoder {
    private func isBlank(_ record: ArraySlice<UInt8>) -> Bool {
        splitter.isBlank(record, orEmptyCells: fields.count > 1 && csv.style.null.isEmpty && format != .json)
    }

    func isText(_ record: ArraySlice<UInt8>) -> Bool {
        var all: UInt8 = 0
        for byte in record { all |= byte }
        return all < 0x80 || String(validating: record, as: UTF8.self) != nil
    }
}

/// Why a record gives no row.
package struct RecordFault: Error {
    package var reason: String
    package init(_ reason: String) { self.reason = reason }

    package static func misfit(_ misfit: Misfit, _ field: DataType.Field, _ text: ArraySlice<UInt8>) -> RecordFault {
        let shown = String(decoding: text.prefix(80), as: UTF8.self)
        return switch misfit {
        case .type: RecordFault("column \"\(field.name)\" is \(field.type), which \"\(shown)\" is not")
        case .range: RecordFault("column \"\(field.name)\" is \(field.type), and \"\(shown)\" is out of its range")
        }
    }
}

/// Finds columns by the bytes of their names: as they are spelled, or without regard to case.
struct ColumnNames {
    private let exact: [[UInt8]]
    private let folded: [[UInt8]: Int]

    init(_ fields: [DataType.Field]) {
        exact = fields.map { Array($0.name.utf8) }
        var folded: [[UInt8]: Int] = [:]
        for (index, field) in fields.enumerated() { folded[Array(field.name.lowercased().utf8)] = index }
        self.folded = folded
    }

    /// `expected` is tried first: records mostly have their members in one order.
    func find(_ bytes: borrowing [UInt8], _ range: Range<Int>, expected: Int) -> Int? {
        if expected < exact.count, equal(exact[expected], bytes, range) { return expected }
        for index in exact.indices where equal(exact[index], bytes, range) { return index }
        return folded[Array(String(decoding: bytes[range], as: UTF8.self).lowercased().utf8)]
    }

    private func equal(_ name: [UInt8], _ bytes: borrowing [UInt8], _ range: Range<Int>) -> Bool {
        guard name.count == range.count else { return false }
        for index in name.indices where name[index] != bytes[range.lowerBound + index] { return false }
        return true
    }
}
