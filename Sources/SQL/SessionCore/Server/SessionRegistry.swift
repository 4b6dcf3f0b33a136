package import Base
internal import Catalog
internal import Platform

/// The sessions there are, by process number. Numbers are not used again while a session has them.
///
/// The last places are kept for the server's administrators, so that they can connect when others have taken all they may, and a tenant has a bound of
/// its own.
package final class SessionRegistry: Sendable {
    /// Whose session it is.
    struct Place {
        var tenant: String
        var tenantMax: Int
        /// May take a place that is kept.
        var isKept: Bool
    }

    private struct State {
        var sessions: [Int32: SQLSession] = [:]
        /// Those that other processes serve.
        var remote: [Int32: RemoteSession] = [:]
        var next: Int32 = 0
        var numbers: ClosedRange<Int32> = 1...Int32.max
        /// Sessions there are and those being made, by tenant.
        var taken: [String: Int] = [:]
        var all = 0
    }

    private let sessionsMax: Int
    private let state = Lock(State())

    init(sessionsMax: Int) { self.sessionsMax = sessionsMax }

    package func useNumbers(_ numbers: ClosedRange<Int32>) { state.withLock { $0.numbers = numbers } }

    /// Of so many places in all.
    static func kept(of all: Int) -> Int { min(SessionLimits.sessionsKept, all / 4) }

    var count: Int { state.withLock { $0.sessions.count + $0.remote.count } }
    package var all: [SQLSession] { state.withLock { Array($0.sessions.values) } }

    func open(_ place: Place, _ make: (CancelKey) throws(LeibrixError) -> SQLSession) throws(LeibrixError) -> SQLSession {
        let key = try makeKey(place)
        do throws(LeibrixError) {
            let session = try make(key)
            state.withLock { $0.sessions[key.processID] = session }
            return session
        } catch {
            state.withLock { Self.leave(place.tenant, &$0) }
            throw error
        }
    }

    /// A session whose number and place another process has given.
    package func open(_ key: CancelKey, _ make: (CancelKey) throws(LeibrixError) -> SQLSession) throws(LeibrixError)
        -> SQLSession
    {
        let session = try make(key)
        state.withLock { state in
            state.sessions[key.processID] = session
            state.all += 1
            state.taken[session.login.tenant, default: 0] += 1
        }
        return session
    }

    /// A place for a session that another process serves, until `close`.
    func reserve(_ place: Place, _ make: (CancelKey) -> RemoteSession) throws(LeibrixError) -> CancelKey {
        let key = try makeKey(place)
        let session = make(key)
        state.withLock { $0.remote[key.processID] = session }
        return key
    }

    func terminateSessions(of user: String) {
        for session in all where session.login.name == user && !session.isOfSink { session.terminate() }
        for session in state.withLock({ $0.remote.values.filter { $0.user == user } }) { session.end(.session) }
    }

    func remote(_ number: Int32) -> RemoteSession? { state.withLock { $0.remote[number] } }

    private func makeKey(_ place: Place) throws(LeibrixError) -> CancelKey {
        enum Answer { case number(Int32), tenantIsFull, isFull }
        let open = sessionsMax - (place.isKept ? 0 : Self.kept(of: sessionsMax))
        let answer = state.withLock { state -> Answer in
            guard state.all < open else { return .isFull }
            guard place.isKept || state.taken[place.tenant, default: 0] < place.tenantMax else { return .tenantIsFull }
            state.all += 1
            state.taken[place.tenant, default: 0] += 1
            repeat {
                state.next = state.numbers.contains(state.next &+ 1) ? state.next + 1 : state.numbers.lowerBound
            } while state.sessions[state.next] != nil || state.remote[state.next] != nil
            return .number(state.next)
        }
        guard case .number(let number) = answer else {
            if case .isFull = answer {
                throw LeibrixError(
                    .tooManyConnections, "sorry, too many clients already: all \(open) sessions are in use",
                    hint: "Close sessions, use a connection pool, or raise the limit.")
            }
            throw LeibrixError(
                .tooManyConnections, "too many connections for tenant \"\(place.tenant)\": it has \(place.tenantMax)",
                hint: "Close sessions, use a connection pool, or ask who runs the server to raise the tenant's connections.")
        }
        return CancelKey(processID: number, secret: Int32(bitPattern: Random.integer(UInt32.self)))
    }

    private static func leave(_ tenant: String, _ state: inout State) {
        state.all -= 1
        let left = state.taken[tenant, default: 1] - 1
        state.taken[tenant] = left > 0 ? left : nil
    }

    func session(_ key: CancelKey) -> SQLSession? {
        guard let session = state.withLock({ $0.sessions[key.processID] }), session.cancelKey == key else { return nil }
        return session
    }

    package func session(number: Int32) -> SQLSession? { state.withLock { $0.sessions[number] } }

    func close(_ number: Int32) {
        ProcessActivity.note()
        // The session ends where nobody waits for the lock.
        let gone = state.withLock { state -> (any Sendable)? in
            if let remote = state.remote.removeValue(forKey: number) {
                Self.leave(remote.tenant, &state)
                return remote
            }
            guard let session = state.sessions.removeValue(forKey: number) else { return nil }
            Self.leave(session.login.tenant, &state)
            return session
        }
        _ = gone
    }
}
