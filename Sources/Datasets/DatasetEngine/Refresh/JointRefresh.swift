// A refresh of several datasets that publishes all or none, or of one at a named snapshot.
//
// It takes the datasets' lanes in the order of their keys, so two of them never wait for each other. It loads one
// dataset after another on one thread, and publishes them in one flip.
//
// The datasets remember their group. Afterwards, whatever would refresh one of them unasked is a joint refresh too, and
// aims at the published snapshots: a replica or follower that catches up, damaged files, epochs that move into memory.
// Otherwise it would bring one dataset's newer rows alone. Only a `refresh` period and REFRESH go further.
internal import Base
internal import Catalog
internal import Platform

/// One thread uses it at a time: first those that hand it the lanes, then the one that loads.
final class JointRefresh: @unchecked Sendable {
    enum Aim {
        /// The named snapshots, and the newest of the others.
        case requested([TenantName: String])
        case published
    }

    let keys: [TenantName]
    private let engine: DatasetEngine
    private let aim: Aim
    private let finish: RefreshLane.Waiter?
    /// Of the first keys, whose lanes it holds.
    private var generations: [Int64] = []
    private var marks: [TenantName: String] = [:]
    private var staged: [StagedLoad] = []

    init(_ keys: [TenantName], at aim: Aim, in engine: DatasetEngine, finish: RefreshLane.Waiter?) {
        (self.keys, self.aim, self.engine, self.finish) = (keys.sorted(), aim, engine, finish)
    }

    /// What a request for one dataset of a group becomes; nil for any other dataset.
    convenience init?(following key: TenantName, in engine: DatasetEngine, finish: RefreshLane.Waiter?) {
        let group: [TenantName] = engine.state.withLock { state in
            guard let own = state.datasets[key], own.replacement == nil, own.isInGroup else { return [] }
            return state.datasets.compactMap { other, dataset in
                let isMember: Bool = dataset.isInGroup && own.spec.quality.refreshGroup.contains(dataset.record.id)
                return other == key || other.tenant == key.tenant && isMember ? other : nil
            }
        }
        guard !group.isEmpty else { return nil }
        self.init(
            group.filter { $0 == key || engine.configuration.loads($0) }, at: .published, in: engine, finish: finish)
    }

    func snapshot(of key: TenantName) -> String? { if case .requested(let named) = aim { named[key] } else { nil } }
    func wantedMark(of key: TenantName) -> String? { marks[key] }
    func add(_ load: StagedLoad) { staged.append(load) }

    private var isRequested: Bool { if case .requested = aim { true } else { false } }

    /// Does not block.
    func start() {
        while generations.count < keys.count {
            let key: TenantName = keys[generations.count]
            // The last statement inside the lock may hand this object to another thread.
            let (isThere, generation): (Bool, Int64?) = engine.state.withLock { state in
                guard let generation = state.datasets[key]?.generation, !state.isStopping else { return (false, nil) }
                if state.datasets[key]?.lane.join({ _ in self.start() }) == true { return (true, nil) }
                _ = state.datasets[key]?.lane.request(isForced: isRequested, waiter: nil)
                return (true, generation)
            }
            guard isThere else { return leave(.failure(DatasetEngine.unavailable(key))) }
            guard let generation else { return }
            generations.append(generation)
        }
        guard isRequested || keys.contains(where: needsWork) else { return leave(.success(())) }
        engine.state.withLock { $0.pendingLoads += 1 }
        ProcessActivity.note()
        engine.loadPool.start { [self] in run() }
    }

    /// Gives the lanes back without having asked a source.
    private func leave(_ result: Result<Void, LeibrixError>) {
        for (key, generation) in zip(keys, generations) {
            engine.ended(key, generation, .success(()), keepsSnapshot: true)
        }
        finish?(result)
    }

    private func isBehind(_ key: TenantName) -> Bool {
        guard let dataset = try? engine.requireDataset(key) else { return false }
        let own: String? = dataset.record.sourceMark
        return dataset.published == nil || dataset.schedule.failures > 0 || dataset.primaryMark.heard != nil
            || engine.configuration.readyMark(key) ?? own != own
    }

    private func needsWork(_ key: TenantName) -> Bool {
        guard let dataset = try? engine.requireDataset(key) else { return false }
        return isBehind(key) || dataset.isPartial || dataset.record.awaitsReload || dataset.record.isOutdated
            || dataset.record.loadedOptions != dataset.spec.loadOptions
    }

    private func run() {
        let endTurn: @Sendable () -> Void = engine.configuration.awaitLoadTurn()
        // Before the marks are read: the leader then refuses a set that was outdated by that time.
        engine.beginRefresh(of: keys)
        let looksForNewRows: Bool = isRequested || keys.contains(where: isBehind)
        if !isRequested { marks = publishedMarks() }
        let fullRefreshes: [Int] = keys.map { key in engine.state.withLock { $0.datasets[key]?.fullRefreshes.done ?? 0 }
        }
        var culprit: TenantName?
        let result: Result<Void, LeibrixError> = DatasetEngine.caught { () throws(LeibrixError) in
            for (key, generation) in zip(keys, generations) {
                culprit = key
                try stage(key, generation)
            }
            culprit = nil
            let dropped: Set<TenantName> = staged.isEmpty ? [] : try StagedLoad.publish(staged, in: engine)
            for load in staged where dropped.contains(load.run.key) { load.written?.abandon() }
        }
        func outcome(of key: TenantName) -> Result<Void, LeibrixError> {
            result.mapError { error in culprit.map { $0 == key ? error : heldBack(key, by: $0, error) } ?? error }
        }
        for load in exchange(&staged, with: []) {
            if case .failure(let error) = outcome(of: load.run.key) {
                load.written?.abandon()
                load.run.recordFailure(error, planned: load.plan.loads, loadID: load.loadID)
            }
            load.written?.memory.end()
        }
        endTurn()
        engine.state.withLock { state in
            state.pendingLoads -= 1
            guard case .failure = result else { return }
            for (key, done) in zip(keys, fullRefreshes) { state.datasets[key]?.fullRefreshes.done = done }
        }
        for (key, generation) in zip(keys, generations) {
            engine.ended(
                key, generation, outcome(of: key), keepsSnapshot: !looksForNewRows, hasLoaded: true,
                isRetried: !isRequested)
        }
        ProcessActivity.note()
        finish?(result)
    }

    private func stage(_ key: TenantName, _ generation: Int64) throws(LeibrixError) {
        let catalog = try engine.requireCatalog(engine.requireDataset(key, generation: generation).spec.catalog)
        var run = RefreshRun(
            engine: engine, key: key, generation: generation, catalog: catalog, isForced: isRequested || isBehind(key))
        run.joint = self
        do throws(LeibrixError) {
            guard try run.needsLoad(nil) else { return }
        } catch {
            run.recordFailure(error, planned: [])
            throw error
        }
        try run.load()
    }

    /// The sources' marks of the sets that are READY at one moment.
    private func publishedMarks() -> [TenantName: String] {
        func read() -> [TenantName: String] {
            var marks: [TenantName: String] = [:]
            for key in keys {
                guard let dataset = try? engine.requireDataset(key) else { continue }
                let elsewhere: String? = engine.configuration.readyMark(key) ?? dataset.primaryMark.followed
                guard let mark = (elsewhere ?? dataset.record.sourceMark).map({ LoadMark($0) }),
                    mark.revision >= dataset.spec.definitionRevision
                else { continue }
                marks[key] = mark.source
            }
            return marks
        }
        var marks: [TenantName: String] = read()
        while case let again = read(), again != marks { marks = again }
        return marks
    }

    /// The cause stays with the dataset that has failed, whose readers may be others.
    private func heldBack(_ key: TenantName, by culprit: TenantName, _ error: LeibrixError) -> LeibrixError {
        let other: String = engine.record(culprit)?.spec.qualifiedName.description ?? culprit.name
        return LeibrixError(
            isRequested ? .constraint : error.code,
            "dataset \"\(key.name)\" was not published, since the refresh of \"\(other)\" failed",
            hint: "They are published together. Correct that source, and refresh them again.")
    }
}

extension DatasetState {
    /// Whether the last REFRESH named its snapshot, or other datasets beside it.
    var isInGroup: Bool { !spec.quality.refreshGroup.isEmpty && spec.isNamed && spec.sharding == nil }
}
