// Reads a SQL file or a log once, from start to end, and hands each statement to a `Workload`.
internal import Base
internal import SQLSyntax

package enum InputFormat: String, Sendable, CaseIterable {
    case sql, stderr, csvlog, jsonlog

    /// A log may begin in the middle of an entry, so the first line that is one decides.
    init(detecting head: [UInt8]) {
        let format: InputFormat? = head.split(separator: UInt8(ascii: "\n")).firstNonNil { line -> InputFormat? in
            if line.starts(with: "--".utf8) { return nil }
            if line.starts(with: #"{"timestamp":"#.utf8) { return .jsonlog }
            if LogEntry(csv: Array(line)) != nil { return .csvlog }
            // In a SQL file such words would be inside a string.
            return LogEntry(stderr: Array(line.prefix { $0 != UInt8(ascii: "'") })) == nil ? nil : .stderr
        }
        self = format ?? .sql
    }
}

extension Workload {
    /// `read` gives the next bytes, or none at the end. Without a format it is detected.
    package mutating func read(format: InputFormat?, from read: @escaping () throws -> [UInt8]) throws {
        var records = RecordReader(read: read)
        let head: [UInt8] = try records.peek(1 << 16)
        guard !head.starts(with: [0x1F, 0x8B]), !head.contains(0) else {
            throw LeibrixError(
                .configuration, "the input is not text in UTF-8",
                hint: "Unpack or convert it first, as in: zcat FILE | leibrix compare - --against URI")
        }
        self.format = format ?? InputFormat(detecting: head)
        switch self.format {
        case .sql: try readSQL(&records)
        case .stderr: try readStderr(&records)
        case .csvlog, .jsonlog:
            let isCSV: Bool = self.format == .csvlog
            while let record = try records.next(isCSV: isCSV) {
                if record.isCut {
                    skip(.tooLong)
                } else if let entry = isCSV ? LogEntry(csv: record.bytes) : LogEntry(json: record.bytes) {
                    add(entry)
                } else if !record.bytes.isEmpty {
                    skip(.unreadable)
                }
            }
        }
    }

    /// A tab begins each further line of a message. Its DETAIL and STATEMENT follow as messages of their own.
    private mutating func readStderr(_ records: inout RecordReader) throws {
        var entry = LogEntry()
        var continued: WritableKeyPath<LogEntry, String>?
        while let record = try records.next() {
            if record.bytes.first == UInt8(ascii: "\t") {
                guard let continued, !entry.isCut else { continue }
                entry[keyPath: continued] += "\n" + String(decoding: record.bytes.dropFirst(), as: UTF8.self)
                entry.isCut = entry[keyPath: continued].utf8.count >= ComparisonLimits.recordBytesMax
                continue
            }
            continued = nil
            guard let line = LogEntry(stderr: record.bytes) else {
                if !record.bytes.isEmpty { skip(.unreadable) }
                continue
            }
            switch line.severity {
            case "DETAIL" where line.session == entry.session: (entry.detail, continued) = (line.message, \.detail)
            case "STATEMENT" where line.session == entry.session:
                (entry.failedStatement, continued) = (line.message, \.failedStatement)
            case "HINT", "QUERY", "CONTEXT", "LOCATION": continue
            default:
                add(exchange(&entry, with: line))
                continued = \.message
            }
            if record.isCut { entry.isCut = true }
        }
        add(entry)
    }

    private mutating func readSQL(_ records: inout RecordReader) throws {
        var pending: [UInt8] = []
        var isCopyData: Bool = false
        while let record = try records.next() {
            if isCopyData {
                isCopyData = !record.bytes.starts(with: "\\.".utf8)
                continue
            }
            // A command of psql.
            if record.bytes.first == UInt8(ascii: "\\"), try SQLText(bytes: pending).tokens.count == 1 {
                skip(.notQuery)
                continue
            }
            pending += record.bytes + [UInt8(ascii: "\n")]
            guard pending.count <= ComparisonLimits.recordBytesMax else {
                throw LeibrixError(
                    .limitExceeded, "a statement or line is longer than \(ComparisonLimits.recordBytesMax) bytes",
                    hint: "End each statement with a semicolon. If the file is a log, name its --format.")
            }
            guard record.bytes.contains(UInt8(ascii: ";")), case let text = try SQLText(bytes: pending),
                let last = text.tokens.lastIndex(where: { $0.kind == .semicolon })
            else { continue }
            add(text.string(0..<text.tokens[last].end))
            isCopyData = text.word(at: 0) == "copy" && text.tokens.contains { text.isWord($0, "stdin") }
            pending.removeFirst(text.tokens[last].end)
        }
        add(String(decoding: pending, as: UTF8.self))
    }
}
