import Base
import Platform
import QueryExecution
import Testing
import Waiting

/// One thread for statements, which is taken until `bell` rings.
@Suite final class AdmissionTests: Sendable {
    private let admission = Admission(
        name: "test", priority: .normal, runningMax: 1, queueMax: 0, queueFull: LeibrixError(.queueFull, "full"))
    private let bell = Doorbell()

    init() { admission.startFetch(StatementControl()) { [bell] in bell.wait() } }

    deinit { bell.ring() }

    private func failure(_ control: StatementControl, isUnderWay: Bool = false) async -> ErrorCode? {
        do throws(LeibrixError) { try await admission.run(control, isUnderWay: isUnderWay) {} } catch {
            return error.code
        }
        return nil
    }

    @Test func aFullQueueRefusesOnlyNewStatements() async throws {
        #expect(await failure(StatementControl()) == .queueFull)
        async let write = failure(StatementControl(), isUnderWay: true)
        try await eventually(awaiting: { admission.counts.waiting == 1 })
        bell.ring()
        #expect(await write == nil)
    }

    @Test func endingsAndTheReserveDoNotWaitForStatements() async {
        #expect(await admission.complete { 7 } == 7)
        #expect(await failure(StatementControl(lane: .reserve)) == nil)
    }

    @Test func aTimeoutEndsTheWaitForATurn() async throws {
        let control = StatementControl()
        async let write = failure(control, isUnderWay: true)
        try await eventually(awaiting: { admission.counts.waiting == 1 })
        control.stop(.timeout(milliseconds: 1))
        #expect(await write == .statementTimeout)
        #expect(await failure(control, isUnderWay: true) == .statementTimeout)
        #expect(admission.counts.waiting == 0)
    }

    @Test func aStoppedFetchRunsAtOnceToCloseItsResult() async {
        let control = StatementControl()
        await withCheckedContinuation { (fetched: CheckedContinuation<Void, Never>) in
            admission.startFetch(control) { fetched.resume() }
            #expect(admission.counts.waiting == 1)
            control.stop(.closed)
        }
        #expect(admission.counts.waiting == 0)
    }
}
