// A database tells at best that its table changed, not where. An epoch that still has as many rows is compared with the
// source, by its `RowDigest`, and kept if they are equal: with its rollups, indexes and cached partials.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit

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
        let (digest, filled) = (RowDigest().sql(columns), candidates.filter { $0.expected.rows > 0 })
        var atSource: [Int64: Value] = [:]
        if !filled.isEmpty {
            for row in try connection.rows("SELECT __lbx_key, \(digest) FROM (\(try plan.query(filled))) GROUP BY 1") {
                if let key = row[0].int64 { atSource[key] = row[1] }
            }
        }
        let local = try Database(DatabaseConfiguration(threads: 2)).connect()
        try local.execute("SET TimeZone = 'UTC'")
        let relations = try RelationCatalog(attachingTo: local, name: "served")
        var equal: Set<String> = []
        for epoch in candidates {
            guard let record = served[epoch.slot.epochID] else { continue }
            if record.rows > 0 {
                // An epoch that cannot be read is loaded again.
                guard (try? publish(record, to: relations)) != nil,
                    let own = try? local.rows("SELECT \(digest) FROM served.public.rows").first?.first,
                    own == atSource[epoch.key]
                else { continue }
            }
            equal.insert(record.epochID)
            plan.kept.append(record)
        }
        plan.loads.removeAll { equal.contains($0.slot.epochID) }
        plan.retired.removeAll { equal.contains($0.record.epochID) }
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
