import Columnar
import DuckDBKit
import QueryChecks
import Testing

@Suite struct AnswerTests {
    private func answer(_ rows: [[Value]], _ types: [DataType]) -> Answer {
        var answer = Answer()
        answer.append(Batch.rows(rows, types.map { DataType.Field("", $0) }))
        return answer
    }

    private func verdict(
        _ a: [[Value]], _ b: [[Value]], _ certainty: Certainty, _ types: [DataType] = [.varchar, .bigInt]
    ) -> Verdict { answer(a, types).compared(with: answer(b, types), certainty) }

    @Test func rowsWithoutAnOrderAreAMultiset() {
        let exact = Certainty(columns: [.exact, .exact])
        #expect(verdict([["a", 1], ["b", .null]], [["b", .null], ["a", 1]], exact) == .equal)
        #expect(verdict([["a", 1], ["b", 2]], [["a", 2], ["b", 1]], exact) == .mismatch)
        #expect(verdict([["a", 1], ["a", 1], ["b", 2]], [["a", 1], ["b", 2], ["b", 2]], exact) == .mismatch)
        #expect(verdict([["a", 1]], [["a", 1], ["a", 1]], exact) == .mismatch)
    }

    @Test func anOrderHoldsExceptAmongTies() {
        let ordered = Certainty(columns: [.exact, .exact], order: [1])
        #expect(verdict([["a", 1], ["b", 1], ["c", 2]], [["b", 1], ["a", 1], ["c", 2]], ordered) == .equal)
        #expect(verdict([["a", 1], ["c", 2]], [["c", 2], ["a", 1]], ordered) == .mismatch)
    }

    @Test func aLimitLeavesOnlyItsLastTiesOpen() {
        let top = Certainty(columns: [.exact, .exact], order: [1], limit: 2)
        #expect(verdict([["a", 1], ["b", 2]], [["a", 1], ["c", 2]], top) == .equalInPart)
        #expect(verdict([["a", 1], ["b", 2]], [["c", 1], ["b", 2]], top) == .mismatch)
        #expect(verdict([["a", 1], ["b", 2]], [["a", 1], ["b", 3]], top) == .mismatch)
        #expect(verdict([["a", 1]], [["b", 1]], top) == .mismatch)
        let later = Certainty(columns: [.exact, .exact], order: [1], hasOffset: true)
        #expect(verdict([["a", 1], ["b", 2]], [["c", 1], ["b", 2]], later) == .equalInPart)
        #expect(verdict([["a", 1], ["b", 2]], [["a", 1], ["c", 2]], later) == .mismatch)
    }

    @Test func whatIsOpenIsNotCompared() {
        #expect(verdict([["a", 1]], [["b", 1]], Certainty(columns: [.open, .exact])) == .equalInPart)
        #expect(verdict([["a", 1]], [["b", 2]], Certainty(columns: [.open, .exact])) == .mismatch)
        #expect(verdict([["a", 1]], [["b", 1], ["c", 1]], Certainty(columns: [])) == .open)
    }

    @Test func floatsMayDifferByTheirRounding() {
        let types: [DataType] = [.varchar, .double]
        func compare(_ a: Double, _ b: Double, _ column: Certainty.Column) -> Verdict {
            verdict([["a", .double(a)]], [["a", .double(b)]], Certainty(columns: [.exact, column]), types)
        }
        #expect(compare(0.1 + 0.2, 0.3, .rounded(slack: 0)) == .equal)
        #expect(compare(0.3001, 0.3, .rounded(slack: 0)) == .mismatch)
        #expect(compare(1e-4, -1e-4, .rounded(slack: 0.01)) == .equal)
        #expect(compare(.nan, 0.3, .rounded(slack: 0)) == .mismatch)
        #expect(compare(.nan, .nan, .exact) == .equal)
        #expect(compare(0, -0.0, .exact) == .equal)
        #expect(compare(0.1 + 0.2, 0.3, .exact) == .mismatch)
        let byFloat = Certainty(columns: [.exact, .rounded(slack: 0)], order: [1])
        let first: [[Value]] = [["a", .double(0.3)], ["b", .double(0.1 + 0.2)]]
        let second: [[Value]] = [["b", .double(0.3)], ["a", .double(0.1 + 0.2)]]
        #expect(verdict(first, second, byFloat, types) == .equal)
    }

    @Test func numbersAreComparedByValue() {
        let exact = Certainty(columns: [.exact])
        #expect(verdict([["1.50"]], [["1.5"]], exact, [.numeric]) == .equal)
        #expect(verdict([["150"]], [["15"]], exact, [.numeric]) == .mismatch)
        #expect(verdict([["1.50"]], [["1.5"]], exact, [.varchar]) == .mismatch)
    }
}
