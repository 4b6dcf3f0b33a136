// COPY FROM STDIN: the client's bytes, cut anywhere, into rows of values. PostgreSQL's text and csv formats are read a line at
// a time, binary a tuple at a time; what is not whole waits for the next piece. Bounds: a line, and so what waits, is at most
// `DoorLimits.copyLineBytesMax`.
//
// Errors name the line, and the column where it is known, as PostgreSQL's context does.
internal import Base
internal import Columnar
internal import Doorway
internal import PostgresInput
internal import Reactor
internal import ValueFormats

struct CopyReader {
    let format: CopyFormat
    let columns: [ResultColumn]
    let context: FormatContext
    private let null: [UInt8]
    /// Bytes of a line that is not whole yet.
    private var rest: [UInt8] = []
    /// How the text is written; nil until enough of it came. What is not UTF-8 waits in `raw`.
    private var encoding: TextEncoding?
    private var raw: [UInt8] = []
    private var splitter: DelimitedText
    private var search = DelimitedText.Search(from: 0)
    private var header: CopyHeader
    /// Lines that are a title if the names follow, otherwise rows.
    private var held: [(line: Int, bytes: [UInt8])] = []
    private var numbers = NumberSpelling(mark: nil)
    /// The first line of delimiters alone that became a row.
    private var emptyRowLine: Int?
    private(set) var line = 0
    private var isSignaturePending = true
    /// After `\.` or the binary trailer.
    private var isOver = false
    /// Rows on their way: as columns where the types allow it, else one by one.
    private var plain: CopyColumns?
    private let isPlainFormat: Bool
    private var loose: [[Value]] = []
    private var ready: [CopyRows] = []

    init(_ format: CopyFormat, columns: [ResultColumn], context: FormatContext) {
        self.format = format
        self.columns = columns
        self.context = context
        null = Array(format.null.utf8)
        splitter = DelimitedText(
            format.kind == .csv ? .anywhere : .backslash, delimiter: format.delimiter, quote: format.quote, escape: format.escape, hasHeader: format.header)
        header = CopyHeader(format, columns: columns.map(\.name))
        plain = CopyColumns(columns.map(\.type))
        isPlainFormat = format.kind == .text || (format.kind == .csv && format.forceNull.isEmpty && format.forceNotNull.isEmpty)
    }

    /// Bytes that are not read yet.
    var waiting: Int { rest.count + raw.count }

    /// What was read as PostgreSQL reads it, and may not be what the file's author meant.
    var warnings: [LeibrixError] {
        let emptyRow = emptyRowLine.map {
            LeibrixError(
                .invalidValue, "line \($0) has only empty cells: such lines were copied as rows of NULLs",
                hint: "If a spreadsheet left them, delete those rows.", sqlState: "01000")
        }
        return [header.warning, emptyRow].compactMap { $0 }
    }

    /// Takes the data messages that the buffer begins with, as far as they are whole: clients send one a row.
    mutating func gather(_ input: ByteBuffer) {
        while input.count >= 5, input[0] == UInt8(ascii: "d") {
            let length = Int(input.integer(at: 1, as: UInt32.self))
            // What is wrong with a message is the decoder's to say.
            guard length >= 4, length <= DoorLimits.messageBytesMax, input.count > length else { return }
            if !isOver {
                input.withBytes { bytes in
                    unsafe bytes.extracting(5..<length + 1).withUnsafeBytes { piece in
                        if encoding?.isUTF8 ?? true { unsafe rest.append(contentsOf: piece) } else { unsafe raw.append(contentsOf: piece) }
                    }
                }
            }
            input.consume(length + 1)
        }
    }

    mutating func gather(_ bytes: [UInt8]) {
        guard !isOver else { return }
        if encoding?.isUTF8 ?? true { rest += bytes } else { raw += bytes }
    }

    /// Makes UTF-8 of what came. False while there is too little to tell what it is.
    private mutating func decode(isLast: Bool) throws(LeibrixError) -> Bool {
        if encoding == nil {
            guard rest.count >= TextEncoding.headBytes || isLast else { return false }
            let found = try TextEncoding.of(rest, named: format.encoding)
            rest.removeFirst(min(found.mark, rest.count))
            encoding = found
            if !found.isUTF8 { swap(&raw, &rest) }
        }
        guard !raw.isEmpty, let encoding else { return true }
        do throws(LeibrixError) { raw.removeFirst(try encoding.decode(raw[...], into: &rest)) } catch {
            line += rest.count { $0 == 0x0A }
            throw located(error)
        }
        return true
    }

    /// Reads the lines or tuples that are whole.
    mutating func read(isLast: Bool = false) throws(LeibrixError) {
        guard !isOver else { return }
        if format.kind != .binary, try !decode(isLast: isLast) { return }
        var start = 0
        if format.kind == .binary {
            while let (values, end) = try tuple(from: start) {
                if let values { keep(values) }
                start = end
                if isOver { break }
            }
        } else {
            while !isOver, let end = splitter.end(ofLineIn: rest, &search, isLast: isLast) {
                try read(start..<end)
                start = end + 1
                search = DelimitedText.Search(from: start)
            }
        }
        rest.removeFirst(start)
        search.at = max(search.at - start, 0)
        guard rest.count <= DoorLimits.copyLineBytesMax else {
            throw located(LeibrixError(.limitExceeded, "a line of COPY data is longer than \(DoorLimits.copyLineBytesMax) bytes", hint: "Check delimiters and quotes."))
        }
    }

    /// The data is complete: the last line may have no end.
    mutating func finish() throws(LeibrixError) {
        try read(isLast: true)
        guard !isOver else { return }
        if format.kind == .binary {
            if isSignaturePending { throw LeibrixError(.invalidValue, "COPY file signature not recognized", hint: "Send PGCOPY data.", sqlState: "22P04") }
            guard rest.isEmpty else { throw located(LeibrixError(.invalidValue, "unexpected EOF in COPY data", hint: "Send whole rows.", sqlState: "22P04")) }
            return
        }
        if search.isInQuotes {
            line += 1
            throw located(LeibrixError(.invalidValue, "unterminated CSV quoted field", hint: "Close the quote.", sqlState: "22P04"))
        }
        if !rest.isEmpty { try read(0..<rest.count) }
        rest = []
        try releaseHeld()
    }

    /// The rows that were read and make a piece of useful size, or all.
    mutating func take(all: Bool) -> [CopyRows] {
        if all || plain?.isFull == true || loose.count >= DoorLimits.copyRowsAtOnce { flush() }
        defer { ready = [] }
        return ready
    }

    // MARK: Rows

    private mutating func flush() {
        if let batch = plain?.take() { ready.append(.batch(batch)) }
        if !loose.isEmpty { ready.append(.values(loose)) }
        loose = []
    }

    /// A row that was decoded, behind those before it.
    private mutating func keep(_ values: [Value]) {
        if let columns = plain {
            if columns.isFull { flush() }
            if columns.append(values: values) { return }
            // It is not as its column stores it, and those that follow will be like it.
            flush()
            plain = nil
        }
        loose.append(values)
    }

    /// Whether the line went into the columns as it is.
    private mutating func isPlain(_ line: Range<Int>) -> Bool {
        guard let plain, isPlainFormat, header.isPlain, !splitter.skipsBlanks else { return false }
        if plain.isFull { flush() }
        let special = format.kind == .csv ? format.quote : 0x5C
        return unsafe rest.withUnsafeBytes { bytes in
            unsafe plain.append(
                line: UnsafeRawBufferPointer(rebasing: bytes[line]), delimiter: format.delimiter, special: special, null: null)
        }
    }

    // MARK: Lines

    private mutating func read(_ whole: Range<Int>) throws(LeibrixError) {
        line += 1
        let range = DelimitedText.trimmed(whole, of: rest)
        // A line of empty cells is shorter than any other, and must be noticed.
        if range.count >= columns.count, isPlain(range) { return }
        if rest[range].elementsEqual(#"\."#.utf8) {
            isOver = true
            return try releaseHeld()
        }
        let kind: CopyHeader.Line
        do throws(LeibrixError) { kind = try header.classify(rest, range, &splitter) } catch { throw located(error) }
        switch kind {
        case .names: held = []
        case .titleOrRow: held.append((line, Array(rest[range])))
        case .row:
            try releaseHeld()
            try read(row: range, of: rest)
        }
    }

    private mutating func releaseHeld() throws(LeibrixError) {
        let (lines, last) = (held, line)
        held = []
        for (number, bytes) in lines {
            line = number
            try read(row: bytes.indices, of: bytes)
        }
        line = last
    }

    private mutating func read(row range: Range<Int>, of bytes: [UInt8]) throws(LeibrixError) {
        if format.kind == .csv, columns.count > 1, splitter.isBlank(bytes[range], orEmptyCells: true) {
            // Spreadsheets and editors leave such lines, but one of delimiters alone is also how COPY TO writes a row of NULLs.
            if splitter.isBlank(bytes[range], orEmptyCells: header.isSpreadsheet) { return }
            if format.header, null.isEmpty, emptyRowLine == nil { emptyRowLine = line }
        }
        let fields = header.arranged(fields(bytes, range))
        if fields.count != columns.count {
            let isMissing = fields.count < columns.count
            throw located(
                LeibrixError(
                    .invalidValue, isMissing ? "missing data for column \"\(columns[fields.count].name)\"" : "extra data after last expected column",
                    hint: separatorHint(bytes[range]) ?? "Give every line \(columns.count) fields.", sqlState: "22P04"))
        }
        var values: [Value] = []
        values.reserveCapacity(fields.count)
        for (index, field) in fields.enumerated() { values.append(try value(plainNumber(field, index), index)) }
        keep(values)
    }

    private mutating func plainNumber(_ field: [UInt8]?, _ place: Int) throws(LeibrixError) -> [UInt8]? {
        guard header.isSpreadsheet, let field else { return field }
        switch columns[place].type.base {
        case .smallInt, .integer, .bigInt, .real, .double, .decimal: break
        case .varchar where columns[place].type == .numeric: break
        default: return field
        }
        do throws(NumberSpelling.Doubt) { return try numbers.plain(field[...]) ?? field } catch {
            throw located(LeibrixError(.invalidValue, error.reason, hint: "Save the file with decimal points, and nothing between thousands."))
        }
    }

    private func separatorHint(_ line: ArraySlice<UInt8>) -> String? {
        guard format.kind == .csv, !line.contains(splitter.delimiter) else { return nil }
        let names: [(UInt8, String)] = [(0x3B, "';'"), (0x09, "E'\\t'"), (0x2C, "','"), (0x7C, "'|'")]
        return names.first { line.contains($0.0) }.map { "The file's fields are separated otherwise: say DELIMITER \($0.1)." }
    }

    // MARK: Fields

    /// nil is NULL.
    private func fields(_ bytes: [UInt8], _ line: Range<Int>) -> [[UInt8]?] {
        var (fields, scratch, at) = ([[UInt8]?](), [UInt8](), line.lowerBound)
        fields.reserveCapacity(columns.count)
        while at <= line.upperBound, let field = splitter.field(bytes, &at, line.upperBound, scratch: &scratch) {
            let text = field.range.map { bytes[$0] } ?? scratch[...]
            let place = header.place(ofField: fields.count) ?? -1
            let isNull = text.elementsEqual(null) && (field.isQuoted ? format.forceNull.contains(place) : !format.forceNotNull.contains(place))
            fields.append(isNull ? nil : format.kind == .text && text.contains(0x5C) ? unescaped(text) : Array(text))
        }
        return fields
    }

    /// \b \f \n \r \t \v, \ooo, \xhh, and any other byte itself.
    private func unescaped(_ raw: ArraySlice<UInt8>) -> [UInt8] {
        var result: [UInt8] = []
        result.reserveCapacity(raw.count)
        var index = raw.startIndex
        func digits(_ radix: Int, _ most: Int) -> UInt8? {
            var value = 0
            var count = 0
            while count < most, index < raw.endIndex, let digit = Character(Unicode.Scalar(raw[index])).hexDigitValue, digit < radix {
                value = value * radix + digit
                index += 1
                count += 1
            }
            return count > 0 ? UInt8(truncatingIfNeeded: value) : nil
        }
        while index < raw.endIndex {
            let byte = raw[index]
            index += 1
            guard byte == 0x5C, index < raw.endIndex else {
                result.append(byte)
                continue
            }
            let escape = raw[index]
            switch escape {
            case 0x30...0x37: result.append(digits(8, 3) ?? escape)
            case 0x78:
                index += 1
                result.append(digits(16, 2) ?? escape)
            default:
                let known: [UInt8: UInt8] = [0x62: 8, 0x66: 12, 0x6E: 10, 0x72: 13, 0x74: 9, 0x76: 11]
                result.append(known[escape] ?? escape)
                index += 1
            }
        }
        return result
    }

    private func value(_ field: [UInt8]?, _ place: Int) throws(LeibrixError) -> Value {
        guard let field else { return .null }
        let type = columns[place].type
        do throws(LeibrixError) {
            return try ParameterDecoder(context: context).value(field, .text, type)
        } catch {
            var error = error
            if error.sqlState == "22021" { error.hint = "Say which encoding the file was saved in: ENCODING 'WIN1252', for instance." }
            throw located(error, column: columns[place].name, text: String(decoding: field.prefix(100), as: UTF8.self))
        }
    }

    func located(_ error: LeibrixError, column: String? = nil, text: String? = nil) -> LeibrixError {
        error.within("COPY \(format.relation), line \(line)" + (column.map { ", column \($0): \"\(text ?? "")\"" } ?? ""))
    }

    // MARK: Binary

    /// The next tuple and where it ends; nil while it is not whole. The signature and the trailer have no values.
    private mutating func tuple(from start: Int) throws(LeibrixError) -> (values: [Value]?, end: Int)? {
        if isSignaturePending { return try signature(from: start) }
        guard let count: Int16 = integer(at: start) else { return nil }
        line += 1
        if count == -1 {
            isOver = true
            return (nil, start + 2)
        }
        guard Int(count) == columns.count else {
            throw located(LeibrixError(.invalidValue, "row field count is \(count), expected \(columns.count)", hint: "Send one field a column.", sqlState: "22P04"))
        }
        var index = start + 2
        var fields: [Range<Int>?] = []
        for _ in columns {
            guard let length: Int32 = integer(at: index) else {
                line -= 1
                return nil
            }
            index += 4
            guard length >= 0 else {
                fields.append(nil)
                continue
            }
            guard index + Int(length) <= rest.count else {
                line -= 1
                return nil
            }
            fields.append(index..<index + Int(length))
            index += Int(length)
        }
        var values: [Value] = []
        for (place, field) in fields.enumerated() {
            guard let field else {
                values.append(.null)
                continue
            }
            do throws(LeibrixError) {
                values.append(try ParameterDecoder(context: context).value(Array(rest[field]), .binary, columns[place].type))
            } catch {
                throw located(error, column: columns[place].name)
            }
        }
        return (values, index)
    }

    private mutating func signature(from start: Int) throws(LeibrixError) -> (values: [Value]?, end: Int)? {
        let expected = [UInt8](ascii: "PGCOPY\n") + [0xFF] + [UInt8](ascii: "\r\n") + [0]
        guard rest.count - start >= 19 else { return nil }
        guard rest[start..<start + 11].elementsEqual(expected), let flags: Int32 = integer(at: start + 11), flags & 0x7FFF_0000 == 0 || flags == 0,
            let extra: Int32 = integer(at: start + 15), extra >= 0
        else { throw LeibrixError(.invalidValue, "COPY file signature not recognized", hint: "Send PGCOPY data.", sqlState: "22P04") }
        guard rest.count - start >= 19 + Int(extra) else { return nil }
        isSignaturePending = false
        return (nil, start + 19 + Int(extra))
    }

    private func integer<T: FixedWidthInteger>(at index: Int) -> T? {
        let size = MemoryLayout<T>.size
        guard index + size <= rest.count else { return nil }
        return rest[index..<index + size].reduce(T(0)) { $0 << 8 | T(truncatingIfNeeded: $1) }
    }
}
