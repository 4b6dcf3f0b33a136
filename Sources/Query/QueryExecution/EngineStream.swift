package import Base
package import Columnar
package import DuckDBKit
internal import Platform

/// A running query on an executor. Used by one thread at a time; every call blocks.
package final class EngineStream: @unchecked Sendable {
    /// nil once given back.
    private var executor: Executor?
    private var result: QueryResult?
    private let giveBack: @Sendable (Executor) -> Void
    package let executorNumber: Int
    package let isPlanHit: Bool
    /// Any of its rows may call a function whose statements the session runs.
    package let callsSession: Bool
    /// When the statement began: rows may lie in files whose pages can be lost while they are read.
    private let damageBefore: UInt64
    /// Batches the next hop may fetch: doubles from one, so that a first row comes early and a large result in few hops.
    private var groupSize = 1
    var observed: ObservedRun?
    var check: PlanCheck?
    package internal(set) var hasGenericPlan: Bool = false

    package init(
        _ result: consuming QueryResult?, isPlanHit: Bool, callsSession: Bool = false, on executor: Executor,
        damageBefore: UInt64,
        giveBack: @escaping @Sendable (Executor) -> Void
    ) {
        self.damageBefore = damageBefore
        self.result = consume result
        self.executor = executor
        executorNumber = executor.number
        (self.isPlanHit, self.callsSession) = (isPlanHit, callsSession)
        self.giveBack = giveBack
    }

    /// The next batches; `isFinished` when there are no more, and then the executor is given back already.
    /// A result of at most `wholeBytesMax` is fetched to its end.
    package func fetchGroup(_ control: StatementControl, wholeBytesMax: Int = 0) throws(LeibrixError) -> (
        batches: [Batch], isFinished: Bool
    ) {
        guard let executor else { return ([], true) }
        do throws(LeibrixError) {
            try control.enter(executor.connection)
            let group = try fetch(wholeBytesMax)
            guard MappedFile.damageCount == damageBefore else { throw Self.lostPage }
            control.sampleMemory(executor.connection)
            // Before the executor is given back, or a late cancel would interrupt its next user.
            control.leave()
            observed?.fetched(group.batches)
            check?.fetched(group.batches)
            if group.isFinished {
                try check.take()?.finish()
                release()
                observed.take()?.finished()
            }
            return group
        } catch {
            control.leave()
            if error.code == .brokenInvariant { executor.hasBrokenInvariant = true }
            release()
            throw control.translated(error)
        }
    }

    /// All remaining batches, of a query whose rows may call its session.
    func fetchRest(_ control: StatementControl, bytesMax: Int) throws(LeibrixError) -> [Batch] {
        var batches: [Batch] = []
        var bytes = 0
        while bytes <= bytesMax {
            let group = try fetchGroup(control)
            batches += group.batches
            if group.isFinished { return batches }
            bytes += group.batches.reduce(0) { $0 + $1.compactBytes }
        }
        release()
        throw LeibrixError(
            .limitExceeded, "a query that calls functions gives more than \(bytesMax) bytes",
            hint: "Ask for fewer rows.")
    }

    private static let lostPage = LeibrixError(
        .corruptSegment, "a file of rows could not be read to its end while the statement ran",
        hint: "Run it again: what the file held is no longer served. Check the disk.")

    private func fetch(_ wholeBytesMax: Int) throws(LeibrixError) -> (batches: [Batch], isFinished: Bool) {
        var batches: [Batch] = []
        var bytes = 0
        // One more than the group, so that a result that fits is known to have ended without another hop.
        while batches.count <= groupSize && bytes < ExecutionLimits.groupBytesMax
            || bytes < wholeBytesMax && batches.count < ExecutionLimits.cachedBatchesMax
        {
            guard let batch = try result?.next() else { return (batches, true) }
            bytes += batch.compactBytes
            batches.append(batch)
        }
        groupSize = min(groupSize * 2, ExecutionLimits.groupBatchesMax)
        return (batches, false)
    }

    package var isReleased: Bool { executor == nil }

    /// Ends the query and gives the executor back. Idempotent.
    package func release() {
        guard let executor else { return }
        result = nil
        self.executor = nil
        // The query must end before its aggregates are finished, and also where a transaction keeps the executor.
        executor.settle()
        giveBack(executor)
    }
}
