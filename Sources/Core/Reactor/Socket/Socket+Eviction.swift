// A listener that is full makes room by closing the connection that has been idle longest, so connections that send
// nothing cannot keep out those that have work. Each protocol says what idle means: not logged in, or between requests.
internal import Synchronization

extension Socket {
    private static let busy: UInt64 = 0
    private static let evicted = UInt64.max

    /// From now on the connection may be closed to make room for another. One that a listener accepts begins so.
    public func markIdle() { idleSinceNanos.store(loop.nowNanos, ordering: .relaxed) }

    /// The connection is never closed to make room.
    public func markBusy() { idleSinceNanos.store(Self.busy, ordering: .relaxed) }

    /// Closes the one that has been idle longest, on its loop; false if none is idle. From any thread.
    public static func evictLongestIdle(among sockets: some Sequence<Socket>) -> Bool {
        let idle = sockets.map { (socket: $0, since: $0.idleSinceNanos.load(ordering: .relaxed)) }
            .filter { $0.since != busy && $0.since != evicted }
        for (socket, since) in idle.sorted(by: { $0.since < $1.since }) {
            let claim = socket.idleSinceNanos.compareExchange(expected: since, desired: evicted, ordering: .relaxed)
            guard claim.exchanged else { continue }
            // A request that arrives in between is still served.
            socket.loop.execute { if socket.idleSinceNanos.load(ordering: .relaxed) == evicted { socket.close() } }
            return true
        }
        return false
    }
}
