internal import Base
internal import Columnar
internal import DuckDBKit
internal import QueryRouter
internal import StoredSubqueries

/// A client's statement as stored subqueries are built from it: planned by an executor, with its session's settings.
struct ClientStatement: SampleStatement {
    let sql: String
    let tenant: String
    let maxStalenessSeconds: Double
    let profile: ExecutionProfile
    let parameters: QueryParameters
    let replan: ReplanOptions

    init(_ request: EngineRequest, tenant: String) {
        var profile = request.profile
        // The tenant's limit is on what one statement asks for, and a stored subquery has the rows of many.
        profile.scanRowsMax = nil
        (sql, self.tenant, self.profile) = (request.text.sql, tenant, profile)
        (parameters, replan) = (request.parameters, request.replan)
        let acceptsStale = profile.oldestAccepted != nil && request.routed?.query?.isRestricted != true
        maxStalenessSeconds = acceptsStale ? Double(profile.maxStalenessMS) / 1_000 : 0
    }

    func prepare(on connection: Connection, admission: AggregateAdmission) throws(LeibrixError) -> (
        query: any SampleQuery, facts: QueryFacts
    ) {
        let executor = Executor(number: 0, connection: connection, admission: admission)
        try executor.apply(profile)
        let plan = try executor.plan(sql, replan).plan
        plan.prepared.needsValues()
        guard let facts = try plan.bind(parameters, tableRows: 1, on: connection) else { throw .stalePlan }
        // No session would answer.
        guard !plan.prepared.callsSession, !connection.takeCalls() else { throw .stalePlan }
        return (plan.prepared, facts)
    }
}
