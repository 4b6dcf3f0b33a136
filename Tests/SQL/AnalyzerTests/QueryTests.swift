// Names, types and casts of queries. That they are PostgreSQL's is held by Tests/App/ServerTests/Agreement; here is what only the analyzer's own answer shows.
import Analyzer
import Catalog
import Columnar
import SQLSyntax
import Synchronization
import Testing

@Suite struct QueryTests {
    private static let table = TableDefinition(
        id: TableID(20_000), schema: "public", name: "t",
        columns: [
            TableColumn(attributeNumber: 1, name: "id", type: .integer), TableColumn(attributeNumber: 2, name: "name", type: .varchar, modifier: .length(5)),
            TableColumn(attributeNumber: 3, name: "day", type: .date), TableColumn(attributeNumber: 4, name: "pairs", type: .map(key: .varchar, value: .integer)),
        ], owner: "admin")

    private func analysis(_ sql: String, isPostgres: Bool = true, others: @escaping Namespace.Lookup = { _, _ in nil }) throws -> Analysis {
        var catalog = TableCatalog()
        catalog.put(Self.table)
        return QueryAnalyzer.analyze(try #require(StatementSyntax(sql)), in: Namespace(catalog, searchPath: ["public"], others: others), isPostgres: isPostgres)
    }

    private func name(_ type: SQLType?) -> String { type.flatMap { PostgresType[$0.oid]?.name } ?? "?" }

    @Test(arguments: [
        ("SELECT id + 1, id / 2.0, day - day, name || 1, max(name), sum(id), avg(id::real) FROM t", "int4 numeric int4 text text int8 float8"),
        ("SELECT coalesce(name, 'a'), CASE WHEN true THEN id ELSE 1::int8 END, ARRAY[day, '2020-01-01'::timestamp] FROM t", "varchar int8 _timestamp"),
        ("SELECT array_append(ARRAY[id], 1.5), unnest(ARRAY[day]), lower(daterange(day, day)), (ARRAY[name])[1] FROM t", "_numeric date date varchar"),
        ("SELECT id FROM t UNION SELECT 1.5", "numeric"), ("SELECT * FROM jsonb_each_text('{}') WITH ORDINALITY", "text text int8"),
        ("WITH RECURSIVE r(n) AS (SELECT 1::int8 UNION ALL SELECT n + 1 FROM r) SELECT * FROM r", "int8"),
        // What is the engine's own has no type here, and neither has what is computed from it.
        ("SELECT pairs, list_sum(ARRAY[id]) + 1, id + 1, day + '1' FROM t", "? ? int4 ?"), ("SELECT id, (SELECT id FROM range(3)) FROM t", "int4 ?"),
    ])
    func types(sql: String, wanted: String) throws {
        #expect(try analysis(sql).columns?.map { name($0.type) }.joined(separator: " ") == wanted)
    }

    @Test(arguments: [
        ("SELECT id * '2', day - NULL, NULL FROM t", ["'2' int4", "NUL date", "NUL text"]), ("SELECT day FROM t UNION SELECT '2020-01-01'", ["'20 date"]),
        ("SELECT * FROM t WHERE id = '1' AND day BETWEEN '2020-01-01' AND '2020-02-01' AND id IN ('1', '2') AND name || 'x' LIKE 'a%'", []),
        ("SELECT coalesce(id / 2.0, NULL), lag(id / 2.0, 1, NULL) OVER () FROM t", []), ("INSERT INTO t (id, day) VALUES ('1', NULL)", []),
        ("SELECT id / 2.0 > '1.5', 'is ' || id / 2.0 FROM t", ["'1. numeric"]),
    ])
    func castsAreWrittenWhereTheEngineWouldGuess(sql: String, wanted: [String]) throws {
        let casts = try analysis(sql).meanings.sorted { $0.key < $1.key }.map { start, meaning in
            if case .cast(let type) = meaning { "\(sql.dropFirst(start).prefix(3)) \(type)" } else { "\(meaning)" }
        }
        #expect(casts == wanted)
    }

    @Test func theFirstPlaceOfAParameterDecides() throws {
        let found = try analysis("UPDATE t SET name = $2, id = $1 * 2 WHERE id::int8 = $1 AND $3 IS NULL")
        #expect(found.parameters.mapValues(name) == [1: "int8", 2: "varchar"] && found.assigned == [2])
    }

    @Test func duckDBKeepsTheColumnsOfUsingInTheirPlaces() throws {
        let sql = "SELECT *, 1 + '1' FROM (SELECT id, day FROM t) a JOIN (SELECT day FROM t) b USING (day)"
        #expect(try analysis(sql).columns?.map(\.name) == ["day", "id", "?column?"])
        let other = try analysis(sql, isPostgres: false)
        #expect(other.columns?.map(\.name) == ["id", "day", "?column?"] && other.meanings.isEmpty)
    }

    @Test(arguments: ["SELECT * FROM t SEMI JOIN t u ON true", "SELECT COLUMNS('id') FROM t", "SELECT #1 FROM t", "SELECT 1; SELECT 2", "CREATE TABLE u ()"])
    func whatTheGrammarMisreadsHasNoSyntax(sql: String) { #expect(StatementSyntax(sql) == nil) }

    @Test func longAndDeepTextsAreBounded() throws {
        #expect(try analysis("SELECT 1 AS a" + String(repeating: " UNION ALL SELECT 2", count: 3_000)).columns?.map(\.name) == ["a"])
        #expect(try analysis("SELECT 1" + String(repeating: " + 1", count: 3_000)).columns?.map(\.type) == [nil])
        #expect(try analysis("SELECT " + String(repeating: "(SELECT ", count: 200) + "1" + String(repeating: ")", count: 200)).columns?.count == 1)
    }

    @Test func wideTextsAreBounded() throws {
        let doubling = (1...60).map { ", c\($0) AS (SELECT *, * FROM c\($0 - 1))" }.joined()
        #expect(try analysis("WITH c0 AS (SELECT 1)\(doubling) SELECT * FROM c5").columns?.count == 32)
        #expect(try analysis("WITH c0 AS (SELECT 1)\(doubling) SELECT * FROM c60").columns == nil)
        #expect(try analysis("SELECT 'a'::char(3), 'a'::char(2000000000)").columns?.map(\.type?.modifier) == [7, -1])
    }

    /// It is there when it is first asked for, and dropped a moment later.
    @Test func aRelationIsAskedForOnce() throws {
        let asked = Atomic<Int>(0)
        let found = try analysis("SELECT * FROM other") { _, _ in asked.add(1, ordering: .relaxed).oldValue == 0 ? [AnalyzedColumn(name: "a")] : nil }
        #expect(found.columns?.map(\.name) == ["a"])
    }
}
