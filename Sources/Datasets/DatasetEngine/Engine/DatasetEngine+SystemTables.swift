internal import Base
public import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import RefreshRules

extension DatasetEngine {
    /// leibrix.catalogs, leibrix.datasets, leibrix.epochs and leibrix.loads, of one tenant or of all.
    public func systemTables(tenant: String? = nil) -> [SystemTable] {
        [catalogsTable(tenant), datasetsTable(tenant), epochsTable(tenant), loadsTable(tenant), rollupsTable(tenant)]
            + accessTables(tenant) + [fileNotesTable(tenant), importsTable(tenant), indexesTable(tenant)]
    }

    private func catalogsTable(_ tenant: String?) -> SystemTable {
        let columns: [DataType.Field] = [
            .init("tenant", .varchar), .init("catalog", .varchar), .init("type", .varchar), .init("uri", .varchar),
            .init("options", .varchar),
        ]
        return SystemTable(schema: "leibrix", name: "catalogs", columns: columns) { [self] () throws(LeibrixError) in
            let found = state.withLock { $0.catalogs.values.filter { tenant == nil || $0.tenant == tenant } }
            return found.sorted { $0.key < $1.key }.map { spec in
                let options = spec.options.sorted { $0.key < $1.key }.map { JSON.Member($0.key, .string($0.value)) }
                return [
                    .string(spec.tenant), .string(spec.name), .string(spec.type.rawValue), .optional(spec.options["uri"]),
                    .string(JSON.object(options).text()),
                ]
            }
        }
    }

    private func datasetsTable(_ tenant: String?) -> SystemTable {
        let columns: [DataType.Field] = [
            .init("tenant", .varchar), .init("dataset", .varchar), .init("source", .varchar), .init("state", .varchar),
            .init("time_column", .varchar), .init("granularity", .varchar), .init("refresh_ms", .bigInt), .init("retain", .varchar),
            .init("replicas", .bigInt), .init("fallback", .boolean), .init("epochs", .bigInt), .init("rows", .bigInt),
            .init("bytes", .bigInt), .init("snapshot_id", .varchar), .init("created_at", .timestampTZ),
            .init("refreshed_at", .timestampTZ), .init("reason", .varchar), .init("reread", .boolean), .init("shard_by", .varchar), .init("shards", .bigInt),
            .init("dialect", .varchar), .init("on_limit", .varchar), .init("spread", .varchar),
            .init("stale_since", .timestampTZ), .init("dataset_id", .bigInt), .init("version", .bigInt),
            .init("on_schema_change", .varchar), .init("polls", .bigInt), .init("changed_at", .timestampTZ),
            .init("fresh_within_seconds", .bigInt),
        ]
        return SystemTable(schema: "leibrix", name: "datasets", columns: columns) { [self] () throws(LeibrixError) in
            let found = shown {
                $0.datasets.values.filter { (tenant == nil || $0.spec.tenant == tenant) && $0.spec.isNamed }
            }
            let sorted = found.sorted { ($0.spec.tenant, $0.spec.name) < ($1.spec.tenant, $1.spec.name) }
            return sorted.map { Self.row($0, nowMicros: nowMicros) }
        }
    }

    private static func row(_ dataset: DatasetState, nowMicros: Int64) -> [Value] {
        let ready = dataset.ready + dataset.shardedEpochs
        let spec = dataset.spec
        let state: EpochState = dataset.published != nil ? .ready : dataset.failure != nil ? .failed : .loading
        return [
            .string(spec.tenant), .string(spec.qualifiedName.description), .string(spec.sourceName),
            .string(state.rawValue),
            .optional(spec.timeColumn), .optional(spec.granularity?.description), .optional(spec.refreshMS),
            .optional(spec.retain?.description), spec.isOnAllWorkers ? .null : .integer(Int64(spec.replicas)),
            .boolean(spec.fallback),
            .integer(Int64(ready.count)), .integer(ready.reduce(0) { $0 + $1.rows }), .integer(ready.reduce(0) { $0 + $1.bytes }),
            .optional(dataset.record.snapshotID), .timestampTZ(dataset.record.createdMicros),
            .optional(micros: dataset.refreshedMicros),
            .optional(
                dataset.failure?.message ?? dataset.record.leftOutReason
                    ?? spec.tail.flatMap { _ in dataset.tailProblem }),
            .boolean(dataset.isReread), .optional(spec.hashSharding?.column),
            .optional(spec.hashSharding.map { Int64($0.count) }),
            .string((spec.dialect ?? .duckDB).rawValue), .optional(spec.onLimit?.rawValue),
            .optional(spec.sharding?.spread), .optional(micros: dataset.shownStaleSinceMicros(nowMicros: nowMicros)),
            .integer(dataset.record.id),
            .integer(spec.version), .string((spec.onSchemaChange ?? .stop).rawValue), .integer(dataset.polls),
            .optional(micros: dataset.changedMicros),
            .optional(spec.quality.freshWithin.map { Freshness.limitMS($0) / 1_000 }),
        ]
    }

    private func epochsTable(_ tenant: String?) -> SystemTable {
        let columns: [DataType.Field] = [
            .init("tenant", .varchar), .init("dataset", .varchar), .init("epoch_id", .varchar), .init("state", .varchar),
            .init("rows", .bigInt), .init("bytes", .bigInt), .init("snapshot_id", .varchar), .init("reason", .varchar),
            .init("version", .bigInt), .init("range_start", .timestampTZ), .init("range_end", .timestampTZ),
            .init("min_time", .timestampTZ), .init("max_time", .timestampTZ), .init("dimension_values", .varchar),
            .init("created_at", .timestampTZ), .init("ready_at", .timestampTZ),
            .init("resident", .boolean), .init("score", .double),
        ]
        return SystemTable(schema: "leibrix", name: "epochs", columns: columns) { [self] () throws(LeibrixError) in
            let scores = state.withLock { $0.datasets.mapValues(\.scores) }
            let labels = state.withLock { state in state.datasets.mapValues { state.label($0.spec.key) } }
            return epochRecords { tenant == nil || $0.tenant == tenant }.map { epoch in
                let score = epoch.range.flatMap { scores[epoch.datasetKey]?[$0.startMS] }
                let isResident = epoch.state == .ready && epoch.eviction == nil
                var epoch = epoch
                epoch.dataset = labels[epoch.datasetKey] ?? epoch.dataset
                return Self.row(epoch) + [.boolean(isResident), score.map(Value.double) ?? .null]
            }
        }
    }

    private static func row(_ epoch: EpochRecord) -> [Value] {
        let values = epoch.dimensionValues.map { JSON.Member($0.column, .string($0.value)) }
        return [
            .string(epoch.tenant), .string(DatasetName(key: epoch.dataset).description), .string(epoch.epochID),
            .string(epoch.state.rawValue),
            .integer(epoch.rows), .integer(epoch.bytes), .optional(epoch.snapshotID), .optional(epoch.reason),
            .integer(epoch.version), moment(epoch.range?.startMS), moment(epoch.range?.endMS), moment(epoch.timeBounds?.minMS), moment(epoch.timeBounds?.maxMS),
            values.isEmpty ? .null : .string(JSON.object(values).text()), .timestampTZ(epoch.createdMicros),
            .optional(micros: epoch.readyMicros),
        ]
    }

    /// The last epoch may end behind the last timestamp.
    private static func moment(_ milliseconds: Int64?) -> Value {
        .optional(micros: milliseconds.map { $0.magnitude < Int64.max / 1_000 ? $0 * 1_000 : $0.signum() * .max })
    }

    private func loadsTable(_ tenant: String?) -> SystemTable {
        let columns: [DataType.Field] = [
            .init("load_id", .bigInt), .init("tenant", .varchar), .init("dataset", .varchar), .init("state", .varchar),
            .init("snapshot_id", .varchar), .init("epochs", .bigInt), .init("epochs_done", .bigInt), .init("rows", .bigInt),
            .init("rows_done", .bigInt), .init("bytes_done", .bigInt), .init("progress", .double),
            .init("started_at", .timestampTZ), .init("finished_at", .timestampTZ), .init("error", .varchar),
            .init("version", .bigInt), .init("columns_before", .varchar), .init("columns_after", .varchar),
        ]
        return SystemTable(schema: "leibrix", name: "loads", columns: columns) { [self] () throws(LeibrixError) in
            let found = state.withLock { state in
                state.loads.filter { tenant == nil || $0.dataset.tenant == tenant }.map {
                    ($0, state.label($0.dataset))
                }
            }
            return found.map { load, label -> [Value] in
                [
                    .integer(load.loadID), .string(load.dataset.tenant),
                    .string(DatasetName(key: label).description), .string(load.phase.rawValue),
                    .optional(load.snapshotID), .integer(Int64(load.epochsTotal)), .integer(Int64(load.epochsDone)),
                    .integer(load.rowsTotal), .integer(load.rowsDone), .integer(load.bytesDone), .double(load.progress),
                    .timestampTZ(load.startedMicros), .optional(micros: load.finishedMicros), .optional(load.error),
                    .integer(load.version), .optional(load.columnsBefore), .optional(load.columnsAfter),
                ]
            }
        }
    }
}
