internal import Base

/// Cuts a stream of bytes into lines or CSV records, and keeps only the beginning of one that is too long.
struct RecordReader {
    typealias Record = (bytes: [UInt8], isCut: Bool)

    /// The next bytes, or none at the end.
    private let read: () throws -> [UInt8]
    private var buffer: [UInt8] = []
    private var position: Int = 0

    init(read: @escaping () throws -> [UInt8]) { self.read = read }

    /// The first bytes, without a byte order mark. Call it before `next`.
    mutating func peek(_ count: Int) throws -> [UInt8] {
        while buffer.count < count, case let more = try read(), !more.isEmpty { buffer += more }
        if buffer.starts(with: [0xEF, 0xBB, 0xBF]) { buffer.removeFirst(3) }
        return Array(buffer.prefix(count))
    }

    /// With `isCSV`, a line break between double quotes belongs to the record.
    mutating func next(isCSV: Bool = false) throws -> Record? {
        var record: Record = ([], false)
        var isQuoted: Bool = false
        while true {
            if position == buffer.count { (buffer, position) = (try read(), 0) }
            if buffer.isEmpty { return record.bytes.isEmpty ? nil : record }
            let start: Int = position
            while position < buffer.count, isQuoted || buffer[position] != UInt8(ascii: "\n") {
                if isCSV, buffer[position] == UInt8(ascii: "\"") { isQuoted.toggle() }
                position += 1
            }
            let room: Int = ComparisonLimits.recordBytesMax - record.bytes.count
            record.bytes += buffer[start..<position].prefix(room)
            if position - start > room { record.isCut = true }
            guard position < buffer.count else { continue }
            position += 1
            return record
        }
    }
}
