// One statement run again without acceleration, on a connection of its own, and in the reference mode if the answers
// differ. It passes no gate and no log of the client's. It holds no dataset while it waits: if one was replaced
// meanwhile, there is no verdict.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import QueryChecks
internal import Scheduling

/// What a rerun needs of the client's run.
struct RerunInput: Sendable {
    let sql: String
    let profile: ExecutionProfile
    let parameters: QueryParameters
    let replan: ReplanOptions
    let momentMicros: Int64
    let facts: QueryFacts
    let tables: PinnedTables
    /// False if the client's run had its plan from an earlier one, as a plain run then would.
    let countsPlanning: Bool
    let damageBefore: UInt64 = MappedFile.damageCount
    var answer = Answer()

    init(_ request: EngineRequest, facts: QueryFacts, tables: PinnedTables, countsPlanning: Bool) {
        var plain = request.profile
        plain.accelerates = false
        (sql, profile, parameters) = (request.text.sql, plain, request.parameters)
        (replan, momentMicros) = (request.replan, request.momentMicros)
        (self.facts, self.tables, self.countsPlanning) = (facts, tables, countsPlanning)
    }

    init(_ statement: ClientStatement, facts: QueryFacts, tables: PinnedTables) {
        (sql, profile, parameters) = (statement.sql, statement.profile, statement.parameters)
        (replan, momentMicros) = (statement.replan, Clock.system.wallMicros())
        (self.facts, self.tables, countsPlanning) = (facts, tables, true)
    }
}

struct Rerun: Sendable {
    let order: RerunOrder
    let run: ShapeRun
    let input: RerunInput
    /// By the monotonic clock.
    let deadlineNanos: UInt64

    var kind: JobKind { order.isInvestment ? .measurement : .check }

    /// On a connection of the `BackgroundRunner`. Throws where there is neither a verdict nor a cost.
    func perform(on connection: Connection) throws(LeibrixError) -> RerunOutcome {
        let executor = Executor(number: 0, connection: connection)
        let plain = try run(with: input.profile, on: executor)
        guard order.checks else { return RerunOutcome(plainNanos: plain.nanos) }
        let certainty = connection.certainty
        var outcome = RerunOutcome(
            verdict: input.answer.compared(with: plain.answer, certainty), plainNanos: plain.nanos)
        guard outcome.verdict == .mismatch else { return outcome }
        var profile = input.profile
        profile.setMode(accelerates: false, isReference: true)
        outcome.ruling = (try? run(with: profile, on: executor)).flatMap {
            Ruling(accelerated: input.answer, plain: plain.answer, reference: $0.answer, certainty)
        }
        return outcome
    }

    /// How it has ended, for the log.
    func summary(of outcome: RerunOutcome, gaveWay: Bool) -> String {
        if order.checks ? outcome.verdict != nil : outcome.plainNanos != nil { return "complete" }
        if outcome.hasOverdrawn || gaveWay { return gaveWay ? "no memory" : "over budget" }
        return input.facts.dependencies.hold ? "failed" : "outdated"
    }

    /// The answer is empty unless it is to be checked.
    private func run(with profile: ExecutionProfile, on executor: Executor) throws(LeibrixError) -> (
        answer: Answer, nanos: Int
    ) {
        let connection = executor.connection
        try executor.apply(profile)
        connection.setMoment(input.momentMicros)
        let began = CPUClock.threadNanos()
        let plan = try executor.plan(input.sql, input.replan).plan
        // A query over tables alone is bound before it runs only if it is said to read some rows.
        let tableRows = input.facts.readsDatasets ? 0 : 1
        guard let facts = try plan.bind(input.parameters, tableRows: tableRows, on: connection), readsTheSame(facts)
        else {
            throw .stalePlan
        }
        let planningNanos = input.countsPlanning ? CPUClock.threadNanos() - began : 0
        _ = connection.takeTaskNanos()
        var result: QueryResult? = try plan.prepared.execute()
        var answer = Answer()
        while let batch = try result?.next() { if order.checks { answer.append(batch) } }
        result = nil
        guard MappedFile.damageCount == input.damageBefore else { throw .stalePlan }
        return (answer, planningNanos + connection.takeTaskNanos())
    }

    /// The connection holds the catalog as this bind found it. A join index or stored subquery that was built meanwhile
    /// outdates the client's plan, but not its answer.
    private func readsTheSame(_ facts: QueryFacts) -> Bool {
        input.facts.dependencies.keepDefinitions && facts.volatility != .volatile
            && Set(facts.relations.map(\.version)) == Set(input.facts.relations.map(\.version))
            && !facts.relations.contains(where: \.readsEvicted.possibly)
    }
}
