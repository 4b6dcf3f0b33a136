import Base
import Columnar
import DuckDBKit
import Testing

@Suite struct CountedStatesTests {
    /// A plan that is dropped right after its run destroys its aggregates' states while it is taken apart.
    @Test(arguments: [
        "SELECT max(t), median(i)::INT FROM s", "SELECT max(t), median(i)::INT FROM s GROUP BY i < 0 LIMIT 1",
        "SELECT max(t) OVER (), (median(i) OVER ())::INT FROM s LIMIT 1",
    ])
    func aPlanGoesWithItsStates(sql: String) throws {
        let connection = try Database(DatabaseConfiguration(threads: 1)).connect()
        try connection.sealSessionFunctions()
        try connection.installDialect()
        let rows = "WITH s AS (SELECT i, 'a rather long text ' || i AS t FROM range(9) r(i)) "
        for _ in 0..<20 { #expect(try connection.rows(rows + sql) == [["a rather long text 8", 4]]) }
    }
}
