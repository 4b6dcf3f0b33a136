import Base
import Catalog
import SQLSyntax
import Testing

@testable import Collations

struct CollationsTests {
    private var collations: DatabaseCollations {
        var made = DatabaseCollations()
        made.named = [.init(schema: "a", name: "own"): "icu:de", .init(schema: "b", name: "own"): "icu:sv"]
        return made
    }

    private var source: SourceCollations {
        var made = SourceCollations(catalog: "source")
        made.collations = [("100", "libc:en_US.UTF-8"), ("7", "icu:und"), ("8", "libc:xx_XX.UTF-8")].map {
            .init(
                oid: $0, name: .init(schema: "a", name: "c" + $0), locale: $1, isDeterministic: $0 != "7",
                order: ["2", "1"])
        }
        made.relations = [.init(schema: "a", name: "t")]
        made.columns = [["a", "t", "email", "7"], ["a", "t", "town", "8"], ["a", "t", "path", "!ltree"]]
        return made
    }

    @Test func theSourcesAreStoredWhole() { #expect(SourceCollations(encoded: source.encoded) == source) }

    @Test func oneThatDiffersOrIsMissingIsMarkedAndReported() throws {
        let checked = try DatabaseCollations(source) { (sql) throws(LeibrixError) -> [String] in
            if sql.contains("xx_XX") { throw LeibrixError(.invalidOption, "not installed", sqlState: "42704") }
            return sql.contains("icu:und") ? ["2", "1"] : ["1", "2"]
        }
        #expect(checked.standard == "?libc:en_US.UTF-8" && checked.verified == ["7"] && checked.warnings.count == 2)
        #expect(
            checked.relations[.init(schema: "a", name: "t")] == ["email": "=icu:und", "town": "?C", "path": "!ltree"])
        #expect(checked.mayUseSpecialColumn(try SQLText("SELECT 1 WHERE email = 'a'")))
    }

    @Test(
        arguments: [
            ("en_US.utf8", "libc:en_US.UTF-8"), ("en_US", "libc:en_US.UTF-8"), ("de-x-icu", "icu:de"), ("POSIX", "C"),
            ("../en_US.utf8", nil), ("de_DE.latin1", nil), ("-x-icu", nil),
        ] as [(String, String?)])
    func columnsNameLocales(name: String, wanted: String?) { #expect(CollationName.ofClause(name) == wanted) }

    @Test func clausesAreShownAsPostgresNamesThem() {
        let stored: String =
            #"a COLLATE "lbx:libc:en_US.UTF-8", b collate "lbx:icu:sv", c COLLATE "lbx:=icu:de", "lbx:C""#
        let shown: String = #"a COLLATE "en_US.utf8", b collate "sv-x-icu", c COLLATE "lbx:=icu:de", "lbx:C""#
        #expect(CollationName.shown(in: stored) == shown)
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
