// A file of records, a block at a time. What of a block is no whole record stays and gets the next block behind it. Positions are bytes of the file,
// whatever encoding it is in.
internal import Base
internal import Columnar
internal import Platform
internal import PostgresInput

final class RecordFileReader: FileReading {
    /// What the end of the file means for a last line without a line end.
    enum End {
        /// The rest of the line is on its way.
        case growing
        /// It is a record, unless it is plainly unfinished.
        case quiet
        case complete
    }

    var ending = End.growing
    let path: String
    private(set) var progress: FileProgress
    private let file: File
    private let decoder: RecordDecoder
    private let builder: BatchBuilder
    private let settings: FileSource.Settings
    private let encoding: TextEncoding
    /// Text that was read, where in the file it begins and where in it the next record does.
    private var block: [UInt8] = []
    private var start: Int
    private var next = 0
    /// Where in the file the text that was read ends.
    private var end: Int
    private var isDrained = false
    /// The file's own bytes, for fingerprints: its first, and those from somewhat before `start` up to `end`.
    private var head: [UInt8]
    private var raw: [UInt8]
    /// Lines before `start`, when the file was read from its beginning.
    private var lines: Int?

    init(
        _ path: String, from progress: FileProgress, _ settings: FileSource.Settings, _ schema: [DataType.Field], _ builder: BatchBuilder
    ) throws(LeibrixError) {
        self.path = path
        self.progress = progress
        self.builder = builder
        self.settings = settings
        if !settings.isFollowing { ending = .complete }
        decoder = try RecordDecoder(settings.format, schema, ignoresUnknown: settings.ignoresUnknown)
        file = try File(path, .read)
        encoding = try TextEncoding.of(file.read(TextEncoding.headBytes, at: 0), named: settings.encoding)
        lines = progress.bytes == 0 ? 0 : nil
        start = max(progress.bytes, encoding.mark)
        end = start
        let count = min(start, ConnectorLimits.fingerprintBytes)
        head = try file.read(count, at: 0)
        raw = try file.read(count, at: start - count)
        if progress.bytes > 0 { try readHead() }
        decoder.isSkipping = progress.isSkipping
        (decoder.tracksLineEnds, decoder.isUnterminated) = (true, progress.isUnterminated)
    }

    /// The file was deleted or replaced: reads what the open descriptor still has.
    func readToEnd() { (ending, isDrained) = (.complete, false) }

    private var isLast: Bool {
        isDrained && (ending == .complete || ending == .quiet && decoder.mayBeRecord(block, from: next))
    }

    private func advance(to bytes: Int) {
        let count = min(bytes, ConnectorLimits.fingerprintBytes)
        let tail = raw.dropLast(end - bytes).suffix(count)
        progress.bytes = bytes
        progress.fingerprint = FileProgress.fingerprint(head: head.prefix(count), tail: tail)
    }

    /// What stands before that which was read, as far as it tells how to go on.
    private func readHead() throws(LeibrixError) {
        var text: [UInt8] = []
        let bytes = try file.read(min(ConnectorLimits.blockBytes, progress.bytes), at: 0)
        _ = try encoding.decode(bytes[min(encoding.mark, bytes.count)...], into: &text)
        try decoder.learn(text)
    }

    func read(_ rowsMax: Int) throws(LeibrixError) -> (rows: SourceRows, isAtEnd: Bool) {
        do throws(LeibrixError) { return try readRecords(rowsMax) } catch {
            guard error.code == .streamSchema || error.code == .invalidValue else { throw error }
            if settings.isOneFile {
                throw LeibrixError(error.code, "\(path): \(error.message)", detail: error.detail, hint: error.hint)
            }
            // No more of it can be read. Other files can.
            _ = builder.take()
            progress.isWhole = true
            advance(to: end)
            let reason = [error.message, error.detail, error.hint].compactMap { $0 }.joined(separator: ". ")
            return (SourceRows(nil, bad: [BadRecord(reason: "the file is passed over: \(reason)", place: path, raw: [])]), true)
        }
    }

    private func readRecords(_ rowsMax: Int) throws(LeibrixError) -> (rows: SourceRows, isAtEnd: Bool) {
        var bad: [BadRecord] = []
        while !builder.isFull, builder.count < rowsMax, bad.count < ConnectorLimits.batchRows {
            let before = next
            next = try decoder.decode(block, from: next, isLast: isLast, rowsMax: rowsMax, into: builder) {
                index, reason, raw in
                bad.append(BadRecord(reason: reason, place: place(of: index), raw: Array(raw)))
            }
            if builder.isFull || builder.count >= rowsMax { break }
            if isDrained && (next == before || next == block.count) { break }
            if !isDrained { try fill() }
        }
        let isAtEnd = isDrained && !builder.isFull && builder.count < rowsMax && bad.count < ConnectorLimits.batchRows
        if isAtEnd { try decoder.requireHeader() }
        advance(to: start + encoding.count(of: block[..<next]))
        progress.rows += builder.count
        progress.isUnterminated = decoder.isUnterminated
        progress.isSkipping = decoder.isSkipping
        return (SourceRows(builder.take(), bad: bad, notice: notice), isAtEnd)
    }

    private var notice: String? {
        if !decoder.missing.isEmpty {
            return "\(path): columns that the file lacks are NULL: \(TableHeader.listed(decoder.missing))"
        }
        guard !decoder.extra.isEmpty, !settings.ignoresUnknown else { return nil }
        return "\(path): names of no column are passed over: \(decoder.extra.prefix(5).map { "\"\($0)\"" }.joined(separator: ", "))"
    }

    private func place(of index: Int) -> String {
        let line = lines.map { "line \($0 + decoder.lines(block[..<index]) + 1), " } ?? ""
        return "\(path) \(line)byte \(start + encoding.count(of: block[..<index]))"
    }

    private func fill() throws(LeibrixError) {
        let left = block.count - next
        let more = try file.read(max(ConnectorLimits.blockBytes, left), at: end)
        // A file that was truncated and written again has other records at this offset.
        let last = raw.suffix(ConnectorLimits.fingerprintBytes)
        guard try file.read(last.count, at: end - last.count)[...] == last else {
            isDrained = true
            return
        }
        lines = lines.map { $0 + decoder.lines(block[..<next]) }
        start += encoding.count(of: block[..<next])
        block.removeFirst(next)
        next = 0
        let used = try encoding.decode(more[...], into: &block)
        end += used
        head += more.prefix(min(used, ConnectorLimits.fingerprintBytes - head.count))
        raw = Array((raw + more[..<used]).suffix(end - start + ConnectorLimits.fingerprintBytes))
        // What is left of a letter at the end of the file is none yet.
        if used == 0 { isDrained = true }
    }
}

/// A file of a format that is read whole, by rows.
final class WholeFileReader: FileReading {
    let path: String
    private(set) var progress: FileProgress
    private let reader: any TableFileReader

    init(_ path: String, from progress: FileProgress, _ format: any TableFileFormat, _ schema: [DataType.Field]) throws(LeibrixError) {
        self.path = path
        self.progress = progress
        let size = Files.status(path)?.size ?? 0
        self.progress.bytes = size
        self.progress.fingerprint = try FileProgress.fingerprint(of: path, bytes: size)
        reader = try format.open(path, columns: schema, skip: progress.rows)
    }

    func read(_ rowsMax: Int) throws(LeibrixError) -> (rows: SourceRows, isAtEnd: Bool) {
        guard let batch = try reader.next() else {
            progress.isWhole = true
            return (SourceRows(nil), true)
        }
        progress.rows += batch.rowCount
        return (SourceRows(batch), false)
    }
}
