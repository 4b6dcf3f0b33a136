// The CPU time that one tenant may spend on background work which no client has asked for (ADR 0045).
//
// Statements pay in a share of their own time, and of what learned things have saved them. Idle time pays nothing.
// A part of the income is reserved for checks of answers, so that builds cannot starve them, nor they the builds.
// Work that waits for its estimate to be covered has a claim, and less important kinds of work leave that alone.
internal import Platform

package final class LearningAccount: Sendable {
    package struct Totals: Sendable, Equatable {
        package var spentNanos: Int = 0
        package var savedNanos: Int = 0
        /// The statements that it has served.
        package var uses: Int = 0
    }

    private struct Claim {
        let kind: JobKind
        let nanos: Int
        let expiresAt: UInt64
    }

    private struct State {
        var buildNanos: Int
        var checkNanos: Int = 0
        var checkPercent: Int?
        var claims: [ObjectIdentifier: Claim] = [:]
        var totals: [LearningItem: Totals] = [:]

        mutating func add(_ nanos: Int) { buildNanos = min(buildNanos + nanos, AccountLimits.balanceNanosMax) }

        mutating func record(_ item: LearningItem, _ change: (inout Totals) -> Void) {
            if totals.count >= AccountLimits.itemsMax, totals[item] == nil { mergeSmallest() }
            change(&totals[item, default: Totals()])
        }

        /// Many at once, so that a new item has time to add up.
        private mutating func mergeSmallest() {
            var sum: Totals = totals.removeValue(forKey: LearningItem(.other)) ?? Totals()
            let ordered = totals.sorted { $0.value.spentNanos < $1.value.spentNanos }
            for (item, own) in ordered.prefix(AccountLimits.itemsMax / 8) {
                totals[item] = nil
                (sum.spentNanos, sum.savedNanos) = (sum.spentNanos + own.spentNanos, sum.savedNanos + own.savedNanos)
                sum.uses += own.uses
            }
            totals[LearningItem(.other)] = sum
        }
    }

    private let state: Lock<State>

    package init(openingNanos: Int = AccountLimits.openingNanos) { state = Lock(State(buildNanos: openingNanos)) }

    /// `percent` of the statements' time is for checks from now on. The first call gives them their opening balance.
    package func reserveForChecks(percent: Int) {
        state.withLock { state in
            if state.checkPercent == nil { state.checkNanos = AccountLimits.openingStatementNanos * percent / 100 }
            state.checkPercent = percent
        }
    }

    /// After a client's statement, or a stage of one.
    package func deposit(statementNanos nanos: Int) {
        state.withLock { state in
            state.add(nanos * AccountLimits.statementPercent / 100)
            let reserved: Int = state.checkNanos + nanos * (state.checkPercent ?? 0) / 100
            state.checkNanos = min(reserved, AccountLimits.checkNanosMax)
        }
    }

    /// After a statement that `item` has served. A loss is negative, and offsets the gains that were only noise.
    package func credit(savedNanos nanos: Int, to item: LearningItem) {
        state.withLock { state in
            var gain: Int = 0
            state.record(item) { totals in
                gain = max(totals.savedNanos + nanos, 0) - max(totals.savedNanos, 0)
                (totals.savedNanos, totals.uses) = (totals.savedNanos + nanos, totals.uses + 1)
            }
            state.add(gain * AccountLimits.savedPercent / 100)
        }
    }

    package func charge(_ nanos: Int, to item: LearningItem) {
        state.withLock { state in
            state.record(item) { $0.spentNanos += nanos }
            switch item.kind {
            case .restore: break
            case .answerCheck: state.checkNanos -= nanos
            default: state.buildNanos -= nanos
            }
        }
    }

    /// For statements that ran before a restart or at another worker. They may be reported again, so it adds up to no
    /// more than they have earned once.
    package func restore(earnedNanos nanos: Int) { state.withLock { $0.add(max(nanos - $0.buildNanos, 0)) } }

    /// Replaces the owner's claim. It lapses unless it is renewed, so an owner that has ended leaves none behind.
    package func claim(_ nanos: Int, for kind: JobKind, by owner: AnyObject) {
        let (id, now): (ObjectIdentifier, UInt64) = (ObjectIdentifier(owner), Scheduler.now)
        let claim = Claim(kind: kind, nanos: nanos, expiresAt: now + AccountLimits.claimLifeNanos)
        state.withLock { state in
            if state.claims[id] == nil { state.claims = state.claims.filter { $0.value.expiresAt > now } }
            state.claims[id] = nanos > 0 ? claim : nil
        }
    }

    /// What work of this kind may spend now. It is negative after an overdraft, and while others' claims are uncovered.
    package func funds(for kind: JobKind) -> Int {
        let now: UInt64 = Scheduler.now
        return state.withLock { state in
            guard kind != .check else { return state.checkNanos }
            return state.claims.values.reduce(state.buildNanos) {
                $0 - ($1.kind.fundingRank < kind.fundingRank && $1.expiresAt > now ? $1.nanos : 0)
            }
        }
    }

    /// Work that is under way must pause or stop.
    package var isOverdrawn: Bool { state.withLock { $0.buildNanos } < -AccountLimits.overdraftNanos }

    package var balanceNanos: Int { state.withLock { $0.buildNanos + $0.checkNanos } }

    package var totals: [LearningItem: Totals] { state.withLock { $0.totals } }
}
