import Base
import ExploreSQL
import Testing

@testable import MCP

@Suite struct MeasureTests {
    private static func name(_ name: String) -> RelationName { RelationName(schema: "public", name: name) }

    private static func relation(_ table: String, _ columns: [String], _ keys: [Relation.Key]) -> Relation {
        Relation(name: name(table), columns: columns.map { Relation.Column(name: $0, type: "bigint") }, keys: keys)
    }

    private static func foreign(_ column: String, to table: String) -> Relation.Key {
        Relation.Key(kind: .foreign, columns: [column], target: name(table), referenced: ["id"])
    }

    /// The key of `tags` is not unique, and `costs` may not be read.
    private func sql(_ arguments: String) async throws -> String {
        let keys = [("shop_id", "shops"), ("tag_id", "tags"), ("cost_id", "costs")].map { Self.foreign($0, to: $1) }
        let orders = Self.relation("orders", ["day", "amount", "shop_id", "tag_id", "cost_id"], keys)
        let others = [
            Self.relation("shops", ["id", "City"], [Relation.Key(kind: .primary, columns: ["id"])]),
            Self.relation("tags", ["id"], []),
        ]
        let model = try ModelFile(["measures": [["name": "sales", "sql": "sum(amount)"]]])
        let query = try MeasureQuery(try ToolArguments(try JSON.parse(arguments), of: .queryMeasures))
        let resolver = FieldResolver(orders) { name in others.first { $0.name == name } }
        return try await query.sql(model, timeField: "day", limit: 11, resolver).filter { $0 != "\"" }
    }

    @Test func aRelatedTableIsJoinedOnce() async throws {
        let arguments = """
            {"measures": ["sales"], "dimensions": ["shop.city"], "time_grain": "month",
             "filters": [{"field": "shop.City", "op": "!=", "value": "O'Hare"}]}
            """
        let expected = """
            SELECT date_trunc('month', orders.day) AS day, shop.City AS shop.city, sum(orders.amount) AS sales \
            FROM public.orders AS orders LEFT JOIN public.shops AS shop ON shop.id = orders.shop_id \
            WHERE (shop.City NOT IN ('O''Hare') OR shop.City IS NULL) \
            GROUP BY 1, 2 ORDER BY 1, 3 DESC NULLS LAST, 2 LIMIT 11
            """
        #expect(try await sql(arguments) == expected)
    }

    @Test(arguments: [
        #"{"measures": []}"#, #"{"measures": ["sale"]}"#, #"{"measures": ["sum(price)"]}"#,
        #"{"measures": ["max(tag.id)"]}"#, #"{"measures": ["max(cost.id)"]}"#, #"{"measures": ["max(pg_sleep(1))"]}"#,
        #"{"measures": ["sales"], "time_grain": "decade"}"#, #"{"measures": ["sales"], "time_field": "day"}"#,
        #"{"measures": ["sales"], "dimensions": [""]}"#, #"{"measures": ["sales"], "group_by": ["day"]}"#,
        #"{"measures": ["sales"], "filters": [{"field": "day", "op": "in", "value": []}]}"#,
        #"{"measures": ["sales"], "filters": [{"field": "day", "op": "<", "value": null}]}"#,
        #"{"measures": ["sales"], "filters": [{"field": "day", "op": "=", "value": {"sql": "1"}}]}"#,
    ])
    func isRefused(arguments: String) async {
        await #expect(throws: LeibrixError.self) { try await sql(arguments) }
    }

    @Test(arguments: [
        ("customer_id", "customer"), ("CustomerID", "Customer"), ("o_buyer_code", "buyer"), ("o_custkey", "parties"),
        ("id", "parties"), ("ship.to", "ship_to"),
    ])
    func joinsAreNamedAsInExplore(column: String, name: String) {
        #expect(Self.relation("orders", [column], [Self.foreign(column, to: "parties")]).joins.map(\.name) == [name])
    }
}
