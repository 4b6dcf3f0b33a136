import Base
import Columnar
import DuckDBKit
import Testing

/// A cancel may arrive between two fetches, and the result is then dropped unread. DuckDB keeps that interrupt until it
/// binds the next statement, and the dialect translates before that.
@Suite struct StaleInterruptTests {
    let connection: Connection

    init() throws {
        connection = try Database(DatabaseConfiguration(threads: 1)).connect()
        try connection.installDialect()
        connection.setDialect(.postgres)
        var result = try connection.query("SELECT * FROM range(100000000)", streaming: true)
        let first = try result.next()
        #expect(first != nil)
        connection.interrupt()
    }

    @Test func theNextStatementRuns() throws {
        #expect(try connection.rows("SELECT 7 / 2 FROM range(1)") == [[3]])
    }
}
