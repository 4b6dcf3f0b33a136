internal import Base
internal import Mirrors
internal import Platform

/// A connection that reads the binlog from a position on. A heartbeat ends every wait.
final class BinlogStream {
    private static let heartbeatNanos = 200_000_000
    /// ER_MASTER_FATAL_ERROR_READING_BINLOG
    private static let unreadableLog: UInt32 = 1236

    private let connection: MySQLConnection
    private let check: CancellationCheck
    private(set) var decoder: BinlogDecoder

    /// Throws `changesLost` where the log does not have the decoder's position.
    init(_ server: MySQLServer, _ decoder: BinlogDecoder) throws(LeibrixError) {
        let start = decoder.position
        let files = try server.files()
        guard let file = files.first(where: { $0.end.file == start.file && $0.end.offset >= start.offset }) else {
            throw start.file < files.first?.end.file ?? 0 ? Self.purged(start) : Self.rewound
        }
        (self.decoder, check, connection) = (decoder, server.check, try MySQLConnection.make(server.catalog))
        for word in ["master", "source"] {
            try connection.rows(
                "SET @\(word)_binlog_checksum = 'NONE', @\(word)_heartbeat_period = \(Self.heartbeatNanos)")
        }
        try connection.rows("SET @mariadb_slave_capability = 4")
        try connection.requestBinlog(
            file: file.name, offset: start.offset, serverID: Random.integer(UInt32.self) | 1 << 31)
    }

    private static func purged(_ position: BinlogPosition) -> LeibrixError {
        LeibrixError(.changesLost, "binlog file \(position.file) was purged or reset before it was read")
    }

    static var rewound: LeibrixError {
        LeibrixError(
            .changesLost, "the binlog lacks the last applied transaction: it was reset, or the server restored")
    }

    var isReadable: Bool { connection.isReadable }

    func redescribe(_ table: Int, as description: SourceTable?) { decoder.redescribe(table, as: description) }

    /// What the next event of the log means.
    func read() throws(LeibrixError) -> [ChangeEvent] { try decoder.events(in: try connection.readEvent()) }

    func read(to end: UInt64, _ body: (ChangeEvent) -> Void = { _ in }) throws(LeibrixError) {
        while decoder.position.packed < end {
            try check()
            try read().forEach(body)
        }
    }

    /// The anchor of the event that the stream starts at; nil where no such event starts there.
    func readAnchor() throws(LeibrixError) -> LogAnchor? {
        let start = decoder.position.packed
        do throws(LeibrixError) { try read(to: start + 1) } catch {
            guard error.code == .sourceCorrupt || connection.errorNumber == Self.unreadableLog else { throw error }
            return nil
        }
        return decoder.anchor
    }
}

/// The file's number in the upper 28 bits, and the offset in it.
struct BinlogPosition {
    private static let offsetMask: UInt64 = 1 << 36 - 1
    var packed: UInt64

    init(packed: UInt64) { self.packed = packed }

    init(file name: String, offset: UInt64) {
        packed = (name.split(separator: ".").last.flatMap { UInt64($0) } ?? 0) << 36 | offset & Self.offsetMask
    }

    var file: UInt64 { packed >> 36 }
    var offset: UInt64 { packed & Self.offsetMask }
    /// Of the file's first event.
    var fileStart: BinlogPosition { at(4) }

    func at(_ offset: UInt64) -> BinlogPosition { BinlogPosition(packed: file << 36 | offset & Self.offsetMask) }

    /// The offset that an event after this position means by its 32 bits. One transaction can make a file larger.
    func unwrapped(_ end: UInt64) -> UInt64 {
        let step = UInt32(truncatingIfNeeded: end &- offset)
        return end == 0 || end >= offset || step > Int32.max ? end : offset + UInt64(step)
    }

    mutating func advance(to offset: UInt64) { packed = max(packed, at(offset).packed) }
}
