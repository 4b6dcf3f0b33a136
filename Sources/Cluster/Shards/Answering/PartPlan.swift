// The plans that a holder makes of parts (docs/adr/0027).
internal import Base
internal import Caching
internal import DuckDBKit
internal import StoredSubqueries

final class PartPlan: SampleQuery {
    let query: PreparedQuery
    let facts: QueryFacts
    /// A build's plan may be bound again, and needs its part on the connection for that.
    fileprivate var build: StageRun?

    /// The connection has received the part.
    init(on connection: Connection) throws(LeibrixError) {
        var bound: QueryFacts?
        let query: PreparedQuery = try connection.noteFacts(in: &bound) { () throws(LeibrixError) in
            try connection.prepare(StageRun.partSQL)
        }
        // The asking worker then plans the statement without parts.
        guard let bound, bound.dependsOn.isEmpty else {
            throw LeibrixError(.internal, "a part of the plan reads more than its rows")
        }
        self.query = query
        facts = bound
    }

    func execute() throws(LeibrixError) -> QueryResult { try query.execute(streaming: true) }
    func settle() { query.settle() }
    func keep(for patcher: Patcher) -> String? { query.keep(for: patcher) }
}

/// A part, as stored subqueries are built from it. It holds no rows.
struct PartStatement: SampleStatement {
    let tenant: String
    let sql: String = StageRun.partSQL
    let maxStalenessSeconds: Double = 0
    let request: [UInt8]
    private let relations: [String: StageRun.Relation]
    private let catalog: RelationCatalog

    init(request: [UInt8], relations: [String: StageRun.Relation], catalog: RelationCatalog, tenant: String) {
        (self.request, self.catalog, self.tenant) = (request, catalog, tenant)
        self.relations = relations.mapValues { StageRun.Relation(listedName: $0.listedName, rows: nil) }
    }

    var textBytes: Int { request.count }

    func prepare(on connection: Connection, admission: AggregateAdmission) throws(LeibrixError) -> (
        query: any SampleQuery, facts: QueryFacts
    ) {
        let run: StageRun = StageRun(request, over: relations, connection, catalog) { _ in }
        _ = try run.plan(admitting: admission)
        let plan: PartPlan = try PartPlan(on: connection)
        plan.build = run
        return (plan, plan.facts)
    }
}

/// A connection that runs stages, with the plans of its latest parts. One thread at a time.
final class StageConnection: @unchecked Sendable {
    let connection: Connection
    private var plans: LRUCache<String, PartPlan> = LRUCache(countMax: ShardLimits.partPlansMax)
    private var ran: PartPlan?

    init(_ connection: Connection) { self.connection = connection }

    /// Of the part that the connection has received. `key` tells apart all that its plan depends on.
    func plan(for key: String) throws(LeibrixError) -> (plan: PartPlan, isKept: Bool) {
        let known: PartPlan? = plans.value(for: key).flatMap {
            $0.facts.dependencies.hold && connection.storedChoicesHold(of: $0.facts) ? $0 : nil
        }
        let plan: PartPlan = if let known { known } else { try PartPlan(on: connection) }
        if known == nil { plans.insert(plan, for: key) }
        ran = plan
        return (plan, known != nil)
    }

    /// Gives back the memory of the stage that has ended.
    func settle() {
        ran.take()?.settle()
        connection.releaseStoredRows()
    }
}
