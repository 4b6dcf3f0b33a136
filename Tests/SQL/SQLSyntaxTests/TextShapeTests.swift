import SQLSyntax
import Testing

@Suite struct TextShapeTests {
    private func shape(_ sql: String) throws -> TextShape? {
        let text = try SQLText(sql)
        return TextShape(text, tokens: 0..<text.tokens.count - 1)
    }

    private func key(_ condition: String) throws -> String? { try shape("SELECT a WHERE z = 0 AND " + condition)?.key }

    /// With one parameter for each value, and single spaces.
    private func lifted(_ sql: String) throws -> String? {
        try shape(sql).map { $0.parameterized($0.slots.map(\.items.count), castsDecimals: false).sql }?
            .split(separator: " ").joined(separator: " ")
    }

    @Test(arguments: [
        ("a IN (1) AND b = 'x'", "a IN (2,3 , 4) AND b = 'it''s'"), ("a > 1.50", "a > 99.9"), ("a = 1", "a = -7"),
        ("a IN ($1, $2) AND b = $3", "a IN ($1) AND b = $2"), ("a = ANY (ARRAY[1])", "a = ANY (ARRAY[2, 3])"),
        ("a > DATE '2025-01-01'", "a > DATE '2026-02-03'"), ("a LIKE 'x%'", "a LIKE '%y'"),
    ])
    func theseHaveOneShape(one: String, other: String) throws { #expect(try key(one) == key(other)) }

    @Test(arguments: [
        ("a = 1", "a = '1'"), ("a = 1", "a = $1"), ("a = 1", "a = 1.0"), ("a = 1e1", "a = 2e1"),
        ("a = E'x'", "a = E'y'"), ("a IN (1, 2)", "a IN (1, NULL)"), ("a IN (1, 2)", "a IN (1, 2 + 3)"),
        ("f(1, 2)", "f(1, 2, 3)"), ("a[1] IS NULL", "a[2] IS NULL"), ("true ORDER BY 1", "true ORDER BY 2"),
        ("a > INTERVAL '1' DAY", "a > INTERVAL '2' DAY"), ("a > DATE '2025-01-01'", "a > TIMESTAMP '2025-01-01'"),
        ("a IN ('1'::int)", "a IN ('1'::text)"),
    ])
    func theseDoNot(one: String, other: String) throws { #expect(try key(one) != key(other)) }

    @Test(arguments: [
        ("SELECT a - 1 WHERE b = -2 LIMIT 3", "SELECT a - $1 WHERE b = $2 LIMIT $3"),
        ("SELECT a WHERE b > DATE '2025-01-01'", "SELECT a WHERE b > CAST($1 AS DATE)"),
        ("SELECT a > 5, 1 GROUP BY a > 5, 2", "SELECT a > $1 , $2 GROUP BY a > $1 , 2"),
        ("SELECT a WHERE b = $2 AND c = 7 AND d = $2", "SELECT a WHERE b = $1 AND c = $2 AND d = $1"),
        (
            "SELECT a || 'x' WHERE b = 'x' AND c = 'y' GROUP BY a || 'x'",
            "SELECT a || 'x' WHERE b = 'x' AND c = $1 GROUP BY a || 'x'"
        ),
        ("SELECT DISTINCT ON (a, 2) a WHERE b = 1", "SELECT DISTINCT ON (a, 2) a WHERE b = $1"),
        ("SELECT a WHERE b = 1 ORDER BY q.offset, 2", "SELECT a WHERE b = $1 ORDER BY q.offset, 2"),
        ("UPDATE t SET a = 'x' WHERE id = 1", "UPDATE t SET a = $1 WHERE id = $2"),
    ])
    func valuesBecomeParameters(sql: String, wanted: String) throws { #expect(try lifted(sql) == wanted) }

    @Test func aListIsPaddedWithItsLastItem() throws {
        let text = try #require(try shape("SELECT a IN (7, 8)")).parameterized([4], castsDecimals: false)
        #expect(text.sources.map(\.literal) == [.integer(7), .integer(8), .integer(8), .integer(8)])
    }

    @Test func aListEndsBelowTheLengthThatIsPacked() throws {
        func isList(_ count: Int) throws -> Bool {
            let sql = "SELECT a IN (" + (1...count).map { "\($0)" }.joined(separator: ",") + ")"
            return try shape(sql)?.slots.first?.isList == true
        }
        #expect(try [1, TextShape.longListMin - 1, TextShape.longListMin].map(isList) == [true, true, false])
    }

    @Test func anOffsetIsFoundInTheClientsText() throws {
        let sql = "SELECT a WHERE b = 'a long text' AND wrong = 5"
        let own = try #require(try shape(sql))
        let text = own.parameterized([1, 1], castsDecimals: false).sql
        func offset(of letter: Character, in text: String) -> Int { text.prefix { $0 != letter }.utf8.count }
        let found = own.offset(ofParameterized: offset(of: "w", in: text), [1, 1], castsDecimals: false)
        #expect(found == offset(of: "w", in: sql))
    }

    @Test(arguments: ["a IN (", "a IN (1,", "a IN (1::", "IN ()", "a = ANY (ARRAY[1", "1"])
    func anUnfinishedListIsNone(sql: String) throws {
        #expect(try shape("SELECT " + sql)?.slots.contains(where: \.isList) != true)
    }

    @Test(arguments: ["SELECT a", "SET x = 1", "CREATE TABLE t AS SELECT 1", "SELECT a = $name, 1"])
    func theseHaveNone(sql: String) throws { #expect(try shape(sql)?.key == nil) }
}
