import Base
import ExploreSQL
import Testing

@Suite struct PageRelationsTests {
    static let orders = #""public"."orders""#
    let page: PageRelations

    init() throws {
        let join = #"["p","shop","products","","p","id"]"#
        page = try PageRelations(parameters: [("from", "orders"), ("join", join)])
    }

    @Test(arguments: [
        "SELECT * FROM \(orders) LIMIT 0",
        #"SELECT "tags"['env'], count(*) FROM \#(orders) WHERE "orders"."tags"['team'] = 'a' GROUP BY 1"#,
        #"SELECT "a", count(*) AS "Rows" FROM \#(orders) WHERE "a" NOT IN ('it''s', -1) GROUP BY 1 ORDER BY 2 DESC"#,
        #"SELECT sum("n") FROM \#(orders) LEFT JOIN "shop"."products" AS "p" ON "p"."id" = "orders"."p""#,
        #"SELECT date_trunc('day', "t" AT TIME ZONE 'UTC') FROM \#(orders) WHERE "t" >= DATE '2024-01-01'"#,
        #"SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY ("s")."x"), max("j" ->> 'k') FROM \#(orders)"#,
        #"SELECT * FROM (SELECT "a", row_number() OVER () AS "n" FROM \#(orders)) AS "s" WHERE "n" % 2 = 0"#,
    ])
    func acceptsTheQueriesOfAPage(sql: String) throws { try page.check(query: sql) }

    @Test(arguments: [
        "", "SELECT 1", "DELETE FROM \(orders)", "SELECT 1 FROM \(orders); SELECT 1", "SELECT 1 FROM orders",
        #"SELECT 1 FROM "public"."products""#, #"SELECT 1 FROM "public"."Orders""#,
        #"SELECT 1 FROM \#(orders)."x""#, #"SELECT 1 FROM \#(orders)()"#, #"SELECT 1 FROM \#(orders), "a"."b""#,
        #"SELECT 1 FROM \#(orders) LEFT JOIN "a"."b" ON "x" = "y""#, #"SELECT 1 FROM (SELECT 1 FROM "a"."b") AS "s""#,
        #"SELECT 1 FROM \#(orders) LEFT JOIN "shop"."products" AS "p" ON "p"."id" = "p"."id""#,
        #"SELECT 1 FROM \#(orders) LEFT JOIN \#(orders) AS "p" ON "p"."id" = "orders"."p""#,
        #"SELECT 1 FROM \#(orders) UNION SELECT 1 FROM "a"."b""#, #"SELECT (SELECT 1) FROM \#(orders)"#,
        #"SELECT (FROM "a"."b") FROM \#(orders)"#, #"SELECT 1 FROM \#(orders) WHERE 1 IN (TABLE "b")"#,
        #"WITH "w" AS (SELECT 1) SELECT 1 FROM \#(orders)"#, "SELECT 1 FROM \(orders) FOR UPDATE",
        #"SELECT 1 INTO "t" FROM \#(orders)"#, "SELECT set_config('a', 'b', true) FROM \(orders)",
        #"SELECT "nextval"('s') FROM \#(orders)"#, #"SELECT "a"."abs"(1) FROM \#(orders)"#,
        #"SELECT ("a")."f"() FROM \#(orders)"#, "SELECT 'b'::regclass FROM \(orders)",
        "SELECT current_user FROM \(orders)", "SELECT 1 /* */ FROM \(orders)", "SELECT 1 FROM \(orders) --",
        "SELECT E'a' FROM \(orders)", "SELECT $$a$$ FROM \(orders)", "SELECT $1 FROM \(orders)",
        "SELECT extract(a\u{A0}b FROM 1) FROM \(orders)", "SELECT 'a\0' FROM \(orders)", "SELECT 'a FROM \(orders)",
        "SELECT \(String(repeating: "(", count: 99))1\(String(repeating: ")", count: 99)) FROM \(orders)",
    ])
    func refusesAllElse(sql: String) {
        let error = #expect(throws: LeibrixError.self) { try page.check(query: sql) }
        #expect(error?.code == .permissionDenied)
    }

    @Test func aPageMustNameItsRelations() {
        #expect(throws: LeibrixError.self) { try PageRelations(parameters: [("range", "7d")]) }
        #expect(throws: LeibrixError.self) { try PageRelations(parameters: [("from", "t"), ("join", "[1]")]) }
    }
}
