// Computes the rows of one subquery, by planning a statement that has it on a connection of its own.
internal import Acceleration
package import Base
package import DuckDBKit
internal import Platform
internal import Scheduling

/// A client's statement, with all that is needed to plan it again.
package protocol SampleStatement: Sendable {
    var sql: String { get }
    var tenant: String { get }
    /// How old an answer it accepted.
    var maxStalenessSeconds: Double { get }
    /// The size of what it is planned from.
    var textBytes: Int { get }

    /// Applies the statement's settings and row policies, and binds it with its parameters.
    func prepare(on connection: Connection, admission: AggregateAdmission) throws(LeibrixError) -> (
        query: any SampleQuery, facts: QueryFacts
    )
}

/// The owner of a `PreparedQuery`, which explains these.
package protocol SampleQuery: AnyObject {
    func execute() throws(LeibrixError) -> QueryResult
    func settle()
    func keep(for patcher: Patcher) -> String?
}

extension SampleStatement {
    package var textBytes: Int { sql.utf8.count }

    /// About what the record of a subquery takes with this statement in it.
    var keptBytes: Int { 2_048 + textBytes }
}

struct BuiltRows {
    let rows: StoredRows
    let facts: QueryFacts
    /// nil if every change of an input needs a whole build.
    let patcher: SubqueryPatcher?
}

/// Why there are no rows. It has no value of a row in it, since the statement's user may not be allowed to see that row.
struct BuildFailure: Error {
    static let lackOfFunds: String = "its build costs more than the tenant's account for learning has"

    let reason: String
    /// Set if it may be built later, at about this cost.
    var estimatedNanos: Int?

    var outcome: BuildOutcome {
        estimatedNanos.map { .deferred(estimatedNanos: $0, reason: reason) } ?? .failed(reason: reason)
    }
}

struct SubqueryBuilder {
    let connection: Connection
    let options: PlannerOptions
    let stored: StoredSet
    /// By the size of its inputs, and by the memory that is spare.
    let bytesMax: Int
    let spareBytes: Int
    let job: BackgroundJob
    let fault: PlantedFault?

    /// The rows are sorted by the time that statements filter. `didPlan` gets the subquery's text.
    func build(_ order: BuildOrder<any SampleStatement>, id: String, didPlan: (String) -> Void) throws(BuildFailure)
        -> BuiltRows
    {
        var obstacle: String?
        var deferredNanos: Int?
        let damageBefore = MappedFile.damageCount
        do throws(LeibrixError) {
            connection.extract(order.extraction)
            let admission = AggregateAdmission(options: options, stored: stored) { _ in "its rows are being stored" }
            let (query, facts) = try order.statement.prepare(on: connection, admission: admission)
            facts.extractedSQL.map(didPlan)
            obstacle = self.obstacle(of: facts)
            guard obstacle == nil else { throw Self.stopped }
            let plan: PatchPlan? = try? PatchPlan(
                Patcher(following: facts, inputs: order.inputs, builtOn: connection), order.statement, admission)
            var expectedNanos: Int = order.estimatedNanos
            if expectedNanos == 0, let estimate = plan?.estimateBuild(on: connection, bytesMax: bytesMax) {
                Log.debug(
                    "stored_subquery.estimated", .text("subquery", "\(order.number)"),
                    .text("estimate", "\(estimate.nanos / 1_000_000) ms, \(estimate.bytes) bytes"),
                    .text("gain", "\(order.gainNanos / 1_000_000) ms"))
                obstacle = self.obstacle(ofBytes: estimate.bytes / StoredLimits.sampleErrorFactor)
                if obstacle == nil, let reason = reasonToDefer(nanos: estimate.nanos, gainNanos: order.gainNanos) {
                    (obstacle, deferredNanos) = (reason, estimate.nanos)
                }
                guard obstacle == nil else { throw Self.stopped }
                expectedNanos = estimate.nanos
            }
            job.expect(nanos: expectedNanos)
            var result: QueryResult = try connection.pausing(in: job.giveWay) { () throws(LeibrixError) in
                try query.execute()
            }
            let layout = StoredRows.Layout(id: id, columns: result.columns, isSorted: order.extraction.isSorted)
            var packer: RowPacker = try RowPacker(layout.columns)
            while let batch = try result.next() {
                // DuckDB computes only a few batches ahead.
                job.giveWay()
                try packer.append(batch)
                obstacle = self.obstacle(ofBytes: packer.bytes)
                guard obstacle == nil else { throw Self.stopped }
            }
            extendLifetime(query)
            // A text that a cast has read from a row may have been 'today'.
            if connection.hasReadClock { obstacle = "it reads the clock" }
            guard obstacle == nil, MappedFile.damageCount == damageBefore else { throw Self.stopped }
            let rows = try StoredRows(layout, packer.finish().enumerated().map { StoredRows.Group(number: $0, $1) })
            return BuiltRows(rows: rows, facts: facts, patcher: plan.map { SubqueryPatcher($0, rows, fault: fault) })
        } catch {
            let reason: String = obstacle ?? "computing it for all rows failed with SQLSTATE \(error.sqlState)"
            throw BuildFailure(reason: reason, estimatedNanos: deferredNanos)
        }
    }

    private func obstacle(ofBytes bytes: Int) -> String? {
        bytes > bytesMax ? "it is much larger than its inputs" : bytes > spareBytes ? "there is no room for it" : nil
    }

    private func reasonToDefer(nanos: Int, gainNanos: Int) -> String? {
        if nanos > gainNanos { return "its build would cost more than its statements are likely to gain" }
        return nanos > job.funds ? BuildFailure.lackOfFunds : nil
    }

    /// Pins its tables if there is none.
    private func obstacle(of facts: QueryFacts) -> String? {
        if !facts.isExtracted { return "its statement no longer has it" }
        if facts.volatility != .immutable { return "it reads the clock" }
        return connection.pinInputs(of: facts) ? nil : "a table that it reads changed as the build began"
    }

    private static let stopped: LeibrixError = LeibrixError(.cancelled, "the build of a stored subquery was stopped")
}
