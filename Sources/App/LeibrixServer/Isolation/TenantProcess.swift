// One tenant's process, as the server sees it.
//
//   server -> process   start, stop, suspend, alter, rows, save, drop, roles (calls);
//                       usage, connection, end, principals, budget, threads (notes)
//   process -> server   store.., principals.., roles, budget, enforcement, archive.role, load.begin (calls);
//                       closed, report, load.end (notes)
//
// On a worker there are more: see `WorkerTenants`.
//
// The server keeps a descriptor of each connection that it gives away: should the process end, its clients are told so before they are cut off.
package import Base
internal import Catalog
internal import Columnar
internal import Confinement
internal import ControlStore
internal import Coordination
package import Doorway
internal import Platform
package import ProcessLink
package import Reactor
internal import RelationDescriptions
internal import ResourceControl
internal import ServerResources
internal import Session
internal import StreamHost
package import TenantMessages
internal import Workspace

package final class TenantProcess: Sendable {
    private struct Held {
        let kept: KeptConnection
        let key: CancelKey
        let farewell: @Sendable (LeibrixError) -> [UInt8]
    }

    private struct State {
        var connections: [Int32: Held] = [:]
        /// Takes no more connections: it ends, or has ended.
        var isOver = false
        /// The server has ended it.
        var isAsked = false
        /// Why it was ended, where that is not its own fault.
        var reason: String?
        var report = TenantReport()
        var counts: [String: TenantReport.Count] = [:]
        var hasReported = false
        var leases: Int = 0
        /// It is being asked to suspend, and gets no lease unless it refuses.
        var isSuspending: Bool = false
        /// When it was last needed by a client. Other workers' questions do not count.
        var neededNanos: UInt64 = 0
        /// When a connection came or went.
        var usedNanos: UInt64 = 0
    }

    /// How long clients of a process that has ended get to take what it had sent them, before they are told that it has.
    private static let farewellRounds = 50
    private static let rowsMS = 2_000
    /// Calls answered at a time. On a worker several may be waiting for the leader.
    private static let callsMax = 16
    /// What a process may take to write what its logs have not written, before it is ended anyway.
    private static let lastWritesMS = 60_000

    package let tenant: String
    private let child: ChildProcess
    private let link: CallLink
    private let home: SQLServer
    let share: ControlStoreShare
    private let principals: PrincipalDirectory
    private let reader = BlockingPool(name: "tenant-link", threads: 1)
    private let state = Lock(State())

    /// Blocks until it serves.
    init(
        _ start: TenantStart, program: String, lock: Int32, home: SQLServer, _ principals: PrincipalDirectory,
        supervisor: TenantProcesses
    ) throws(LeibrixError) {
        tenant = start.tenant
        self.home = home
        self.principals = principals
        share = ControlStoreShare(
            principals, tenant: start.tenant,
            settings: StreamHost.keyPrefix(start.tenant), SavedItems.keyPrefix(start.tenant),
            LastDatasetID.setting(tenant: ControlKey.part(start.tenant)), CommitIntent.prefix(of: start.tenant))
        let (usage, descriptor) = try ProcessUsage.makeShared()
        let page = PassedDescriptor(taking: descriptor)
        let environment = ChildEnvironment.tenant + ChildEnvironment.backtrace
        child = try ChildProcess(program, ["tenant", start.tenant], environment: environment + ["LEIBRIX_LINK=\(ChildProcess.linkDescriptor)"])
        link = CallLink(child.link, name: "tenant", workers: Self.callsMax)
        let (link, share) = (link, share)
        let follower = principals.follow { link.tell("principals", share.note($0, $1)) }
        link.tell("usage", carrying: page)
        supervisor.spawned(self, usage)
        reader.start { [self] in
            link.serve(
                answer: { (name, argument, _) throws(LeibrixError) in
                    try supervisor.answer(name, argument, from: self)
                }, hear: { name, argument, _ in heard(name, argument, supervisor) })
            principals.unfollow(follower)
            if supervisor.resources.governor.hasRunOutOfMemory(process: processID) {
                state.withLock { $0.reason = $0.reason ?? "The tenant's cgroup reached its memory limit." }
            }
            bidFarewell()
            supervisor.ended(self)
        }
        do throws(LeibrixError) { _ = try link.call("start", start.json, carrying: PassedDescriptor(taking: lock)) } catch {
            child.end()
            guard error.code == .cancelled else { throw error }
            throw LeibrixError(
                .shuttingDown, "the process of tenant \"\(tenant)\" has ended while it started (\(child.outcome()))", hint: "The server's log tells more.",
                sqlState: "57P02")
        }
        let now: UInt64 = Clock.system.monotonicNanos()
        state.withLock { ($0.usedNanos, $0.neededNanos) = (now, now) }
    }

    package var processID: Int32 { child.processID }
    var isOver: Bool { state.withLock { $0.isOver } }
    var isAsked: Bool { state.withLock { $0.isAsked } }
    package var report: TenantReport { state.withLock { $0.report } }

    var counts: [TenantReport.Count] { state.withLock { Array($0.counts.values) } }
    var isSuspending: Bool { state.withLock { $0.isSuspending && !$0.isOver } }
    var hasConnections: Bool { state.withLock { !$0.connections.isEmpty } }

    /// How it ended. Blocks until it has.
    var outcome: String { child.outcome() }

    // MARK: Connections

    /// nil if it is ending, or may be about to.
    func lease(isForClient: Bool) -> TenantLease? {
        let isGiven: Bool = state.withLock { state in
            guard !state.isOver, !state.isSuspending else { return false }
            state.leases += 1
            if isForClient { state.neededNanos = Clock.system.monotonicNanos() }
            return true
        }
        return isGiven ? TenantLease(self) : nil
    }

    func endLease() { state.withLock { $0.leases -= 1 } }

    package func take(
        _ record: ConnectionRecord, _ descriptor: Int32, farewell: @escaping @Sendable (LeibrixError) -> [UInt8]
    ) throws(LeibrixError) -> KeptConnection {
        try take(record, descriptor, farewell: farewell) { link.tell("connection", $0.json, carrying: $1) }
    }

    /// `send` gets the record with the session's key, and the descriptor.
    package func take(
        _ record: ConnectionRecord, _ descriptor: Int32, farewell: @escaping @Sendable (LeibrixError) -> [UInt8],
        send: (ConnectionRecord, PassedDescriptor) -> Void
    ) throws(LeibrixError) -> KeptConnection {
        let given = PassedDescriptor(taking: descriptor)
        let kept = KeptConnection(taking: try given.duplicate())
        let key = try home.reserve(record.opening.user) { [link] (key, end) in
            link.tell("end", ["session": .integer(Int64(key.processID)), "what": .string(end.rawValue)])
        }
        let isTaken = state.withLock { state in
            guard !state.isOver, Invariant.holds(!state.isSuspending, "a lease keeps a tenant awake") else {
                return false
            }
            state.connections[key.processID] = Held(kept: kept, key: key, farewell: farewell)
            state.usedNanos = Clock.system.monotonicNanos()
            return true
        }
        guard isTaken else {
            home.release(key)
            throw Self.lost(tenant)
        }
        var record = record
        record.opening.key = key
        send(record, given)
        return kept
    }

    private static func lost(_ tenant: String, _ reason: String? = nil) -> LeibrixError {
        LeibrixError(
            .shuttingDown, "the process of tenant \"\(tenant)\" has ended", detail: reason, hint: "Connect again: it is started anew.", sqlState: "57P02")
    }

    private func heard(_ name: String, _ argument: JSON, _ supervisor: TenantProcesses) {
        switch name {
        case "closed":
            guard let number = argument.integer else { return }
            let held = state.withLock { state in
                state.usedNanos = Clock.system.monotonicNanos()
                state.neededNanos = state.usedNanos
                return state.connections.removeValue(forKey: Int32(truncatingIfNeeded: number))
            }
            guard let held else { return }
            held.kept.close()
            home.release(held.key)
        case "report":
            let report = TenantReport(json: argument)
            let before: [TenantReport.Count?] = state.withLock { state in
                (state.report, state.hasReported) = (report, true)
                return report.counts.map { state.counts.updateValue($0, forKey: $0.key) }
            }
            for (count, earlier) in zip(report.counts, before) { supervisor.reported(count, since: earlier) }
        case "load.end": supervisor.resources.share.endLoad(Int(argument.integer ?? 0), process: processID)
        default: supervisor.worker?.hear(name, argument, from: self)
        }
    }

    /// On the link's thread, when the process is gone or as good as gone.
    private func bidFarewell() {
        var (left, reason) = state.withLock { state in
            state.isOver = true
            defer { state.connections = [:] }
            return (Array(state.connections.values), state.reason)
        }
        let error = Self.lost(tenant, reason)
        for held in left { home.release(held.key) }
        for round in 1...Self.farewellRounds where !left.isEmpty {
            left = left.filter { !$0.kept.lose($0.farewell(error), isLast: round == Self.farewellRounds) }
            if !left.isEmpty { Pause.milliseconds(1) }
        }
    }

    // MARK: What the server asks

    /// Rows of a system table; nil from a process that does not answer.
    func rows(of table: SystemTable) -> [[Value]]? {
        (try? link.call("rows", .string(table.name), milliseconds: Self.rowsMS)).map { table.rows(coded: $0) }
    }

    func saveHistory() { _ = try? link.call("save", milliseconds: Self.rowsMS) }

    package func call(_ name: String, _ argument: JSON = .null, milliseconds: Int? = nil) throws(LeibrixError) -> JSON {
        try link.call(name, argument, milliseconds: milliseconds)
    }

    package func tell(_ name: String, _ argument: JSON = .null, carrying descriptor: PassedDescriptor? = nil) {
        if descriptor != nil { state.withLock { $0.usedNanos = Clock.system.monotonicNanos() } }
        link.tell(name, argument, carrying: descriptor)
    }

    /// Ends it when it holds more than its tenant may have.
    func checkMemory() {
        guard let most = MemoryBound.bytes(principals.tenant(tenant)), let held = MemoryBound.held(by: processID), held > most else { return }
        let reason = "It held \(ByteSize.spelled(Int64(held))), and the tenant's memory allows \(ByteSize.spelled(Int64(most)))."
        let isFirst = state.withLock { state in
            defer { state.reason = reason }
            return state.reason == nil
        }
        guard isFirst else { return }
        Log.error("tenant.memory", .text("tenant", tenant), .number("held", held), .number("most", most))
        child.end()
    }

    /// Does not wait for its end, which a disk that hangs can delay for ever.
    func endAsHung(silentMS: Int) {
        state.withLock { $0.reason = $0.reason ?? "It did not respond for \(silentMS / 1_000) s." }
        Log.error("tenant.hung", .text("tenant", tenant), .number("process", processID), .number("silent_ms", silentMS))
        BlockingPool(name: "tenant-end", threads: 1).start { [self] in child.end() }
    }

    /// Whether nobody needs it: nothing is in it, and nobody has been there for so long. It takes nobody any more then.
    func retires(idleNanos: UInt64) -> Bool {
        state.withLock { state in
            let isIdle =
                state.hasReported && state.report.isEmpty && state.connections.isEmpty
                && state.leases == 0 && !state.isSuspending
                && Clock.system.monotonicNanos() &- state.usedNanos >= idleNanos
            if isIdle { (state.isOver, state.isAsked) = (true, true) }
            return isIdle
        }
    }

    // MARK: Suspension

    /// For how long no client has needed it; nil while one does, or its last report had a reason to stay awake.
    var idleNanos: UInt64? { state.withLock { Self.idleNanos($0) } }

    private static func idleNanos(_ state: State) -> UInt64? {
        guard state.hasReported, state.report.keptAwakeBy.isEmpty, state.connections.isEmpty, state.leases == 0,
            !state.isOver, !state.isSuspending
        else { return nil }
        return Clock.system.monotonicNanos() &- state.neededNanos
    }

    /// Returns whether it has been idle for so long. Then nobody gets a lease, and `suspend` must follow.
    func beginSuspension(idleNanos: UInt64) -> Bool {
        state.withLock { state in
            guard let idle = Self.idleNanos(state), idle >= idleNanos else { return false }
            state.isSuspending = true
            return true
        }
    }

    /// Has it close everything, and returns its answer; `endSuspended` must follow. Returns nil if it has work after
    /// all, and goes on, or if it has failed, and is ended like one that has crashed. Blocks.
    func suspend() -> JSON? {
        let answer: JSON
        do throws(LeibrixError) { answer = try link.call("suspend", milliseconds: Self.lastWritesMS) } catch {
            Log.error("tenant.suspension", .text("tenant", tenant), .text("error", error.description))
            state.withLock { $0.isOver = true }
            child.end()
            return nil
        }
        // Its report with the reason has come before the answer.
        state.withLock { if answer.isNull { $0.isSuspending = false } else { $0.isAsked = true } }
        if answer.isNull { return nil }
        return answer
    }

    /// Blocks.
    func endSuspended() {
        state.withLock { $0.isOver = true }
        child.end()
    }

    /// Lets statements finish for so long, writes the logs' last bytes, and ends it. Blocks.
    package func stop(deadlineMS: Int) {
        state.withLock { $0.isAsked = true }
        _ = try? link.call("stop", .integer(Int64(deadlineMS)), milliseconds: deadlineMS + Self.lastWritesMS)
        state.withLock { $0.isOver = true }
        child.end()
    }
}
