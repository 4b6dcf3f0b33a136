internal import Base
internal import Catalog
internal import Platform
internal import SessionCore
internal import StreamHost
internal import TableEngine

/// Materialized views that wait for the outcome of a commit. New ones are filled after it, and a cancel or a timeout
/// ends that: they are then computed, unless the CREATE was all that the transaction did and can be undone.
final class ViewCommit: PreparedCommit {
    private let context: StatementContext
    private let host: StreamHost
    private let changes: ViewChanges
    private let parked: [String]
    /// A function that streams of events call is replaced.
    private let changesEvents: Bool
    private let growth: EnumGrowth
    private let undoable: ViewDefinition?
    private var interruption: LeibrixError?

    /// Before the commit.
    init(
        _ context: StatementContext, _ host: StreamHost, _ changes: ViewChanges, parked: [String], changesEvents: Bool,
        growth: EnumGrowth
    ) {
        (self.context, self.host, self.changes) = (context, host, changes)
        (self.parked, self.changesEvents) = (parked, changesEvents)
        self.growth = growth
        undoable = changes.standalone.flatMap(context.tableCatalog.view).flatMap { view in
            guard let tables = context.tables, !tables.hasWrittenRows, context.work.pendingRows.isEmpty else {
                return nil
            }
            var rest: TableCatalog = tables.catalog
            rest.remove(view.id)
            return tables.committedCatalog.difference(to: rest) == rest.difference(to: rest) ? view : nil
        }
    }

    func finish(isCommitted: Bool) async {
        guard !parked.isEmpty || !changes.dropped.isEmpty || changesEvents || !growth.isEmpty else { return }
        let (host, changes, parked, changesEvents, growth) = (host, changes, parked, changesEvents, growth)
        do throws(LeibrixError) {
            try await context.stoppable(waitsForLoad: true) { (check) async throws(LeibrixError) in
                try await host.pool.run { () throws(LeibrixError) in
                    let views: ViewMaintenance = ViewMaintenance(host)
                    if isCommitted, changesEvents || !growth.isEmpty { views.replan(with: growth) }
                    // For the rows that have arrived since the checkpoint before the commit.
                    if changesEvents { try? views.checkpointEvents() }
                    views.finish(
                        parked, dropping: isCommitted ? changes.dropped : [:], created: Set(changes.created.keys),
                        check: check)
                }
                try check()
            }
        } catch { interruption = error }
    }

    func publish() async throws(LeibrixError) {
        guard let interruption, let undoable else { return }
        try await context.run([Dependent(undoable).drop])
        try await context.session.commitTables()
        throw interruption
    }
}
