import Base
import Catalog
import Testing

@testable import ColumnBinding

private let members = DatasetName(schema: "public", name: "members")

private func relation(_ names: [String], _ lineage: ColumnLineage = ColumnLineage(), id: Int64 = 1) -> RelationColumns {
    RelationColumns(dataset: members, id: id, names: names, lineage)
}

private func applied(_ sql: String, from old: RelationColumns, to new: RelationColumns) -> String {
    ColumnBindings(sql, to: [old]) { _ in true }.applied(to: sql, of: "view \"v\"", .whereNeeded) { _ in new }
}

@Suite struct ColumnBindingTests {
    @Test func aProceduralBodyIsLeftAloneWhileItsNamesHold() {
        let body = "BEGIN SELECT * INTO r FROM members WHERE area = unit; INSERT INTO log (note) VALUES (1); END"
        let bindings = ColumnBindings(body, to: [relation(["login", "area", "note"])]) { _ in true }
        func isKept(_ names: [String], _ changes: [(old: String, new: String?)] = []) -> Bool {
            bindings.whereNamesDiffer(in: body) { _ in relation(names, ColumnLineage().following(changes)) }.isEmpty
        }
        #expect(isKept(["login", "area", "note", "level"]) && isKept(["login", "area"], [("note", nil)]))
        #expect(!isKept(["login", "area", "note", "unit"]) && !isKept(["login", "zone", "note"], [("area", "zone")]))
        #expect(!isKept([]))
    }

    @Test func aNameThatReturnsHasANewID() {
        let dropped = ColumnLineage().following([("note", nil), ("pin", "pin")])
        let renamed = dropped.following([("pin", "note")])
        #expect(dropped.id(of: "note") == "note#1")
        #expect([renamed.id(of: "Note"), renamed.id(of: "pin")] == ["pin#0", "pin#1"])
        #expect(renamed.name(of: "pin#0") == "note" && renamed.name(of: "note#0") == nil)
        #expect(renamed.isReused("note") && !renamed.following([("note", "pin")]).isReused("pin"))
    }

    @Test(arguments: [
        ("SELECT note FROM t WHERE firm IN (SELECT firm FROM public.members)", ["firm"]),
        ("SELECT t.note, m.login FROM t JOIN members m USING (firm)", ["login", "firm"]),
        ("SELECT 1 AS note FROM t WHERE EXISTS (SELECT * FROM members WHERE login = 'a')", ["login"]),
        ("SELECT count(*), 2 * 3 FROM main.members", []),
        ("SELECT login(1)::firm, note 'x', extract(note FROM now()) FROM members", []),
        ("SELECT (SELECT m.note) FROM members AS m", ["note"]),
        ("SELECT j.note FROM (members JOIN t ON true) AS j", ["note"]),
        ("(SELECT login FROM members) ORDER BY note", ["login", "note"]),
        ("SELECT public.members.note FROM public.members", ["note"]),
    ])
    func namedColumns(_ sql: String, _ read: [String]) {
        let uses = RelationUses(of: members, in: sql, isInPath: true)
        #expect(["login", "firm", "note"].filter { uses?.mayRead($0) != false } == read)
    }

    @Test(arguments: [
        "SELECT * FROM members", "SELECT DISTINCT ON (1) * FROM members", "SELECT to_json(m) FROM members m",
        "SELECT a FROM members m (a, b)", "SELECT 1 FROM members NATURAL JOIN t", "TABLE members", "FROM members",
        "SELECT COLUMNS('x') FROM members", "SELECT (SELECT count(m.*)) FROM members m", "SELECT #2 FROM members",
    ])
    func allColumns(_ sql: String) {
        #expect(RelationUses(of: members, in: sql, isInPath: true)?.mayRead("any") == true)
    }

    @Test func onlyAChangeOfMeaningChangesTheText() {
        let (sql, old) = ("SELECT (SELECT max(firm + unit) FROM public.members) FROM t", relation(["login", "firm"]))
        #expect(applied(sql, from: old, to: relation(["firm", "area"])) == sql)
        #expect(
            applied(sql, from: old, to: relation(["login", "firm", "unit"])).contains(
                #"lbx_bound."firm" AS "firm" FROM"#))
        let renamed = relation(["login", "org"], ColumnLineage().following([("firm", "org")]))
        #expect(applied(sql, from: old, to: renamed).contains(#"lbx_bound."org" AS "firm" FROM"#))
    }

    @Test func aNamesakeLeavesItInvalidUnlessTheDatasetIsNew() {
        let (sql, old) = ("SELECT firm FROM public.members", relation(["firm"]))
        let text = applied(sql, from: old, to: relation(["firm"], ColumnLineage().following([("firm", nil)])))
        #expect(
            ColumnBindings.failure(writtenIn: text) == #"view "v" is invalid: its column "firm" of members has gone"#)
        let restored = ColumnBindings.restoring([old.relation], in: text)
        #expect(restored.hasPrefix("SELECT firm FROM \(old.relation.sql) "), "\(restored)")
        #expect(applied(sql, from: old, to: relation(["firm"], id: 2)) == sql)
    }

    @Test func theLastMarkCounts() {
        let bindings = ColumnBindings("SELECT firm FROM members", to: [relation(["firm"])]) { _ in true }
        #expect(ColumnBindings(markedIn: "SELECT 1" + ColumnBindings().mark + bindings.mark + "\n") == bindings)
        #expect(ColumnBindings(markedIn: "SELECT 1 /* columns of zz */") == nil)
    }

    @Test func aViewWithoutAMarkHasTheFirstColumns() {
        var lineage = ColumnLineage()
        lineage.firstNames = ["firm"]
        let (sql, now) = ("SELECT firm, unit FROM public.members, t", relation(["firm", "unit"], lineage))
        let text = ColumnBindings(ofView: sql, among: [now]).applied(to: sql, of: "v", .whereNeeded) { _ in now }
        #expect(text.contains(#"(SELECT lbx_bound."firm" AS "firm" FROM"#))
    }
}
