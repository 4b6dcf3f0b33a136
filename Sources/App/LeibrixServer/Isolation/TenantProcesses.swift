// The processes of tenants that have one of their own: started when first asked, and again when they have ended with work left to do; given up when nobody
// needs them. Each tenant's are started by a thread of the tenant's, one after the other, so that one that does not start keeps nobody else waiting.
internal import Backoff
package import Base
package import Catalog
internal import ClusterStore
package import Columnar
internal import ControlStore
internal import Doorway
internal import ExternalAccess
internal import Platform
internal import ResourceControl
internal import ServerConfiguration
internal import ServerResources
internal import Session

/// A control store that holds the data directory's lock.
protocol DirectoryOwner: Sendable {
    func shareLock() throws(LeibrixError) -> Int32
}

extension SQLiteControlStore: DirectoryOwner {}
extension WorkerStore: DirectoryOwner {}

package final class TenantProcesses: Sendable {
    private final class Slot: Sendable {
        let starts = BlockingPool(name: "tenant-start", threads: 1)
        /// Waits where a process has ended time after time.
        let pauses = BlockingPool(name: "tenant-pause", threads: 1)
        let state = Lock(State())

        struct State {
            var process: TenantProcess?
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

    private let configuration: Configuration
    private let isolation: TenantIsolation
    private let principals: PrincipalDirectory
    private let store: any DirectoryOwner
    private let rules: PlaceRules
    private let home: SQLServer
    let resources: TenantResources
    /// nil outside a cluster.
    package let worker: WorkerTenants?
    private let crashes: Counter
    let startup = StartupQueue()
    private let slots = Lock<[String: Slot]>([:])
    private let isClosed = Lock(false)
    private let ticker = Lock<Ticker?>(nil)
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
    }

    func serves(_ tenant: String) -> Bool { isolation.applies(to: tenant) }

    /// What a process asks for whom a role is something to: the databases of the server's own process, which others cannot see.
    func setObjectNaming(_ find: @escaping @Sendable (String) -> String?) {
        objectNaming.withLock { $0 = Callback(find) }
    }

    private func slot(_ tenant: String) -> Slot {
        slots.withLock { slots in
            if let slot = slots[tenant] { return slot }
            let slot = Slot()
            slots[tenant] = slot
            return slot
        }
    }

    /// Those that run.
    package var running: [TenantProcess] {
        slots.withLock { Array($0.values) }.compactMap(\.process).filter { !$0.isOver }
    }
    package func running(_ tenant: String) -> TenantProcess? {
        slots.withLock { $0[tenant] }?.process.flatMap { $0.isOver ? nil : $0 }
    }

    // MARK: Starting

    /// nil for a tenant that this process serves. Throws what starting it throws.
    func process(of tenant: String) async throws(LeibrixError) -> TenantProcess? {
        guard serves(tenant) else { return nil }
        if let running = running(tenant) { return running }
        let slot = slot(tenant)
        return try await slot.starts.run { [self] () throws(LeibrixError) in try start(tenant, slot) }
    }

    /// As `process(of:)`. Blocks.
    package func open(_ tenant: String) throws(LeibrixError) -> TenantProcess {
        if let running = running(tenant) { return running }
        let slot = slot(tenant)
        let done = Doorbell()
        let result = Lock<Result<TenantProcess, LeibrixError>?>(nil)
        slot.starts.start { [self] in
            let outcome = Self.caught { () throws(LeibrixError) in try start(tenant, slot) }
            result.withLock { $0 = outcome }
            done.ring()
        }
        done.wait()
        guard let outcome = result.withLock({ $0 }) else { throw LeibrixError(.internal, "a tenant's process was not started") }
        return try outcome.get()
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
        watch()
        let begun = Clock.system.monotonicNanos()
        var start = TenantStart(tenant, configuration, grants: rules.grants(of: tenant))
        start.clusterSecret = worker?.secret
        let made = try TenantProcess(
            start, program: program, lock: try store.shareLock(), home: home, principals, supervisor: self)
        slot.state.withLock { state in
            state.process = made.isOver ? nil : made
            state.startedNanos = begun
        }
        let elapsed = (Clock.system.monotonicNanos() - begun) / 1_000_000
        Log.info("tenant.started", .text("tenant", tenant), .number("process", made.processID), .number("elapsed_ms", elapsed))
        return made
    }

    /// Before the process is told to start, so that all its threads and loaders inherit the limits.
    func spawned(_ process: TenantProcess) {
        let quota = resources.quota(of: principals.tenant(process.tenant))
        resources.governor.add(process.tenant, process: process.processID, quota)
        worker?.attach(process)
    }

    private func stop(_ process: TenantProcess, deadlineMS: Int) {
        process.stop(deadlineMS: deadlineMS)
        resources.governor.remove(process: process.processID)
    }

    /// A process that has ended by itself. One with datasets or streams goes on in another, after a pause where that has happened time after time.
    func ended(_ process: TenantProcess) {
        // Read first: whoever starts its successor stops it once more.
        let isAsked = process.isAsked
        let outcome = process.outcome
        let hasHung = worker?.stalled.contains(process.tenant) ?? false
        worker?.detach(process)
        defer { resources.governor.remove(process: process.processID) }
        guard let slot = slots.withLock({ $0[process.tenant] }) else { return }
        let pauseMS = slot.state.withLock { state -> Int? in
            guard state.process === process, !state.isGone else { return nil }
            state.process = nil
            let lived = Clock.system.monotonicNanos() &- state.startedNanos
            state.failures = lived > Self.healthyNanos ? 0 : state.failures + 1
            let pauseMS = state.failures < 2 ? 0 : Backoff(500...Self.pauseMaxMS).wait(doublings: state.failures)
            return hasHung ? max(pauseMS, Self.takeoverMS) : pauseMS
        }
        guard let pauseMS, !isAsked, !isClosed.withLock({ $0 }) else { return }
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

    /// As `begin`, when it is its turn. A client of the tenant does not wait for that.
    func beginInTurn(_ tenant: String) {
        startup.add { [self] ended in
            if isClosed.withLock({ $0 }) { ended() } else { begin(tenant, ended: ended) }
        }
    }

    /// Starts it unless it runs, is starting, or has failed a moment ago.
    func keepRunning(_ tenant: String) {
        guard principals.tenant(tenant) != nil, serves(tenant) else { return }
        let now = Clock.system.monotonicNanos()
        let isDue = slot(tenant).state.withLock { state in
            guard state.process == nil, state.restartNanos <= now else { return false }
            state.restartNanos = now + Self.idleNanos
            return true
        }
        if isDue { begin(tenant) }
    }

    private func watch() {
        ticker.withLock { ticker in
            if ticker == nil { ticker = Ticker(name: "look-at-tenants", milliseconds: Self.lookMS) { [weak self] in self?.look() } }
        }
    }

    // MARK: What processes say

    /// Adds to the server's metrics.
    package func reported(_ report: TenantReport, since before: TenantReport) {
        let known = Dictionary(before.counts.map { ($0.key, $0) }) { $1 }
        // The server has counted the session when it let the client in.
        for count in report.counts where count.name != "leibrix_sessions_opened_total" { home.metrics.add(count, since: known[count.key]) }
    }

    package func answer(_ name: String, _ argument: JSON, from process: TenantProcess) throws(LeibrixError) -> JSON {
        if let answer = try process.share.answer(name, argument) {
            // The process must know a READY set that it has proposed before it hears that the commit is done.
            if name == "store.commit" { worker?.sendAssignments() }
            return answer
        }
        let tenant = principals.tenant(process.tenant) ?? TenantRecord(name: process.tenant)
        switch name {
        case "roles": return .optional(argument.string.flatMap { role in objectNaming.withLock { $0 }?.call(role) })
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

    package func rows(of table: SystemTable) -> [[Value]] { running.flatMap { $0.rows(of: table) } }

    // MARK: What statements change

    /// The tenant's record has changed.
    func altered(_ tenant: String) throws(LeibrixError) {
        resources.governor.update(tenant, resources.quota(of: principals.tenant(tenant)))
        _ = try running(tenant)?.call("alter", rules.grants(of: tenant).json, milliseconds: Self.alterMS)
    }

    /// Throws `objectInUse` while something is the tenant's.
    func willDrop(_ tenant: String) throws(LeibrixError) { _ = try open(tenant).call("drop") }

    func drop(_ tenant: String) {
        let process = slots.withLock { $0.removeValue(forKey: tenant) }?.state.withLock { state in
            state.isGone = true
            defer { state.process = nil }
            return state.process
        }
        if let process { stop(process, deadlineMS: 0) }
        resources.forget(tenant)
        worker?.forget(tenant)
        isolation.forget(tenant)
    }

    package func object(naming role: String, of tenant: String) throws(LeibrixError) -> String? {
        try open(tenant).call("roles", .string(role)).string
    }

    /// Gives up those that nobody needs, and ends those that take too much.
    private func look() {
        let idleNanos = worker == nil ? Self.idleNanos : Self.workerIdleNanos
        for slot in slots.withLock({ Array($0.values) }) {
            guard let process = slot.process, !process.isOver else { continue }
            process.checkMemory()
            guard worker?.needs(process.tenant) != true, process.retires(idleNanos: idleNanos) else { continue }
            // Whoever connects now waits for its end.
            slot.starts.start {
                process.stop(deadlineMS: 0)
                slot.state.withLock { state in if state.process === process { state.process = nil } }
            }
        }
    }

    /// Ends all of them at once, with so long for running statements. Blocks.
    package func close(deadlineMS: Int) {
        isClosed.withLock { $0 = true }
        ticker.withLock { $0?.stop() }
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
