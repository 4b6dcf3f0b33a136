// What PostgreSQL 15 stores for constants, and what it says where it stores none.
import Analyzer
import Base
import Catalog
import Columnar
import PostgresInput
import Testing

private enum Fixture {
    static let types: [(String, DataType)] = [
        ("id", .integer), ("s", .smallInt), ("b", .bigInt), ("n", .decimal(width: 10, scale: 2)), ("d", .double), ("t", .varchar), ("f", .boolean), ("day", .date),
        ("at", .timestampTZ), ("u", .uuid), ("j", .alias("jsonb", .varchar)), ("a", .list(.integer)), ("m", .enumeration(["sad", "ok"])),
    ]

    static let table: TableDefinition = {
        var columns = types.enumerated().map { TableColumn(attributeNumber: Int16($0 + 1), name: $1.0, type: $1.1) }
        columns[0].defaultSQL = "nextval('ids'::regclass)"
        columns[1].defaultSQL = "7"
        columns[8].defaultSQL = "now()"
        columns[5].defaultSQL = "lower('X')"
        return TableDefinition(id: TableID(20_000), schema: "public", name: "t", columns: columns, owner: "admin")
    }()

    static func insert(_ sql: String, zone: TimeZone = .utc) throws -> WrittenRows? {
        var catalog = TableCatalog()
        catalog.put(table)
        catalog.put(SequenceDefinition(id: TableID(20_020), schema: "public", name: "ids", owner: "admin"))
        guard case .insert(let syntax)? = StatementSyntax(sql) else { return nil }
        return try Analyzer(sql, table: table, catalog: catalog, searchPath: ["public"], zone: zone).insert(syntax)
    }

    /// One constant in one column, the others NULL.
    static func value(_ constant: String, _ column: String) throws -> Value? {
        let names = types.map(\.0)
        let list = names.map { $0 == column ? constant : "NULL" }.joined(separator: ", ")
        let sql = "INSERT INTO t (\(names.joined(separator: ", "))) VALUES (\(list))"
        guard let rows = try insert(sql), let place = names.firstIndex(of: column), case .value(let value) = rows.rows[0][place] else { return nil }
        return value
    }
}

@Suite struct InsertTests {
    @Test(arguments: [
        ("1", "id", Value.integer(1)), ("-2147483648", "id", .integer(-2_147_483_648)), ("' 12 '", "id", .integer(12)), ("2.5", "id", .integer(3)),
        ("-2.5", "id", .integer(-3)), ("7::bigint", "id", .integer(7)), ("3000000000", "b", .integer(3_000_000_000)),
        ("1.005", "n", .decimal(1005, width: 4, scale: 3)), ("'1e2'", "n", .decimal(100, width: 3, scale: 0)), ("5", "d", .double(5)),
        ("'-Infinity'", "d", .double(-.infinity)), ("5", "t", .string("5")), ("1.50", "t", .string("1.50")), ("true", "t", .string("true")),
        ("'it''s'", "t", .string("it's")), ("E'a\\nb'", "t", .string("a\nb")), ("'yes'", "f", .boolean(true)), ("false", "f", .boolean(false)),
        ("'2024-02-29'", "day", .date(19_782)), ("DATE '1970-01-02'", "day", .date(1)), ("'1970-01-01 02:00+02'", "at", .timestampTZ(0)),
        ("'{1,NULL}'", "a", .list([.integer(1), .null])), ("'ok'", "m", .string("ok")), ("NULL::text", "t", .null),
    ] as [(String, String, Value)])
    func storesWhatPostgreSQLStores(constant: String, column: String, value: Value) throws {
        #expect(try Fixture.value(constant, column) == value)
    }

    @Test(arguments: [
        ("'3.2'", "id", "22P02"), ("''", "id", "22P02"), ("2147483648", "id", "22003"), ("'99999'", "s", "22003"), ("99999", "s", "22003"),
        ("1", "f", "42804"), ("true", "id", "42804"), ("5", "day", "42804"), ("1.5", "u", "42804"), ("'x'", "n", "22P02"), ("'x'", "u", "22P02"),
        ("'maybe'", "f", "22P02"), ("'5'::text", "id", "42804"),
    ])
    func refusesWhatPostgreSQLRefuses(constant: String, column: String, state: String) throws {
        let error = #expect(throws: LeibrixError.self) { try Fixture.value(constant, column) }
        #expect(error?.sqlState == state)
        #expect((error?.position ?? 0) > 40, "the error has the constant's place")
    }

    /// Who knows them is the general way.
    @Test(arguments: [
        ("1 + 1", "id"), ("'tomorrow'", "day"), ("'{{1},{2}}'", "a"), ("'none'", "m"), ("$1", "id"), ("(SELECT 1)", "id"), ("upper('a')", "t"),
        ("B'101'", "t"),
    ])
    func leavesWhatItDoesNotKnow(expression: String, column: String) throws { #expect(try Fixture.value(expression, column) == nil) }

    @Test(arguments: [
        "INSERT INTO t SELECT 1", "INSERT INTO t VALUES (1) RETURNING id + 1", "INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING",
        "INSERT INTO t VALUES (1), (2, 3)", "INSERT INTO t (id, id) VALUES (1, 2)", "INSERT INTO t (nope) VALUES (1)", "INSERT INTO t",
        "WITH x AS (SELECT 1) INSERT INTO t VALUES (1)", "INSERT INTO t VALUES (1); INSERT INTO t VALUES (2)", "INSERT INTO t VALUES (1) ORDER BY 1",
        "INSERT INTO t (id) OVERRIDING USER VALUE VALUES (1)", "INSERT INTO t VALUES (1)\0, (2)", "INSERT INTO t (m) VALUES ('ok')",
    ])
    func leavesStatementsThatAreMore(sql: String) throws { #expect(try Fixture.insert(sql) == nil) }

    @Test func columnsThatAreNotGivenHaveTheirDefaults() throws {
        let row = try #require(try Fixture.insert("INSERT INTO t (t, f) VALUES ('a', true), ('b', NULL)")).rows[1]
        guard case .next(let sequence) = row[0], case .value(.integer(7)) = row[1], case .now = row[8], case .value(.null) = row[9] else {
            Issue.record("\(row)")
            return
        }
        #expect(sequence == TableID(20_020))
    }

    @Test func deepExpressionsAreLeftAlone() throws {
        let deep = String(repeating: "(1 + ", count: 5_000) + "1" + String(repeating: ")", count: 5_000)
        #expect(try Fixture.insert("INSERT INTO t (id) VALUES (\(deep))") == nil)
    }
}
