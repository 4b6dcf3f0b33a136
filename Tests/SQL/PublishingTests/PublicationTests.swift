import Base
import Catalog
import Doorway
import ExploreSQL
import Publishing
import Testing
import Visitors

/// Lines refer to orders by one column, and to items by two.
struct Shop: RelationInspector {
    var relations = [
        "lines": Shop.facts("1", "order_id", "maker", "item_id", "n", "margin"),
        "orders": Shop.facts("2", "id", "customer", "day", "remark"),
        "items": Shop.facts("3", "maker", "id", "name", "cost"),
    ]

    static func facts(_ identity: String, _ columns: String...) -> RelationFacts {
        RelationFacts(
            identity: identity, columns: columns.enumerated().map { .init($1, number: $0 + 1, keyType: .text) })
    }

    func facts(schema: String, name: String) -> RelationFacts? { relations[name] }
    func role(named name: String) -> UserRecord? { UserRecord(name: name, tenant: name == "foreign" ? "other" : "t") }
    func memberships(of role: String) -> Set<String> { [role] }

    func protecting(_ name: String, exempting owner: String? = nil) -> Shop {
        var shop = self
        shop.relations[name]?.protections = [name]
        shop.relations[name]?.hasReaderPolicies = true
        shop.relations[name]?.exemptRole = owner
        return shop
    }
}

@Suite struct PublicationTests {
    static let joins =
        #"&join=["order","public","orders","","order_id","id"]"#
        + #"&join=["item","public","items","","maker","item_id","maker","id"]"#
    static let locked = Publication.Options(locked: ["order.customer"])
    let model: ModelFile

    init() throws {
        let columns: JSON = ["margin": ["hidden": true], "order.remark": ["hidden": true]]
        model = try ModelFile(["columns": columns, "measures": [["name": "cost", "sql": "sum(n * item.cost)"]]])
    }

    func publish(
        _ more: String = "&dimension=&measure=count", _ options: Publication.Options = locked, in shop: Shop = Shop()
    )
        throws -> Publication
    {
        let page = try PageDefinition("from=lines" + Self.joins + more)
        let made = try Publication(page, model: model, options: options, tenant: "t", shop)
        return try Publication(json: JSON.parse(made.json.text()))
    }

    func visit(_ publication: Publication, _ filters: JSON = ["order.customer": 7], in shop: Shop = Shop())
        throws -> PageVisit
    {
        let roles = publication.options.role.map { [$0] } ?? []
        let token = TokenIdentity(user: Visitor.userName(in: "t"), roles: roles, claims: ["leibrix_filters": filters])
        return try PageVisit(publication, token, shop)
    }

    @Test(arguments: [
        ("&dimension=&measure=count", "id", "maker id"),
        ("&dimension=item.name&time=order.day&measure=count", "id day", "maker id name"),
        (#"&dimension=&measure=model:cost&in=["order.remark","x"]"#, "id", "maker id cost"),
        ("", "id customer day", "maker id name cost"),
    ])
    func publishesWhatIsShownAndNeeded(more: String, orders: String, items: String) throws {
        let relations = try #require(try publish(more).summary["relations"]?.array)
        let columns = relations.map { ($0["columns"]?.array ?? []).compactMap { $0.string }.joined(separator: " ") }
        #expect(columns == ["order_id maker item_id n", orders, items])
    }

    @Test func theVisitorsModelNamesNoOtherColumn() throws {
        let expected: JSON = ["columns": .object([JSON.Member]()), "measures": .array([])]
        #expect(try publish().visiblePart(of: model).json == expected)
    }

    @Test func relatedTablesAreReadThroughTheLockedRows() throws {
        let sql = try visit(publish(), ["order.customer": ["it's", 7]]).statement(
            for: #"SELECT * FROM "public"."items""#, model: model
        ).sql
        let expected = """
            SELECT * FROM  (SELECT "#0"."maker", "#0"."id" FROM "public"."items" AS "#0" WHERE ((EXISTS (SELECT 1 \
            FROM "public"."lines" AS "#1" WHERE "#1"."maker" = "#0"."maker" AND "#1"."item_id" = "#0"."id" \
            AND "#1"."order_id" IN (SELECT "#2"."id" FROM "public"."orders" AS "#2" \
            WHERE "#2"."customer" IN ('it''s', '7')))))) AS "items"\u{20}
            """
        #expect(sql == expected)
    }

    static let item =
        #"LEFT JOIN "public"."items" AS "item" ON "item"."maker" = "lines"."maker" "#
        + #"AND "item"."id" = "lines"."item_id""#

    /// `LINES` stands for the page's relation and its join to items.
    @Test(arguments: [
        (#"SELECT "item"."name", sum("lines"."n") FROM LINES WHERE "lines"."n" > 1 GROUP BY 1 ORDER BY 2"#, false),
        (#"SELECT * FROM LINES"#, false),
        (#"SELECT "item"."name" FROM LINES LIMIT 0"#, false),
        (#"SELECT lower("item"."name") FROM LINES"#, true),
        (#"SELECT "item"."name"::int FROM LINES"#, true),
        (#"SELECT 1 FROM LINES WHERE "item"."name" = 'tea'"#, true),
        (#"SELECT 1 FROM LINES WHERE "name" = 'tea'"#, true),
        (#"SELECT 1 FROM LINES WHERE "ITEM"."name" = 'tea'"#, true),
        (#"SELECT 1 FROM LINES WHERE "lines"."field" = 'tea'"#, true),
        (#"SELECT "item"."name" AS "x" FROM LINES ORDER BY "x"::int"#, true),
        (#"SELECT "name" FROM (SELECT "item"."name" FROM LINES LIMIT 0) AS "inner""#, true),
        (#"SELECT "item"."name" FROM "public"."orders" AS "lines" ITEM"#, true),
    ])
    func aJoinIsConfinedUnlessItsColumnsAreOnlyShown(sql: String, isConfined: Bool) throws {
        let whole = sql.replacing("LINES", with: #""public"."lines" "# + Self.item)
            .replacing(" ITEM", with: " " + Self.item)
        let rewritten = try visit(publish("&dimension=item.name&measure=count")).statement(for: whole, model: model).sql
        #expect(rewritten.contains("EXISTS") == isConfined)
        #expect(rewritten.contains("= '7'") != rewritten.contains("WHERE false"))
    }

    @Test(arguments: [
        "{}", "[]", #"{"order.customer": null}"#, #"{"order.customer": []}"#, #"{"order.customer": 7, "n": 1}"#,
    ])
    func refusesOtherFiltersThanTheLocked(filters: String) throws {
        let (publication, claim) = (try publish(), try JSON.parse(filters))
        #expect(#expect(throws: LeibrixError.self) { try visit(publication, claim) }?.code == .permissionDenied)
    }

    @Test(arguments: [
        (KeyType.number, ["7", "0", "-12"], ["6.6", "0x7", "07", " 7", "7e0", "-0", "+7", "", "-"]),
        (.date, ["2026-01-31"], ["2026-01-31 10:00", "2026-1-31", "epoch"]),
        (.boolean, ["true", "false"], ["y", "1"]),
    ])
    func aFilterIsThePlainSpellingOfItsValue(type: KeyType, exact: [String], others: [String]) throws {
        var shop = Shop()
        shop.relations["orders"]?.columns[1].keyType = type
        let publication = try publish(in: shop)
        for text in exact + others {
            let opens = (try? visit(publication, ["order.customer": .string(text)], in: shop)) != nil
            #expect(opens == exact.contains(text), "\(text)")
        }
    }

    @Test func aLockedColumnHasTheTypeOfAKeyAndKeepsIt() throws {
        let publication = try publish()
        var shop = Shop()
        shop.relations["orders"]?.columns[1].keyType = .number
        #expect(publication.problem(shop)?.contains("another type") == true)
        shop.relations["orders"]?.columns[1].keyType = nil
        #expect(#expect(throws: LeibrixError.self) { try publish(in: shop) }?.code == .invalidOption)
    }

    @Test func refusesRelationsThatHaveChanged() throws {
        let protected = Shop().protecting("items")
        let publication = try publish("", Publication.Options(locked: ["order.customer"], role: "r"), in: protected)
        #expect(publication.problem(protected) == nil)
        var (replaced, swapped, dropped) = (protected, protected, protected)
        replaced.relations["lines"]?.identity = "4"
        swapped.relations["orders"] = Shop.facts("2", "id", "day", "customer", "remark")
        dropped.relations["items"] = nil
        for shop in [Shop(), replaced, swapped, dropped, Shop().protecting("items", exempting: "r")] {
            #expect(throws: LeibrixError.self) { try visit(publication, in: shop) }
        }
    }

    @Test func policiesNeedARoleOfTheTenantThatTheyRestrict() throws {
        let (shop, publication) = (Shop().protecting("orders", exempting: "owner"), try publish())
        for role: String? in [nil, "owner", "foreign"] {
            let options = Publication.Options(isUnfiltered: true, role: role)
            #expect(throws: LeibrixError.self) { try publish("", options, in: shop) }
        }
        #expect(throws: LeibrixError.self) { try visit(publication, in: shop) }
    }

    @Test func aRecordOfALaterReleaseOpensNothing() throws {
        let members = try #require(try publish().json.members)
        let later = JSON.object(members.map { $0.name == "format" ? JSON.Member("format", 4) : $0 })
        #expect(throws: LeibrixError.self) { try Publication(json: later) }
    }
}
