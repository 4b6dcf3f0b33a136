internal import Base
internal import Catalog
internal import Platform

/// The gates of all catalogs.
final class SourceGates: Sendable {
    private let gates = Lock<[TenantName: SourceGate]>([:])

    /// Enters the gates of all these catalogs, or of none. Throws `queueFull` at a limit, and `sourceUnavailable`
    /// while a breaker is open.
    func enter(_ catalogs: Set<CatalogSpec>, _ clock: Clock) throws(LeibrixError) -> Permit {
        let (limits, now) = (catalogs.map { ($0.key, $0.fallbackLimits) }, Int64(clock.monotonicNanos() / 1_000_000))
        try gates.withLock { gates throws(LeibrixError) in
            var entered: [TenantName: SourceGate] = [:]
            for (key, limits) in limits {
                switch entered[key, default: gates[key] ?? SourceGate()].enter(limits, nowMS: now) {
                case .admitted: continue
                case .busy(let option):
                    throw LeibrixError(
                        .queueFull, "catalog \"\(key.name)\" is at its \(option)",
                        hint: "Run the statement again, or give the catalog a higher \(option).")
                case .open:
                    throw LeibrixError(
                        .sourceUnavailable, "the circuit breaker of catalog \"\(key.name)\" is open",
                        detail: "Its source failed \(limits.failures) times in a row (fallback_failures).",
                        hint: "The source is tried again within \(SourceGate.pauseMS / 1_000) seconds.")
                }
            }
            gates.merge(entered) { $1 }
        }
        return Permit(self, catalogs.map(\.key), clock)
    }

    /// A catalog of the tenant has changed.
    func closeBreakers(of tenant: String) {
        gates.withLock { gates in for key in gates.keys where key.tenant == tenant { gates[key]?.closeBreaker() } }
    }

    /// One statement's place in the gates.
    final class Permit: Sendable {
        private let owner: SourceGates
        private let catalogs: Lock<[TenantName]>
        private let clock: Clock

        fileprivate init(_ owner: SourceGates, _ catalogs: [TenantName], _ clock: Clock) {
            (self.owner, self.clock) = (owner, clock)
            self.catalogs = Lock(catalogs)
        }

        deinit { leave(.unknown, readRows: false) }

        /// Asks the source, and gives the place back.
        func spend<T>(readsRows: Bool, _ ask: () throws(LeibrixError) -> T) throws(LeibrixError) -> T {
            var outcome = SourceGate.Outcome.answered
            defer { leave(outcome, readRows: readsRows) }
            do throws(LeibrixError) { return try ask() } catch {
                outcome = error.code == .sourceUnavailable ? .unavailable : .unknown
                throw error
            }
        }

        private func leave(_ outcome: SourceGate.Outcome, readRows: Bool) {
            let (keys, now) = (catalogs.withLock { exchange(&$0, with: []) }, Int64(clock.monotonicNanos() / 1_000_000))
            // Of several sources, it is not known which has failed.
            let outcome = outcome == .unavailable && keys.count > 1 ? .unknown : outcome
            owner.gates.withLock { gates in
                for key in keys { gates[key]?.leave(outcome, readRows: readRows, nowMS: now) }
            }
        }
    }
}
