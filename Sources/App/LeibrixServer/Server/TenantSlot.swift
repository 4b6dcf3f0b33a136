// A tenant's database that is made when somebody first wants it, and given up when it holds nothing and nobody is there.
internal import Base
internal import Platform
internal import Synchronization

final class TenantSlot: Sendable {
    private struct State {
        var parts: TenantParts?
        var isGone = false
        /// When it was last asked for.
        var usedNanos: UInt64 = 0
    }

    /// Held while the parts are made, changed or closed: who wants them meanwhile waits.
    private let state = Lock(State())
    /// A copy of `state.parts`, behind a lock that is never held for long.
    private let ready = Lock<TenantParts?>(nil)

    /// The parts there are; nil for a slot that was dropped. Blocks while they are made.
    func open(_ make: () throws(LeibrixError) -> TenantParts) throws(LeibrixError) -> TenantParts? {
        let result = state.withLock { state -> Result<TenantParts?, LeibrixError> in
            state.usedNanos = Clock.system.monotonicNanos()
            if state.isGone { return .success(nil) }
            if let parts = state.parts { return .success(parts) }
            do throws(LeibrixError) {
                let made = try make()
                state.parts = made
                ready.withLock { $0 = made }
                return .success(made)
            } catch { return .failure(error) }
        }
        return try result.get()
    }

    /// nil where nobody has asked for it, or it was given up. Blocks while it is made.
    var parts: TenantParts? { state.withLock { $0.parts } }

    /// As `parts`, but nil while they are made. For statements, whose connection's lock must not be held while waiting.
    var readyParts: TenantParts? { ready.withLock { $0 } }

    /// Takes the parts out when `body` agrees, which closes them. `isForGood`: nobody gets others afterwards.
    func close(isForGood: Bool = false, idleNanos: UInt64 = 0, _ body: (TenantParts) -> Bool) {
        let gone = state.withLock { state -> TenantParts? in
            guard Clock.system.monotonicNanos() &- state.usedNanos >= idleNanos else { return nil }
            if isForGood { state.isGone = true }
            guard let parts = state.parts, body(parts) else { return nil }
            state.parts = nil
            ready.withLock { $0 = nil }
            return parts
        }
        // The engine ends where nobody waits for the lock.
        _ = gone
    }
}
