// Reads take no locks, so a table can get other columns between a query's planning and its snapshot, or between the
// snapshot and the scan. Under READ COMMITTED the client is not to notice: the query starts again.
internal import Base
internal import Columnar
internal import QueryExecution
internal import TableEngine

extension SQLSession {
    private static let queryRestartsMax = 20

    func restartingQuery(_ plan: EnginePlan, _ parameters: [Value], tag: SQLExecution.Tag) async throws(LeibrixError)
        -> SQLExecution
    {
        let mark = tables?.mark() ?? .start
        var restarts = 0
        while true {
            do throws(LeibrixError) { return try await query(plan, parameters, tag: tag) } catch {
                // The engine has replanned in vain at this snapshot, or a scan has met a newer definition.
                let isAltered = error.mayFollowAlteredTable
                guard let tables, error.changesResultType || isAltered && tables.isolation == .readCommitted else {
                    throw error
                }
                // The query's functions may have written, and the protocol may run it again at any isolation level.
                tables.rollBack(to: mark)
                guard tables.isolation == .readCommitted else { throw error }
                server.tables?.announceNewest()
                restarts += 1
                guard isAltered, restarts <= Self.queryRestartsMax else { throw error }
            }
        }
    }

    public func mayRestart(_ statement: PreparedStatement) -> Bool {
        (tables?.isolation ?? .readCommitted) == .readCommitted && statement.sessionPlan?.isRestartingQuery == true
    }
}

extension StatementPlan {
    fileprivate var isRestartingQuery: Bool {
        switch self {
        case .engine: true
        case .point(let point), .lifted(let point, _, _): if case .query = point.general { true } else { false }
        case .gathered(let plan, _): plan.isRestartingQuery
        default: false
        }
    }
}

extension LeibrixError {
    var mayFollowAlteredTable: Bool { ["40000", "40001"].contains(sqlState) }
}
