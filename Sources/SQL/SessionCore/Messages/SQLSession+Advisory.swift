// Advisory locks as statements ask for them. A call inside the engine must not wait there: it holds an executor that others need. So a call that
// finds a lock taken ends its statement; the session waits for the lock, without a thread, and runs the statement again. What the first
// run had taken is kept and counted once.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import Synchronization

extension SQLSession {
    /// Between two runs of a query, the first of which has found a lock taken.
    func carryLocks(waitingFor request: AdvisoryRequest, _ control: StatementControl) async throws(LeibrixError) {
        advisory.carryTaken()
        try await server.tenants.withoutPlaces(of: usage, control) { () async throws(LeibrixError) in
            try await wait(for: request, control)
            advisory.carried.append(request)
        }
    }

    /// What a run has carried over and its successor did not ask for again goes back.
    func settleLocks() {
        for request in advisory.carried { _ = server.advisoryLocks.release(request, cancelKey.processID) }
        (advisory.carried, advisory.taken, advisory.wanted) = ([], [], nil)
    }

    /// Undoes what a statement has locked and unlocked. False if another session has taken a lock that it gave back.
    func restoreLocks(to earlier: AdvisoryState) -> Bool {
        endTransactionLocks(downTo: earlier.transaction.count)
        let (gained, lost) = advisory.sessionChanges(since: earlier)
        for request in gained { _ = unlockAdvisory(request) }
        for request in lost {
            guard (try? server.advisoryLocks.take(request, cancelKey.processID)) == true else { return false }
            advisory.session.append(request)
        }
        return true
    }

    private func wait(for request: AdvisoryRequest, _ control: StatementControl) async throws(LeibrixError) {
        let (locks, number) = (server.advisoryLocks, cancelKey.processID)
        guard control.wait({ locks.cancelWait(number, LeibrixError(.cancelled, "canceling statement due to user request")) }) else {
            return try control.check()
        }
        defer { _ = control.wait(nil) }
        let milliseconds = settings.integer("lock_timeout")
        var deadline: UInt64?
        let error = await withCheckedContinuation { (continuation: CheckedContinuation<LeibrixError?, Never>) in
            if !locks.wait(request, number, { continuation.resume(returning: $0) }) {
                // It has become free meanwhile.
                let isTaken = (try? locks.take(request, number)) ?? false
                return continuation.resume(returning: isTaken ? nil : LeibrixError(.lockNotAvailable, "an advisory lock was taken by another session", hint: "Try again."))
            }
            if milliseconds > 0 {
                deadline = server.deadlines.arm(milliseconds: milliseconds) {
                    locks.cancelWait(number, LeibrixError(.lockNotAvailable, "canceling statement due to lock timeout"))
                }
            }
        }
        if let deadline { server.deadlines.disarm(deadline) }
        if let error { throw control.translated(error) }
    }

    // MARK: Calls

    func lockAdvisory(_ request: AdvisoryRequest, isOfTransaction: Bool, waits: Bool) throws(LeibrixError) -> Bool {
        if let place = advisory.carried.firstIndex(of: request) {
            advisory.carried.remove(at: place)
        } else {
            guard try server.advisoryLocks.take(request, cancelKey.processID) else {
                guard waits else { return false }
                advisory.wanted = request
                throw LeibrixError(.lockNotAvailable, "an advisory lock is taken")
            }
        }
        advisory.taken.append((request, isOfTransaction))
        if isOfTransaction { advisory.transaction.append(request) } else { advisory.session.append(request) }
        return true
    }

    func unlockAdvisory(_ request: AdvisoryRequest) -> Bool {
        guard let place = advisory.session.lastIndex(of: request) else { return false }
        advisory.session.remove(at: place)
        return server.advisoryLocks.release(request, cancelKey.processID)
    }

    func unlockAllAdvisory() {
        for request in advisory.session { _ = server.advisoryLocks.release(request, cancelKey.processID) }
        advisory.session = []
    }

    /// At a transaction's end, and back to a savepoint.
    func endTransactionLocks(downTo count: Int = 0) {
        while advisory.transaction.count > count {
            _ = server.advisoryLocks.release(advisory.transaction.removeLast(), cancelKey.processID)
        }
    }
}

/// The engine's functions for advisory locks and notifications: the rewriter puts the session's number in front of their arguments.
final class MessageCalls: Sendable {
    private let find: @Sendable (Int32) -> SQLSession?
    private let remote: @Sendable (Int32) -> RemoteSession?

    init(
        _ find: @escaping @Sendable (Int32) -> SQLSession?,
        remote: @escaping @Sendable (Int32) -> RemoteSession? = { _ in nil }
    ) {
        self.find = find
        self.remote = remote
    }

    private func session(_ values: [Value]) throws(LeibrixError) -> SQLSession {
        guard case .integer(let number)? = values.first, let session = find(Int32(truncatingIfNeeded: number)) else {
            throw LeibrixError(.internal, "a function of the session was called for none")
        }
        return session
    }

    private static func key(_ values: [Value]) -> AdvisoryKey? {
        guard case .integer(let first) = values[1] else { return nil }
        guard values.count > 2 else { return AdvisoryKey(first: first, second: nil) }
        guard case .integer(let second) = values[2] else { return nil }
        return AdvisoryKey(first: first, second: Int32(truncatingIfNeeded: second))
    }

    func install(into connection: Connection) throws(LeibrixError) {
        for keys in [[DataType.bigInt], [.integer, .integer]] {
            for isShared in [false, true] {
                let suffix = isShared ? "_shared" : ""
                for isOfTransaction in [false, true] {
                    let name = "advisory_" + (isOfTransaction ? "xact_" : "") + "lock" + suffix
                    try register("pg_" + name, keys, .varchar, connection) { (session, values) throws(LeibrixError) in
                        guard let key = Self.key(values) else { return .null }
                        _ = try session.lockAdvisory(.init(key: key, isShared: isShared), isOfTransaction: isOfTransaction, waits: true)
                        return ""
                    }
                    try register("pg_try_" + name, keys, .boolean, connection) { (session, values) throws(LeibrixError) in
                        guard let key = Self.key(values) else { return .null }
                        return .boolean(try session.lockAdvisory(.init(key: key, isShared: isShared), isOfTransaction: isOfTransaction, waits: false))
                    }
                }
                try register("pg_advisory_unlock" + suffix, keys, .boolean, connection) { session, values in
                    guard let key = Self.key(values) else { return .null }
                    return .boolean(session.unlockAdvisory(.init(key: key, isShared: isShared)))
                }
            }
        }
        for (name, more) in [
            ("pg_cancel_backend", []), ("pg_terminate_backend", []), ("pg_terminate_backend", [DataType.bigInt]),
        ] {
            try register(name, [.integer] + more, .boolean, connection) {
                [find, remote] (session, values) throws(LeibrixError) in
                guard case .integer(let number) = values[1] else { return .null }
                let what: RemoteSession.End = name == "pg_cancel_backend" ? .statement : .session
                if let signals = session.server.configuration.signals {
                    return .boolean(
                        try signals.end(what, of: Int32(clamping: number), authorize: session.requireMayEnd))
                }
                // Tenants without a process of their own share the registry.
                let own: String = session.identity.tenant
                func sees(_ tenant: String) -> Bool { own == tenant || own == TenantRecord.defaultName }
                if let other = remote(Int32(truncatingIfNeeded: number)), sees(other.tenant) {
                    try session.requireMayEnd(other.user)
                    other.end(what)
                    return true
                }
                guard let other = find(Int32(truncatingIfNeeded: number)), sees(other.identity.tenant) else {
                    return false
                }
                try session.requireMayEnd(other.identity.user, subject: other.identity.subject)
                if what == .statement { other.cancelRunning() } else { other.terminate() }
                return true
            }
        }
        try register("pg_advisory_unlock_all", [], .varchar, connection) { session, _ in
            session.unlockAllAdvisory()
            return ""
        }
        try register("pg_notify", [.varchar, .varchar], .varchar, connection) { (session, values) throws(LeibrixError) in
            guard case .string(let channel) = values[1] else { throw LeibrixError(.invalidValue, "channel name cannot be empty", sqlState: "22023") }
            let payload = if case .string(let text) = values[2] { text } else { "" }
            try session.notify(channel, payload)
            return ""
        }
        try register("pg_listening_channels", [], .list(.varchar), connection) { session, _ in
            .list(session.listensTo.map(\.wrappedValue).sorted().map { .string($0) })
        }
    }

    private func register(
        _ name: String, _ arguments: [DataType], _ returns: DataType, _ connection: Connection,
        _ body: @escaping @Sendable (SQLSession, [Value]) throws(LeibrixError) -> Value
    ) throws(LeibrixError) {
        try connection.register(
            ScalarFunction(
                "lbx_" + name, [.integer] + arguments, returns: returns, isVolatile: true,
                dependsOn: [.server, .effects]
            ) { [self] (values) throws(LeibrixError) in
                let caller: SQLSession = try session(values)
                try caller.refuseInToolCall(name + "()")
                return try body(caller, values)
            })
    }
}
