// Reads take no locks, so a table can get other columns between a statement's planning and its execution. A client
// that has not been told the columns yet need not notice: the statement is planned again.
package import Base
package import Columnar

package enum Replanning {
    package static let attemptsMax: Int = 20
    /// Few, since a plan that is always wrong about its columns looks the same.
    static let sameColumnAttemptsMax: Int = 5
}

extension LeibrixError {
    /// The statement's result no longer has the columns that it was prepared with.
    package var changesResultType: Bool { message == "cached plan must not change result type" }
}

extension DoorSession {
    /// Whether to run `fresh` after `old` has met other columns than it was planned with, `earlier` times before.
    /// Equal columns may have changed and changed back.
    package func isWorthRunning(_ fresh: PreparedStatement, after old: PreparedStatement, earlier: Int) -> Bool {
        guard case .rows(let before) = old.outcome, case .rows(let now) = fresh.outcome,
            fresh.parameterTypes == old.parameterTypes
        else { return false }
        return before.map(\.type) != now.map(\.type) || earlier < Replanning.sameColumnAttemptsMax && mayRestart(old)
    }

    /// Executes a statement whose columns the client does not know yet. `declaredTypes` are those that it was prepared
    /// with. The execution has the columns of the statement that is returned with it.
    package func executeFollowingColumns(
        _ prepared: PreparedStatement, declaredTypes: [DataType?] = [], parameters: [Value]
    ) async throws(LeibrixError) -> (statement: PreparedStatement, execution: Execution) {
        var (statement, earlier) = (prepared, 0)
        while true {
            do throws(LeibrixError) {
                return (statement, try await execute(statement, parameters: parameters).finished())
            } catch {
                guard error.changesResultType, earlier < Replanning.attemptsMax else { throw error }
                let fresh = try await prepare(statement.text, parameterTypes: declaredTypes)
                guard isWorthRunning(fresh, after: statement, earlier: earlier) else { throw error }
                (statement, earlier) = (fresh, earlier + 1)
            }
        }
    }
}

extension PreparedStatement {
    /// Empty unless it returns rows.
    package var rowColumns: [ResultColumn] {
        if case .rows(let columns) = outcome { columns } else { [] }
    }
}
