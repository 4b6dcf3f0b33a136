// Read leases (Gray and Cheriton, 1989) keep answers from going back in time between an anchor and its replicas.
//
//   1. A replica answers only under a lease, and only from the state that the lease names.
//   2. The anchor shows a newer state, to a client or in a lease, only after all leases on other states have ended.
//   3. A lease ends when its holder confirms a revocation, or expires. The holder counts from before its request and
//      the anchor from the grant, so the holder stops first. Only the rates of their clocks have to agree.

/// The leases that an anchor has granted.
public struct GrantedLeases: Sendable {
    public static let durationMS: Int64 = 2_000

    private var byHolder: [String: (state: String?, untilMS: Int64)] = [:]

    /// `unknownHolders` may still have a lease from the tenant's previous home.
    public init(unknownHolders: [String] = [], nowMS: Int64 = 0) {
        for holder in unknownHolders { byHolder[holder] = (nil, nowMS + Self.durationMS) }
    }

    public func isEmpty(nowMS: Int64) -> Bool { byHolder.values.allSatisfy { $0.untilMS <= nowMS } }

    /// The holders of leases on other states than this one, each with the time at which its lease expires.
    public func outdated(by state: String, nowMS: Int64) -> [String: Int64] {
        byHolder.compactMapValues { $0.state != state && $0.untilMS > nowMS ? $0.untilMS : nil }
    }

    /// False, with nothing granted, while a lease on another state is in force.
    public mutating func grant(_ state: String, to holder: String, nowMS: Int64) -> Bool {
        byHolder = byHolder.filter { $0.value.untilMS > nowMS }
        guard outdated(by: state, nowMS: nowMS).isEmpty else { return false }
        byHolder[holder] = (state, nowMS + Self.durationMS)
        return true
    }

    /// For a revocation that was sent after the holder's last grant.
    public mutating func revoked(from holder: String) { byHolder[holder] = nil }
}

/// A replica's lease from one anchor.
public struct HeldLease: Sendable {
    public struct Request: Sendable {
        fileprivate let sentMS: Int64
        fileprivate let revocations: Int
    }

    private var lease: (state: String, untilMS: Int64)?
    private var revocations: Int = 0

    public init() {}

    /// The state that may be answered from; nil without a lease.
    public func state(nowMS: Int64) -> String? { lease.flatMap { $0.untilMS > nowMS ? $0.state : nil } }

    public func needsRenewal(nowMS: Int64) -> Bool { state(nowMS: nowMS + GrantedLeases.durationMS / 2) == nil }

    public func request(nowMS: Int64) -> Request { Request(sentMS: nowMS, revocations: revocations) }

    /// False if a revocation has come since the request: it may have overtaken the grant that it ends.
    public mutating func granted(_ state: String, on request: Request) -> Bool {
        guard request.revocations == revocations else { return false }
        lease = (state, request.sentMS + GrantedLeases.durationMS)
        return true
    }

    public mutating func revoke() {
        lease = nil
        revocations += 1
    }
}
