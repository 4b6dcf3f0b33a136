internal import Acceleration
internal import Base
internal import Catalog
internal import DatasetEngine
internal import DuckDBKit
internal import Platform
internal import QueryExecution
internal import Scheduling
internal import StoredSubqueries

/// Where one tenant's stages run at a worker, which need not have its sessions. A stage never waits for another, so with threads of their own statements
/// at different workers cannot hold each other up for ever.
final class StageEngine: Sendable {
    /// Opened by the first stage.
    final class Instance: Sendable {
        let database: Database
        let relations: ListedRelations
        /// nil where none are stored.
        let subqueries: SubqueryStore?
        let runner: BackgroundRunner

        init(_ engine: StageEngine) throws(LeibrixError) {
            let (database, accelerator): (Database, Accelerator) = (
                try Database(engine.configuration), engine.datasets.accelerator
            )
            let connection: Connection = try database.connect()
            try connection.installDialectForDatasets()
            try connection.installFacts()
            relations = ListedRelations(
                try RelationCatalog(attachingTo: connection, name: "lbx"), engine.tenant, engine.datasets)
            try connection.execute("SET enable_external_access = false")
            let runner: BackgroundRunner = BackgroundRunner(
                accelerator.scheduler, database: database, tenant: engine.tenant)
            (self.database, self.runner) = (database, runner)
            subqueries =
                engine.storesSubqueries
                ? SubqueryStore(database: database, accelerator: accelerator, runner: runner) : nil
        }
    }

    let configuration: DatabaseConfiguration
    let admission: Admission
    private let tenant: String
    private let datasets: DatasetEngine
    private let storesSubqueries: Bool
    private let counters: PartCounters
    private let opened = Lock<Instance?>(nil)
    /// Opening a connection takes as long as a small stage.
    private let idle = IdleConnections()

    init(
        _ configuration: DatabaseConfiguration, tenant: String, _ datasets: DatasetEngine, storesSubqueries: Bool,
        _ counters: PartCounters
    ) {
        (self.configuration, self.tenant, self.datasets) = (configuration, tenant, datasets)
        (self.storesSubqueries, self.counters) = (storesSubqueries, counters)
        admission = Admission(
            name: "stage", priority: .normal, runningMax: max(2, (configuration.threads ?? 1) * 2),
            queueMax: ShardLimits.queuedStagesMax,
            queueFull: LeibrixError(.queueFull, "too many stages wait at a worker", hint: "Try again later."))
    }

    var hasStoredRows: Bool { opened.withLock { $0 }?.subqueries?.isEmpty == false }

    /// Blocks.
    func start(_ request: [UInt8], over rows: StageRows) throws(LeibrixError) -> RunningStage {
        let instance: Instance = try open()
        let own: Executor =
            if let kept = idle.all.withLock({ $0.popLast() }) { kept } else {
                Executor(number: 0, connection: try instance.database.connect(), plansMax: ShardLimits.partPlansMax)
            }
        let run: StageRun = StageRun(request, over: rows.relations, own.connection, instance.relations.catalog) {
            [idle, most = admission.runningMax] _ in
            own.settle()
            idle.all.withLock { if $0.count < most { $0.append(own) } }
        }
        let statement: PartStatement = PartStatement(
            request: request, relations: rows.relations, catalog: instance.relations.catalog, tenant: tenant)
        return RunningStage(run, statement, own, rows, instance, datasets.accelerator, counters)
    }

    /// Lets go of rows that a refresh has replaced. Blocks.
    func followRefreshes() { opened.withLock { $0 }?.relations.follow([]) }

    /// Stops its builds, and frees their rows. Blocks.
    func close() {
        guard let instance = opened.withLock({ $0 }) else { return }
        instance.subqueries?.close()
        instance.runner.close()
    }

    private func open() throws(LeibrixError) -> Instance {
        if let known = opened.withLock({ $0 }) { return known }
        let made: Instance = try Instance(self)
        defer { withExtendedLifetime(made) {} }
        return opened.withLock { opened in
            opened = opened ?? made
            return opened ?? made
        }
    }
}

private final class IdleConnections: Sendable {
    let all = Lock<[Executor]>([])
}
