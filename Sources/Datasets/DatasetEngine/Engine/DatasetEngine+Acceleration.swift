// What the accelerator hears of datasets. Its memory is what epochs leave of the budget: a load never counts it, and it
// shrinks while the load writes.
internal import Acceleration
public import Base
public import Catalog
internal import ColumnStore
internal import Columnar
internal import ControlStore
package import DuckDBKit
internal import Platform

extension DatasetEngine {
    private static let rollupsPerDatasetMax = 256

    func updateAccelerator() {
        acceleratorUpdates.withLock { _ in
            let (statuses, spareBytes) = state.withLock { state in
                state.keepTotals()
                return (state.statuses, state.spareBytes)
            }
            accelerator.update(statuses, spareBytes: spareBytes)
        }
    }

    func rollupsTable(_ tenant: String?) -> SystemTable {
        SystemTable(schema: "leibrix", name: "rollups", columns: Accelerator.rollupColumns) { [accelerator] in
            accelerator.rollupRows(tenant: tenant)
        }
    }

    func indexesTable(_ tenant: String?) -> SystemTable {
        SystemTable(schema: "leibrix", name: "dataset_indexes", columns: Accelerator.indexColumns) { [accelerator] in
            accelerator.indexRows(tenant: tenant)
        }
    }

    /// Declares a rollup, or drops it with nil. Without a draft it waits until this process has built it, and one that
    /// cannot be built is not kept. Throws `undefinedDataset`, `limitExceeded` and `invalidOption`.
    public func setRollup(
        _ rollup: DatasetSpec.Rollup?, named name: String, on key: TenantName, in draft: DefinitionDraft? = nil
    ) async throws(LeibrixError) {
        try ObjectName.check(name, kind: "rollup")
        try await alter(key, in: draft) { (record) throws(LeibrixError) in
            record.spec.rollups[name] = rollup
            guard record.spec.rollups.count > Self.rollupsPerDatasetMax else { return }
            throw LeibrixError(
                .limitExceeded, "a dataset has at most \(Self.rollupsPerDatasetMax) rollups", hint: "Drop one.")
        }
        guard draft == nil else { return }
        let id = try requireDataset(key).record.accelerationID
        try await accelerator.catchUp(id)
        guard rollup != nil, let reason = accelerator.failure(ofRollup: name, dataset: id) else { return }
        try await setRollup(nil, named: name, on: key)
        throw LeibrixError(
            .invalidOption, "rollup \"\(name)\" cannot be built: \(reason)",
            hint: "Its expressions must work on every row, and its groups must fit the spare dataset_memory.")
    }

    /// A dataset that has not loaded yet as a relation without rows, against which a rollup's query can be bound.
    package func emptyRelation(of key: TenantName, in draft: DefinitionDraft?) throws(LeibrixError) -> RelationChange? {
        var record: DatasetRecord = try requireRecord(key, in: draft)
        if record.columns.isEmpty { record.columns = record.spec.checkedColumns?.columns ?? [] }
        guard !record.columns.isEmpty else { return nil }
        return .put(dataset: record.spec.name, try Self.snapshot(record, []) {})
    }
}

extension EngineState {
    var spareBytes: Int? { budgetBytes.map { Int(max($0 - residentBytes, 0)) } }

    fileprivate var statuses: [DatasetStatus] {
        datasets.values.map { dataset in
            var status = DatasetStatus(
                id: dataset.record.accelerationID, tenant: dataset.spec.tenant,
                name: DatasetName(key: label(dataset.spec.key)).description)
            status.snapshot = dataset.published
            status.bytes = Int(dataset.residentBytes) + dataset.totals.bytesSavedByPacking
            status.declared = dataset.spec.rollups.mapValues(\.definition)
            status.declaredIndexes = dataset.spec.indexes
            status.sourceIndexes = dataset.spec.sourceIndexes
            return status
        }
    }
}

extension DatasetRecord {
    /// Differs from that of an earlier dataset with the same name.
    var accelerationID: String {
        stableDigest([spec.tenant, spec.key.name, String(max(createdMicros, spec.definitionRevision))])
    }

    var identity: DatasetIdentity {
        // Unix time and text are ordinary columns to queries.
        let time = columns.first { $0.foldedName == spec.timeColumn.map(ColumnDefinition.folded) }
        let isTime = time.flatMap { TimeKind($0.type) } != nil
        var identity = DatasetIdentity(id: accelerationID, timeColumn: isTime ? spec.timeColumn : nil)
        (identity.sourceSnapshot, identity.loadedMicros) = (snapshotID ?? "", flippedMicros ?? 0)
        return identity
    }

    /// What derived data is kept for: each segment that an epoch has, or had before its eviction; otherwise the whole
    /// epoch. Ids go by content, so they outlast an append, and a reload with the same bytes.
    func parts(of epochs: [EpochRecord]) -> [[(id: UInt64, rows: Int64)]] {
        let schema = stableDigest(columns.map { "\($0.name) \($0.type)" })
        return epochs.map { epoch in
            let checksums: [String] = (epoch.eviction?.checksums ?? epoch.segments.map(\.checksum)).map { String($0) }
            let counts: [Int64] = epoch.eviction?.segmentRows ?? epoch.segments.map(\.rows)
            guard counts.count > 1, counts.count == checksums.count else {
                return [(stableHash([schema, epoch.epochID] + checksums), epoch.rows)]
            }
            // The same rows may be appended twice, and must count twice.
            var repeats: [String: Int] = [:]
            return zip(checksums, counts).map { checksum, rows in
                let suffix: [String] = repeats[checksum].map { ["repeat \($0)"] } ?? []
                repeats[checksum, default: 0] += 1
                return (stableHash([schema, epoch.epochID, checksum] + suffix), rows)
            }
        }
    }
}
