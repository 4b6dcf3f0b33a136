// A database tells at best that its table changed, not where, and a compaction replaces files without changing a row. An
// epoch that still has as many rows is compared with the source, by its `RowDigest`, and kept if they are equal: with its
// rollups, indexes and cached partials.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit
internal import Platform

struct EpochComparison {
    let dataDirectory: String

    /// Moves the epochs whose rows are the same from the plan's loads to those that it keeps.
    func keepEqual(_ plan: inout LoadPlan, _ connection: Connection) throws(LeibrixError) {
        let served = Dictionary(plan.retired.map { ($0.record.epochID, $0.record) }) { first, _ in first }
        let columns = plan.columns
        let candidates = plan.loads.filter { epoch in
            served[epoch.slot.epochID].map { $0.rows == epoch.expected.rows && $0.eviction == nil && $0.has(columns) }
                ?? false
        }
        guard !candidates.isEmpty else { return }
        var filled: [PlannedEpoch] = candidates.filter { $0.expected.rows > 0 }
        do throws(LeibrixError) {
            // A single epoch has most likely changed, which a hash shows at a fraction of the digest's cost.
            if filled.count == 1, !plan.table.files.isEmpty {
                filled = try matching(filled, served, by: RowDigest.weakSum(columns), plan, connection)
            }
            filled = try matching(filled, served, by: RowDigest().sql(columns), plan, connection)
        } catch  where error.code != .cancelled && !plan.table.files.isEmpty {
            // Very wide rows may fit the loader's memory only for a load, which also reports a file that is damaged.
            Log.warning("dataset.compare", .text("dataset", plan.dataset.name), .text("error", error.message))
            filled = []
        }
        var equal: Set<String> = []
        for epoch in filled + candidates.filter({ $0.expected.rows == 0 }) {
            guard let record = served[epoch.slot.epochID] else { continue }
            equal.insert(record.epochID)
            plan.kept.append(record)
            // Without files all epochs have one mark, which the next change outdates anyway.
            if !plan.table.files.isEmpty { plan.newMarks[record.epochID] = epoch.sourceMark }
        }
        plan.loads.removeAll { equal.contains($0.slot.epochID) }
        plan.retired.removeAll { equal.contains($0.record.epochID) }
    }

    /// Returns the epochs for which an aggregate has the same value at the source and in their segments.
    private func matching(
        _ epochs: [PlannedEpoch], _ served: [String: EpochRecord], by aggregate: String, _ plan: LoadPlan,
        _ connection: Connection
    ) throws(LeibrixError) -> [PlannedEpoch] {
        guard !epochs.isEmpty else { return [] }
        let keys: String = epochs.map { String($0.key) }.joined(separator: ", ")
        let rows: String = "(\(try plan.query(epochs))) SEMI JOIN unnest([\(keys)]) k(__lbx_key) USING (__lbx_key)"
        var atSource: [Int64: Value] = [:]
        for row in try connection.rows("SELECT __lbx_key, \(aggregate) FROM \(rows) GROUP BY 1") {
            if let key = row[0].int64 { atSource[key] = row[1] }
        }
        let local = try Database(DatabaseConfiguration(threads: 2)).connect()
        try local.execute("SET TimeZone = 'UTC'")
        let relations = try RelationCatalog(attachingTo: local, name: "served")
        return epochs.filter { epoch in
            // An epoch that cannot be read is loaded again.
            guard let record = served[epoch.slot.epochID], (try? publish(record, to: relations)) != nil,
                let own = try? local.rows("SELECT \(aggregate) FROM served.public.rows").first?.first
            else { return false }
            return own == atSource[epoch.key]
        }
    }

    private func publish(_ epoch: EpochRecord, to relations: RelationCatalog) throws(LeibrixError) {
        let columns = epoch.columns.map { RelationColumn($0.name, $0.type) }
        var groups: [RowGroup] = []
        for segment in epoch.segments {
            groups += try SegmentFile.map(dataDirectory + "/" + segment.path).rowGroups(for: columns)
        }
        try relations.publish([
            .put(schema: "public", name: "rows", RelationSnapshot(columns: columns, rowGroups: groups))
        ])
    }
}

extension EpochRecord {
    /// Whether it was written with exactly these columns.
    func has(_ columns: [ColumnDefinition]) -> Bool { self.columns.map(\.field) == columns.map(\.field) }
}
