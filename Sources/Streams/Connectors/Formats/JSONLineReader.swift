internal import Base

/// Walks over one record's bytes.
struct JSONLineReader {
    typealias Kind = JSONToken.Kind

    private let bytes: [UInt8]
    private let start: Int
    private let end: Int
    private(set) var at: Int
    /// Whether numbers and strings are as RFC 8259 has them. Members are read more leniently: +1 is a number to a column of numbers.
    private var isStrict = false

    init(_ bytes: [UInt8], _ range: Range<Int>) {
        self.bytes = bytes
        start = range.lowerBound
        at = start
        end = range.upperBound
    }

    /// Whether the bytes are one JSON value, and nothing else.
    static func isValue(_ bytes: [UInt8], _ range: Range<Int>) -> Bool {
        var reader = JSONLineReader(bytes, range)
        reader.isStrict = true
        return (try? reader.value(depth: 0)) != nil && (try? reader.finish()) != nil
    }

    private mutating func skipSpace() {
        while at < end, bytes[at] == 32 || bytes[at] == 9 || bytes[at] == 13 || bytes[at] == 10 { at += 1 }
    }

    mutating func takes(_ byte: UInt8) -> Bool {
        skipSpace()
        guard at < end, bytes[at] == byte else { return false }
        at += 1
        return true
    }

    mutating func expect(_ byte: UInt8, _ what: String) throws(RecordFault) {
        guard takes(byte) else {
            throw RecordFault(at < end ? "\(what) is due at byte \(at - start) of the record" : "the record ends where \(what) is due")
        }
    }

    mutating func finish() throws(RecordFault) {
        skipSpace()
        guard at == end else { throw RecordFault("text after the object") }
    }

    /// The inside of a string, and whether it has escapes.
    mutating func string() throws(RecordFault) -> (Range<Int>, Bool) {
        try expect(UInt8(ascii: "\""), "a string")
        let start = at
        var hasEscapes = false
        while at < end {
            let byte = bytes[at]
            if byte == UInt8(ascii: "\"") {
                at += 1
                return (start..<at - 1, hasEscapes)
            }
            if byte == UInt8(ascii: "\\") {
                hasEscapes = true
                at += 1
                guard !isStrict || isEscape else { throw RecordFault("an unknown escape") }
            }
            guard !isStrict || byte >= 32 else { throw RecordFault("a control character in a string") }
            at += 1
        }
        throw RecordFault("a string has no end")
    }

    /// Of what follows a backslash.
    private var isEscape: Bool {
        guard at < end else { return false }
        guard bytes[at] == UInt8(ascii: "u") else { return "\"\\/bfnrt".utf8.contains(bytes[at]) }
        return at + 4 < end && bytes[at + 1...at + 4].allSatisfy { $0 &- 48 < 10 || ($0 | 32) &- 97 < 6 }
    }

    /// The next value; the range of a string is its inside.
    mutating func value(depth: Int) throws(RecordFault) -> (Kind, Range<Int>, Bool) {
        skipSpace()
        guard at < end else { throw RecordFault("the record ends where a value is due") }
        let start = at
        switch bytes[at] {
        case UInt8(ascii: "\""):
            let (range, hasEscapes) = try string()
            return (.string, range, hasEscapes)
        case UInt8(ascii: "{"), UInt8(ascii: "["):
            try nested(depth: depth)
            return (.nested, start..<at, false)
        case UInt8(ascii: "t"): return (.word, try word("true"), false)
        case UInt8(ascii: "f"): return (.word, try word("false"), false)
        case UInt8(ascii: "n"): return (.null, try word("null"), false)
        default:
            while at < end, Self.isNumber(bytes[at]) { at += 1 }
            guard at > start, !isStrict || Self.isWellFormed(number: bytes[start..<at]) else { throw RecordFault("a value is due") }
            return (.number, start..<at, false)
        }
    }

    private static func isNumber(_ byte: UInt8) -> Bool {
        byte &- 48 < 10 || byte == 45 || byte == 46 || byte == 43 || byte | 32 == 101
    }

    private static func isWellFormed(number: ArraySlice<UInt8>) -> Bool {
        var rest = number
        func takes(_ characters: String) -> Bool { rest.first.map(characters.utf8.contains) == true && rest.popFirst() != nil }
        func takesDigits() -> Bool {
            let count = rest.count
            rest = rest.drop { $0 &- 48 < 10 }
            return rest.count < count
        }
        _ = takes("-")
        guard takes("0") || takesDigits(), !takes(".") || takesDigits() else { return false }
        if takes("eE") {
            _ = takes("+-")
            guard takesDigits() else { return false }
        }
        return rest.isEmpty
    }

    private mutating func word(_ text: StaticString) throws(RecordFault) -> Range<Int> {
        let start = at
        let count = text.utf8CodeUnitCount
        guard at + count <= end, bytes[at..<at + count].elementsEqual("\(text)".utf8) else { throw RecordFault("an unknown word") }
        at += count
        return start..<at
    }

    private mutating func nested(depth: Int) throws(RecordFault) {
        guard depth < JSON.depthMax else { throw RecordFault("nested deeper than \(JSON.depthMax)") }
        let isObject = bytes[at] == UInt8(ascii: "{")
        let close: UInt8 = isObject ? UInt8(ascii: "}") : UInt8(ascii: "]")
        at += 1
        if takes(close) { return }
        repeat {
            if isObject {
                _ = try string()
                try expect(UInt8(ascii: ":"), "':'")
            }
            _ = try value(depth: depth + 1)
        } while takes(UInt8(ascii: ","))
        try expect(close, isObject ? "'}'" : "']'")
    }

    /// The text of a string's inside.
    func unescape(_ range: Range<Int>, into out: inout [UInt8]) throws(RecordFault) {
        let text = [34] + Array(bytes[range]) + [34]
        guard let value = try? JSON.parse(utf8: text), case .string(let string) = value else { throw RecordFault("an unknown escape") }
        out.removeAll(keepingCapacity: true)
        out.append(contentsOf: string.utf8)
    }
}
