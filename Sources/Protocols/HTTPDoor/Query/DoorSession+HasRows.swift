internal import Base
internal import Columnar
internal import Doorway

extension DoorSession {
    /// Runs one of the server's own statements to its end.
    func hasRows(_ sql: String, parameters: [Value] = []) async throws(LeibrixError) -> Bool {
        let statement = try await prepare(StatementText(sql: sql), parameterTypes: [])
        let (_, execution) = try await executeFollowingColumns(statement, parameters: parameters)
        var rows: Int = 0
        do throws(LeibrixError) {
            while let batch = try await execution.next() { rows += batch.rowCount }
        } catch {
            await execution.close().finished()
            throw error
        }
        try await endImplicitTransaction(failed: false).finished()
        return rows > 0
    }
}
