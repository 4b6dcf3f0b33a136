// Logs the first row that each source, stream, view or sink drops after a start. Operators only count, since they must
// not allocate or block. The entries have no values of rows.
internal import Base
internal import Connectors
internal import Platform
internal import StreamEngine

final class DropLog: Sendable {
    private struct State {
        /// The numbers of the objects that have been logged.
        var logged: Set<Int64> = []
        /// The log's position at the last check, or nil if streams had not worked up to it.
        var position: Int64?
    }

    private let state: Lock<State> = Lock(State())

    func check(_ host: StreamHost) {
        let objects: [StreamObject] = host.objects
        if objects.isEmpty { return }
        state.withLock { $0.logged.formIntersection(objects.map(\.number)) }
        for source in objects where source.kind == .source {
            let rejected: Int = host.rejected.withLock { $0[source.number]?.count ?? 0 }
            let count: Int = rejected + (host.runner(source.name)?.badRecords ?? 0)
            guard count > 0, isFirst(source) else { continue }
            Log.warning(
                "streams.bad_records", .text("tenant", source.tenant), .text("source", source.name),
                .number("records", count))
        }
        let position: Int64 = host.state.withLock { $0.durable }
        guard state.withLock({ $0.position != position }), let report = host.engine.freshReport else { return }
        state.withLock { $0.position = report.hasBacklog ? nil : position }
        for object in objects {
            guard let rows = report.droppedRows(of: object), rows.count > rows.restored, isFirst(object) else {
                continue
            }
            Log.warning(
                "streams.rows_dropped", .text("tenant", object.tenant),
                .text("stream", CatalogViews(host).label(object.name).name), .number("late", rows.late),
                .number("failed", rows.failed))
        }
    }

    private func isFirst(_ object: StreamObject) -> Bool { state.withLock { $0.logged.insert(object.number).inserted } }
}

extension StreamEngineReport {
    /// Returns nil for an object that runs no query.
    func droppedRows(of object: StreamObject) -> DroppedRows? { dropped[object.queryStream.lowercased()] }

    func droppedCount(of object: StreamObject) -> Int64 { Int64(droppedRows(of: object)?.count ?? 0) }
}

extension StreamObject {
    /// The name under which the engine runs its query.
    var queryStream: String { kind == .sink ? hiddenStream : name }
}
