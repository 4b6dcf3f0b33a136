internal import Base

/// A stretch of a record's bytes, without quotes and escapes.
struct Cell {
    enum Kind: UInt8 {
        /// Of CSV: its spelling decides what it is.
        case text
        /// Of JSON, where a number in quotes is meant as text.
        case string
        /// Of JSON and workbooks: a point is a decimal point.
        case number
        case boolean
        /// An object or array, as JSON.
        case nested
        /// Of a workbook: elapsed time, as `36:00:00` or `-01:30:00`.
        case duration
        /// A number that had a percent sign, and means its hundredth.
        case percentage
    }

    var start: Int
    var end: Int
    var column: Int
    var kind = Kind.text
    var hasEscapes = false
    /// Spaces stood before its opening quote.
    var isIndented = false
}

/// One record at a time. `bytes` is the scanner's window on the file, so the same value is passed to each of its reads,
/// and cells are valid until the next.
struct Record {
    var bytes: [UInt8] = []
    var cells: [Cell] = []
    /// Counted from 1. In a workbook, the row.
    var line = 0
    var lastLine = 0
    /// What is wrong with its quotes. That matters only in a row of the table.
    var flaw: String?

    func text(_ cell: Cell) -> String { String(decoding: bytes[cell.start..<cell.end], as: UTF8.self) }

    func isBlank(_ cell: Cell) -> Bool {
        for index in cell.start..<cell.end where bytes[index] > Byte.space { return false }
        return true
    }

    var isBlank: Bool {
        for cell in cells where !isBlank(cell) { return false }
        return flaw == nil
    }

    mutating func append(_ text: String, kind: Cell.Kind = .text) {
        let start = bytes.count
        bytes.append(contentsOf: text.utf8)
        cells.append(Cell(start: start, end: bytes.count, column: cells.count, kind: kind))
    }

    /// Without the rest of the window.
    var detached: Record {
        var copy = Record(line: line, lastLine: lastLine, flaw: flaw)
        for cell in cells { copy.append(text(cell), kind: cell.kind) }
        return copy
    }
}

protocol RecordScanner {
    /// False at the end. Errors name their line.
    mutating func read(into record: inout Record) throws(LeibrixError) -> Bool
}

/// Debug builds do not inline across files, so the innermost loops of other files use literals.
enum Byte {
    @inline(__always) static var tab: UInt8 { 0x09 }
    @inline(__always) static var lineFeed: UInt8 { 0x0A }
    @inline(__always) static var carriageReturn: UInt8 { 0x0D }
    @inline(__always) static var space: UInt8 { 0x20 }
    @inline(__always) static var quote: UInt8 { 0x22 }
    @inline(__always) static var plus: UInt8 { 0x2B }
    @inline(__always) static var comma: UInt8 { 0x2C }
    @inline(__always) static var minus: UInt8 { 0x2D }
    @inline(__always) static var point: UInt8 { 0x2E }
    @inline(__always) static var slash: UInt8 { 0x2F }
    @inline(__always) static var zero: UInt8 { 0x30 }
    @inline(__always) static var colon: UInt8 { 0x3A }
    @inline(__always) static var backslash: UInt8 { 0x5C }
}

extension UInt8 {
    @inline(__always) var isDigit: Bool { self &- 0x30 < 10 }
    @inline(__always) var isLetter: Bool { (self | 0x20) &- 0x61 < 26 }
}

extension [UInt8] {
    /// Without white space at either end.
    @inline(__always) func trimmed(_ cell: Cell) -> Range<Int> {
        var (start, end) = (cell.start, cell.end)
        while start < end, self[start] <= Byte.space { start += 1 }
        while start < end, self[end - 1] <= Byte.space { end -= 1 }
        return start..<end
    }

    /// With `ignoringCase`, `word` is in lower case.
    func spells(_ word: [UInt8], in range: Range<Int>, ignoringCase: Bool = false) -> Bool {
        guard word.count == range.count else { return false }
        for offset in 0..<word.count {
            let byte = self[range.lowerBound + offset]
            guard word[offset] == (ignoringCase && byte.isLetter ? byte | 0x20 : byte) else { return false }
        }
        return true
    }

    func lineFeeds(in range: Range<Int>) -> Int {
        var count = 0
        for index in range where self[index] == Byte.lineFeed { count += 1 }
        return count
    }
}

extension String {
    var trimmed: String {
        lastIndex { !$0.isWhitespace }.map { String(self[...$0].drop(while: \.isWhitespace)) } ?? ""
    }
}
