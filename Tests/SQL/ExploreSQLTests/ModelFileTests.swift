import Base
import ExploreSQL
import Testing

@Suite struct ModelFileTests {
    @Test func columnsAreCutOutOfAnExpression() throws {
        let expression = try MeasureExpression(#"sum(Price * order."Unit Cost") - count(*)"#)
        let expected = #"["sum(", ["price"], " * ", ["order", "Unit Cost"], ") - count(*)"]"#
        #expect(JSON.array(expression.parts) == (try JSON.parse(expected)))
    }

    @Test(arguments: [
        ("sum(1)/count(*)", "sum(1) * 1.0 / nullif(count(*), 0)"),
        ("sum(1)/-2::int ^ 3 * 4", "sum(1) * 1.0 / nullif(-2::int ^ 3, 0) * 4"),
        ("sum(1)/2/(3/4)", "sum(1) * 1.0 / nullif(2, 0) * 1.0 / nullif((3 * 1.0 / nullif(4, 0)), 0)"),
        ("count(1/2 IS NULL OR '/' = '')", "count(1 * 1.0 / nullif(2, 0) IS NULL OR '/' = '')"),
    ])
    func divisionKeepsDecimalsAndIsNullByZero(sql: String, expected: String) throws {
        #expect(try MeasureExpression(sql).parts == [JSON.string(expected)])
    }

    @Test(arguments: [
        ("sum(a)", true), ("count(*) FILTER (WHERE a IN ('x', 'y'))", true), ("count(DISTINCT a)", false),
        ("sum(a) / sum(b)", false), ("avg(CASE WHEN a IS NULL THEN 0 ELSE a::numeric(9, 2) END)", false),
    ])
    func onlyOneSumOrCountIsAdditive(sql: String, isAdditive: Bool) throws {
        #expect(try MeasureExpression(sql).isAdditive == isAdditive)
    }

    @Test(arguments: [
        "", "1", "a", "sum(a) + b", "sum(sum(a))", "sum((SELECT 1))", "sum((SELECT -1))", "sum(a) OVER ()",
        "sum(random())", "max(now())", "max(current_date)", "sum(mine(a))", "sum(public.abs(a))", "sum(a) FROM t",
        "sum(a), sum(b)", "sum(a))", "sum(a) --", "sum(a::mine)", "max(current_setting('a'))",
        "sum(a\(String(repeating: " + a", count: 600)))",
    ])
    func refusesExpressions(sql: String) {
        #expect(throws: LeibrixError.self) { try MeasureExpression(sql) }
    }

    @Test func keepsAFileAsWritten() throws {
        let json = try JSON.parse(
            """
            {"time": "day", "columns": {"a": {"label": "A", "hidden": true}},
             "measures": [{"name": "m", "label": "M", "sql": "sum(a)", "format": "EUR"}]}
            """)
        let file = try ModelFile(json)
        #expect(file.json == json)
        #expect(file.expressions["m"]?["is_additive"]?.bool == true)
    }

    @Test(arguments: [
        "[]", #"{"other": 1}"#, #"{"time": 1}"#, #"{"measures": {}}"#, #"{"measures": [{"name": "m"}]}"#,
        #"{"measures": [{"name": "m", "sql": "sum(a)", "format": "money"}]}"#,
        #"{"measures": [{"name": "m", "sql": "sum(a)"}, {"name": "m", "sql": "sum(b)"}]}"#,
        #"{"columns": {"a": {"hidden": "yes"}}}"#, #"{"columns": {"a": {"label": ""}}}"#,
    ])
    func refusesFiles(text: String) throws {
        let json = try JSON.parse(text)
        #expect(throws: LeibrixError.self) { try ModelFile(json) }
    }

    @Test func relationsAreNamedAsInSQL() throws {
        #expect(try RelationName(sql: "Orders") == RelationName(schema: "public", name: "orders"))
        #expect(try RelationName(sql: #"shop."A.b""#) == RelationName(schema: "shop", name: "A.b"))
        #expect(throws: LeibrixError.self) { try RelationName(sql: "a b") }
    }
}
