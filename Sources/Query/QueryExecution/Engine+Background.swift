// An engine's side of the scheduler: its load, its account, and the refresh of cached results.
package import Base
internal import Caching
package import Columnar
package import Doorway
package import DuckDBKit
internal import Platform
internal import QueryChecks
package import QueryRouter
package import Recipes
package import Scheduling
internal import StoredSubqueries
internal import Synchronization

/// Where a database's background work runs, and on whose account.
package final class BackgroundAccount: Sendable {
    package let scheduler: Scheduler
    package let tenant: String
    /// For questions about the instance. No statement runs on it.
    let monitor: Connection
    fileprivate let cpuNanosPerSecond: Atomic<Int>

    package init(_ scheduler: Scheduler, tenant: String, monitor: Connection, cpuNanosPerSecond: Int) {
        (self.scheduler, self.tenant, self.monitor) = (scheduler, tenant, monitor)
        self.cpuNanosPerSecond = Atomic(cpuNanosPerSecond)
    }

    /// The pace of background work while statements run.
    package func setBudget(cpuNanosPerSecond nanos: Int) { cpuNanosPerSecond.store(nanos, ordering: .relaxed) }

    /// For the first database of a process.
    package func registerMetrics(in metrics: MetricsRegistry) {
        let (scheduler, account): (Scheduler, LearningAccount) = (scheduler, scheduler.account(of: tenant))
        metrics.computed("leibrix_background_jobs_running", "Background jobs that run now.") {
            scheduler.counts.running
        }
        metrics.computed("leibrix_background_jobs_waiting", "Background jobs that wait now.") {
            scheduler.counts.waiting
        }
        metrics.computed("leibrix_background_jobs_unfunded", "Background jobs that wait for their account's funds.") {
            scheduler.counts.unfunded
        }
        metrics.computed("leibrix_learning_balance_microseconds", "CPU time that learning may still spend.") {
            account.balanceNanos / 1_000
        }
        scheduler.countCPU(
            in: metrics.counter("leibrix_background_cpu_microseconds_total", "CPU time of background jobs."))
    }

    /// Those of leibrix.learning.
    package static let columns: [DataType.Field] = [
        .init("tenant", .varchar), .init("kind", .varchar), .init("relation", .varchar), .init("name", .varchar),
        .init("spent_ms", .double), .init("saved_ms", .double), .init("uses", .bigInt),
    ]

    /// The costliest first.
    package var rows: [[Value]] {
        scheduler.account(of: tenant).totals.sorted { $0.value.spentNanos > $1.value.spentNanos }.map { item, totals in
            let texts: [String?] = [tenant, item.kind.rawValue, item.relation, item.name]
            let times: [Value] = [totals.spentNanos, totals.savedNanos].map { .double(Double($0) / 1e6) }
            return texts.map { $0.map(Value.string) ?? .null } + times + [.integer(Int64(totals.uses))]
        }
    }
}

/// The scheduler holds it weakly. A weak reference to the engine itself would slow down each of its retains.
final class ScheduledEngine: ScheduledDatabase {
    private let background: BackgroundAccount
    private let admission: Admission
    private let ledger: MemoryLedger
    private let executors: ExecutorPool
    let recipes: Lock<RecipeKeeper?> = Lock(nil)

    init(_ background: BackgroundAccount, admission: Admission, ledger: MemoryLedger, executors: ExecutorPool) {
        (self.background, self.admission, self.ledger, self.executors) = (background, admission, ledger, executors)
    }

    var load: DatabaseLoad {
        let rate: Int = background.cpuNanosPerSecond.load(ordering: .relaxed)
        var load: DatabaseLoad = DatabaseLoad(
            tenant: background.tenant, memoryBytes: background.monitor.memoryLimitBytes, cpuNanosPerSecond: rate)
        (load.hasStatements, load.isMemoryShort) = (admission.counts.running > 0, background.monitor.isMemoryShort)
        return load
    }

    func tidy() -> Int? {
        let monitor: Connection = background.monitor
        ledger.tidy(MemoryLedger.Database(memoryBytes: monitor.memoryLimitBytes) { monitor.isPublished($0) })
        let keeper: RecipeKeeper? = recipes.withLock { $0 }
        keeper?.tick()
        let hasSharedParts: Bool = !monitor.expireSharedParts().isEmpty
        return executors.hasSurplus || hasSharedParts ? 0 : keeper?.nextTickMS
    }
}

extension Engine {
    /// Blocks until no statement runs in the background.
    package func stopBackgroundWork() {
        background.scheduler.detach(scheduled)
        subqueries?.close()
        reruns.runner.close()
        scheduled.recipes.withLock { $0.take() }?.close()
    }

    /// See `RecipeKeeper`. `access` gives nil for a role that is gone.
    package func keepRecipes(
        in folder: String, database name: String, release: String, isPaced: Bool, _ metrics: MetricsRegistry,
        access: @escaping @Sendable (_ role: String) -> RoleAccess?
    ) {
        guard let (learner, database) = relearning else { return }
        let file: RecipeFile = RecipeFile(folder: folder, tenant: background.tenant, database: name, release: release)
        let replay: RecipeReplay = RecipeReplay(learner: learner, database: database, access: access)
        let keeper: RecipeKeeper = RecipeKeeper(file, replay, isPaced: isPaced, metrics)
        scheduled.recipes.withLock { $0 = keeper }
        ProcessActivity.note()
    }

    /// Differs whenever `recipes` may.
    package var recipesVersion: Int { scheduled.recipes.withLock { $0 }?.version ?? 0 }

    /// For other workers, the most beneficial first.
    package var recipes: [Recipe] { scheduled.recipes.withLock { $0 }?.trusted ?? [] }

    /// Runs another worker's recipes in the background, with the rights that their roles have here.
    package func adopt(_ recipes: [Recipe]) {
        scheduled.recipes.withLock { $0 }?.adopt(recipes)
        ProcessActivity.note()
    }

    /// Computes the stale result that `served` has found again, shortly before it is too old for the sessions that read
    /// it, and in no log of theirs. `withSnapshot` calls its argument with a scan token that sees what is committed.
    /// A failure is left for the next client to meet.
    package func refresh(
        _ served: RoutedQuery, _ request: EngineRequest, columns: [ResultColumn], timeoutMS: Int,
        withSnapshot: @escaping @Sendable ((UInt64) -> Void) -> Void
    ) {
        let limitMS: Int = min(timeoutMS > 0 ? timeoutMS : .max, request.profile.maxStalenessMS)
        reruns.runner.submit(.resultRefresh, isUrgent: true) { [self] job in
            guard let routed = served.makeRefresh() else { return }
            var own: EngineRequest = request
            // The privileges of each reader are checked before it looks into the cache.
            (own.routed, own.requireReadable) = (routed, nil)
            own.profile.oldestAccepted = routed.inputs.staleness?.oldest
            let control: StatementControl = StatementControl(isLong: true)
            let deadline: UInt64 = Scheduler.now + UInt64(limitMS) * 1_000_000
            let watcher: @Sendable () -> Void = {
                if job.isStopped || Scheduler.now >= deadline { control.stop(.closed) }
            }
            withSnapshot { token in
                own.scanToken = token
                guard let started = job.watching(watcher, { try? startNow(own, nil, nil, control) }) else { return }
                started.stream.release()
                if started.isFinished, !started.stream.callsSession, served.keepsDefinitions {
                    routed.store(columns, started.batches)
                }
            }
        }
    }
}
