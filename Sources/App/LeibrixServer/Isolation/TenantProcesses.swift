// The processes of tenants that have one of their own: started when first asked, and again when they have ended with work left to do; given up when nobody
// needs them, or suspended. Each tenant's are started by a thread of the tenant's, one after the other, so that one that does not start keeps nobody else waiting.
internal import Backoff
package import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import DatasetEngine
internal import Doorway
internal import ExternalAccess
internal import Platform
internal import ResourceControl
internal import ServerConfiguration
internal import ServerResources
internal import Session
package import TenantMessages

/// A control store that holds the data directory's lock.
protocol DirectoryOwner: Sendable {
    func shareLock() throws(LeibrixError) -> Int32
}

extension SQLiteControlStore: DirectoryOwner {}
extension WorkerStore: DirectoryOwner {}

package final class TenantProcesses: Sendable {
    final class Slot: Sendable {
        /// Starts and suspensions of one tenant never overlap.
        let starts = BlockingPool(name: "tenant-start", threads: 1)
        /// Waits where a process has ended time after time.
        let pauses = BlockingPool(name: "tenant-pause", threads: 1)
        let state = Lock(State())

        struct State {
            var process: TenantProcess?
            /// It is kept until the next process serves, so that system tables have the tenant's rows meanwhile.
            var suspension: Suspension?
            /// Of its earlier processes, up to their suspensions.
            var cpuMS: Int = 0
            var isGone = false
            /// Ends in a row, each soon after its start.
            var failures = 0
            var startedNanos: UInt64 = 0
            /// When `keepRunning` may start it again.
            var restartNanos: UInt64 = 0
        }

        var process: TenantProcess? { state.withLock { $0.process } }
    }

    /// As `TenantService`'s for tenants in this process.
    private static let idleNanos: UInt64 = 5_000_000_000
    /// A gateway that gave up on a slow start tries the other workers, and must find the process when it comes back.
    private static let workerIdleNanos: UInt64 = 60_000_000_000
    /// A process that takes memory without end gets some hundred megabytes in this time.
    private static let lookMS = 100
    private static let healthyNanos: UInt64 = 30_000_000_000
    private static let pauseMaxMS = 30_000
    /// After a process has hung, its standbys get this long to take over before the next one claims the homes.
    private static let takeoverMS = 3_000
    private static let alterMS = 10_000

    let configuration: Configuration
    private let isolation: TenantIsolation
    let principals: PrincipalDirectory
    private let store: any DirectoryOwner
    private let rules: PlaceRules
    private let home: SQLServer
    let resources: TenantResources
    /// nil outside a cluster.
    package let worker: WorkerTenants?
    private let crashes: Counter
    let startup = StartupQueue()
    private let resumes = StartupQueue()
    let slots = Lock<[String: Slot]>([:])
    /// Those that have a process, so that suspended tenants cost nothing in `look`.
    private let awake = Lock<[String: Slot]>([:])
    /// The spare dataset memory at which the processes were last told to ask for their budgets.
    private let announcedSpareBytes = Lock<Int64>(0)
    let suspensions: Counter
    private let isClosed = Lock(false)
    private let timer = Lock<DemandTimer?>(nil)
    private let objectNaming = Lock<Callback<@Sendable (String) -> String?>?>(nil)

    init(
        _ configuration: Configuration, _ isolation: TenantIsolation, _ principals: PrincipalDirectory,
        _ store: any DirectoryOwner, _ rules: PlaceRules, home: SQLServer, _ resources: TenantResources,
        worker: WorkerTenants?
    ) {
        self.configuration = configuration
        self.isolation = isolation
        self.principals = principals
        self.store = store
        self.rules = rules
        self.home = home
        self.resources = resources
        self.worker = worker
        crashes = home.metrics.counter("leibrix_tenant_crashes_total", "Tenants' processes that ended unexpectedly.")
        suspensions = home.metrics.counter("leibrix_tenant_suspensions_total", "Times that a tenant was suspended.")
        recoverSuspensions()
        resources.setStatusSource { [weak self] in self?.status(of: $0) ?? TenantStatus(.stopped) }
    }

    func serves(_ tenant: String) -> Bool { isolation.applies(to: tenant) }

    /// What a process asks for whom a role is something to: the databases of the server's own process, which others cannot see.
    func setObjectNaming(_ find: @escaping @Sendable (String) -> String?) {
        objectNaming.withLock { $0 = Callback(find) }
    }

    func slot(_ tenant: String) -> Slot {
        slots.withLock { slots in
            if let slot = slots[tenant] { return slot }
            let slot = Slot()
            slots[tenant] = slot
            return slot
        }
    }

    /// Those that run.
    package var running: [TenantProcess] {
        awake.withLock { Array($0.values) }.compactMap(\.process).filter { !$0.isOver }
    }
    package func running(_ tenant: String) -> TenantProcess? {
        slots.withLock { $0[tenant] }?.process.flatMap { $0.isOver ? nil : $0 }
    }

    // MARK: Starting

    /// Starts the process unless it runs. nil for a tenant that this process serves. Throws what starting it throws.
    func lease(of tenant: String) async throws(LeibrixError) -> TenantLease? {
        guard serves(tenant) else { return nil }
        if let lease = running(tenant)?.lease(isForClient: true) { return lease }
        let slot = slot(tenant)
        return try await slot.starts.run { [self] () throws(LeibrixError) in try leaseStarting(tenant, slot) }
    }

    /// As `lease(of:)`. Blocks.
    private func open(_ tenant: String) throws(LeibrixError) -> TenantLease {
        if let lease = running(tenant)?.lease(isForClient: true) { return lease }
        let slot = slot(tenant)
        let done = Doorbell()
        let result = Lock<Result<TenantLease, LeibrixError>?>(nil)
        slot.starts.start { [self] in
            let outcome = Self.caught { () throws(LeibrixError) in try leaseStarting(tenant, slot) }
            result.withLock { $0 = outcome }
            done.ring()
        }
        done.wait()
        guard let outcome = result.withLock({ $0.take() }) else {
            throw LeibrixError(.internal, "a tenant's process was not started")
        }
        return try outcome.get()
    }

    /// On the slot's thread, where no suspension can begin.
    private func leaseStarting(_ tenant: String, _ slot: Slot) throws(LeibrixError) -> TenantLease {
        // An empty tenant may be given up at any time.
        for _ in 0..<2 { if let lease = try start(tenant, slot).lease(isForClient: true) { return lease } }
        throw LeibrixError(
            .shuttingDown, "the process of tenant \"\(tenant)\" has ended", hint: "Connect again.", sqlState: "57P02")
    }

    private static func caught<T>(_ body: () throws(LeibrixError) -> T) -> Result<T, LeibrixError> {
        do throws(LeibrixError) { return .success(try body()) } catch { return .failure(error) }
    }

    /// On the slot's thread.
    private func start(_ tenant: String, _ slot: Slot) throws(LeibrixError) -> TenantProcess {
        let (process, isGone) = slot.state.withLock { ($0.process, $0.isGone) }
        guard !isGone, !isClosed.withLock({ $0 }), principals.tenant(tenant) != nil, let program = isolation.program else {
            throw LeibrixError(.notReady, "tenant \"\(tenant)\" is not ready to serve", hint: "It is being made or dropped: connect again.")
        }
        if let process {
            if !process.isOver { return process }
            // Its files are the next one's once it is gone for good.
            stop(process, deadlineMS: 0)
        }
        let suspension: Suspension? = slot.state.withLock { $0.suspension }?.loaded
        var endTurn: @Sendable () -> Void = {}
        if suspension != nil { endTurn = resumes.awaitTurn() }
        defer { endTurn() }
        let begun = Clock.system.monotonicNanos()
        slot.state.withLock { $0.suspension = suspension }
        try suspension?.remove()
        defer {
            slot.state.withLock { $0.suspension = nil }
            if suspension != nil { worker?.endSuspension(of: tenant) }
        }
        let made = try TenantProcess(
            startMessage(tenant, after: suspension), program: program, lock: try store.shareLock(), home: home,
            principals, supervisor: self)
        let isWanted: Bool = slot.state.withLock { state in
            state.process = made.isOver || state.isGone ? nil : made
            state.startedNanos = begun
            return !state.isGone
        }
        if isWanted { awake.withLock { $0[tenant] = slot } } else { stop(made, deadlineMS: 0) }
        let elapsed = (Clock.system.monotonicNanos() - begun) / 1_000_000
        Log.info(
            suspension == nil ? "tenant.started" : "tenant.resumed", .text("tenant", tenant),
            .number("process", made.processID), .number("elapsed_ms", elapsed))
        return made
    }

    private func startMessage(_ tenant: String, after suspension: Suspension?) -> TenantStart {
        var start = TenantStart(tenant, configuration, grants: rules.grants(of: tenant))
        start.clusterSecret = worker?.secret
        let record: TenantRecord? = principals.tenant(tenant)
        // Also without a suspension: a crash may have interrupted a resume before its refreshes had ended.
        guard suspension != nil || record?.autoSuspendMS != nil else { return start }
        start.configuration.features.resume = DatasetResume(
            confirmedMicros: suspension?.summary.confirmedMicros ?? [:],
            waitMS: record?.resumeWaitMS ?? TenantRecord.defaultResumeWaitMS)
        return start
    }

    /// Before the process is told to start, so that all its threads and loaders inherit the limits.
    func spawned(_ process: TenantProcess, _ usage: ProcessUsage) {
        let quota = resources.quota(of: principals.tenant(process.tenant))
        resources.governor.add(process.tenant, process: process.processID, quota)
        resources.share.add(process: process.processID, usage) { process.tell("threads") }
        worker?.attach(process)
        watch()
    }

    private func stop(_ process: TenantProcess, deadlineMS: Int) {
        process.stop(deadlineMS: deadlineMS)
        resources.governor.remove(process: process.processID)
    }

    /// A process that has ended by itself. One with datasets or streams goes on in another, after a pause where that has happened time after time.
    func ended(_ process: TenantProcess) {
        // Read first: whoever starts its successor stops it once more.
        let isAsked = process.isAsked
        resources.share.remove(process: process.processID)
        let outcome = process.outcome
        let hasHung = worker?.stalled.contains(process.tenant) ?? false
        worker?.detach(process)
        defer { resources.governor.remove(process: process.processID) }
        guard let slot = slots.withLock({ $0[process.tenant] }) else { return }
        let pauseMS = slot.state.withLock { state -> Int? in
            guard state.process === process, !state.isGone else { return nil }
            state.process = nil
            guard !isAsked else { return nil }
            let lived = Clock.system.monotonicNanos() &- state.startedNanos
            state.failures = lived > Self.healthyNanos ? 0 : state.failures + 1
            let pauseMS = state.failures < 2 ? 0 : Backoff(500...Self.pauseMaxMS).wait(doublings: state.failures)
            return hasHung ? max(pauseMS, Self.takeoverMS) : pauseMS
        }
        guard let pauseMS, !isClosed.withLock({ $0 }) else { return }
        Log.error("tenant.ended", .text("tenant", process.tenant), .number("process", process.processID), .text("outcome", outcome))
        crashes.add()
        slot.state.withLock { $0.restartNanos = Clock.system.monotonicNanos() + UInt64(pauseMS) * 1_000_000 }
        guard process.report.runsAlone, worker == nil else { return }
        slot.pauses.start { [self] in
            Pause.milliseconds(pauseMS)
            begin(process.tenant)
        }
    }

    /// Starts one that nobody waits for.
    func begin(_ tenant: String, ended: @escaping @Sendable () -> Void = {}) {
        let slot = slot(tenant)
        slot.starts.start { [self] in
            defer { ended() }
            do throws(LeibrixError) { _ = try start(tenant, slot) } catch {
                Log.error("tenant.open", .text("tenant", tenant), .text("error", error.description))
            }
        }
    }

    /// As `begin`, when it is its turn. A client of the tenant does not wait for that. A suspended one stays so.
    func beginInTurn(_ tenant: String) {
        guard suspension(of: tenant) == nil else { return }
        startup.add { [self] ended in
            if isClosed.withLock({ $0 }) { ended() } else { begin(tenant, ended: ended) }
        }
    }

    /// Starts it unless it runs, is starting, or has failed a moment ago.
    func keepRunning(_ tenant: String, evenIfSuspended: Bool = false) {
        guard principals.tenant(tenant) != nil, serves(tenant) else { return }
        let now = Clock.system.monotonicNanos()
        let isDue = slot(tenant).state.withLock { state in
            guard state.process == nil, state.restartNanos <= now, state.suspension == nil || evenIfSuspended else {
                return false
            }
            state.restartNanos = now + Self.idleNanos
            return true
        }
        if isDue { begin(tenant) }
    }

    private func watch() {
        let look: DemandTimer.Body = { [weak self] in
            self?.look()
            return self?.resources.share.isShared == true ? Self.lookMS : nil
        }
        timer.withLock { timer in
            if timer == nil { timer = DemandTimer(name: "look-at-tenants", periodMS: Self.lookMS, body: look) }
            return timer
        }?.noteWork()
    }

    // MARK: What processes say

    /// Adds to the server's metrics.
    func reported(_ count: TenantReport.Count, since before: TenantReport.Count?) {
        guard !count.namesTenant else { return home.queries.usage.metrics.add(count, since: before) }
        // The server has counted the session when it let the client in.
        if count.name != "leibrix_sessions_opened_total" { home.metrics.add(count, since: before) }
    }

    package func answer(_ name: String, _ argument: JSON, from process: TenantProcess) throws(LeibrixError) -> JSON {
        if let answer = try process.share.answer(name, argument) {
            // The process must know its new datasets and READY sets before it hears that the commit is done.
            if name == "store.commit" || name == "principals.commit" { worker?.sendAssignments() }
            return answer
        }
        let tenant = principals.tenant(process.tenant) ?? TenantRecord(name: process.tenant)
        switch name {
        case "roles": return .optional(argument.string.flatMap { role in objectNaming.withLock { $0 }?.call(role) })
        case "load.begin": return .integer(Int64(resources.share.awaitLoadTurn(process: process.processID)))
        case "enforcement": return resources.enforcement(of: tenant)
        case ArchiveRole.call: return try ArchiveRole.answer(configuration.integrations.archive)
        case "budget":
            let (held, more) = (argument["held"]?.integer ?? 0, argument["more"]?.integer ?? 0)
            return .integer(resources.claimDatasetMemory(for: tenant, held: held, more: more))
        case "cluster.willRefresh":
            worker?.willRefresh(TenantName(tenant.name, argument.string ?? ""))
            return .null
        default: throw LeibrixError(.notSupported, "the server does not know \(name)")
        }
    }

    package var reports: [TenantReport] { running.map(\.report) }

    // MARK: What statements change

    /// The tenant's record has changed.
    func altered(_ tenant: String) throws(LeibrixError) {
        resources.governor.update(tenant, resources.quota(of: principals.tenant(tenant)))
        if let lease = running(tenant)?.lease(isForClient: false) { return try alter(lease) }
        // A process that is starting may have read the record before, and one that is suspending may refuse.
        let done = Doorbell()
        slot(tenant).starts.start { [self] in
            defer { done.ring() }
            if let lease = running(tenant)?.lease(isForClient: false) { try? alter(lease) }
            if suspension(of: tenant) != nil, principals.tenant(tenant)?.autoSuspendMS == nil { begin(tenant) }
        }
        done.wait(milliseconds: Self.alterMS)
    }

    private func alter(_ lease: TenantLease) throws(LeibrixError) {
        _ = try lease.call("alter", rules.grants(of: lease.process.tenant).json, milliseconds: Self.alterMS)
    }

    /// Throws `objectInUse` while something is the tenant's.
    func willDrop(_ tenant: String) throws(LeibrixError) { _ = try open(tenant).call("drop") }

    func drop(_ tenant: String) {
        let process = slots.withLock { $0.removeValue(forKey: tenant) }?.state.withLock { state in
            state.isGone = true
            defer { state.process = nil }
            return state.process
        }
        awake.withLock { $0[tenant] = nil }
        if let process { stop(process, deadlineMS: 0) }
        try? Files.remove(Suspension.path(of: tenant, in: directory))
        resources.forget(tenant)
        worker?.forget(tenant)
        isolation.forget(tenant)
    }

    package func object(naming role: String, of tenant: String) throws(LeibrixError) -> String? {
        if let objects = suspension(of: tenant)?.summary.roleObjects { return objects[role] }
        return try open(tenant).call("roles", .string(role)).string
    }

    /// Gives up or suspends those that nobody needs, and ends those that take too much.
    private func look() {
        let idleNanos = worker == nil ? Self.idleNanos : Self.workerIdleNanos
        let active: Set<Int32> = resources.share.sample()
        let slots: [Slot] = awake.withLock { awake in
            awake = awake.filter { $0.value.process != nil }
            return Array(awake.values)
        }
        announceSpareMemory()
        suspendIdle(among: slots)
        for slot in slots {
            guard let process = slot.process, !process.isOver else { continue }
            // Memory does not grow in a process that does not run.
            if active.contains(process.processID) { process.checkMemory() }
            guard worker?.needs(process.tenant) != true, process.retires(idleNanos: idleNanos) else { continue }
            // Whoever connects now waits for its end.
            slot.starts.start {
                process.stop(deadlineMS: 0)
                slot.state.withLock { state in if state.process === process { state.process = nil } }
            }
        }
    }

    /// An idle process does not ask for its budget, but its caches must give way to other tenants' loads.
    private func announceSpareMemory() {
        let spare: Int64 = resources.spareDatasetBytes
        let hasChanged: Bool = announcedSpareBytes.withLock { announced in
            guard abs(spare - announced) > abs(announced) / 16 else { return false }
            announced = spare
            return true
        }
        guard hasChanged else { return }
        ProcessActivity.note()
        for process in running { process.tell("budget") }
    }

    /// Ends all of them at once, with so long for running statements. Blocks.
    package func close(deadlineMS: Int) {
        isClosed.withLock { $0 = true }
        timer.withLock { $0 }?.stop()
        // Nobody would let it go on, and closing may wait for it.
        ProcessUsage.own.set(.isBackgroundPaused, to: 0)
        let all = running
        let done = Doorbell()
        let left = Lock(all.count)
        for process in all {
            slot(process.tenant).starts.start {
                self.stop(process, deadlineMS: deadlineMS)
                let isLast = left.withLock { left in
                    left -= 1
                    return left == 0
                }
                if isLast { done.ring() }
            }
        }
        if !all.isEmpty { done.wait() }
    }
}
