// Records of a database's two logs, one after the other, little-endian:
//
//   u8 log: 0 tables, 1 streams · u8 kind · u64 start · u64 end · u64 transaction · i64 microseconds · u64 bytes · payload
internal import WriteAheadLog

enum LogName: UInt8, CaseIterable {
    case tables, streams
}

struct ArchivedRecord {
    private static let headBytes = 42

    let log: LogName
    let record: LogRecord

    func append(to bytes: inout [UInt8]) {
        bytes.append(log.rawValue)
        bytes.append(record.kind.rawValue)
        bytes.append(word: record.start.rawValue)
        bytes.append(word: record.end.rawValue)
        bytes.append(word: record.transaction)
        bytes.append(word: UInt64(bitPattern: record.micros))
        bytes.append(word: UInt64(record.payload.count))
        bytes.append(contentsOf: record.payload)
    }

    /// nil for bytes that `append` has not written.
    static func all(in bytes: [UInt8]) -> [ArchivedRecord]? {
        var (all, offset) = ([ArchivedRecord](), 0)
        while offset < bytes.count {
            let start = offset + headBytes
            guard start <= bytes.count, let log = LogName(rawValue: bytes[offset]),
                let count = Int(exactly: bytes.word(at: offset + 34)), count <= bytes.count - start
            else { return nil }
            let record = LogRecord(
                start: LSN(rawValue: bytes.word(at: offset + 2)), end: LSN(rawValue: bytes.word(at: offset + 10)),
                kind: LogKind(rawValue: bytes[offset + 1]), transaction: bytes.word(at: offset + 18),
                micros: Int64(bitPattern: bytes.word(at: offset + 26)), payload: Array(bytes[start..<start + count]))
            all.append(ArchivedRecord(log: log, record: record))
            offset = start + count
        }
        return all
    }
}

extension [UInt8] {
    mutating func append(word: UInt64) {
        unsafe Swift.withUnsafeBytes(of: word.littleEndian) { unsafe append(contentsOf: $0) }
    }

    func word(at offset: Int) -> UInt64 {
        unsafe withUnsafeBytes {
            unsafe UInt64(littleEndian: $0.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
        }
    }
}
