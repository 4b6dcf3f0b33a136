import Base
import Columnar
import Testing

@testable import Session
@testable import SessionBasics
@testable import SessionCore

@Suite struct PlanningTimeTests {
    @Test func planningCountsForTheFirstExecutionOnly() async throws {
        let fixture = try Fixture()
        let (session, sql) = (try fixture.session(), "SELECT sum(n) FROM numbers WHERE n % 7 = 1")
        try await session.run(sql)
        try await session.run(sql)
        let records = fixture.server.queries.all.filter { $0.text == sql }.sorted { $0.id < $1.id }
        #expect(records.map { $0.current.planningNanos > 0 } == [true, false])
        records[0].update { ($0.cpuNanos, $0.planningNanos) = (1_000_000, 2_000_000) }
        let column = try #require(QueryRecord.columns.firstIndex { $0.name == "cpu_ms" })
        #expect(records[0].row(nowNanos: 0)[column] == .double(3))
    }
}
