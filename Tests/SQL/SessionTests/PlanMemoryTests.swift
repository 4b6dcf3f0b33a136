import Base
import Columnar
import Testing

@testable import Session
@testable import SessionBasics
@testable import SessionCore

/// A plan is kept for its text, and not what its last run gathered.
@Suite struct PlanMemoryTests {
    private func held(_ session: SQLSession) async throws -> Int64 {
        // Another statement has begun, so that none before is the connection's any more.
        try await session.run("SELECT 1")
        guard case .integer(let bytes)? = try await session.run("SELECT sum(memory_usage_bytes)::BIGINT FROM duckdb_memory()").first?.first else { return .max }
        return bytes
    }

    @Test func finishedStatementsHoldNoMemory() async throws {
        let session = try Fixture().session()
        let before = try await held(session)
        for number in 0..<12 {
            let sql = "SELECT length(string_agg(hash(range + \(number))::VARCHAR, ',')), len(list(hash(range - \(number)))) FROM range(300000)"
            #expect(try await session.run(sql)[0][1] == 300_000)
        }
        #expect(try await held(session) < before + 24 << 20)
    }

    /// What was not read to its end goes with the next statement of the connection.
    @Test func abandonedStatementsHoldNoMemory() async throws {
        let session = try Fixture().session()
        let before = try await held(session)
        for number in 0..<12 {
            let statement = try await session.prepare(
                StatementText(sql: "SELECT hash(range + \(number)) AS h, list(range) FROM range(300000) GROUP BY h ORDER BY h"), parameterTypes: [])
            let execution = try await session.execute(statement, parameters: []).finished()
            #expect(try await execution.next()?.rowCount ?? 0 > 0)
            await execution.close().finished()
            try await session.endImplicitTransaction(failed: false).finished()
        }
        #expect(try await held(session) < before + 64 << 20)
    }
}
