import Base
import SQLSyntax
import Testing

@Suite struct CanonicalTests {
    @Test func tellsWhatSaysTheSame() throws {
        #expect(try SQLText("(( LOWER(\"email\") /* no case */ ))").canonical() == SQLText("lower(email)").canonical())
        #expect(try SQLText("(a) + (b)").canonical() != SQLText("a + b").canonical())
        let condition = try SQLText("a > 0 AND (gone IS NULL) AND c BETWEEN 1 AND 2")
        #expect(condition.conjuncts().count == 3)
        #expect(try SQLText("gone is null").conjuncts().isSubset(of: condition.conjuncts()))
        #expect(try SQLText("a > 0 OR gone IS NULL AND b").conjuncts().count == 1)
    }

    /// What a default asks of the session is answered when the statement runs, for whoever runs it.
    @Test func keepsMarksForTheSession() throws {
        let text = try SQLText("INSERT INTO t VALUES (7)")
        let composed = try text.composed([.text("SELECT \(SessionReference.currentUser.mark), \(SessionReference.sequence("nextval").mark)5)"), .source(22..<23)])
        #expect(composed.references == [.currentUser, .sequence("nextval")])
        let sql = composed.assemble { reference in reference == .currentUser ? "'ana'" : "lbx_nextval(9, " }.sql
        #expect(sql == "SELECT 'ana', lbx_nextval(9, 5)7")
        #expect(SessionReference.setConfig(.text("a"), value: .text("b"), isLocal: .text("true")).mark == "NULL")
    }

    @Test(arguments: [("LISTEN a", NotificationStatement.listen(Identifier("a", position: 8))), ("UNLISTEN *", .unlisten(nil)),
        ("NOTIFY a, 'x'", .notify(Identifier("a", position: 8), payload: "x"))])
    func readsNotifications(_ sql: String, _ statement: NotificationStatement) throws {
        #expect(try ParsedStatement(sql).statement == .notification(statement))
    }
}
