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
    /// When the log was last found to be followed, or else when the server began to try. On the monotonic clock.
    let followedNanos = Lock<UInt64>(Clock.system.monotonicNanos())
    let progress = Lock<SnapshotProgress?>(nil)
    /// Why a mirror's last background snapshot or verification failed.
    let failures = Lock<[TableID: String]>([:])
    let checks = Lock<[TableID: TableCheck]>([:])
    let discovery = Lock(Discovery())
    /// Rung when a mirror may need a snapshot or a verification.
    let taskDue = Doorbell()
    /// Held to import views, and before `log`.
    let viewImport = Turn()
    let views = Lock(ViewProgress())
    private let datasetViews: Lock<ViewProgress> = Lock(ViewProgress())
    let viewsDue = Doorbell()
    private let parsed = Lock<(version: UInt64, mirrors: [MirroredTable])>((.max, []))

    /// The catalog's mirrors. Only descriptions that have changed are parsed again.
    func mirrors(of name: String, in catalog: TableCatalog) -> [MirroredTable] {
        let last = parsed.withLock { $0 }
        if last.version == catalog.version { return last.mirrors }
        let known = Dictionary(last.mirrors.map { ($0.id, $0) }) { $1 }
        let mirrors = catalog.tables.compactMap { table -> MirroredTable? in
            guard let origin = table.mirror, origin.catalog == name else { return nil }
            guard var mirror = known[table.id], mirror.origin.layout == origin.layout else {
                return MirroredTable(table)
            }
            (mirror.table, mirror.origin) = (table, origin)
            return mirror
        }
        parsed.withLock { $0 = (catalog.version, mirrors) }
        return mirrors
    }
}

extension CatalogState {
    func withViews<T: Sendable>(overDatasets: Bool, _ body: @Sendable (inout ViewProgress) -> T) -> T {
        overDatasets ? datasetViews.withLock { body(&$0) } : views.withLock { body(&$0) }
    }
}
