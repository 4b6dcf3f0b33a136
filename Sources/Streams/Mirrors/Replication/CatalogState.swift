internal import Catalog
internal import Platform

struct MirrorStatus: Sendable {
    enum State: String { case connecting, snapshotting, streaming, retrying, paused, stopped, dropped }

    var state = State.connecting
    var lagBytes: Int64?
    /// From the source's commit of the last applied transaction to its commit here.
    var lagMicros: Int64?
    var error: String?
    /// When the source last sent something, on the monotonic clock.
    var heardNanos: UInt64 = 0
    /// Of following the log, in a row.
    var failures = 0
}

/// The table that a snapshot is reading, or has read last.
package struct SnapshotProgress: Sendable {
    package let source: String
    package var rows = 0
}

/// What the threads that work on one catalog share. None of it is needed after a crash.
final class CatalogState: Sendable {
    /// A snapshot in progress. Its slot is not dropped and not advanced, and its tables stay captured.
    struct Claim: Sendable {
        var mark: SlotMark
        var tables: [TableID: SourceTable]
    }

    /// Held to read the log, or to change what is stored about a mirror.
    let log = Turn()
    /// Held for a snapshot or a verification, and before `log`.
    let task = Turn()
    let claim = Lock<Claim?>(nil)
    let status = Lock(MirrorStatus())
    let progress = Lock<SnapshotProgress?>(nil)
    /// Why a mirror's last background snapshot or verification failed.
    let failures = Lock<[TableID: String]>([:])
    let checks = Lock<[TableID: TableCheck]>([:])
    let discovery = Lock(Discovery())
    /// Rung when a mirror may need a snapshot or a verification.
    let taskDue = Doorbell()
}
