import SQLSyntax
import Testing

@testable import Comparison

struct OutcomeTests {
    /// Rows of the columns k and v, as in "a 1|b 2".
    private func answer(_ rows: String, type: UInt32) -> TextAnswer {
        var answer = TextAnswer()
        (answer.names, answer.types) = (["k", "v"], [25, type])
        for row in rows.split(separator: "|") { answer.append(row.split(separator: " ").map { Array($0.utf8) }) }
        return answer
    }

    private func outline(_ sql: String) throws -> QueryOutline {
        QueryOutline(try SQLText(sql), names: ["k", "v"], definitions: [])
    }

    private func outcome(_ sql: String, _ theirs: String, _ ours: String, type: UInt32 = 25, among: String? = nil)
        throws -> Outcome
    {
        let pair = AnswerPair(
            postgres: answer(theirs, type: type), leibrix: answer(ours, type: type), outline: try outline(sql))
        return pair.finding { _ in among.map { answer($0, type: type) } }.outcome
    }

    @Test func onlySumsOfFloatsMayBeRounded() throws {
        #expect(try outcome("SELECT k, sum(v)", "a 0.3", "a 0.30000000000000004", type: 701) == .equal)
        #expect(try outcome("SELECT k, sum(v)", "a 1000000.01", "a 1000000.02", type: 701) == .different)
        #expect(try outcome("TABLE t", "a 0.3", "a 0.30000000000000004", type: 701) == .different)
        #expect(try outcome("TABLE t", "a 1.50", "a 1.5", type: 1_700) == .equal)
        #expect(try outcome("TABLE t", "a 1.50", "a 1.5") == .different)
    }

    @Test func onlyTextMaySortDifferently() throws {
        #expect(try outcome("TABLE t ORDER BY 1", "a 1|B 2", "B 2|a 1", type: 23) == .reordered)
        #expect(try outcome("TABLE t ORDER BY 2", "a 1|b 2", "b 2|a 1", type: 23) == .different)
    }

    @Test func rowsAreMultisetsOfBytes() throws {
        #expect(try outcome("TABLE t", "a 1|b 2", "b 2|a 1") == .reordered)
        #expect(try outcome("TABLE t", "a 1|a 1|b 2", "a 1|b 2|b 2") == .different)
        #expect(try outcome("TABLE t", "a \u{E9}", "a e\u{301}") == .different)
    }

    @Test func whatIsOpenHidesNothingElse() throws {
        #expect(try outcome("SELECT k, array_agg(v)", "a {1,23}", "a {23,1}") == .open)
        #expect(try outcome("SELECT k, array_agg(v)", "a {1,23}", "a {32,1}") == .different)
        #expect(try outcome("SELECT k, array_agg(v ORDER BY v)", "a {1,23}", "a {23,1}") == .different)
        for sql in ["SELECT k, row_number() OVER () FROM t", "SELECT DISTINCT ON (k) k, v FROM t ORDER BY k"] {
            #expect(try outcome(sql, "a 1|b 2", "a 2|b 1") == .open)
            #expect(try outcome(sql, "a 1|b 2", "a 2|c 1") == .different)
        }
    }

    @Test func aLimitMayTakeOnlyRowsThatTie() throws {
        let sql = "SELECT t.k, max(x) AS v FROM t GROUP BY 1 ORDER BY max(x) DESC LIMIT 2"
        #expect(try outcome(sql, "a 9|b 5", "a 9|c 5", among: "a 9|b 5|c 5") == .open)
        #expect(try outcome(sql, "a 9|b 5", "a 9|d 5", among: "a 9|b 5|c 5") == .different)
        #expect(try outcome(sql, "a 9|b 5", "b 5|c 5", among: "a 9|b 5|c 5") == .different)
        #expect(try outcome(sql, "a 9|b 5", "a 9|c 5") == .incomplete)
    }

    @Test func aDifferenceIsExcusedOnlyByAChange() {
        func conclusion(_ first: Outcome, _ later: Outcome, changed: Bool) -> Outcome {
            ComparisonRun.conclusion(first: Finding(first), later: Finding(later), sourceChanged: changed).outcome
        }
        #expect(conclusion(.equal, .different, changed: false) == .different)
        #expect(conclusion(.different, .incomplete, changed: false) == .different)
        #expect(conclusion(.different, .different, changed: true) == .changed)
        #expect(conclusion(.different, .equal, changed: false) == .changed)
        #expect(conclusion(.different, .refused, changed: true) == .refused)
    }

    @Test func lossesReadLikeGains() {
        let changes = [2.5, 10, 40].map { Timing(postgresMS: 10, leibrixMS: $0).change }
        #expect(changes == ["4.0× faster", "alike", "4.0× slower"])
    }
}
