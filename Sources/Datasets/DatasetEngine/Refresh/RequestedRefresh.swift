package import Base
package import Catalog
internal import Platform
package import RefreshRules
package import RemoteCalls

/// The engine's steps of a REFRESH statement. `check` is polled while one waits, and ends it by throwing.
package struct RequestedRefresh: Sendable {
    private static let timer = Deadlines()

    private let engine: DatasetEngine
    private let check: StopCheck

    package init(_ engine: DatasetEngine, check: @escaping StopCheck) { (self.engine, self.check) = (engine, check) }

    /// Returns once the source has the snapshot in the history that the dataset follows. So a refresh can publish
    /// neither what is still being audited on another branch, nor what the dataset has left behind.
    package func awaitSnapshot(_ snapshot: String, of key: TenantName) async throws(LeibrixError) {
        let deadlineMS: Int64 = engine.steadyMS + DatasetLimits.snapshotWaitMS
        while true {
            let record: DatasetRecord = try engine.requireDataset(key).record
            let subject: String = "snapshot \(snapshot.prefix(40)) of dataset \"\(record.spec.qualifiedName)\""
            switch try await standing(of: snapshot, record) {
            case .reached: return
            case .passed:
                throw LeibrixError(
                    .invalidValue, "\(subject) is older than \(record.snapshotID ?? ""), which it serves",
                    hint: "To go back, set the dataset's option \"snapshot\".", sqlState: "72000")
            case .awaited where engine.steadyMS >= deadlineMS:
                throw LeibrixError(
                    .statementTimeout, "\(subject) has not come within \(DatasetLimits.snapshotWaitMS / 1_000) s",
                    hint: "It must be committed to the branch that the dataset follows.")
            case .awaited:
                try await RemoteCall.wait(check: check) { (finish: @escaping RefreshLane.Waiter) in
                    _ = Self.timer.arm(milliseconds: DatasetLimits.snapshotPollMS) { finish(.success(())) }
                }
            }
        }
    }

    private func standing(of snapshot: String, _ record: DatasetRecord) async throws(LeibrixError) -> SnapshotStanding {
        let catalog: CatalogSpec = try engine.requireCatalog(record.spec.catalog)
        let request: JSON = [
            "do": "standing", "catalog": catalog.json, "table": Loader.table(record.spec), "spec": record.spec.json,
            "snapshot": .string(snapshot), "served": .optional(record.snapshotID),
        ]
        let answer: JSON = try await engine.loader.call(check: check) { [engine] (call) throws(LeibrixError) in
            try engine.loader.ask(catalog, request, call)
        }
        return answer["standing"]?.string.flatMap { SnapshotStanding(rawValue: $0) } ?? .awaited
    }

    /// Stores what all workers must know of a request before it loads: which datasets belong together, and whether
    /// they may shrink. It writes nothing where that is as it was.
    package func prepare(_ keys: [TenantName], isGroup: Bool, acceptsShrink: Bool) async throws(LeibrixError) {
        let records: [DatasetRecord] = try keys.map { (key) throws(LeibrixError) in
            try engine.requireDataset(key).record
        }
        // This server was promoted, if it has such marks.
        engine.state.withLock { for key in keys { $0.datasets[key]?.primaryMark = PrimaryMark() } }
        let group: [Int64] = isGroup ? records.map(\.id).sorted() : []
        let draft = DefinitionDraft()
        for record in records {
            let served: String? = engine.configuration.readyMark(record.spec.key) ?? record.sourceMark
            let accepted: String? = acceptsShrink && record.spec.quality.maxShrink != nil ? served : nil
            guard record.spec.quality.refreshGroup != group || record.spec.quality.shrinkAcceptedAfter != accepted
            else { continue }
            let change = DefinitionChange.alter(record) { record, _ in
                (record.spec.quality.refreshGroup, record.spec.quality.shrinkAcceptedAfter) = (group, accepted)
            }
            try await engine.stage(change, of: record.spec.tenant, in: draft)
        }
        if !draft.isEmpty { try await engine.commit(draft, of: keys[0].tenant, storing: nil) }
    }

    /// Publishes all or none. When `check` throws, the refresh goes on without the caller.
    package func publishTogether(_ keys: [TenantName], at snapshots: [TenantName: String]) async throws(LeibrixError) {
        if let key = keys.first(where: { !engine.configuration.loads($0) }) { throw DatasetEngine.heldElsewhere(key) }
        try await RemoteCall.wait(check: check) { (finish: @escaping RefreshLane.Waiter) in
            JointRefresh(keys, at: .requested(snapshots), in: engine, finish: finish).start()
        }
    }

    package func readyEpochs(of key: TenantName) -> [EpochRecord] {
        engine.shown { $0.datasets[key].map { $0.ready + $0.shardedEpochs } ?? [] }
    }

    /// `before` is what `readyEpochs` was.
    package func receipt(of key: TenantName, before: [EpochRecord]) throws(LeibrixError) -> RefreshReceipt {
        let dataset: DatasetState = try engine.requireDataset(key)
        var receipt = RefreshReceipt(
            dataset.spec.qualifiedName, before: before, after: dataset.ready + dataset.shardedEpochs)
        (receipt.snapshotID, receipt.refreshedMicros) = (dataset.record.snapshotID, dataset.refreshedMicros)
        receipt.warning = dataset.spec.droppedKeyNotice ?? dataset.record.fileNotice
        if receipt.warning == nil, let stale = dataset.staleness(nowMicros: engine.nowMicros), stale.failure == nil {
            receipt.warning = LeibrixError(
                .constraint, "the source has had no new rows within the dataset's fresh_within",
                hint: "leibrix.datasets shows when they last changed.", sqlState: "01000")
        }
        return receipt
    }
}
