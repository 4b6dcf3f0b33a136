internal import Base

/// Moves a window over a JSON file of any size, one step of limited size at a time.
struct JSONWindow {
    private let input: TextInput
    private var position = 0
    private var isAtEnd = false
    /// Of the next byte.
    private(set) var line = 1

    init(_ input: TextInput) { self.input = input }

    /// Runs `body` from the current place, and again with a larger window if it needs one.
    mutating func step<T>(_ bytes: inout [UInt8], _ body: (inout JSONCursor) throws -> T) throws(LeibrixError) -> T {
        while true {
            do {
                var cursor = JSONCursor(bytes: bytes, at: position, isAtEnd: isAtEnd)
                let result = try body(&cursor)
                guard cursor.at - position <= TextFileLimits.jsonRecordBytesMax else { break }
                line += bytes.lineFeeds(in: position..<cursor.at)
                position = cursor.at
                return result
            } catch JSONCursor.Stop.malformed(let cause, let at) {
                throw .malformed(
                    line: line + bytes.lineFeeds(in: position..<at),
                    "malformed JSON: \(cause)" + (at > position ? ", in the value that begins on line \(line)" : ""),
                    hint: "Correct the file.")
            } catch JSONCursor.Stop.tooDeep(let at) {
                throw LeibrixError(
                    .limitExceeded, "the JSON is nested deeper than \(TextFileLimits.depthMax) levels, the limit",
                    hint: "Flatten the value."
                ).at(line: line + bytes.lineFeeds(in: position..<at))
            } catch {
                guard bytes.count - position <= TextFileLimits.jsonRecordBytesMax else { break }
                guard !isAtEnd else {
                    throw .malformed(
                        line: line, "the file is cut: it ends inside a JSON value",
                        hint: "Copy it again. If it is still being written, it is loaded when it is complete.")
                }
            }
            try refill(&bytes)
        }
        throw LeibrixError(
            .limitExceeded,
            "a value is longer than \(TextFileLimits.jsonRecordBytesMax >> 20) MB, the limit of a JSON "
                + "record",
            hint: "If an array in it has the rows, name it: records = 'outer.inner'."
        ).at(line: line)
    }

    /// Passes white space. nil at the end of the file.
    mutating func peek(_ bytes: inout [UInt8]) throws(LeibrixError) -> Unicode.Scalar? {
        while true {
            while position < bytes.count, bytes[position] <= Byte.space, bytes[position] != 0 {
                if bytes[position] == Byte.lineFeed { line += 1 }
                position += 1
            }
            if position < bytes.count { return Unicode.Scalar(bytes[position]) }
            if isAtEnd { return nil }
            try refill(&bytes)
        }
    }

    private mutating func refill(_ bytes: inout [UInt8]) throws(LeibrixError) {
        bytes = Array(bytes[position...])
        position = 0
        do throws(LeibrixError) { isAtEnd = try !input.append(to: &bytes) } catch {
            throw error.at(line: line + bytes.lineFeeds(in: bytes.indices))
        }
    }

    mutating func expect(_ sign: Unicode.Scalar, _ bytes: inout [UInt8]) throws(LeibrixError) {
        try step(&bytes) { try $0.expect(sign) }
    }

    mutating func hasElement(isFirst: Bool, _ bytes: inout [UInt8]) throws(LeibrixError) -> Bool {
        try step(&bytes) { try $0.hasItem(isFirst: isFirst, closedBy: "]") }
    }

    /// Of an open object; nil when it is closed.
    mutating func nextKey(isFirst: Bool, _ bytes: inout [UInt8]) throws(LeibrixError) -> String? {
        try step(&bytes) { cursor in
            guard try cursor.hasItem(isFirst: isFirst, closedBy: "}") else { return nil }
            let key = try cursor.key()
            return cursor.text(key)
        }
    }

    /// An array may be of any length.
    mutating func skipValue(_ bytes: inout [UInt8]) throws(LeibrixError) {
        guard try peek(&bytes) == "[" else { return try step(&bytes) { _ = try $0.value() } }
        try expect("[", &bytes)
        try skipElements(isFirst: true, &bytes)
    }

    mutating func skipElements(isFirst: Bool, _ bytes: inout [UInt8]) throws(LeibrixError) {
        var isFirst = isFirst
        while try hasElement(isFirst: isFirst, &bytes) {
            try step(&bytes) { _ = try $0.value() }
            isFirst = false
        }
    }
}
