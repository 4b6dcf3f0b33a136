// How many statements of a tenant or role may start at a time: their concurrency and queue. The place is held for the
// statement's start (planning, executing, first rows); further groups of a large result go through `Admission` alone.
package import Base
internal import Platform
package import Usage

package final class TenantGates: Sendable {
    private struct Waiter: Sendable {
        let number: UInt64
        let continuation: CheckedContinuation<LeibrixError?, Never>
    }

    private struct Gate {
        var running = 0
        var queue = FairQueue<Waiter>()
    }

    private struct State {
        var gates: [String: Gate] = [:]
        var next: UInt64 = 0
    }

    private let state = Lock(State())

    package init() {}

    /// Takes a place within each limit, or none. Throws `queueFull`, or the control's error when the statement is
    /// stopped while it waits. `queueMax` is for limits without a queue of their own.
    package func enter(_ limits: [ConcurrencyLimit], queueMax: Int, _ control: StatementControl)
        async throws(LeibrixError)
    {
        try await enter(limits, control) { $0.queueMax ?? queueMax }
    }

    /// Gives up a session's places while it waits for another session, which may need them to get on, and takes them
    /// again afterwards. A statement that has been admitted once is not refused for a full queue.
    package func withoutPlaces(
        of usage: SessionUsage, _ control: StatementControl, _ wait: () async throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        let places: [ConcurrencyLimit] = usage.places
        guard !places.isEmpty else { return try await wait() }
        usage.places = []
        leave(places)
        // A function may catch the wait's error and continue, so the places are needed then, too.
        var failure: LeibrixError?
        do throws(LeibrixError) { try await wait() } catch { failure = error }
        try await enter(places, control) { _ in .max }
        usage.places = places
        if let failure { throw failure }
    }

    private func enter(_ limits: [ConcurrencyLimit], _ control: StatementControl, queueMax: (ConcurrencyLimit) -> Int)
        async throws(LeibrixError)
    {
        let began: UInt64 = Clock.system.monotonicNanos()
        defer { control.meter?.add(queuedNanos: Clock.system.monotonicNanos() - began) }
        for (taken, limit) in limits.enumerated() {
            do throws(LeibrixError) { try await enter(limit, queueMax: queueMax(limit), control) } catch {
                leave(Array(limits[..<taken]))
                throw error
            }
        }
    }

    package func leave(_ limits: [ConcurrencyLimit]) { for limit in limits { leave(limit.owner) } }

    private func enter(_ limit: ConcurrencyLimit, queueMax: Int, _ control: StatementControl)
        async throws(LeibrixError)
    {
        let (owner, runningMax, role): (String, Int, Int) = (limit.owner, limit.runningMax, control.meter?.turnKey ?? 0)
        let error = await withCheckedContinuation { (continuation: CheckedContinuation<LeibrixError?, Never>) in
            enum Decision {
                case run, full
                case wait(UInt64)
            }
            let decision = state.withLock { state -> Decision in
                if state.gates[owner, default: Gate()].running < runningMax {
                    state.gates[owner, default: Gate()].running += 1
                    return .run
                }
                guard state.gates[owner, default: Gate()].queue.count < queueMax else { return .full }
                state.next += 1
                state.gates[owner, default: Gate()].queue.append(
                    Waiter(number: state.next, continuation: continuation), role: role, isLong: control.isLong)
                return .wait(state.next)
            }
            switch decision {
            case .run: continuation.resume(returning: nil)
            case .full:
                continuation.resume(
                    returning: LeibrixError(
                        .queueFull, "\(limit.owner) has \(runningMax) statements running and \(queueMax) waiting",
                        hint:
                            "Try again later, or ask an administrator to raise its concurrency\(limit.kind == .tenant ? " or queue" : "")."
                    ))
            case .wait(let number):
                if !control.wait({ self.abandon(owner, number, control) }) { abandon(owner, number, control) }
            }
        }
        if let error { throw error }
        _ = control.wait(nil)
    }

    /// Gives a place back; the next in the queue takes it.
    private func leave(_ owner: String) {
        let next = state.withLock { state -> Waiter? in
            guard var gate = state.gates[owner], gate.running > 0 else { return nil }
            defer { state.gates[owner] = gate.running == 0 && gate.queue.count == 0 ? nil : gate }
            guard let next = gate.queue.popFirst() else {
                gate.running -= 1
                return nil
            }
            return next
        }
        next?.continuation.resume(returning: nil)
    }

    private func abandon(_ owner: String, _ number: UInt64, _ control: StatementControl) {
        let waiter = state.withLock { $0.gates[owner]?.queue.remove { $0.number == number } }
        guard let waiter else { return }
        do throws(LeibrixError) { try control.check() } catch { return waiter.continuation.resume(returning: error) }
        waiter.continuation.resume(returning: StatementControl.Stop.cancelled.error)
    }
}
