internal import Doorway
internal import Platform
internal import Reactor

/// The open connections of a door: counted, and reachable when the server stops.
final class ConnectionRegistry: Sendable {
    private struct Entry {
        var socket: Socket
        var key: CancelKey?
    }

    private struct State {
        var entries: [UInt64: Entry] = [:]
        var next: UInt64 = 0
        /// Of those, how many have a session.
        var sessions = 0
        var isDraining = false
    }

    private let state = Lock(State())

    /// nil when the door stops, or when so many are there that not even a refusal can be afforded.
    func add(_ socket: Socket, limit: Int) -> UInt64? {
        state.withLock { state in
            guard !state.isDraining,
                state.entries.count < limit || Socket.evictLongestIdle(among: state.entries.values.map(\.socket))
            else { return nil }
            state.next += 1
            state.entries[state.next] = Entry(socket: socket)
            return state.next
        }
    }

    func opened(_ id: UInt64, _ key: CancelKey) {
        state.withLock { state in
            if state.entries[id]?.key == nil { state.sessions += 1 }
            state.entries[id]?.key = key
        }
    }

    func remove(_ id: UInt64) {
        // The socket ends where nobody waits for the lock.
        let gone = state.withLock { state -> Entry? in
            let gone = state.entries.removeValue(forKey: id)
            if gone?.key != nil { state.sessions -= 1 }
            return gone
        }
        _ = gone
    }

    /// Those that have a session: who is being refused takes no place.
    var sessionCount: Int { state.withLock { $0.sessions } }

    var count: Int { state.withLock { $0.entries.count } }

    /// No more are added; what idles is asked to go.
    func drain() {
        let sockets = state.withLock { state in
            state.isDraining = true
            return state.entries.values.map(\.socket)
        }
        for socket in sockets { socket.interrupt() }
    }

    /// Those that still run, to be ended.
    func remaining() -> [(socket: Socket, key: CancelKey?)] { state.withLock { $0.entries.values.map { ($0.socket, $0.key) } } }
}
