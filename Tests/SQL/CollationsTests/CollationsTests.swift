import Catalog
import Collations
import SQLSyntax
import Testing

struct CollationsTests {
    private var collations: DatabaseCollations {
        var made = DatabaseCollations(catalog: "source")
        made.standard = "libc:en_US.UTF-8"
        made.relations = [.init(schema: "a", name: "t"): ["code": "C"], .init(schema: "a", name: "u"): [:]]
        made.named = [.init(schema: "a", name: "own"): "icu:de", .init(schema: "b", name: "own"): "icu:sv"]
        made.verified = ["100"]
        return made
    }

    @Test func theyAreStoredWithTheAlias() {
        let alias = DatabaseAlias(name: "shop", settings: ["timezone": "UTC"])
        #expect(alias.with(collations).collations == collations)
        #expect(alias.with(collations).with(nil) == alias)
    }

    @Test(
        arguments: [
            (#"SELECT a COLLATE "C", b COLLATE b.own"#, #"SELECT a COLLATE "lbx:C", b COLLATE "lbx:icu:sv""#),
            (
                #"CREATE FUNCTION f() AS $$SELECT 'a' COLLATE "C"$$"#,
                #"CREATE FUNCTION f() AS 'SELECT ''a'' COLLATE "lbx:C"'"#
            ),
            ("SELECT a COLLATE own, 'COLLATE a.own'", nil),
            (#"CREATE TABLE t (a text COLLATE "C")"#, nil),
            (#"CREATE INDEX ON t (a COLLATE "C")"#, nil),
        ] as [(String, String?)])
    func clausesOfQueriesAreRewritten(sql: String, wanted: String?) throws {
        #expect(collations.rewritten(try SQLText(sql)) == wanted)
    }

    @Test(arguments: [
        ("name = $1 ORDER BY t.id DESC NULLS LAST, day LIMIT 5", false), ("day BETWEEN $1 AND $2", false),
        ("length(name) > 3", false), ("$1 < max(id)", true), ("ORDER BY id, name", true), ("ORDER BY 1", true),
        ("ORDER BY id::text", true), ("id::text < $1", true), ("name || 1 < $1", true), ("least(name, $1)", true),
    ])
    func onlyWhatIsEvidentlyNoTextIsPlain(sql: String, mayOrder: Bool) throws {
        #expect(try SQLText(sql).mayOrderText(plain: ["id", "day"]) == mayOrder)
    }
}
