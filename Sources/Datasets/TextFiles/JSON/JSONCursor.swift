/// Walks over JSON in a window of a file, and checks it. Like DuckDB it accepts NaN, Infinity and a trailing comma.
struct JSONCursor {
    enum Stop: Error {
        /// The window ends inside the value.
        case incomplete
        case malformed(String, at: Int)
        case tooDeep(at: Int)
    }

    let bytes: [UInt8]
    var at: Int
    /// Nothing follows the window.
    let isAtEnd: Bool

    /// The next byte that is not white space.
    @inline(__always) mutating func peek() throws(Stop) -> UInt8 {
        while at < bytes.count {
            if bytes[at] > 0x20 || bytes[at] == 0 { return bytes[at] }
            at += 1
        }
        throw .incomplete
    }

    @inline(__always) mutating func take(_ sign: Unicode.Scalar) throws(Stop) -> Bool {
        guard try peek() == UInt8(ascii: sign) else { return false }
        at += 1
        return true
    }

    mutating func expect(_ sign: Unicode.Scalar) throws(Stop) {
        guard try take(sign) else { throw .malformed("'\(sign)' is expected", at: at) }
    }

    /// Whether the object or array has another item; otherwise it is closed. Passes the comma before the item.
    @inline(__always) mutating func hasItem(isFirst: Bool, closedBy sign: Unicode.Scalar) throws(Stop) -> Bool {
        if try take(sign) { return false }
        if isFirst { return true }
        guard try take(",") else { throw .malformed("',' or '\(sign)' is expected", at: at) }
        return try !take(sign)
    }

    /// A member's name and its colon.
    mutating func key() throws(Stop) -> Cell {
        guard try peek() == 0x22 else { throw .malformed("a key in double quotes is expected", at: at) }
        let cell = try string()
        try expect(":")
        return cell
    }

    /// nil for null.
    mutating func value(depth: Int = 0) throws(Stop) -> Cell? {
        let first = try peek()
        let start = at
        if first == 0x22 { return try string() }
        guard first == UInt8(ascii: "{") || first == UInt8(ascii: "[") else { return try scalar() }
        guard depth < TextFileLimits.depthMax else { throw .tooDeep(at: at) }
        let isObject = first == UInt8(ascii: "{")
        var isFirst = true
        at += 1
        while try hasItem(isFirst: isFirst, closedBy: isObject ? "}" : "]") {
            if isObject { _ = try key() }
            _ = try value(depth: depth + 1)
            isFirst = false
        }
        return Cell(start: start, end: at, column: 0, kind: .nested)
    }

    private mutating func string() throws(Stop) -> Cell {
        var cell = Cell(start: at + 1, end: 0, column: 0, kind: .string)
        var index = at + 1
        while index < bytes.count, bytes[index] != 0x22 {
            if bytes[index] < 0x20 { throw .malformed("a string is not closed, or has a control character", at: index) }
            if bytes[index] == 0x5C {
                guard index + 1 < bytes.count else { throw .incomplete }
                let isUnit = bytes[index + 1] == UInt8(ascii: "u")
                guard !isUnit || index + 5 < bytes.count else { throw .incomplete }
                guard isUnit ? Self.unit(bytes, index + 2) != nil : Self.escaped(bytes[index + 1]) != nil else {
                    throw .malformed("a backslash begins no escape", at: index)
                }
                (cell.hasEscapes, index) = (true, index + 1)
            }
            index += 1
        }
        guard index < bytes.count else { throw .incomplete }
        (cell.end, at) = (index, index + 1)
        return cell
    }

    private static let null = Array("null".utf8)
    private static let truths = ["true", "false"].map { Array($0.utf8) }

    private mutating func scalar() throws(Stop) -> Cell? {
        let start = at
        while at < bytes.count, bytes[at].isDigit || bytes[at].isLetter || bytes[at] &- 0x2D < 2 || bytes[at] == 0x2B {
            at += 1
        }
        guard at < bytes.count || isAtEnd else { throw .incomplete }
        let cell = { [at] (kind: Cell.Kind) in Cell(start: start, end: at, column: 0, kind: kind) }
        if isNumber(start..<at) { return cell(.number) }
        if bytes.spells(Self.null, in: start..<at) { return nil }
        for word in Self.truths where bytes.spells(word, in: start..<at) { return cell(.boolean) }
        if ValueContext.word(bytes, start..<at) == .notFinite { return cell(.number) }
        throw at == bytes.count ? .incomplete : .malformed("a value is expected", at: start)
    }

    private func isNumber(_ range: Range<Int>) -> Bool {
        var index = range.lowerBound
        func skip(_ byte: UInt8, or other: UInt8) -> Bool {
            guard index < range.upperBound, bytes[index] == byte || bytes[index] == other else { return false }
            index += 1
            return true
        }
        func digits() -> Bool {
            let start = index
            while index < range.upperBound, bytes[index].isDigit { index += 1 }
            return index > start
        }
        _ = skip(0x2D, or: 0x2D)
        guard skip(0x30, or: 0x30) || digits(), !skip(0x2E, or: 0x2E) || digits() else { return false }
        if skip(UInt8(ascii: "e"), or: UInt8(ascii: "E")) {
            _ = skip(0x2B, or: 0x2D)
            guard digits() else { return false }
        }
        return index == range.upperBound
    }

    private static func escaped(_ byte: UInt8) -> UInt8? {
        switch Unicode.Scalar(byte) {
        case "\"", "\\", "/": byte
        case "n": 0x0A
        case "r": 0x0D
        case "t": 0x09
        case "b": 0x08
        case "f": 0x0C
        default: nil
        }
    }

    private static func unit(_ bytes: [UInt8], _ at: Int) -> UInt32? {
        guard bytes[at] != 0x2B, bytes[at] != 0x2D else { return nil }
        return UInt32(String(decoding: bytes[at..<at + 4], as: UTF8.self), radix: 16)
    }

    /// Rewrites a string that was checked, in its place.
    static func unescape(_ cell: inout Cell, _ bytes: inout [UInt8]) {
        var (from, to) = (cell.start, cell.start)
        while from < cell.end {
            guard bytes[from] == 0x5C, bytes[from + 1] == UInt8(ascii: "u") else {
                let isEscape = bytes[from] == 0x5C
                bytes[to] = isEscape ? escaped(bytes[from + 1]) ?? 0 : bytes[from]
                (from, to) = (from + (isEscape ? 2 : 1), to + 1)
                continue
            }
            var code = unit(bytes, from + 2) ?? 0
            from += 6
            if code & 0xFC00 == 0xD800, from + 6 <= cell.end, bytes[from] == 0x5C, bytes[from + 1] == UInt8(ascii: "u"),
                let low = unit(bytes, from + 2), low & 0xFC00 == 0xDC00
            {
                (code, from) = (0x10000 + (code & 0x3FF) << 10 + (low & 0x3FF), from + 6)
            }
            UTF8.encode(Unicode.Scalar(code) ?? "\u{FFFD}") { (bytes[to], to) = ($0, to + 1) }
        }
        (cell.end, cell.hasEscapes) = (to, false)
    }

    func text(_ cell: Cell) -> String {
        guard cell.hasEscapes else { return String(decoding: bytes[cell.start..<cell.end], as: UTF8.self) }
        var copy = Array(bytes[cell.start..<cell.end])
        var moved = Cell(start: 0, end: copy.count, column: 0)
        Self.unescape(&moved, &copy)
        return String(decoding: copy[..<moved.end], as: UTF8.self)
    }
}
