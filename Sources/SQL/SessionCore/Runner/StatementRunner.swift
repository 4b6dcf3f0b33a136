// The one place where a statement starts again, for every protocol. Reads take no locks, so a table can get other columns
// between a query's planning and its snapshot, or between the snapshot and the scan.
//
//   cause             restarts                                          after
//   relationChanged   a query under READ COMMITTED                      undoing its writes and locks; a new snapshot
//   columnsChanged    any statement whose client lacks the columns yet  the same, and a new plan
//   rightsChanged     any statement, as often as it takes               undoing a query's writes and locks
//   paused writes     any statement, if the pause ends soon             the same
internal import Base
internal import Columnar
internal import Platform
internal import TableEngine

/// One statement's attempts.
struct StatementRunner {
    /// For all causes together.
    static let restartsMax: Int = 40
    /// Few, since a plan that is always wrong about its columns looks the same.
    static let sameColumnReplansMax: Int = 5

    private let session: SQLSession
    private var statement: PreparedStatement
    private let parameters: [Value]
    private let replanning: Replanning?
    private var replans: Int = 0

    init(_ session: SQLSession, _ statement: PreparedStatement, _ parameters: [Value], _ replanning: Replanning?) {
        (self.session, self.statement, self.parameters, self.replanning) = (session, statement, parameters, replanning)
    }

    /// `first` is the rest of the first attempt, which has changed nothing so far.
    mutating func run(_ first: Step<SQLExecution>) async throws(LeibrixError) -> SQLExecution {
        let mark = session.tables?.mark() ?? .start
        let (notifications, began) = (session.work.notifications.mark, session.server.clock.monotonicNanos())
        let locks = session.advisory
        var (restarts, isFirst): (Int, Bool) = (0, true)
        while true {
            do throws(LeibrixError) {
                let attempt = isFirst ? first : try session.attempt(statement, parameters)
                let execution = try await attempt.finished()
                if replans > 0 { execution.replanned = statement }
                return execution
            } catch {
                guard !session.transaction.isFailed else { throw error }
                let isPaused: Bool = session.nesting.depth == 0 && session.server.defaults.isWritePause(error)
                if isPaused, await !session.server.defaults.awaitWrites() { throw error }
                if error.isRightsChange || isPaused {
                    if statement.sessionPlan?.isQuery == true { session.tables?.rollBack(to: mark) }
                } else {
                    guard let cause = RestartCause(of: error), restarts < Self.restartsMax,
                        try await prepareRestart(cause, mark)
                    else { throw error }
                    restarts += 1
                }
                guard session.restoreLocks(to: locks) else { throw error }
                session.work.notifications.rollBack(to: notifications)
                try requireTime(since: began)
                isFirst = false
            }
        }
    }

    /// Each attempt arms statement_timeout anew, so none may begin once that has passed for all of them together.
    private func requireTime(since began: UInt64) throws(LeibrixError) {
        let (limit, spent) = (session.timeoutMS, (session.server.clock.monotonicNanos() - began) / 1_000_000)
        if limit > 0, spent >= limit { throw StatementControl.Stop.timeout(milliseconds: limit).error }
    }

    /// False if another attempt is not allowed, or would not help.
    private mutating func prepareRestart(_ cause: RestartCause, _ mark: TableTransaction.Mark)
        async throws(LeibrixError) -> Bool
    {
        // Other statements are atomic by themselves.
        let tables = statement.sessionPlan?.isQuery == true ? session.tables : nil
        let takesNewSnapshot = tables?.isolation == .readCommitted
        guard takesNewSnapshot || cause == .columnsChanged else { return false }
        tables?.rollBack(to: mark)
        if takesNewSnapshot { session.server.tables?.announceNewest() }
        switch cause {
        case .relationChanged: return true
        case .columnsChanged:
            guard let replanning else { return false }
            let fresh = try await session.prepare(statement.text, parameterTypes: replanning.declaredTypes)
            guard session.isWorthRunning(fresh, after: statement, earlier: replans) else { return false }
            (statement, replans) = (fresh, replans + 1)
            return true
        }
    }
}

extension SQLSession {
    /// Whether to run `fresh` after `old` has met other columns than it was planned with, `earlier` times before.
    /// Equal columns may have changed and changed back.
    package func isWorthRunning(_ fresh: PreparedStatement, after old: PreparedStatement, earlier: Int) -> Bool {
        guard case .rows(let before) = old.outcome, case .rows(let now) = fresh.outcome,
            fresh.parameterTypes == old.parameterTypes
        else { return false }
        if before.map(\.type) != now.map(\.type) { return true }
        // EXECUTE keeps the columns of its PREPARE.
        if case .named? = old.sessionPlan { return false }
        return earlier < StatementRunner.sameColumnReplansMax && old.sessionPlan?.isQuery == true
            && (tables?.isolation ?? .readCommitted) == .readCommitted
    }
}

extension StatementPlan {
    fileprivate var isQuery: Bool {
        switch self {
        case .engine: true
        case .point(let point): if case .query = point.general { true } else { false }
        case .gathered(let plan, _), .lifted(let plan, _): plan.isQuery
        case .named(let statement, _): statement.sessionPlan?.isQuery == true
        default: false
        }
    }
}
