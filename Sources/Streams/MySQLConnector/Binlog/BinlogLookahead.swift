internal import Base
internal import Mirrors
internal import Platform

/// Finds the followed tables' DDL ahead of the stream that is applied. It reads each part of the binlog once, however
/// many tables are asked about.
struct BinlogLookahead {
    private static let idleNanos: UInt64 = 1_000_000_000

    private let tables: [FollowedTable]
    /// By table: where its last DDL before `end` ends.
    private var lastChanges: [Int: UInt64] = [:]
    private var end: UInt64 = 0
    private var open: (stream: BinlogStream, usedNanos: UInt64)?

    init(_ tables: [FollowedTable]) { self.tables = tables }

    /// Up to the binlog's present end. Positions must not go back from call to call.
    mutating func isAltered(table: Int, after position: UInt64, _ server: MySQLServer) throws(LeibrixError) -> Bool {
        if position > end { (end, open) = (position, nil) }
        let logEnd = try server.logEnd().packed
        if logEnd > end {
            closeIfIdle()
            let stream: BinlogStream
            if let kept = open.take() {
                stream = kept.stream
            } else {
                stream = try server.statements(of: tables, at: BinlogPosition(packed: end))
            }
            try stream.read(to: logEnd) { event in
                switch event {
                case .altered(let table, _), .invalidated(let table), .renamed(let table, _):
                    lastChanges[table] = stream.decoder.position.packed
                default: break
                }
            }
            (end, open) = (stream.decoder.position.packed, (stream, Clock.system.monotonicNanos()))
        }
        return lastChanges[table] ?? 0 > position
    }

    /// A reader that has stopped reading keeps the server from purging its file.
    mutating func closeIfIdle() {
        if let usedNanos = open?.usedNanos, Clock.system.monotonicNanos() - usedNanos > Self.idleNanos { open = nil }
    }
}
