import SQLSyntax
import Testing

@Suite struct TextShapeTests {
    private func bound(_ condition: String) throws -> TextShape { .bound(try SQLText("SELECT a WHERE " + condition)) }

    @Test(arguments: [
        ("a IN (1) AND b = 'x'", "a IN (2,3 , 4) AND b = 'it''s'"),
        ("a IN ($1, $2) AND b = $3", "a IN ($1) AND b = $2"),
        ("a IN (CAST($1 AS DATE))", "a IN (CAST($1 AS DATE), CAST($2 AS DATE))"), ("a > 1.50", "a > 9.99"),
    ])
    func theseHaveOneShape(one: String, other: String) throws { #expect(try bound(one).key == bound(other).key) }

    @Test(arguments: [
        ("a = 1", "a = 3000000000"), ("a = 1", "a = '1'"), ("a = 1", "a = $1"), ("a = 1.5", "a = 1.55"),
        ("a = 1e1", "a = 2e1"), ("a = E'x'", "a = E'y'"), ("a IN (1, 2)", "a IN (1, NULL)"),
        ("a IN (1, 2)", "a IN (1, 2.5)"), ("a IN (1, 2)", "a IN (1, 2 + 3)"), ("f(1, 2)", "f(1, 2, 3)"),
        ("a = $1 AND b = $1", "a = $1 AND b = $2"), ("a IN ($1, $2)", "a IN ($1, $1)"),
        ("a = $1 AND b = $2 AND c = $1", "a = $2 AND b = $1 AND c = $1"),
        ("a IN (CAST($1 AS DATE), CAST($2 AS DATE))", "a IN (CAST($1 AS DATE), CAST($2 AS TIME))"),
    ])
    func theseDoNot(one: String, other: String) throws { #expect(try bound(one).key != bound(other).key) }

    @Test func aListEndsBelowTheLengthThatIsPacked() throws {
        func roles(_ count: Int) throws -> Set<TextShape.Value.Role> {
            let text: SQLText = try SQLText("SELECT a IN (" + (1...count).map { "\($0)" }.joined(separator: ",") + ")")
            return Set(TextShape.compared(text, gathersLists: true).values.map(\.role))
        }
        #expect(try roles(1) == [.alone])
        #expect(try roles(TextShape.longListMin - 1) == [.firstItem, .nextItem])
        #expect(try roles(TextShape.longListMin) == [.alone])
    }

    @Test(arguments: ["a IN (", "a IN (1,", "a IN (CAST(1", "a IN (CAST(1 AS x),", "IN ()", "1", ""])
    func anUnfinishedListIsNone(sql: String) throws { #expect(!TextShape.bound(try SQLText(sql)).hasLists) }
}
