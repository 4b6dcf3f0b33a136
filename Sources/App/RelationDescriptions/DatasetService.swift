// The dataset engine as one tenant's SQL layer asks for it: every name is the tenant's own.
package import Acceleration
package import Base
package import Catalog
package import ClusterStore
internal import Columnar
package import ControlStore
internal import Coordination
package import DatasetEngine
package import DuckDBKit
internal import Platform
internal import RefreshRules
package import RemoteCalls
internal import Session
package import Shards

package final class DatasetService: DatasetDefinitions {
    private let engine: DatasetEngine
    private let relations: RelationCatalog
    private let principals: PrincipalDirectory
    private let tenant: String
    private let cluster: HomeKeeper?
    private let shards: ShardKeeper?
    private let check: StopCheck
    /// The transaction whose changes it shows, and adds to.
    private let draft: DefinitionDraft?
    private let known = Lock<(version: UInt64, directory: DatasetDirectory)?>(nil)

    package init(
        _ engine: DatasetEngine, _ relations: RelationCatalog, _ principals: PrincipalDirectory, tenant: String,
        cluster: HomeKeeper?, shards: ShardKeeper?, check: @escaping StopCheck = {}, draft: DefinitionDraft? = nil
    ) {
        (self.check, self.draft) = (check, draft)
        self.shards = shards
        self.cluster = cluster
        self.engine = engine
        self.relations = relations
        self.principals = principals
        self.tenant = tenant
    }

    func stoppable(by check: @escaping StopCheck) -> DatasetService { copy(check, draft) }
    func drafting(into draft: DefinitionDraft) -> DatasetService { copy(check, draft) }

    private func copy(_ check: @escaping StopCheck, _ draft: DefinitionDraft?) -> DatasetService {
        DatasetService(
            engine, relations, principals, tenant: tenant, cluster: cluster, shards: shards, check: check, draft: draft)
    }

    func commit(
        _ draft: DefinitionDraft, yielding: [String],
        storing: (@Sendable ([ControlWrite]) throws(LeibrixError) -> Void)?
    ) async throws(LeibrixError) {
        try await engine.commit(draft, of: tenant, yielding: yielding, storing: storing)
    }

    func settle(_ draft: DefinitionDraft) async { await engine.settle(draft) }
    func follow(_ writes: [ControlWrite]) { engine.follow(writes) }

    func createCatalog(_ name: String, options: [SpecOption]) async throws(LeibrixError) {
        try await engine.createCatalog(tenant: tenant, name: name, options: options, in: draft, check: check)
    }

    func alterCatalog(_ name: String, options: [SpecOption], replacesAll: Bool) async throws(LeibrixError) {
        try await engine.alterCatalog(
            tenant: tenant, name: name, options: options, replacesAll: replacesAll, in: draft, check: check)
    }

    package func catalog(_ name: String) -> CatalogSpec? {
        engine.catalogs(tenant: tenant, in: draft).first { $0.name == name }
    }

    package func catalogWithSecrets(_ name: String) -> CatalogSpec? {
        engine.catalog(TenantName(tenant, name), in: draft)
    }

    package func tables(of catalog: String, in namespace: [String]) async throws(LeibrixError) -> [[String]] {
        try await engine.tables(tenant: tenant, catalog: catalog, in: namespace, draft: draft, check: check)
    }

    func enums(of catalog: String) async throws(LeibrixError) -> [SourceEnum] {
        try await engine.enums(tenant: tenant, catalog: catalog, check: check)
    }

    func dropCatalog(_ name: String) async throws(LeibrixError) {
        try await engine.dropCatalog(tenant: tenant, name: name, in: draft)
    }

    func createDataset(_ name: String, source: [String], options: [SpecOption], tenant _: String) async throws(LeibrixError) {
        try checkCount()
        try await engine.createDataset(
            tenant: tenant, name: name, source: source, options: completed(options), in: draft, check: check)
    }

    func importDataset(_ name: String, source: [String], options: [SpecOption], dependsOnRowsOnly: Bool)
        async throws(LeibrixError)
    {
        try checkCount()
        try await engine.createDataset(
            tenant: tenant, name: name, source: source, options: completed(options), picksEpochs: true,
            dependsOnRowsOnly: dependsOnRowsOnly, check: check)
    }

    func replaceDataset(_ name: String, source: [String], options: [SpecOption]) async throws(LeibrixError) {
        try await replace(key(name), source: source, options: completed(options), isAlteration: false)
    }

    /// Returns when statements read the new version. If it cannot be loaded, the old one serves on. A draft's
    /// version loads after the commit.
    private func replace(_ key: TenantName, source: [String], options: [SpecOption], isAlteration: Bool)
        async throws(LeibrixError)
    {
        let next: NextVersion = try await engine.nextVersion(
            of: key, source: source, options: options, isAlteration: isAlteration, in: draft, check: check)
        if next.isUnchanged { return }
        if let draft { return try await engine.stage(next, in: draft) }
        if let shards, next.needsOwnKey { return try await shards.versions.replace(by: next, check: check) }
        try await engine.replaceInPlace(next, check: check)
        await engine.renewTypes(for: next)
        try await awaitReplicas(of: key)
    }

    /// Throws `undefinedDataset`.
    private func key(_ name: String) throws(LeibrixError) -> TenantName {
        if let key = keyIfAny(name) { return key }
        return try engine.requireKey(named: name, tenant: tenant)
    }

    private func keyIfAny(_ name: String) -> TenantName? {
        draft == nil ? engine.key(named: name, tenant: tenant) : record(name)?.spec.key
    }

    private func record(_ name: String) -> DatasetRecord? { engine.record(named: name, tenant: tenant, in: draft) }

    private var records: [DatasetRecord] { engine.datasets(tenant: tenant, in: draft) }

    /// A holder that has not heard of the revision yet refreshes the one before.
    private func refreshToCurrentRevision(_ key: TenantName) async throws(LeibrixError) {
        let revision: Int64 = engine.record(key)?.spec.revision ?? 0
        repeat {
            try check()
            try await refresh(key)
        } while !isServed(key, atLeastAt: revision)
    }

    private func isServed(_ key: TenantName, atLeastAt revision: Int64) -> Bool {
        guard let cluster, let record = engine.record(key) else { return true }
        let mark = cluster.member.mayLoad(key) ? record.sourceMark : cluster.member.readyMark(key)
        // It may be a new dataset of this name by now.
        return mark.map { DatasetSpec.parts(ofMark: $0).revision >= min(revision, record.spec.revision) } ?? false
    }

    func noteFailedImport(of source: [String], as name: DatasetName, _ error: LeibrixError) {
        engine.noteFailedImport(tenant: tenant, source: source, dataset: name, error)
    }

    func renameDataset(_ name: String, to new: String) async throws(LeibrixError) {
        if shards != nil {
            try await engine.rebind(key(name), to: new)
        } else {
            try await engine.renameDataset(key(name), to: new, check: check)
        }
        await DatasetConstraints(engine).follow(TenantName(tenant, name), to: new)
    }

    func addConstraint(_ constraint: DatasetConstraint, to dataset: String) async throws(LeibrixError) {
        try await DatasetConstraints(engine, in: draft, check: check).add(constraint, to: key(dataset))
    }

    func dropConstraint(_ name: String, of dataset: String) async throws(LeibrixError) {
        try await DatasetConstraints(engine, in: draft).drop(name, of: key(dataset))
    }

    func addCheck(_ new: DatasetCheck, to dataset: String) async throws(LeibrixError) {
        try await DatasetConstraints(engine, check: check).add(new, to: key(dataset), in: draft)
    }

    func dropCheck(_ name: String, of dataset: String) async throws(LeibrixError) {
        try await DatasetConstraints(engine).dropCheck(name, of: key(dataset), in: draft)
    }

    package func comment(on name: String, column: String?, text: String?) async throws(LeibrixError) {
        try await engine.comment(on: key(name), column: column, text: text, in: draft, check: check)
    }

    func createIndex(_ name: String, on dataset: String, column: String) async throws(LeibrixError) {
        try await engine.createIndex(name, on: key(dataset), column: column, in: draft, check: check)
    }

    func sourceIndexes(of catalog: String) async throws(LeibrixError) -> [[String]: [String]] {
        try await engine.sourceIndexes(tenant: tenant, catalog: catalog, check: check)
    }

    func setSourceIndexes(_ columns: [String], of dataset: String) async throws(LeibrixError) {
        try await engine.setSourceIndexes(columns, of: key(dataset))
    }

    func dropIndex(_ name: String, of dataset: String) async throws(LeibrixError) {
        try await engine.dropIndex(name, of: key(dataset), in: draft)
    }

    func definition(of name: String) -> DatasetSpec? { record(name)?.spec }

    private func checkCount() throws(LeibrixError) {
        if let most = principals.tenant(tenant)?.maxDatasets, records.count >= most {
            throw LeibrixError(
                .limitExceeded, "tenant \"\(tenant)\" has \(most) datasets already, its max_datasets",
                hint: "Drop one, or ask an administrator to raise the bound.")
        }
    }

    /// The options of a definition, with this server's defaults.
    private func completed(_ options: [SpecOption]) throws(LeibrixError) -> [SpecOption] {
        try checkUpkeep(options)
        if shards == nil, options.contains(where: { $0.name == "shards" || $0.name == "shard_by" }) {
            throw LeibrixError(.notSupported, "shards need workers, and one process serves this server's datasets", hint: "Leave shard_by and shards out.")
        }
        if options.contains(where: { $0.name == "spread" }) { try checkSpread() }
        var options = options
        if let cluster, !options.contains(where: { $0.name == "replicas" }) {
            options.append(SpecOption("replicas", .integer(Int64(min(cluster.view.replicas, CatalogLimits.replicasMax)))))
        }
        return options
    }

    private func checkSpread() throws(LeibrixError) {
        guard cluster == nil else { return }
        throw LeibrixError(
            .notSupported, "\"spread\" needs workers, and one process serves this server's datasets",
            hint: "Leave spread out. With fallback = true the source answers for the epochs that do not fit.")
    }

    func alterDataset(_ name: String, options: [SpecOption]) async throws(LeibrixError) {
        guard DatasetSpec.needsNewVersion(options), let old = definition(of: name) else {
            try checkUpkeep(options)
            return try await engine.alterDataset(tenant: tenant, name: key(name).name, options: options, in: draft)
        }
        // The new definition would not show a NULL for an option that is unknown, or needs a value.
        _ = try old.altered(by: options.filter { $0.value.isNull && !DatasetSpec.needsNewVersion([$0]) })
        try await replace(
            old.key, source: old.source, options: completed(old.options(after: options)), isAlteration: true)
    }

    private func checkUpkeep(_ options: [SpecOption]) throws(LeibrixError) {
        let named: [SpecOption] = options.filter { ["replicas", DatasetSpec.schemaChangeOption].contains($0.name) }
        let asked: DatasetSpec = try DatasetSpec(tenant: tenant, name: "", source: []).altered(by: named)
        let count: Int = asked.replicas
        guard cluster == nil, count > 1, !asked.isOnAllWorkers else { return }
        throw LeibrixError(
            .notSupported, "replicas = \(count) needs workers, and one process serves this server's datasets", hint: "Leave replicas out, or set it to 1.")
    }

    func dropDataset(_ name: String) async throws(LeibrixError) {
        try await engine.dropDataset(tenant: tenant, name: key(name).name, in: draft)
    }

    func refresh(_ request: RefreshRequest) async throws(LeibrixError) -> [RefreshReceipt] {
        let (steps, begun) = (RequestedRefresh(engine, check: check), Clock.system.monotonicNanos())
        let names: [String] = request.targets.map(\.dataset)
        let keys: [TenantName] = try names.map { (name) throws(LeibrixError) in try key(name) }
        // Every format numbers its snapshots, so any other text would be awaited in vain.
        for id in request.targets.compactMap(\.snapshot) where Int64(id).map({ String($0.magnitude) }) != id {
            throw LeibrixError(
                .invalidValue, "\"\(id.prefix(40))\" is no snapshot's id",
                hint: "Give its number. The dataset's option \"ref\" follows a branch or tag.", sqlState: "22023")
        }
        var snapshots: [TenantName: String] = [:]
        for case (let key, let snapshot?) in zip(keys, request.targets.map(\.snapshot)) {
            try await steps.awaitSnapshot(snapshot, of: key)
            snapshots[key] = snapshot
        }
        let before: [[EpochRecord]] = keys.map(steps.readyEpochs)
        try await steps.prepare(keys, isGroup: request.isExact, acceptsShrink: request.acceptsShrink)
        var failure: LeibrixError?
        do throws(LeibrixError) { try await load(request, keys, at: snapshots) } catch { failure = error }
        // What is left after an error here holds only until the next flip, or the next REFRESH.
        if request.acceptsShrink { try? await steps.prepare(keys, isGroup: request.isExact, acceptsShrink: false) }
        if let failure { throw failure }
        // A migration gives a sharded dataset another key.
        return try zip(names, before).map { (name, before) throws(LeibrixError) in
            var receipt: RefreshReceipt = try steps.receipt(of: key(name), before: before)
            receipt.durationMS = Int64((Clock.system.monotonicNanos() - begun) / 1_000_000)
            return receipt
        }
    }

    private func load(_ request: RefreshRequest, _ keys: [TenantName], at snapshots: [TenantName: String])
        async throws(LeibrixError)
    {
        for key in keys where request.isFull {
            if cluster == nil {
                try engine.requireFullRefresh(tenant: tenant, name: key.name)
            } else {
                try await engine.requireFullRefreshOfAllCopies(key)
            }
        }
        if request.isExact {
            try await repeatingIfOvertaken { () async throws(LeibrixError) in
                try await RequestedRefresh(engine, check: check).publishTogether(keys, at: snapshots)
            }
            for key in keys { try await awaitReplicas(of: key) }
        } else if request.isFull, cluster != nil {
            try await refreshToCurrentRevision(keys[0])
        } else {
            try await refreshFollowingMigration(request.targets[0].dataset)
        }
    }

    private func refreshFollowingMigration(_ name: String) async throws(LeibrixError) {
        let key: TenantName = try self.key(name)
        do throws(LeibrixError) { try await refresh(key) } catch {
            guard error.asksForNewVersion, let shards, isSharded(name) else { throw error }
            // The workers follow by themselves too. Whichever is first, the statement ends with a new version.
            while keyIfAny(name) == key {
                do throws(LeibrixError) { try await shards.versions.followMigration(of: key, check: check) } catch {
                    guard [.objectInUse, .serializationFailure].contains(error.code) || keyIfAny(name) != key else {
                        throw error
                    }
                    await shards.versions.pause()
                    try check()
                }
            }
        }
    }

    private func refresh(_ key: TenantName) async throws(LeibrixError) {
        if let shards, let record = engine.record(key), record.spec.isSharded {
            try await untilStopped { () async throws(LeibrixError) in try await shards.refresh(record) }
        } else {
            try await repeatingIfOvertaken { () async throws(LeibrixError) in
                try await engine.refreshDataset(tenant: tenant, name: key.name, check: check)
            }
        }
        try await awaitReplicas(of: key)
    }

    private func awaitReplicas(of key: TenantName) async throws(LeibrixError) {
        guard let cluster else { return }
        try await untilStopped { await cluster.awaitReplicas(of: key) }
    }

    /// Waits for other workers. Their work goes on without a statement that is cancelled or has timed out.
    private func untilStopped(_ body: @escaping @Sendable () async throws(LeibrixError) -> Void)
        async throws(LeibrixError)
    {
        try await RemoteCall.wait(check: check) { (finish: @escaping @Sendable (Result<Void, LeibrixError>) -> Void) in
            Task {
                do throws(LeibrixError) { finish(.success(try await body())) } catch { finish(.failure(error)) }
            }
        }
    }

    /// The leader refuses a load that another replica has overtaken.
    private func repeatingIfOvertaken(attempts: Int = 5, _ load: () async throws(LeibrixError) -> Void)
        async throws(LeibrixError)
    {
        do throws(LeibrixError) { try await load() } catch {
            guard error.code == .serializationFailure, attempts > 1 else { throw error }
            try await repeatingIfOvertaken(attempts: attempts - 1, load)
        }
    }

    package func isSharded(_ name: @autoclosure () -> String) -> Bool {
        shards != nil && record(name())?.spec.isSharded == true && draft?.creates(name()) != true
    }

    package func notReady(_ name: String) -> LeibrixError? {
        if draft?.creates(name) == true {
            return LeibrixError(
                .notReady, "dataset \"\(name)\" is not READY yet: it loads when its transaction has committed",
                hint: "COMMIT, and wait for the load with REFRESH DATASET.")
        }
        guard let key = keyIfAny(name), case .notReady(let error, _) = engine.readiness(tenant: tenant, name: key.name)
        else { return nil }
        return error
    }

    func staleDataset(_ name: DatasetName) -> StaleDataset? { engine.staleDataset(keyIfAny(name.key)) }

    var resumingDatasets: [String] { engine.resumingDatasets(tenant: tenant) }

    func awaitResume(of name: String, atMostMS: Int?, check: @escaping @Sendable () throws(LeibrixError) -> Void)
        async throws(LeibrixError) -> StaleDataset?
    {
        guard let key = keyIfAny(name) else { return nil }
        return try await engine.awaitResume(of: key, atMostMS: atMostMS, check: check)
    }

    var directoryVersion: UInt64 { relations.version }

    package var directory: DatasetDirectory {
        guard draft?.isEmpty != false else { return DatasetDirectory(records) }
        // Read first: newer records may be kept under an older version, never the reverse.
        let version = directoryVersion
        if let kept = known.withLock({ $0 }), kept.version == version { return kept.directory }
        let made = DatasetDirectory(engine.datasets(tenant: tenant))
        _ = known.withLock { exchange(&$0, with: (version, made)) }
        return made
    }

    func changeAccess(_ name: String, _ change: @escaping @Sendable (inout DatasetAccess) throws(LeibrixError) -> Void)
        async throws(LeibrixError)
    {
        try await engine.changeAccess(tenant: tenant, name: key(name).name, in: draft, change)
    }

    package var accelerator: Accelerator? { engine.accelerator }

    package func dataset(withRollup name: String) -> String? {
        records.first { $0.spec.rollups[name] != nil }?.spec.name
    }

    func setRollup(_ rollup: DatasetSpec.Rollup?, named name: String, on dataset: String) async throws(LeibrixError) {
        try await engine.setRollup(rollup, named: name, on: key(dataset), in: draft)
    }

    func emptyRelation(of name: String) throws(LeibrixError) -> RelationChange? {
        try engine.emptyRelation(of: key(name), in: draft)
    }

    func recentRows(_ name: String, rowsMax: Int) -> String? {
        keyIfAny(name).flatMap { engine.recentRows(of: $0, rowsMax: Int64(rowsMax)) }
    }
    func limitAction(_ name: String) -> LimitAction? { record(name)?.spec.onLimit }
    package func places(_ name: String, in micros: ClosedRange<Int64>, heats: Bool) -> EpochPlaces? {
        keyIfAny(name).map { engine.places(of: $0, in: micros, heats: heats) } ?? EpochPlaces()
    }
    func hasEngine(_ name: String) -> Bool {
        keyIfAny(name).map { engine.hasEngine(tenant: tenant, name: $0.name) } ?? false
    }
    func hasFallback(_ name: String) -> Bool { record(name)?.spec.servesUnloadedRows ?? false }

    func openSource(_ names: [String]) async throws(LeibrixError) -> SourceLease {
        let keys: [String] = try names.map { (name) throws(LeibrixError) in try key(name).name }
        return try await engine.openSource(tenant: tenant, datasets: keys, in: draft)
    }

    var datasetNames: [String] { records.map(\.spec.name) }
    var catalogNames: [String] { engine.catalogs(tenant: tenant, in: draft).map(\.name) }
    var relationVersion: UInt64 { relations.version }
}
