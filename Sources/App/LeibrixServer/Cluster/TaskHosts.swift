// The stream tasks of one process: each is a stream host on the files of its own home. They have a DuckDB of their own
// for each tenant, which parses queries and evaluates functions, since the tenant's is open at its home alone.
internal import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import DuckDBKit
internal import ExternalAccess
internal import Platform
internal import ServerConfiguration
internal import Session
internal import StreamHost
internal import TaskProtocol

final class TaskHosts: PartEngines {
    private struct Running {
        let runner: TaskRunner
        let database: Database
    }

    /// Weak: the keeper has this.
    private weak let homes: HomeKeeper?
    private let configuration: Configuration
    private let principals: PrincipalDirectory
    private let rules: PlaceRules
    private let running = Lock<[HomeID: Running]>([:])
    private let reports = BlockingPool(name: "task-reports", threads: 4)
    private let calls = BlockingPool(name: "task-calls", threads: 16)

    init(_ homes: HomeKeeper, _ configuration: Configuration, _ principals: PrincipalDirectory, _ rules: PlaceRules) {
        (self.homes, self.configuration, self.principals, self.rules) = (homes, configuration, principals, rules)
        homes.register(self, for: .task)
    }

    func open(_ home: HomeID, _ storage: TenantStorage) throws(LeibrixError) {
        guard let homes, let part = home.part, let tenant = principals.tenant(home.tenant) else {
            throw LeibrixError(.notReady, "the tenant of \(home) is not known here", hint: "Try again.")
        }
        let context = TaskContext(group: part.id, index: part.index, term: storage.home?.term ?? 0) { isForReports in
            let request: JSON = ["kind": "task", "tenant": .string(home.tenant), "reports": .bool(isForReports)]
            return Channel(
                connection: HomeConnection(homes, tenant: home.tenant, request: request, timeoutMS: TaskLimits.answerMS)
            )
        }
        var streams = TenantParts.streams(home.tenant, configuration, storage, rules, nil)
        // A task's watermark must be that of its log's end. Tasks, not cores, share the work.
        (streams.taskRole, streams.timeSliceMS, streams.cores) = (.task(context), 0, 1)
        let database = try database(of: tenant)
        let store = try StreamDefinitions(storage, worker: principals.store, nil)
        let host = try StreamHost(streams, store: store, database: database, isWaiting: true)
        StreamMemory(host).setLimit(memory(of: tenant))
        try host.open()
        let runner = TaskRunner(host, context)
        running.withLock { $0[home] = Running(runner: runner, database: database) }
    }

    func close(_ home: HomeID) { running.withLock { $0.removeValue(forKey: home) }?.runner.close() }

    /// At the end of the process. Blocks.
    func closeAll() { for home in running.withLock({ Array($0.keys) }) { close(home) } }

    /// Brings tasks to their tenants' limits.
    func applyLimits() {
        for (home, task) in running.withLock({ $0 }) {
            if let tenant = principals.tenant(home.tenant) {
                StreamMemory(task.runner.host).setLimit(memory(of: tenant))
            }
        }
    }

    private func memory(of tenant: TenantRecord) -> Int {
        tenant.memoryBytes.map { Int(clamping: $0) } ?? configuration.memory
    }

    private func database(of tenant: TenantRecord) throws(LeibrixError) -> Database {
        if let other = running.withLock({ $0.first { $0.key.tenant == tenant.name } }) { return other.value.database }
        let settings = ["temp_directory": "", "allow_persistent_secrets": "false"]
        let database = try Database(
            DatabaseConfiguration(threads: 1, memoryLimit: memory(of: tenant), settings: settings))
        let connection = try database.connect()
        try connection.installDialectForDatasets()
        try connection.execute("SET enable_external_access = false")
        return database
    }

    /// At a tenant's home: serves a link of one of its tasks, until that ends.
    func serve(_ link: Link, _ request: JSON, _ tenants: TenantService) async throws(LeibrixError) {
        let (tenant, pool) = (request["tenant"]?.string ?? "", request["reports"]?.bool == true ? reports : calls)
        try await HomeConnection.serve(link, bytesMax: TaskLimits.messageBytesMax) {
            (frame) async throws(LeibrixError) in
            try await pool.run { () throws(LeibrixError) in
                guard tenants.homes?.serves(tenant) == true,
                    let home = tenants.opened(TenantPlace(tenant))?.streams.flatMap(TaskHome.init)
                else {
                    throw LeibrixError(.notReady, "the home of tenant \"\(tenant)\" is not here", hint: "Try again.")
                }
                return try home.answer(frame)
            }
        }
    }

    private struct Channel: HomeChannel {
        let connection: HomeConnection

        func call(_ message: [UInt8]) throws(LeibrixError) -> JSON { try connection.call(message) }
    }
}

/// The records of a tenant's tasks, for the engines that have `copy` open.
struct TaskRecords: TaskCluster {
    let tenant: String
    let homes: HomeKeeper
    let copy: HomeCopy

    private func id(_ task: Int, _ group: ShardGroup) -> HomeID {
        HomeID(tenant, .task(group.name, id: group.id, index: task))
    }

    func declare(_ group: ShardGroup) throws(LeibrixError) {
        try homes.declare((0..<group.count).map { id($0, group) })
    }
    func drop(_ group: ShardGroup) throws(LeibrixError) { try homes.drop((0..<group.count).map { id($0, group) }) }
    func confirmHome() throws(LeibrixError) { try copy.confirmPrimary() }

    var groups: [ShardGroup] {
        guard copy.isClaimed else { return [] }
        let parts = homes.view.parts(of: tenant, kind: .task).compactMap(\.home.part)
        // In order, so the last task of each group tells its size.
        return Dictionary(parts.map { ($0.id, ShardGroup(name: $0.name, id: $0.id, count: $0.index + 1)) }) { $1 }.map(
            \.value)
    }

    func placement(of task: Int, in group: ShardGroup) -> TaskPlacement? {
        let (view, home) = (homes.view, id(task, group))
        return view.record(of: home).map {
            TaskPlacement(
                worker: $0.primary?.worker, standby: $0.standby?.worker, term: $0.term, state: view.state(of: home))
        }
    }
}
