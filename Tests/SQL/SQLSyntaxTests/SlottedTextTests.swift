import SQLSyntax
import Testing

@Suite struct SlottedTextTests {
    private func slotted(_ sql: String) throws -> SlottedText? { SlottedText(try SQLText(sql)) }

    private func withAllSlots(_ sql: String) throws -> String? {
        try slotted(sql).map { $0.sql(slots: Array($0.literals.indices)).split(separator: " ").joined(separator: " ") }
    }

    @Test(arguments: [
        ("a = 1 AND b <> 'x'", "a = $1 AND b <> $2"),
        ("a BETWEEN 1 AND 2 AND 3", "a BETWEEN $1 AND $2 AND 3"),
        ("a IN (1, 2) AND f(3, 4)", "a IN ( $1 , $2 ) AND f(3, 4)"),
        ("a = $2 AND b = 7", "a = $2 AND b = $3"),
        ("a = 1.50 ORDER BY 1 LIMIT 5 OFFSET 2", "a = $1 ORDER BY 1 LIMIT $2 OFFSET $3"),
        ("a > interval '1 day'", "a > CAST(CAST($1 AS VARCHAR) AS interval)"),
        ("f(date '2026-01-01')", "f( CAST($1 AS date) )"),
        ("f('2026-01-01'::timestamp, CAST('2026-01-01' AS uuid))", "f( $1 ::timestamp, CAST( $2 AS uuid))"),
    ])
    func operandsAndTypedStringsAreSlots(condition: String, wanted: String) throws {
        #expect(try withAllSlots("SELECT 1 WHERE " + condition) == "SELECT 1 WHERE " + wanted)
    }

    @Test(arguments: ["a = 1 + b", "a LIKE 'x'", "f('x')", "a = ANY (ARRAY[1])", "f(1::int)"])
    func otherOperandsNeedPostgres(condition: String) throws {
        #expect(try slotted("SELECT 1 WHERE " + condition)?.literals.map(\.needsPostgres) == [true])
    }

    @Test(arguments: [
        "a = -1", "a = 1e5", "a = 'it''s'", "a = E'x'", "a > interval '1' day", "a > '1'::interval hour",
        "a = '1'::int",
        "a = '2026-01-01'::timestamp(0)", "a = '{}'::uuid[]", "a = 'x'\n'y'", "a = $name AND b = 1",
        "a GROUP BY 1, 2 ORDER BY (1), 2 DESC", "a::decimal(10, 2)",
    ])
    func otherLiteralsStay(condition: String) throws { #expect(try slotted("SELECT 1 WHERE " + condition) == nil) }

    @Test func theKeyTellsKindsApart() throws {
        func key(_ value: String) throws -> String { try #require(try slotted("SELECT 1 WHERE a = " + value)).key }
        #expect(try key("1") == key("2147483647"))
        #expect(try Set(["1", "2147483648", "'1'", "date '1'", "uuid '1'", "1.5", "1.50"].map(key)).count == 7)
        let zoned = try slotted("SELECT CAST('2026-01-01' AS timestamp with time zone)")
        #expect(zoned?.literals.map(\.kind) == [.timestamptz])
    }

    @Test func aLongListHasNoSlots() throws {
        let items = (0...SlottedText.literalsMax).map(String.init)
        #expect(try slotted("SELECT 1 WHERE a IN (\(items.joined(separator: ", ")))") == nil)
        #expect(try slotted("SELECT 1 WHERE a IN (\(items.dropFirst().joined(separator: ", ")))") != nil)
    }
}
