import Base
import DuckDBKit
import QueryExecution
import Testing

@Suite struct QueryRetriesTests {
    /// What is tried if every run fails with the same error.
    private func retries(_ error: LeibrixError, isRewritten: Bool = false) -> [QueryRetries.Retry] {
        var (policy, retries) = (QueryRetries(), [QueryRetries.Retry]())
        while let retry = policy.retry(after: error, isRewritten: isRewritten) { retries.append(retry) }
        return retries
    }

    private func engineError(_ type: String, _ text: String) -> LeibrixError {
        .duckDB(#"{"exception_type":"\#(type)","exception_message":"\#(text)"}"#)
    }

    @Test func onlyAScanCanAskForANewPlan() {
        let text = "lbx:replan relation t was replaced after the statement was planned"
        #expect(retries(engineError("Binder", text)) == Array(repeating: .replan, count: QueryRetries.replansMax))
        #expect(!retries(engineError("Invalid Input", text)).contains(.replan))
        #expect(!retries(engineError("Conversion", "Could not convert string '\(text)' to INT32")).contains(.replan))
        #expect(retries(LeibrixError(.serializationFailure, text)).isEmpty)
    }

    @Test func aStatementStoppedBetweenTwoStepsFailsWithTheCause() {
        let inner = #"{\"exception_type\":\"INTERRUPT\",\"exception_message\":\"Interrupted!\"}"#
        let text = #"Attempting to execute an unsuccessful or closed pending query result\nError: "# + inner
        let control = StatementControl()
        control.stop(.outOfMemory)
        #expect(control.translated(engineError("Invalid Input", text)).code == .memoryBudget)
    }

    @Test(arguments: [
        #"{"exception_type":"INTERRUPT","exception_message":"Interrupted!"}"#, "INTERRUPT Error: Interrupted!",
    ])
    func theCauseIsAlsoFoundInsideAnErrorThatIsNotJSON(_ inner: String) {
        let outer = "Invalid Input Error: Attempting to execute an unsuccessful or closed pending query result"
        let control = StatementControl()
        control.stop(.outOfMemory)
        #expect(control.translated(.duckDB("\(outer)\nError: \(inner)")).sqlState == "53200")
    }

    @Test func causesAreReadFromTheEnginesMessages() {
        let column = engineError("Binder", #"Table \"xmin\" does not have a column named \"ctid\""#)
        #expect(EngineCause(of: column) == .unresolvedName("ctid"))
        let refusal = #"Failed to prepare query \"SELECT f()\": ERROR:  function f() does not exist"#
        #expect(EngineCause(of: engineError("Binder", refusal)) == .refusedByPostgres)
        #expect(EngineCause(of: LeibrixError(.sourceUnavailable, refusal)) == nil)
        #expect(EngineCause(of: engineError("Conversion", #"Could not convert \"ctid\""#)) == nil)
    }

    @Test func everyOtherRemedyIsTriedOnce() throws {
        let overflow = engineError("Out of Range", "Overflow in addition of DECIMAL(38)")
        let replan = try #require(ReplanOptions(against: overflow))
        let guarded = try #require(ReplanOptions(against: overflow, after: replan))
        #expect(retries(overflow) == [.withOptions(replan), .withOptions(guarded)])
        #expect(
            retries(overflow, isRewritten: true) == [.withoutAcceleration, .withOptions(replan), .withOptions(guarded)])
        let severalRows = LeibrixError(.invalidValue, "", sqlState: "21000")
        #expect(retries(severalRows, isRewritten: true).first == .withoutAcceleration)
        let outOfMemory = LeibrixError(.memoryBudget, "")
        #expect(retries(outOfMemory) == [.afterFreeingMemory])
        #expect(retries(outOfMemory, isRewritten: true) == [.afterFreeingMemory, .withoutAcceleration])
        #expect(retries(LeibrixError(.cancelled, ""), isRewritten: true).isEmpty)
    }

    @Test func aCautiousReadingWithoutAPlanLeavesTheFirstError() {
        var policy = QueryRetries()
        let overflow = engineError("Out of Range", "Overflow in addition of DECIMAL(38)")
        let (unplanned, cancelled) = (LeibrixError(.notSupported, ""), LeibrixError(.cancelled, ""))
        #expect(policy.reported(unplanned) == unplanned)
        _ = policy.retry(after: overflow, isRewritten: false)
        #expect(policy.reported(unplanned) == overflow && policy.reported(cancelled) == cancelled)
    }
}
