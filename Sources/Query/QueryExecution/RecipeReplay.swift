internal import Acceleration
internal import Base
internal import Columnar
package import DuckDBKit
internal import Platform
internal import QueryChecks
internal import Recipes
internal import Scheduling
internal import StoredSubqueries

/// What a role may read now.
package struct RoleAccess {
    let policies: [RowPolicy]
    let trust: Trust
    let mayRead: (ReferencedObjects) -> Bool

    package init(policies: [RowPolicy], trust: Trust, mayRead: @escaping (ReferencedObjects) -> Bool) {
        (self.policies, self.trust, self.mayRead) = (policies, trust, mayRead)
    }
}

/// Plans and runs saved statements in the background, with the rights that their roles have now. No row is returned.
struct RecipeReplay: Sendable {
    enum Outcome: Error {
        case complete
        case tooEarly
        /// Its role is gone, or has other rights.
        case refused
    }

    /// As many as earn a stored subquery or a rollup.
    private static let reportedRunsMax: Int = 16

    let learner: Learner
    let database: Database
    let access: @Sendable (_ role: String) -> RoleAccess?

    /// All at once, so that one build has the columns of all.
    func reportSubqueries(of recipes: [Recipe], _ job: BackgroundJob) {
        var uses: [(use: SubqueryUse, statement: ClientStatement)] = []
        for recipe in recipes {
            let runs: Int = max(min(recipe.runs, Self.reportedRunsMax) / recipe.samples.count, 1)
            for sample in recipe.samples {
                _ = withPlan(of: sample, recipe, job) { statement, _, facts in
                    guard !facts.readsStoredSubquery else { return .complete }
                    var use: SubqueryUse = SubqueryUse(
                        facts.subqueries, shape: recipe.name.shape.hashValue, constants: sample.hashValue,
                        nanos: recipe.nanos)
                    use.weight = Double(recipe.runs) / Double(runs * recipe.samples.count)
                    uses += Array(repeating: (use, statement), count: runs)
                    return .complete
                }
            }
        }
        job.account.restore(earnedNanos: uses.reduce(0) { $0 + Int(Double($1.use.nanos) * $1.use.weight) })
        for (use, statement) in uses { learner.subqueries?.observe(use, of: statement) }
    }

    func warmUp(_ recipe: Recipe, indexes: [String: [JSON]], needsStoredRows: Bool, _ job: BackgroundJob) -> Outcome {
        guard let sample = recipe.samples.last else { return .complete }
        return withPlan(of: sample, recipe, job) { statement, plan, facts in
            if needsStoredRows, recipe.readsStoredSubquery, !facts.readsStoredSubquery { return .tooEarly }
            let runs: Int = recipe.readsRollup ? Self.reportedRunsMax : 0
            if recipe.readsRollup { job.account.restore(earnedNanos: recipe.nanos * recipe.runs) }
            _ = learner.reportAggregates(of: facts, tenant: statement.tenant, runs: runs)
            for aggregate in facts.aggregates { learner.accelerator.adopt(tableIndexes: indexes, for: aggregate) }
            // One that fails or is stopped would do so again.
            try? Learner.drain(plan)
            return .complete
        }
    }

    private func withPlan(
        of sample: Recipe.Sample, _ recipe: Recipe, _ job: BackgroundJob,
        _ body: (ClientStatement, any QueryPlan, QueryFacts) -> Outcome
    ) -> Outcome {
        guard let access = access(recipe.name.role),
            let statement = ClientStatement(sample, recipe.settings, access, tenant: learner.reruns.runner.tenant)
        else { return .refused }
        do throws(Outcome) {
            let input: RerunInput = try pin(statement, access, job)
            let ran: BackgroundRunner.Run<Outcome> = learner.reruns.runAgain(
                job, over: input.tables, until: Reruns.deadlineNanos
            ) { (connection) throws(LeibrixError) in
                let (plan, facts): (any QueryPlan, QueryFacts) = try learner.bind(input, on: connection)
                defer { extendLifetime((plan, facts)) }
                return body(statement, plan, facts)
            }
            return ran.result ?? .tooEarly
        } catch {
            return error
        }
    }

    /// The plain plan reads no row, and tells which relations the statement has.
    private func pin(_ statement: ClientStatement, _ access: RoleAccess, _ job: BackgroundJob) throws(Outcome)
        -> RerunInput
    {
        let deadline: UInt64 = Reruns.deadlineNanos
        let ran: BackgroundRunner.Run<(QueryFacts, ReferencedObjects)> = learner.reruns.runner.run(
            job, over: nil, isOver: { _ in Scheduler.now >= deadline },
            { try? statement.inspect(on: $0, admission: learner.aggregates) })
        guard let (facts, named) = ran.result else { throw .tooEarly }
        guard access.mayRead(named), facts.volatility != .volatile else { throw .refused }
        guard let tables = (try? database.connect())?.pinTables(of: facts) else { throw .tooEarly }
        return RerunInput(statement, facts: facts.shared, tables: tables)
    }
}
