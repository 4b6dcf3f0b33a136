// WHERE key = constant: which operator PostgreSQL takes, and which row that is.
import Analyzer
import Base
import Catalog
import Columnar
import PostgresInput
import Testing

private enum Fixture {
    static let table = TableDefinition(
        id: TableID(20_000), schema: "public", name: "t",
        columns: [
            TableColumn(attributeNumber: 1, name: "id", type: .integer, isNotNull: true), TableColumn(attributeNumber: 2, name: "name", type: .varchar),
            TableColumn(attributeNumber: 3, name: "n", type: .smallInt), TableColumn(attributeNumber: 4, name: "day", type: .date),
        ],
        keys: [KeyConstraint(id: TableID(20_001), name: "t_pkey", kind: .primary, columns: [1], index: TableID(20_002))],
        indexes: [
            IndexDefinition(id: TableID(20_002), name: "t_pkey", keys: [.init(.column(1))], isUnique: true),
            IndexDefinition(id: TableID(20_003), name: "t_two", keys: [.init(.column(2)), .init(.column(4))], isUnique: true),
            IndexDefinition(id: TableID(20_004), name: "t_n", keys: [.init(.column(3))], isUnique: false),
        ], owner: "admin")

    static func key(_ condition: String) throws -> WrittenKey? {
        let sql = "DELETE FROM t AS x WHERE \(condition)"
        var catalog = TableCatalog()
        catalog.put(table)
        guard case .delete(let syntax)? = StatementSyntax(sql) else { return nil }
        return try Analyzer(sql, table: table, catalog: catalog, searchPath: ["public"], zone: .utc).delete(syntax)
    }
}

@Suite struct KeyTests {
    @Test(arguments: [
        ("id = 3", [.integer(3)]), ("'3' = x.id", [.integer(3)]), ("id = 3.0", [.integer(3)]), ("id = 3.2", nil), ("id = 3000000000", nil), ("id = NULL", nil),
        ("day = '1970-01-02' AND name = 'a'", [.string("a"), .date(1)]),
    ] as [(String, [Value]?)])
    func findsTheRow(condition: String, values: [Value]?) throws {
        let key = try #require(try Fixture.key(condition))
        #expect(key.values == values)
    }

    @Test(arguments: [
        ("id = '3.2'", "22P02"), ("name = 5", "42883"), ("day = 5", "42883"), ("n > 1 OR id = 'x'", "22P02"), ("n = '70000' AND name = lower('A')", "22003"),
    ])
    func refusesWhatPostgreSQLRefuses(condition: String, state: String) throws {
        let error = #expect(throws: LeibrixError.self) { try Fixture.key(condition) }
        #expect(error?.sqlState == state)
    }

    @Test(arguments: ["n = 1", "id > 3", "id = 3 OR id = 4", "id = 3 AND n = 1", "name = 'a'", "id = n", "id = 1 + 2", "id IN (1, 2)", "y.id = 1", "true"])
    func leavesWhatIsNoKey(condition: String) throws { #expect(try Fixture.key(condition) == nil) }
}
