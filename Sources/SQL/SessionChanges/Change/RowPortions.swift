// A query whose rows are stored while it runs, so that its result need not fit in memory. The query does not see them:
// they carry the number of the running statement.
package import Base
package import Catalog
package import Columnar
package import SessionCore
internal import TableEngine

package final class RowPortions {
    private let stream: EngineStream
    private let admission: Admission
    private let control: StatementControl
    private var fetched: [Batch]?
    private var isFinished: Bool
    private var count = 0

    private init(_ started: Engine.Started, _ admission: Admission, _ control: StatementControl) {
        (stream, fetched, isFinished) = (started.stream, started.batches, started.isFinished)
        (self.admission, self.control) = (admission, control)
    }

    /// Runs `store` over the query's rows. It must run no other query meanwhile, and may be called again from the start.
    package static func read<T: Sendable>(
        _ plan: EnginePlan, _ parameters: [Value], _ context: StatementContext, _ control: StatementControl,
        exempt: [TableID] = [], _ store: (RowPortions) async throws(LeibrixError) -> Attempt<T>
    ) async throws(LeibrixError) -> Attempt<T> {
        let tables = try context.tableTransaction()
        var restarts = 0
        while true {
            let started = try await context.startRows(of: plan, parameters, control, exempt: exempt)
            let (portions, mark) = (RowPortions(started, context.server.engine.admission, control), tables.mark())
            do throws(LeibrixError) {
                let attempt = try await store(portions)
                if case .done = attempt { return attempt }
                await portions.abandon(tables, to: mark)
                return attempt
            } catch {
                await portions.abandon(tables, to: mark)
                // A scan that starts late finds that the stored rows have widened its table's statistics.
                let isStale = error.code == .serializationFailure && error.sqlState == LeibrixError.stalePlan.sqlState
                guard isStale, restarts < SessionLimits.portionRestartsMax else { throw error }
                restarts += 1
            }
        }
    }

    /// nil after the last rows.
    package func next() async throws(LeibrixError) -> [Batch]? {
        let first = fetched.take()
        guard !isFinished else { return first }
        try control.check()
        count += 1
        let portion = try await admission.run(control, isUnderWay: true) {
            [stream, control] () throws(LeibrixError) -> ([Batch], Bool) in
            var (batches, bytes) = (first ?? [], 0)
            while bytes < SessionLimits.portionBytes {
                let group = try stream.fetchGroup(control)
                batches += group.batches
                if group.isFinished { return (batches, true) }
                bytes += group.batches.reduce(0) { $0 + $1.compactBytes }
            }
            return (batches, false)
        }
        isFinished = portion.1
        return portion.0
    }

    /// Ends the query, and undoes what was stored. For many rows that takes too long for the event loop.
    private func abandon(_ tables: TableTransaction, to mark: TableTransaction.Mark) async {
        guard !isFinished || count > 0 else { return tables.rollBack(to: mark) }
        await admission.complete { [stream] in
            stream.release()
            tables.rollBack(to: mark)
        }
    }
}
