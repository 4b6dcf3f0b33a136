// Reads take no locks, so a table can get other columns between a statement's planning and its execution. A client
// that has not been told the columns yet need not notice: the session plans the statement again.
package import Base
package import Columnar

/// Lets a session answer with other columns than a statement was prepared with.
public struct Replanning: Sendable {
    /// The client's parameter types, as `prepare` got them.
    package let declaredTypes: [DataType?]

    package init(declaredTypes: [DataType?] = []) { self.declaredTypes = declaredTypes }
}

extension DoorSession {
    /// Executes a statement whose columns the client does not know yet. `declaredTypes` are those that it was prepared
    /// with. The execution has the columns of the statement that is returned with it.
    package func executeFollowingColumns(
        _ prepared: PreparedStatement, declaredTypes: [DataType?] = [], parameters: [Value]
    ) async throws(LeibrixError) -> (statement: PreparedStatement, execution: Execution) {
        let replanning = Replanning(declaredTypes: declaredTypes)
        let execution = try await execute(prepared, parameters: parameters, replanning: replanning).finished()
        return (execution.replanned ?? prepared, execution)
    }
}

extension PreparedStatement {
    /// Empty unless it returns rows.
    package var rowColumns: [ResultColumn] {
        if case .rows(let columns) = outcome { columns } else { [] }
    }
}
