internal import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import Platform
internal import Replicas
internal import ServerConfiguration
internal import Session
internal import TableEngine

/// What one database on a worker agrees on with the cluster: its views, its home, its standby, its datasets' age.
final class DatabaseCoordinator: ClusterCoordinator {
    private static let pollMS = 20

    private let tenant: String
    private let homes: HomeKeeper
    private let copy: HomeCopy
    private let settings: ClusterSettings
    /// nil in all databases but the tenant's first.
    private let views: SharedViews?
    /// Only a home uploads. Without its schemas a follower would show their datasets to users who lack USAGE.
    private let isArchived: Bool
    private let freshness = Lock<ReplicaFreshness?>(nil)
    private let follower = Lock<Ticker?>(nil)
    private let pool = BlockingPool(name: "definitions", threads: 4)
    private let archive: DatabaseArchiving

    init(
        _ place: TenantPlace, _ homes: HomeKeeper, _ copy: HomeCopy, _ archive: DatabaseArchiving,
        _ configuration: Configuration, _ principals: PrincipalDirectory
    ) {
        (tenant, self.homes, self.copy, settings) = (place.tenant, homes, copy, configuration.cluster)
        isArchived = configuration.integrations.archive.url != nil
        views = place.database == nil ? SharedViews(place.tenant, copy, archive.tables, principals) : nil
        self.archive = archive
    }

    /// Once the first database's relations are attached. Blocks.
    func start(_ replicas: ReplicaFreshness) throws(LeibrixError) {
        freshness.withLock { $0 = replicas }
        if copy.isClaimed { return replicas.becameHome() }
        try views?.start(with: homes.view.map.homes[tenant])
        // A failure is a conflict with an open transaction, and passes with it.
        let ticker = Ticker(name: "shared-views", milliseconds: WorkerEngines.tickMS) { [weak self] in
            try? self?.followViews()
        }
        follower.withLock { $0 = ticker }
    }

    private func followViews() throws(LeibrixError) {
        catchUpViews()
        let record = homes.view.map.homes[tenant]
        try views?.follow(record)
        guard isArchived, let record, record.primary == nil else { return }
        // Until a home says otherwise, the forgotten tables are the archive's newest.
        if record.isForgotten { return try claimHome() }
        // These were defined before the cluster had an archive.
        let shared = try record.sharedCatalog()
        if !shared.isEmpty || shared.schemas != TableCatalog().schemas { try claimHome() }
    }

    func stop() {
        follower.withLock { $0 }?.stop()
        views?.stop()
        _ = freshness.withLock { $0.take() }
    }

    /// Blocks.
    func reloadViews() throws(LeibrixError) { try views?.reload { () throws(LeibrixError) in try stored() } }

    /// After a commit that has changed views together with datasets or roles. Blocks.
    func catchUpViews() { views?.catchUp { () throws(LeibrixError) in try stored() } }

    private func stored() throws(LeibrixError) -> HomeRecord? { try homes.stored(tenant).record }

    /// Makes this worker the tenant's home, or throws. Blocks.
    func claimHome() throws(LeibrixError) {
        guard !copy.isClaimed else { return }
        defer { archive.becameHome() }
        guard let views else {
            let stored = try copy.readUnclaimed()
            guard try stored.record?.sharedCatalog().isEmpty ?? true else {
                throw LeibrixError(
                    .notReady, "the tenant has no home",
                    hint: "Create a table in its first database, which has its views.")
            }
            return try copy.claim(replacing: stored)
        }
        if try views.claimHome() { freshness.withLock { $0 }?.becameHome() }
        follower.withLock { $0 }?.stop()
        views.stop()
    }

    func willDefine() async throws(LeibrixError) {
        guard let views, !copy.isClaimed else { return }
        try await pool.run { () throws(LeibrixError) in try views.prepareStatement() }
    }

    func requireHome() async throws(LeibrixError) {
        guard !copy.isClaimed else { return }
        try await pool.run { [self] () throws(LeibrixError) in try claimHome() }
    }

    func willCommit(_ transaction: TableTransaction?, needsStandby: Bool) async throws(LeibrixError) {
        if let transaction, transaction.hasDefined, !copy.isClaimed,
            views == nil || isArchived || !SharedViews.canHold(transaction.catalog)
        {
            try await requireHome()
        }
        guard needsStandby else { return }
        // A new home, or one that has just taken over, is about to get one.
        var waitedMS = 0
        while lacksStandby {
            guard waitedMS < settings.leaseMS else {
                throw LeibrixError(
                    .notReady, "tenant \"\(tenant)\" has no standby, and cluster.require_standby is set",
                    hint: "Nothing was committed. Start another worker; leibrix status shows the standbys.")
            }
            try? await Task.sleep(for: .milliseconds(Self.pollMS))
            waitedMS += Self.pollMS
        }
    }

    func commitShared(_ transaction: TableTransaction) async throws(LeibrixError) -> Bool {
        guard transaction.hasDefined, let views, !copy.isClaimed else { return false }
        return try await pool.run { [self] () throws(LeibrixError) in
            do throws(LeibrixError) { guard try views.commit(transaction) else { return false } } catch {
                transaction.rollback()
                throw error
            }
            // The client's next statement may run at any of them.
            _ = homes.ask(homes.view.workers, ["kind": "views", "tenant": .string(tenant)])
            return true
        }
    }

    func commitShared(_ transaction: TableTransaction, storing: ([ControlWrite]) throws(LeibrixError) -> Void)
        throws(LeibrixError) -> Bool
    {
        guard transaction.hasDefined, let views, !copy.isClaimed else { return false }
        return try views.commit(transaction, storing: storing)
    }

    func confirmReplicated() throws(LeibrixError) {
        guard lacksStandby else { return }
        throw LeibrixError(
            .io, "the standby was lost during the commit, which may be on one disk only",
            hint: "Look whether it was done before you run it again.", sqlState: "08007")
    }

    private var lacksStandby: Bool { settings.requiresStandby && copy.isClaimed && !copy.hasStandby }

    var staleDatasets: [String] { freshness.withLock { $0 }?.staleDatasets ?? [] }

    var arrivingDatasets: [String] { freshness.withLock { $0 }?.arrivingDatasets ?? [] }

    func catchUp(_ dataset: String, check: () throws(LeibrixError) -> Void) async throws(LeibrixError) {
        try await freshness.withLock { $0 }?.catchUp(dataset, check: check)
    }
}
