// The background jobs of one database. Each runs its statements on a connection of its own, within the database's
// working memory, and is interrupted when it has spent enough or is in the way.
internal import Base
package import DuckDBKit
internal import Synchronization

package final class BackgroundRunner: Sendable {
    package struct Run<Result> {
        /// It is nil if the statement could not start.
        package var result: Result?
        /// The CPU time of the job's thread and of DuckDB's workers.
        package var nanos: Int = 0
        /// Memory was short, or a client needed it.
        package var gaveWay: Bool = false

        package init() {}
    }

    package let scheduler: Scheduler
    package let tenant: String
    package let account: LearningAccount
    private let database: Database
    private let isClosed: Atomic<Bool> = Atomic(false)

    package init(_ scheduler: Scheduler, database: Database, tenant: String) {
        (self.scheduler, self.database, self.tenant) = (scheduler, database, tenant)
        account = scheduler.account(of: tenant)
    }

    package func hasRoom(for kind: JobKind) -> Bool {
        scheduler.hasRoom(for: JobTicket(kind, owner: self, tenant: tenant))
    }

    /// Returns false if there is no room, or after `close`. `JobTicket` explains the arguments.
    @discardableResult
    package func submit(
        _ kind: JobKind, isUrgent: Bool = false, learning: LearningItem? = nil, estimateNanos: Int? = nil,
        _ work: @escaping BackgroundJob.Work
    ) -> Bool {
        guard !isClosed.load(ordering: .sequentiallyConsistent) else { return false }
        let ticket = JobTicket(
            kind, owner: self, tenant: tenant, isUrgent: isUrgent, learning: learning, estimateNanos: estimateNanos)
        return scheduler.submit(ticket) { [self] job in
            if !isClosed.load(ordering: .sequentiallyConsistent) { work(job) }
        }
    }

    /// Stops the statements that are running, and waits for their memory. Returns whether there were any.
    /// The refresh of a result stands in for a client's statement, and may be the caller.
    package func giveUpMemory() -> Bool {
        scheduler.stopRunningJobs { $0.owner == ObjectIdentifier(self) && $0.kind != .resultRefresh }
    }

    /// Nothing runs from now on. Blocks for as long as a statement takes to stop.
    package func close() {
        isClosed.store(true, ordering: .sequentiallyConsistent)
        scheduler.cancelJobs(of: self)
        _ = scheduler.stopRunningJobs { $0.owner == ObjectIdentifier(self) }
    }

    /// Calls `body` on the job's thread. Its connection reads these rows of tables, and is interrupted once `isOver`
    /// is true of its CPU time.
    package func run<Result>(
        _ job: BackgroundJob, over tables: PinnedTables?, isOver: @escaping @Sendable (Int) -> Bool,
        _ body: (Connection) -> Result?
    ) -> Run<Result> {
        var run: Run<Result> = Run()
        guard let connection = try? database.connect() else { return run }
        run.gaveWay = job.isStopped || connection.isMemoryShort
        guard !run.gaveWay else { return run }
        // A client soon needs its result, which one thread might not deliver in time.
        if job.ticket.isUrgent { try? connection.execute("SET VARIABLE lbx_uses_workers = true") }
        if let tables { connection.beginRerun(over: tables) } else { connection.beginBackgroundWork() }
        defer { connection.endRerun() }
        connection.collectFacts()
        connection.holdSnapshot(true)
        let hasEnded: Atomic<Bool> = Atomic(false)
        // DuckDB forgets an interrupt between planning and running, so it is repeated until the statement has ended.
        let watcher: @Sendable () -> Void = {
            let nanos: Int = connection.rerunCPUNanos
            job.noteSpent(totalNanos: nanos)
            if !job.isStopped, isOver(nanos) { hasEnded.store(true, ordering: .relaxed) }
            if connection.isMemoryShort { job.stop() }
            // A job that pauses must wake up to meet the interrupt.
            if hasEnded.load(ordering: .relaxed) { job.stop() }
            if job.isStopped { connection.interrupt() }
        }
        run.result = job.watching(watcher) { body(connection) }
        run.gaveWay = !hasEnded.load(ordering: .relaxed) && (job.isStopped || connection.isMemoryShort)
        connection.endQuery()
        run.nanos = connection.rerunCPUNanos
        job.noteSpent(totalNanos: run.nanos)
        return run
    }
}
