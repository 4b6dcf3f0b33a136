// Lines and fields of a text, for COPY, POST /sources and FROM FILES alike. The first line tells what ends lines; the line of names tells what
// separates fields and whether a blank stands behind it.

package struct DelimitedText {
    /// What keeps a delimiter or a line's end from being one.
    package enum Quoting {
        /// Nothing: JSON lines.
        case none
        /// PostgreSQL's text format. Fields keep their backslashes.
        case backslash
        /// RFC 4180: a quote within a field, as in 5", is text.
        case wholeFields
        /// PostgreSQL's csv format: a quote opens wherever it stands.
        case anywhere
    }

    /// How far the end of a line was looked for, so that a long line is read once however it is cut.
    package struct Search {
        package var at: Int
        package fileprivate(set) var isInQuotes = false
        fileprivate var isAtFieldStart = true

        package init(from start: Int) { at = start }
    }

    package struct Field {
        /// Where its text stands; nil when it had to be put together in the scratch buffer.
        package let range: Range<Int>?
        package let isQuoted: Bool
    }

    private static let feed: UInt8 = 0x0A
    private static let carriageReturn: UInt8 = 0x0D
    private static let blank: UInt8 = 0x20
    private static let backslash: UInt8 = 0x5C

    private let quoting: Quoting
    private let quote: UInt8
    private let escape: UInt8
    package private(set) var delimiter: UInt8
    package private(set) var skipsBlanks = false
    /// The line of names may show another delimiter than the comma.
    private var isDelimiterOpen: Bool
    /// nil until the first line has ended.
    package private(set) var lineEnd: UInt8?

    package init(_ quoting: Quoting, delimiter: UInt8 = 0x2C, quote: UInt8 = 0x22, escape: UInt8? = nil, hasHeader: Bool = false) {
        self.quoting = quoting
        self.delimiter = delimiter
        self.quote = quote
        self.escape = escape ?? quote
        isDelimiterOpen = hasHeader && delimiter == 0x2C && quoting != .backslash
    }

    /// The index of the byte that ends the line, or nil when the bytes end first. With `isLast` no more of them follow.
    package mutating func end(ofLineIn bytes: [UInt8], _ search: inout Search, isLast: Bool) -> Int? {
        if quoting == .none, let lineEnd { return bytes[search.at...].firstIndex(of: lineEnd) }
        var at = search.at
        defer { search.at = at }
        while at < bytes.count {
            let byte = bytes[at]
            if search.isInQuotes {
                if byte == escape, at + 1 == bytes.count, !isLast { return nil }
                if isEscape(bytes, at, bytes.count) { at += 1 } else if byte == quote { search.isInQuotes = false }
            } else if byte == Self.feed || byte == Self.carriageReturn {
                if lineEnd == nil {
                    guard byte == Self.feed || at + 1 < bytes.count else { return nil }
                    lineEnd = byte == Self.feed || bytes[at + 1] == Self.feed ? Self.feed : Self.carriageReturn
                }
                if byte == lineEnd { return at }
            } else if quoting == .backslash, byte == Self.backslash {
                guard at + 1 < bytes.count else { return nil }
                at += 1
            } else if quoting == .anywhere {
                search.isInQuotes = byte == quote
            } else if quoting == .wholeFields {
                search.isInQuotes = byte == quote && search.isAtFieldStart
                search.isAtFieldStart =
                    byte == delimiter || search.isAtFieldStart && skipsBlanks && byte == Self.blank || isDelimiterOpen && TableHeader.separators.contains(byte)
            }
            at += 1
        }
        return nil
    }

    /// Without the carriage return of a CRLF.
    package static func trimmed(_ line: Range<Int>, of bytes: [UInt8]) -> Range<Int> {
        !line.isEmpty && bytes[line.upperBound - 1] == carriageReturn ? line.dropLast() : line
    }

    private func isEscape(_ bytes: [UInt8], _ at: Int, _ end: Int) -> Bool {
        bytes[at] == escape && at + 1 < end && (bytes[at + 1] == quote || bytes[at + 1] == escape)
    }

    /// The field at `at`, which moves behind its delimiter (beyond `end` after the last one). nil for a quote that is not closed.
    package func field(_ bytes: [UInt8], _ at: inout Int, _ end: Int, scratch: inout [UInt8]) -> Field? {
        while skipsBlanks, at < end, bytes[at] == Self.blank { at += 1 }
        let start = at
        defer { at += 1 }
        while at < end, bytes[at] != delimiter {
            if bytes[at] == quote, quoting == .anywhere || quoting == .wholeFields && at == start {
                scratch.replaceSubrange(scratch.indices, with: bytes[start..<at])
                return unquote(bytes, &at, end, into: &scratch) ? Field(range: nil, isQuoted: true) : nil
            }
            at += quoting == .backslash && bytes[at] == Self.backslash && at + 1 < end ? 2 : 1
        }
        return Field(range: start..<at, isQuoted: false)
    }

    /// Reads from an opening quote to the end of the field.
    private func unquote(_ bytes: [UInt8], _ at: inout Int, _ end: Int, into text: inout [UInt8]) -> Bool {
        var isInQuotes = true
        var closed = 0
        at += 1
        while at < end, isInQuotes || bytes[at] != delimiter {
            if isInQuotes, isEscape(bytes, at, end) {
                at += 1
                text.append(bytes[at])
            } else if bytes[at] == quote, isInQuotes || quoting == .anywhere {
                isInQuotes.toggle()
                closed = text.count
            } else {
                text.append(bytes[at])
            }
            at += 1
        }
        while quoting == .wholeFields, text.count > closed, text.last == Self.blank { text.removeLast() }
        return !isInQuotes
    }

    package func texts(_ bytes: [UInt8], _ line: Range<Int>) -> [String] {
        var (texts, scratch, at) = ([String](), [UInt8](), line.lowerBound)
        while at <= line.upperBound, let field = field(bytes, &at, line.upperBound, scratch: &scratch) {
            texts.append(String(decoding: field.range.map { bytes[$0] } ?? scratch[...], as: UTF8.self))
        }
        return texts
    }

    /// Reads a line as the names of columns, and from then on all lines the way it is written. nil when it names none, or with `isExact` others or fewer.
    package mutating func header(_ bytes: [UInt8], _ line: Range<Int>, columns: [String], isExact: Bool = false) -> TableHeader? {
        var trial = self
        for delimiter in isDelimiterOpen ? TableHeader.separators : [delimiter] {
            trial.delimiter = delimiter
            guard let header = TableHeader(trial.texts(bytes, line), columns: columns), !isExact || header.unknown.isEmpty && header.missing.isEmpty else { continue }
            (self.delimiter, skipsBlanks, isDelimiterOpen) = (delimiter, header.hasBlanks && quoting != .backslash, false)
            return header
        }
        return nil
    }

    /// Nothing but blanks, or with `orEmptyCells` what spreadsheets leave below a table.
    package func isBlank(_ line: ArraySlice<UInt8>, orEmptyCells: Bool) -> Bool {
        line.allSatisfy { $0 == delimiter ? orEmptyCells : $0 == Self.blank || $0 == 0x09 }
    }
}
