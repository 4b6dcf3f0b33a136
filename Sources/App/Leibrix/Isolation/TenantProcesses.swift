// The processes of tenants that have one of their own: started when first asked, and again when they have ended with work left to do; given up when nobody
// needs them. Each tenant's are started by a thread of the tenant's, one after the other, so that one that does not start keeps nobody else waiting.
internal import Base
internal import Catalog
internal import ControlStore
internal import DatasetEngine
internal import Doorway
internal import Platform
internal import Session

final class TenantProcesses: Sendable {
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
        }

        var process: TenantProcess? { state.withLock { $0.process } }
    }

    /// As `TenantService`'s for tenants in this process.
    private static let idleNanos: UInt64 = 5_000_000_000
    /// A process that takes memory without end gets some hundred megabytes in this time.
    private static let lookMS = 100
    private static let healthyNanos: UInt64 = 30_000_000_000
    private static let pauseMaxMS = 30_000

    private let configuration: Configuration
    private let isolation: TenantIsolation
    private let principals: PrincipalDirectory
    private let store: SQLiteControlStore
    private let rules: PlaceRules
    private let home: SQLServer
    private let datasets: DatasetEngine
    private let slots = Lock<[String: Slot]>([:])
    private let isClosed = Lock(false)
    private let ticker = Lock<Ticker?>(nil)
    private let objectNaming = Lock<(@Sendable (String) -> String?)?>(nil)

    init(
        _ configuration: Configuration, _ isolation: TenantIsolation, _ principals: PrincipalDirectory, _ store: SQLiteControlStore, _ rules: PlaceRules,
        home: SQLServer, _ datasets: DatasetEngine
    ) {
        self.configuration = configuration
        self.isolation = isolation
        self.principals = principals
        self.store = store
        self.rules = rules
        self.home = home
        self.datasets = datasets
    }

    func serves(_ tenant: String) -> Bool { isolation.applies(to: tenant) }

    /// What a process asks for whom a role is something to: the databases of the server's own process, which others cannot see.
    func setObjectNaming(_ find: @escaping @Sendable (String) -> String?) { objectNaming.withLock { $0 = find } }

    private func slot(_ tenant: String) -> Slot {
        slots.withLock { slots in
            if let slot = slots[tenant] { return slot }
            let slot = Slot()
            slots[tenant] = slot
            return slot
        }
    }

    /// Those that run.
    private var running: [TenantProcess] { slots.withLock { Array($0.values) }.compactMap(\.process).filter { !$0.isOver } }
    private func running(_ tenant: String) -> TenantProcess? { slots.withLock { $0[tenant] }?.process.flatMap { $0.isOver ? nil : $0 } }

    // MARK: Starting

    /// nil for a tenant that this process serves. Throws what starting it throws.
    func process(of tenant: String) async throws(LeibrixError) -> TenantProcess? {
        guard serves(tenant) else { return nil }
        if let running = running(tenant) { return running }
        let slot = slot(tenant)
        return try await slot.starts.run { [self] () throws(LeibrixError) in try start(tenant, slot) }
    }

    /// As `process(of:)`. Blocks.
    func open(_ tenant: String) throws(LeibrixError) -> TenantProcess {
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
            process.stop(deadlineMS: 0)
        }
        watch()
        let begun = Clock.system.monotonicNanos()
        let start = TenantStart(tenant, configuration, secrets: rules.secrets(of: tenant))
        let made = try TenantProcess(
            start, program: program, lock: try store.shareLock(), home: home, principals,
            answer: { [weak self] (name, argument) throws(LeibrixError) in
                guard name == "roles" else { throw LeibrixError(.notSupported, "the server does not know \(name)") }
                return .optional(argument.string.flatMap { role in self?.objectNaming.withLock { $0 }?(role) })
            }, reported: { [weak self] in self?.reported($0, since: $1) }, ended: { [weak self] in self?.ended($0, slot) })
        slot.state.withLock { state in
            state.process = made
            state.startedNanos = begun
        }
        let elapsed = (Clock.system.monotonicNanos() - begun) / 1_000_000
        Log.info("tenant.started", .text("tenant", tenant), .number("process", made.processID), .number("elapsed_ms", elapsed))
        return made
    }

    /// A process that has ended by itself. One with datasets or streams goes on in another, after a pause where that has happened time after time.
    private func ended(_ process: TenantProcess, _ slot: Slot) {
        let outcome = process.outcome
        let pauseMS = slot.state.withLock { state -> Int? in
            guard state.process === process, !state.isGone else { return nil }
            state.process = nil
            let lived = Clock.system.monotonicNanos() &- state.startedNanos
            state.failures = lived > Self.healthyNanos ? 0 : state.failures + 1
            return state.failures < 2 ? 0 : min(Self.pauseMaxMS, 500 << min(state.failures, 8))
        }
        shareBudget()
        guard let pauseMS, !process.isAsked, !isClosed.withLock({ $0 }) else { return }
        Log.error("tenant.ended", .text("tenant", process.tenant), .number("process", process.processID), .text("outcome", outcome))
        guard process.report.runsAlone else { return }
        slot.pauses.start { [self] in
            Pause.milliseconds(pauseMS)
            begin(process.tenant)
        }
    }

    /// Starts one that nobody waits for.
    func begin(_ tenant: String) {
        let slot = slot(tenant)
        slot.starts.start { [self] in
            do throws(LeibrixError) { _ = try start(tenant, slot) } catch {
                Log.error("tenant.open", .text("tenant", tenant), .text("error", error.description))
            }
        }
    }

    private func watch() {
        ticker.withLock { ticker in
            if ticker == nil { ticker = Ticker(name: "look-at-tenants", milliseconds: Self.lookMS) { [weak self] in self?.look() } }
        }
    }

    // MARK: What processes say

    /// Adds to the server's metrics.
    private func reported(_ report: TenantReport, since before: TenantReport) {
        let known = Dictionary(before.counts.map { ($0.key, $0) }) { $1 }
        // The server has counted the session when it let the client in.
        for count in report.counts where count.name != "leibrix_sessions_opened_total" { home.metrics.add(count, since: known[count.key]) }
        if report.residentBytes != before.residentBytes { shareBudget() }
    }

    /// Tells everybody what the others leave of the datasets' common memory.
    private func shareBudget() {
        let others = running
        let all = others.reduce(Int64(0)) { $0 + $1.report.residentBytes }
        let budget = Int64(configuration.datasetMemory)
        datasets.setBudget(max(0, budget - all))
        for other in others { other.tell("budget", .integer(max(0, budget - datasets.residentBytes - all + other.report.residentBytes))) }
    }

    var reports: [TenantReport] { running.map(\.report) }

    func rows(of table: SystemTable) -> [[Value]] { running.flatMap { $0.rows(of: table) } }

    // MARK: What statements change

    /// The tenant's record has changed.
    func altered(_ tenant: String) throws(LeibrixError) {
        _ = try running(tenant)?.call("alter", TenantStart.json(rules.secrets(of: tenant)))
    }

    /// Throws `objectInUse` while something is the tenant's.
    func willDrop(_ tenant: String) throws(LeibrixError) { _ = try open(tenant).call("drop") }

    func drop(_ tenant: String) {
        let process = slots.withLock { $0.removeValue(forKey: tenant) }?.state.withLock { state in
            state.isGone = true
            defer { state.process = nil }
            return state.process
        }
        process?.stop(deadlineMS: 0)
        isolation.forget(tenant)
    }

    func object(naming role: String, of tenant: String) throws(LeibrixError) -> String? { try open(tenant).call("roles", .string(role)).string }

    /// Gives up those that nobody needs, and ends those that take too much.
    private func look() {
        for slot in slots.withLock({ Array($0.values) }) {
            guard let process = slot.process, !process.isOver else { continue }
            process.checkMemory()
            guard process.retires(idleNanos: Self.idleNanos) else { continue }
            // Whoever connects now waits for its end.
            slot.starts.start {
                process.stop(deadlineMS: 0)
                slot.state.withLock { state in if state.process === process { state.process = nil } }
            }
        }
    }

    /// Ends all of them at once, with so long for running statements. Blocks.
    func close(deadlineMS: Int) {
        isClosed.withLock { $0 = true }
        ticker.withLock { $0?.stop() }
        let all = running
        let done = Doorbell()
        let left = Lock(all.count)
        for process in all {
            slot(process.tenant).starts.start {
                process.stop(deadlineMS: deadlineMS)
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
