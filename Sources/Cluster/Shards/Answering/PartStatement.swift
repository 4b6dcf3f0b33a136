internal import Base
internal import DuckDBKit
internal import QueryExecution
internal import StoredSubqueries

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
        let plan: CachedPlan = try CachedPlan.preparePart(on: connection)
        guard let facts = plan.facts else { throw LeibrixError(.internal, "a part was planned without facts") }
        return (PartBuild(plan, run), facts)
    }
}

/// A build's plan may be bound again, and needs its part on the connection for that.
private final class PartBuild: SampleQuery {
    private let plan: CachedPlan
    private let run: StageRun

    init(_ plan: CachedPlan, _ run: StageRun) { (self.plan, self.run) = (plan, run) }

    func execute() throws(LeibrixError) -> QueryResult { try plan.execute() }
    func settle() { plan.settle() }
    func keep(for patcher: Patcher) -> String? { plan.keep(for: patcher) }
}
