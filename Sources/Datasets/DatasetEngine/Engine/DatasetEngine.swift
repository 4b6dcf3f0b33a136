// Datasets of one process: created from catalogs, loaded as epochs, flipped whole, refreshed, retired, and mapped again
// after a restart.
//
// Invariants: (1) what is published of a dataset is exactly the READY set that the store committed last; (2) an epoch is
// READY only after its rows agree with the source, and only by the commit that makes its whole set READY; (3) files of an
// epoch go after the last snapshot that holds it; (4) one refresh of a dataset runs at a time.
public import Acceleration
public import Base
internal import Catalog
public import ControlStore
public import DuckDBKit
internal import Platform
internal import RemoteCalls
internal import Synchronization

public final class DatasetEngine: Sendable {
    let configuration: DatasetEngineConfiguration
    let store: any ControlStore
    /// Reads sources: nothing else here does.
    let loader: Loader
    let faults: FaultInjector
    public let accelerator: Accelerator
    /// Orders what the accelerator is told.
    let acceleratorUpdates = Lock(())
    let state: Lock<EngineState>
    /// Held while the attached instances are told of a change, so that they hear changes in the order of the state.
    let publishing = Lock(())
    /// Orders changes of datasets' records; held over the store alone.
    let recordChanges = Lock(())
    /// Held from reading a record to showing its next version, so that a flip does not undo an ALTER, nor the reverse.
    let recordVersions = Lock(())
    let sharedBudget = Lock(SharedBudget())
    let observer = Lock<(any VersionObserver)?>(nil)
    let staleness = StalenessGate()
    /// Asks sources whether they changed.
    let pollPool = SharedPool<TenantName?>(
        name: "dataset-poll", threads: DatasetLimits.pollsMax, threadsPerKey: DatasetLimits.pollsPerCatalogMax)
    /// Commits DDL. Nothing on it waits for a source (see `Loader.call`).
    let ddlPool = BlockingPool(name: "dataset-ddl", threads: 4)
    /// One thread a load.
    let loadPool: BlockingPool
    /// Deletes files, and maps them after a restart.
    let keeperPool: BlockingPool
    /// Pages of mapped files that could not be read, when datasets were last looked at for it.
    let damageSeen = Atomic<UInt64>(MappedFile.damageCount)
    /// Reads recovered files to their end.
    let verifyPool = BlockingPool(name: "dataset-verify", threads: 1, priority: .background)
    /// Whether any dataset `isResuming`. It is written under the lock of `state`.
    let hasResuming: Atomic<Bool> = Atomic(false)
    let timer = Lock<DemandTimer?>(nil)

    /// Nothing is read or served before `start`.
    public init(configuration: DatasetEngineConfiguration, store: any ControlStore) {
        self.configuration = configuration
        self.store = store
        loader = Loader(configuration)
        accelerator = Accelerator(
            directory: configuration.dataDirectory + "/rollups", learns: configuration.learnsRollups,
            clock: configuration.clock)
        faults = FaultInjector(named: configuration.faultPoint)
        loadPool = BlockingPool(name: "dataset-load", threads: max(configuration.concurrentLoads, 1))
        keeperPool = BlockingPool(name: "dataset-keep", threads: max(configuration.loaderThreads, 1))
        var state = EngineState()
        state.budgetBytes = configuration.memoryBudgetBytes
        self.state = Lock(state)
    }

    var nowMS: Int64 { configuration.clock.wallMicros() / 1_000 }
    /// For what is due: a wall clock that is set back would keep everything waiting.
    var steadyMS: Int64 { Int64(configuration.clock.monotonicNanos() / 1_000_000) }
    var nowMicros: Int64 { configuration.clock.wallMicros() }
    var segmentsDirectory: String { configuration.dataDirectory + "/segments" }

    /// Recovers from the store, publishes what is READY, and begins to poll. Sources are asked only after that.
    public func start() async throws(LeibrixError) { try await start(sparing: [:]) }

    /// `spared` has the `segmentFolders` of suspended tenants. Neither those nor their records are looked at.
    package func start(sparing spared: [String: [String]]) async throws(LeibrixError) {
        try await recover(sparing: spared)
        updateAccelerator()
        accelerator.removeOrphans(ofTenants: state.withLock { Set($0.catalogs.keys.map(\.tenant)) })
        scheduleFirstPolls()
        state.withLock { staleness.renew($0) }
        if configuration.resume == nil { startVerifying() }
        let made = DemandTimer(
            name: "dataset-tick", periodMS: DatasetLimits.tickMS, followUps: DatasetLimits.followUpTicks
        ) { [weak self] in
            self?.tick()
            return self?.nextTickMS
        }
        timer.withLock { $0 = made }
        made.followActivity()
        if configuration.resume != nil { made.wake() }
    }

    /// Ends running loads and waits for none: what they wrote is deleted at the next start at the latest.
    public func shutdown() {
        accelerator.stop()
        timer.withLock { $0.take() }?.stop()
        let running = state.withLock { state in
            state.isStopping = true
            return state.datasets.values.compactMap(\.running)
        }
        for loader in running { loader.interrupt() }
    }

    /// Publishes the READY datasets into a DuckDB instance's catalog, schema `public`, and keeps it up to date.
    /// With a tenant, only that tenant's. Blocks shortly.
    public func attach(_ catalog: RelationCatalog, tenant: String? = nil) throws(LeibrixError) {
        catalog.filter.withLock { $0 = $0 ?? BoundViews() }
        let result: Result<Void, LeibrixError> = publishing.withLock { _ in
            let changes = state.withLock { state in
                state.executors.append(EngineState.Executor(catalog: catalog, tenant: tenant))
                return state.datasets.values.compactMap { dataset -> RelationChange? in
                    guard let snapshot = dataset.published, dataset.spec.isNamed,
                        tenant == nil || tenant == dataset.spec.tenant
                    else { return nil }
                    return .put(dataset: dataset.spec.name, snapshot)
                }
            }
            return Self.caught { () throws(LeibrixError) in _ = try catalog.publish(changes) }
        }
        try result.get()
    }

    /// Nothing is published into this catalog any more; what it holds stays until it goes.
    public func detach(_ catalog: RelationCatalog, tenant: String) {
        state.withLock { $0.executors.removeAll { $0.catalog === catalog } }
        loader.forget(tenant: tenant)
    }

    static func caught<T>(_ body: () throws(LeibrixError) -> T) -> Result<T, LeibrixError> {
        do throws(LeibrixError) { return .success(try body()) } catch { return .failure(error) }
    }

    /// The budget for all resident epochs in bytes; nil takes it away. Epochs that are resident stay.
    public func setBudget(_ bytes: Int64?) { state.withLock { $0.budgetBytes = bytes } }

    /// Bytes of all epochs in memory, those being written included.
    public var residentBytes: Int64 { state.withLock { $0.residentBytes } }
}
