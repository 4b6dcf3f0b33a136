// The process of one tenant: the server's parts for that tenant alone, without listeners. Clients come from the server once they have logged in, each with its
// connection or the far end of a relay; everything else goes over the link (`TenantProcess` lists it). Without the server there is nothing to do: the process
// ends with the link, whatever it does. Signals that end services are the server's to act on.
public import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import DatasetEngine
internal import Doorway
internal import ExternalAccess
internal import HTTPDoor
package import LeibrixServer
internal import Platform
internal import PostgresDoor
internal import ProcessLink
internal import Reactor
internal import RelationDescriptions
internal import ServerConfiguration
internal import Session
internal import StreamHost
package import TenantMessages

public final class TenantHost: Sendable {
    private struct Running {
        let tenant: String
        let parts: ServerParts
        let postgres: PostgresDoor<TenantServers>
        let http: HTTPServer<ServerState>
        let group: EventLoopGroup
        let reports: DemandTimer
    }

    private static let reportMS = 1_000

    private let descriptor: MessageLink
    private let link: CallLink
    private let store: LinkedControlStore
    private let worker: TenantWorker
    private let running = Lock<Running?>(nil)
    /// Held for as long as the process lives: the right to the data directory.
    private let directoryLock = Lock<PassedDescriptor?>(nil)

    /// The counters as the server knows them. Its lock keeps reports in order.
    private let reportedCounts = Lock<[String: Int]>([:])

    private init() {
        descriptor = ChildProcess.linkToParent()
        link = CallLink(descriptor, name: "server")
        store = LinkedControlStore(link)
        worker = TenantWorker(link)
    }

    /// Serves the tenant that the server names, until the server has enough of it or is gone. For a process that a server has started.
    public static func run() async throws(LeibrixError) {
        Signals.endAtOnce()
        Signals.handle([.terminate, .interrupt, .hangup]) { _ in }
        let host = TenantHost()
        // Whatever else is at work, and however much the server had still said: the next server waits for this process's end.
        BlockingPool(name: "server-gone", threads: 1).start {
            host.descriptor.waitForEnd()
            ProcessEnd.now(0)
        }
        try await BlockingPool(name: "link", threads: 1).run { () throws(LeibrixError) in
            host.link.serve(answer: { (name, argument, carried) throws(LeibrixError) in try host.answer(name, argument, carried) }, hear: host.hear)
        }
        ProcessEnd.now(0)
    }

    private func current() throws(LeibrixError) -> Running {
        guard let running = running.withLock({ $0 }) else { throw LeibrixError(.notReady, "the tenant's process is starting") }
        return running
    }

    // MARK: Calls

    private func answer(_ name: String, _ argument: JSON, _ carried: PassedDescriptor?) throws(LeibrixError) -> JSON {
        switch name {
        case "start": try start(argument, carried)
        case "stop": try stop(deadlineMS: Int(argument.integer ?? 0))
        case "suspend": return try suspend()
        case "alter":
            defer { ProcessActivity.note() }
            let now = try current()
            now.parts.rules.adopt(TenantGrants(json: argument))
            if let tenant = now.parts.principals.tenant(now.tenant) { try now.parts.tenants.tenantAltered(tenant) }
        case "drop":
            let now = try current()
            try now.parts.tenants.tenantWillDrop(now.tenant)
        case "roles":
            let now = try current()
            return .optional(try argument.string.flatMap { (role) throws(LeibrixError) in try now.parts.tenants.ownObject(naming: role, in: [now.tenant]) })
        case "save": try current().parts.history.save()
        case "rows":
            return try current().parts.systemTable(argument.string ?? "", of: try current().tenant)?.coded() ?? []
        default: throw LeibrixError(.notSupported, "a tenant's process does not know \(name)")
        }
        return .null
    }

    private func start(_ argument: JSON, _ lock: PassedDescriptor?) throws(LeibrixError) {
        directoryLock.withLock { $0 = lock }
        let start = try TenantStart(json: argument)
        let configuration = start.configuration
        configuration.integrations.startTracing(role: "tenant", instance: start.tenant)
        let styles: [LogFormat: Log.Style] = [.text: .text, .json: .json]
        Log.configure(level: configuration.logLevel, style: styles[configuration.logFormat])
        let parts = try ServerParts(start, store, link, cluster: try worker.join(start))
        parts.rules.adopt(start.grants)
        parts.tenants.setForeign { [link] (role) throws(LeibrixError) in try link.call("roles", .string(role)).string }
        try Self.wait { () async throws(LeibrixError) in try await parts.datasets.start() }
        parts.tenants.pages.start()
        let cpu: Int64 = parts.principals.tenant(start.tenant)?.cpu ?? .max
        let group = try EventLoopGroup(loops: min(configuration.reactors, Int(clamping: cpu)))
        worker.start(parts, group, leaseMS: configuration.cluster.leaseMS)
        let state = ServerState(allowedOrigins: configuration.httpOrigins, workspace: parts.tenants.workspace)
        state.started(parts.servers) { [] }
        let (tenant, isOnWorker): (String, Bool) = (start.tenant, start.clusterSecret != nil)
        let reports = DemandTimer(name: "report", periodMS: Self.reportMS, followUps: 1) { [self] in
            report(parts, tenant: tenant)
            let changesUnasked: Bool = parts.archiving != nil || isOnWorker || parts.datasets.hasLoads
            return changesUnasked ? Self.reportMS : nil
        }
        let made = Running(
            tenant: start.tenant, parts: parts, postgres: PostgresDoor(service: parts.servers, group: group), http: HTTPServer(service: state), group: group,
            reports: reports)
        running.withLock { $0 = made }
        report(parts, tenant: tenant)
        reports.followActivity()
    }

    private func report(_ parts: ServerParts, tenant: String) {
        reportedCounts.withLock { known in
            var report: TenantReport = parts.report(tenant: tenant)
            report.counts.removeAll { known.updateValue($0.value, forKey: $0.key) == $0.value }
            link.tell("report", report.json)
        }
    }

    /// Closes everything and describes what is left, or returns null if something keeps the tenant awake.
    private func suspend() throws(LeibrixError) -> JSON {
        let now = try current()
        let isIdle: Bool = now.parts.keptAwakeBy(tenant: now.tenant).isEmpty && now.parts.datasets.stopIfNoLoads()
        report(now.parts, tenant: now.tenant)
        guard isIdle else {
            // The reason may pass without any activity, and the server does not ask again until it hears of that.
            now.reports.noteWork()
            return .null
        }
        let description: JSON = try now.parts.describeForSuspension(tenant: now.tenant)
        let isArchived: Bool = try now.parts.isArchived { () throws(LeibrixError) in try stop(deadlineMS: 0) }
        return .object((description.members ?? []) + [JSON.Member("archived", .bool(isArchived))])
    }

    private func stop(deadlineMS: Int) throws(LeibrixError) {
        guard let now = running.withLock({ $0 }) else { return }
        now.reports.stop()
        try Self.wait { [worker] () async throws(LeibrixError) in await worker.stop(deadlineMS: deadlineMS) }
        now.parts.sql.stopAccepting()
        try Self.wait { () async throws(LeibrixError) in await now.postgres.shutdown(deadlineMS: deadlineMS) }
        now.parts.sql.abandonAll()
        now.parts.datasets.shutdown()
        now.parts.close()
    }

    /// Runs `body` elsewhere and blocks until it is done.
    private static func wait(_ body: @escaping @Sendable () async throws(LeibrixError) -> Void) throws(LeibrixError) {
        let done = Doorbell()
        let failure = Lock<LeibrixError?>(nil)
        Task {
            do throws(LeibrixError) { try await body() } catch { failure.withLock { $0 = error } }
            done.ring()
        }
        done.wait()
        if let error = failure.withLock({ $0 }) { throw error }
    }

    // MARK: Notes

    @Sendable private func hear(_ name: String, _ argument: JSON, _ carried: PassedDescriptor?) {
        if name == "principals" { return store.heard(argument) }
        if name.hasPrefix("cluster.") { return worker.hear(name, argument, carried) }
        if name == "usage", let carried { return Self.shareUsage(carried) }
        guard let now = running.withLock({ $0 }) else { return }
        switch name {
        case "budget": ProcessActivity.note()
        case "threads": BlockingPool.replaceThreads()
        case "connection": take(argument, carried, now)
        case "end":
            guard let number = argument["session"]?.integer,
                let what = RemoteSession.End(rawValue: argument["what"]?.string ?? "")
            else { return }
            now.parts.sql.end(Int32(truncatingIfNeeded: number), what)
        default: break
        }
    }

    private static func shareUsage(_ page: PassedDescriptor) {
        let descriptor: Int32 = page.take()
        defer { extendLifetime(PassedDescriptor(taking: descriptor)) }
        do throws(LeibrixError) { try ProcessUsage.own.share(descriptor) } catch {
            Log.error("tenant.usage", .text("error", error.description))
            ProcessEnd.now(1)
        }
    }

    private func take(_ argument: JSON, _ carried: PassedDescriptor?, _ now: Running) {
        guard let carried, let record = try? ConnectionRecord(json: argument), let key = record.opening.key else { return }
        let ended: @Sendable () -> Void = { [link] in link.tell("closed", .integer(Int64(key.processID))) }
        if record.opening.door == "http" {
            now.http.take(record, carried.take(), group: now.group, ended: ended)
        } else {
            now.postgres.take(record, carried.take(), ended: ended)
        }
    }
}

extension ServerParts {
    package func report(tenant: String) -> TenantReport {
        var report = TenantReport()
        let count = datasets.datasets(tenant: tenant).count
        report.keptAwakeBy = keptAwakeBy(tenant: tenant)
        report.datasets = count
        report.residentBytes = datasets.residentBytes
        report.runsAlone = count > 0 || !streams.objects.isEmpty
        report.isEmpty = count == 0 && home.mayClose && tenants.isEmpty
        // Its last commits before a crash are still to be uploaded.
        if archiving?.holdsConnectors == false, !report.isEmpty { report.runsAlone = true }
        report.archive = archiving?.summary ?? ArchiveSummary()
        // On a worker, definitions are in the cluster's store.
        if let homes = tenants.homes { report.isEmpty = homes.isEmpty && report.residentBytes == 0 }
        report.damagedTables = tenants.damagedTableCount
        report.counts = metrics.counts + sql.queries.usage.metrics.counts
        return report
    }
}
