// Who leads: whoever made the leader's key, for as long as the lease behind it lives.
//
//   idle --start--> asking for a lease --granted--> campaigning --won--> leading
//                          ^                           | lost: waits until the key is gone, then campaigns again
//                          +---- the lease has ended --+---------------- leading stops first
//
// A leader counts its lease from before it asked to keep it, by its own steady clock, and stops when that time is up, whatever etcd may
// say later: it stops before another can begin. If its clock is wrong, or it froze, the store refuses its fence.

public struct Election: Sendable {
    public enum Event: Sendable, Hashable {
        case start
        case leaseGranted(Int64, askedMS: Int64)
        /// Kept, asked for at that time.
        case leaseKept(Int64, askedMS: Int64)
        case leaseEnded
        /// The leader's key is ours, made at this revision, and hangs on this lease.
        case won(Fence, lease: Int64)
        /// The key is another's.
        case lost(to: String)
        /// The leader's key was gone at this revision.
        case leaderGone(revision: Int64)
        case tick
    }

    public enum Action: Sendable, Hashable {
        case askForLease
        case campaign(lease: Int64)
        case keepLease(Int64)
        /// Lets go of it, so that nobody waits for its end.
        case endLease(Int64)
        case lead(Fence)
        case stopLeading
    }

    enum State: Sendable, Hashable {
        case idle
        case asking(sinceMS: Int64)
        case campaigning
        case following(String)
        case leading(Fence)
    }

    /// Between two tries while the store gives no lease.
    static let retryMS: Int64 = 500

    let leaseMS: Int64
    private(set) var state = State.idle
    private var lease: Int64?
    private var keptMS: Int64 = 0
    private var askedMS: Int64 = 0

    public init(leaseMS: Int64) { self.leaseMS = leaseMS }

    public var fence: Fence? { if case .leading(let fence) = state { fence } else { nil } }

    /// `nowMS` is a steady clock's.
    public mutating func handle(_ event: Event, nowMS: Int64) -> [Action] {
        // The time is up: whatever came meanwhile is about a lease that may have ended.
        if lease != nil, nowMS - keptMS >= leaseMS { return restart(nowMS) }
        switch event {
        case .start: return state == .idle ? restart(nowMS) : []
        case .leaseGranted(let granted, let asked):
            guard case .asking = state else { return [] }
            lease = granted
            keptMS = asked
            askedMS = asked
            state = .campaigning
            return [.campaign(lease: granted)]
        case .leaseKept(let kept, let asked):
            // Answers about an earlier lease come late.
            if kept == lease { keptMS = max(keptMS, asked) }
            return []
        case .leaseEnded: return state == .idle ? [] : restart(nowMS)
        case .won(let fence, let own):
            guard state == .campaigning, own == lease else { return [] }
            state = .leading(fence)
            return [.lead(fence)]
        case .lost(let leader):
            guard state == .campaigning else { return [] }
            state = .following(leader)
            return []
        case .leaderGone(let revision):
            // News of the leader before us come late.
            if let fence { return revision > fence.revision ? restart(nowMS) : [] }
            guard case .following = state, let lease else { return [] }
            state = .campaigning
            return [.campaign(lease: lease)]
        case .tick: return tick(nowMS)
        }
    }

    private mutating func tick(_ nowMS: Int64) -> [Action] {
        if case .asking(let since) = state { return nowMS - since >= Self.retryMS ? restart(nowMS) : [] }
        guard let lease, nowMS - askedMS >= leaseMS / 4 else { return [] }
        askedMS = nowMS
        // A campaign whose answer was lost is tried again with the same lease.
        return state == .campaigning ? [.keepLease(lease), .campaign(lease: lease)] : [.keepLease(lease)]
    }

    private mutating func restart(_ nowMS: Int64) -> [Action] {
        let stopping: [Action] = fence == nil ? [] : [.stopLeading]
        let ending = lease.map { [Action.endLease($0)] } ?? []
        lease = nil
        state = .asking(sinceMS: nowMS)
        return stopping + ending + [.askForLease]
    }
}
