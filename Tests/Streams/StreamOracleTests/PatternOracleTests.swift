internal import Base
internal import Columnar
internal import DuckDBKit
internal import Nexmark
internal import SQLPlanning
internal import StreamEngine
internal import Testing

@Suite struct PatternOracleTests {
    @Test func nexmarkQ21NeedsNoLibrary() throws {
        let connection = try Database(DatabaseConfiguration(threads: 1)).connect()
        try connection.installDialect()
        connection.setDialect(.postgres)
        let sql: String = try #require(Nexmark.cases.first { $0.name == "q21" }).stream
        let tree: String = try #require(connection.tree(of: sql))
        let engine: StreamEngine = StreamEngine()
        for (name, fields) in Nexmark.relations { try engine.createSource(SourceDefinition(name, fields)) }
        #expect(tree.contains("pg_catalog"))
        #expect(try engine.explain(try Query.decode(serialized: tree)[0]).operators == ["filter", "project"])
    }

    /// The engine has no function library here, so it must evaluate PostgreSQL's LIKE itself.
    @Test(arguments: [
        #"pg_catalog."~~"(s, '%channel_id=%')"#, #"pg_catalog."!~~"(s, '%b_r')"#, #"pg_catalog."~~"(s, '')"#,
        #"pg_catalog."~~"(s, '%__%')"#, "CASE WHEN length(s) > 2 THEN regexp_extract(s, '=(.*)', 1) || '!' ELSE s END",
    ])
    func equalsDuckDB(_ expression: String) throws {
        let connection = try Database(DatabaseConfiguration(threads: 1)).connect()
        try connection.execute(
            "CREATE TABLE t AS SELECT unnest(['a&channel_id=7', 'channeläid=', 'bär', 'ä', '', NULL]) s")
        let sql: String = "SELECT \(expression) AS x FROM t"
        let tree: [[Value]] = try connection.rows("SELECT json_serialize_sql($$\(sql)$$)")
        guard case .string(let text) = tree[0][0] else { throw LeibrixError(.internal, "no syntax tree") }
        let engine: StreamEngine = StreamEngine()
        try engine.createSource(SourceDefinition("t", [.init("s", .varchar)]))
        try engine.createStream("out", try Query.decode(serialized: text)[0])
        var rows: [[Value]] = []
        _ = try engine.subscribe("out") { chunk in for row in 0..<chunk.count { rows.append([chunk.value(0, row)]) } }
        var result = try connection.query("SELECT * FROM t")
        while let batch = try result.next() { try engine.source("t").push(batch) }
        #expect(rows == (try connection.rows(sql.replacing("pg_catalog.", with: ""))))
    }
}
