// For tests: with LBX_CHECK_KEPT_PLANS set, each read that something kept has served runs again, and must give the same
// answer. The second run has a new connection, which has kept nothing, and no acceleration. It reads the same catalog
// and the same rows of tables at the same moment, before the client has its first row.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import QueryChecks
internal import SQLSyntax

struct PlanCheck {
    enum Hit: String { case plan, template, generic }

    private let hit: Hit
    private let fingerprint: String
    private let wanted: Answer
    private let certainty: Certainty
    private var found: Answer = Answer()

    /// Runs the fresh plan. nil if nothing kept was used, or if a second run could differ or have effects. The
    /// executor must have held its snapshot since before its own run.
    init?(
        _ plan: any QueryPlan, isHit: Bool, _ request: EngineRequest, beside executor: Executor, _ database: Database
    ) throws(LeibrixError) {
        guard let hit = Self.hit(plan, isHit: isHit), let isTable = request.isTable, let facts = plan.facts,
            plan.prepared.kind == .select, !plan.prepared.callsSession, request.profile.drafts == nil,
            request.profile.oldestAccepted == nil
        else { return nil }
        (self.hit, fingerprint) = (hit, Fingerprint(request.text.source).hexadecimal)
        let connection: Connection = try database.connect()
        connection.collectFacts()
        connection.beginRerun(beside: executor.connection, facts)
        defer { connection.endRerun() }
        defer { connection.endQuery() }
        do throws(LeibrixError) {
            guard let answer = try Self.freshAnswer(request, on: connection, isTable) else { return nil }
            (wanted, certainty) = (answer, connection.certainty)
        } catch {
            // Another plan may meet a wrong value or a limit that the kept one does not, but no other names or rights.
            guard error.sqlState.hasPrefix("42") else { return nil }
            throw Self.reported(hit, Fingerprint(request.text.source).hexadecimal, difference: error.message)
        }
    }

    private static func hit(_ plan: any QueryPlan, isHit: Bool) -> Hit? {
        if plan is GenericPlan { return .generic }
        if plan is SplitPlan { return .template }
        return isHit ? .plan : nil
    }

    private static func freshAnswer(
        _ request: EngineRequest, on connection: Connection, _ isTable: (QueryFacts.Relation) -> Bool
    ) throws(LeibrixError) -> Answer? {
        var profile: ExecutionProfile = request.profile
        (profile.accelerates, profile.scanRowsMax) = (false, nil)
        let executor: Executor = Executor(number: 0, connection: connection)
        try executor.apply(profile)
        connection.setMoment(request.momentMicros)
        let plan: any QueryPlan = try executor.plan(request.text.sql, request.replan).plan
        plan.prepared.needsValues()
        guard let facts = try plan.bind(request.parameters, tableRows: 1, on: connection),
            facts.volatility != .volatile, !plan.prepared.callsSession, !connection.takeCalls(),
            facts.relations.allSatisfy({ $0.isDataset ? !$0.readsEvicted.possibly : isTable($0) })
        else { return nil }
        var result: QueryResult = try plan.prepared.execute()
        var answer: Answer = Answer()
        while let batch = try result.next() { answer.append(batch) }
        return answer
    }

    mutating func fetched(_ batches: [Batch]) { for batch in batches { found.append(batch) } }

    /// After the last row.
    func finish() throws(LeibrixError) {
        let verdict: Verdict = found.compared(with: wanted, certainty)
        guard verdict != .mismatch else {
            throw Self.reported(hit, fingerprint, difference: "\(found.rowCount) rows beside \(wanted.rowCount)")
        }
        Log.info("plan.checked", .text("kept", hit.rawValue), .text("verdict", verdict.rawValue))
    }

    private static func reported(_ hit: Hit, _ fingerprint: String, difference: String) -> LeibrixError {
        Log.error(
            "plan.mismatch", .text("kept", hit.rawValue), .text("fingerprint", fingerprint),
            .text("difference", difference))
        return Invariant.failed("a kept plan answers as a fresh one does", at: "\(#fileID):\(#line)")
    }
}
