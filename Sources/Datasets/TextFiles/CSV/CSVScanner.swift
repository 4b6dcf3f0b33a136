internal import Base

struct CSVDialect: Sendable, Hashable {
    /// nil in a file of one column.
    var delimiter: UInt8?
    var quote: UInt8? = Byte.quote
    var hasBackslashEscapes = false
}

/// Splits text into records. Lines may end in LF, CRLF or CR, also mixed; a quoted cell may span lines.
struct CSVScanner: RecordScanner {
    private let input: TextInput?
    /// -1 where there is none, which no byte equals.
    private let delimiter: Int
    private let quote: Int
    private let escape: Int
    private var position = 0
    private var line = 1
    private var linesToSkip: Int
    private var isAtEnd: Bool
    private var lineEnds: (lf: Bool, crlf: Bool, cr: Bool) = (false, false, false)
    private var hasUnusualCells = false
    private(set) var endsWithLineEnd = true

    /// Without an input, all text is in the record's bytes already.
    init(_ input: TextInput?, _ dialect: CSVDialect, skipping lines: Int = 0) {
        self.input = input
        delimiter = dialect.delimiter.map { Int($0) } ?? -1
        quote = dialect.quote.map { Int($0) } ?? -1
        escape = dialect.hasBackslashEscapes ? Int(Byte.backslash) : -1
        linesToSkip = lines
        isAtEnd = input == nil
    }

    /// Whether the text so far is RFC 4180 with one record a line, which every reader splits alike.
    var isRegular: Bool { !hasUnusualCells && !lineEnds.cr && !(lineEnds.lf && lineEnds.crlf) }

    mutating func read(into record: inout Record) throws(LeibrixError) -> Bool {
        while position < record.bytes.count || !isAtEnd {
            let start = position
            guard let found = split(record.bytes, into: &record.cells) else {
                try refill(&record.bytes)
                continue
            }
            if position - start > TextFileLimits.csvRecordBytesMax, input != nil { throw tooLong }
            (record.line, record.lastLine, record.flaw) = (line, line + found.breaks, found.flaw)
            line += found.breaks + 1
            if linesToSkip > 0 {
                linesToSkip -= 1
                continue
            }
            for index in record.cells.indices where record.cells[index].hasEscapes {
                unescape(&record.cells[index], &record.bytes)
            }
            return true
        }
        return false
    }

    private var tooLong: LeibrixError {
        LeibrixError(
            .limitExceeded,
            "line \(line): the row is longer than \(TextFileLimits.csvRecordBytesMax >> 20) MB, the "
                + "limit of a CSV line",
            hint: "If a quote in it is not closed, correct it, or read quotes as text with quote = 'none'.")
    }

    private mutating func refill(_ bytes: inout [UInt8]) throws(LeibrixError) {
        guard bytes.count - position <= TextFileLimits.csvRecordBytesMax else { throw tooLong }
        bytes = Array(bytes[position...])
        position = 0
        do throws(LeibrixError) { isAtEnd = try input?.append(to: &bytes) != true } catch {
            throw error.at(line: line + bytes.lineFeeds(in: bytes.indices))
        }
    }

    /// nil where the record does not end in `bytes`.
    private mutating func split(_ bytes: [UInt8], into cells: inout [Cell]) -> (breaks: Int, flaw: String?)? {
        let (count, delimiter, quote) = (bytes.count, delimiter, linesToSkip > 0 ? -1 : quote)
        var (at, breaks, flaw): (Int, Int, String?) = (position, 0, nil)
        cells.removeAll(keepingCapacity: true)
        while true {
            var cell = Cell(start: at, end: at, column: cells.count)
            while at < count, bytes[at] == Byte.space, delimiter != Int(Byte.space) { at += 1 }
            let isQuoted = at < count && Int(bytes[at]) == quote
            if isQuoted {
                if at > cell.start { (hasUnusualCells, cell.isIndented) = (true, true) }
                cell.start = at + 1
                scanQuoted(bytes, &cell, &breaks)
                if cell.end == count { flaw = "a quote is not closed" }
                at = min(cell.end + 1, count)
            }
            let rest = at
            while at < count {
                let byte = bytes[at]
                if Int(byte) == delimiter || byte == 0x0A || byte == 0x0D { break }
                at += 1
            }
            if !isQuoted {
                cell.end = at
            } else if at > rest {
                hasUnusualCells = true
                if bytes[rest..<at].contains(where: { $0 > Byte.space }) {
                    flaw = "there is text after a closing quote"
                }
            }
            cells.append(cell)
            guard at < count, Int(bytes[at]) == delimiter else { break }
            at += 1
        }
        // A carriage return may be half of a line end.
        guard isAtEnd || at + 1 < count || at < count && bytes[at] == Byte.lineFeed else { return nil }
        if at == count {
            endsWithLineEnd = bytes[position...].allSatisfy { $0 <= Byte.space }
        } else if bytes[at] == Byte.lineFeed {
            lineEnds.lf = true
        } else if at + 1 < count, bytes[at + 1] == Byte.lineFeed {
            (lineEnds.crlf, at) = (true, at + 1)
        } else {
            lineEnds.cr = true
        }
        if breaks > 0 { hasUnusualCells = true }
        position = min(at + 1, count)
        return (breaks, flaw)
    }

    /// Ends the cell at its closing quote, or at the end of `bytes`.
    private func scanQuoted(_ bytes: [UInt8], _ cell: inout Cell, _ breaks: inout Int) {
        var at = cell.start
        while at < bytes.count {
            let byte = bytes[at]
            let next = at + 1 < bytes.count ? Int(bytes[at + 1]) : -2
            if Int(byte) == quote || Int(byte) == escape {
                if next == quote || Int(byte) == escape && next == escape {
                    (cell.hasEscapes, at) = (true, at + 1)
                } else if Int(byte) == quote {
                    break
                }
            } else if byte == 0x0A || byte == 0x0D && next != 0x0A {
                breaks += 1
            }
            at += 1
        }
        cell.end = at
    }

    private func unescape(_ cell: inout Cell, _ bytes: inout [UInt8]) {
        var (from, to) = (cell.start, cell.start)
        while from < cell.end {
            let (byte, next) = (Int(bytes[from]), from + 1 < cell.end ? Int(bytes[from + 1]) : -2)
            if (byte == quote || byte == escape) && next == quote || byte == escape && next == escape { from += 1 }
            bytes[to] = bytes[from]
            (from, to) = (from + 1, to + 1)
        }
        cell.end = to
    }
}
