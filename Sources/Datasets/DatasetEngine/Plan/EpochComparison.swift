// A database tells at best that its table changed, not where, and a compaction replaces files without changing a row. An
// epoch that still has as many rows is compared with the source, by its `RowDigest`, and kept if they are equal: with its
// rollups, indexes and cached partials.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

struct EpochComparison {
    let segments: SegmentReader
    let threads: Int
    let isConfined: Bool
    /// The source itself says that the table has changed.
    let expectsChange: Bool
    /// Of all the source's epochs, where `survey` has read them.
    var surveyed: (digest: RowDigest, sums: [Int64: RowDigest.Sum])?

    /// Counts and hashes a database's table in one pass. Returns nil unless it has as many rows as the dataset: only
    /// then are all epochs likely to be compared, which would read it again.
    mutating func survey(
        _ table: SourceTable, _ keys: EpochKeys, _ columns: [ColumnDefinition], ready: [EpochRecord],
        _ connection: Connection
    ) throws(LeibrixError) -> Survey? {
        guard table.server != nil, keys.keepsAllRows, ready.count > (expectsChange ? 1 : 0),
            table.rowsTotal == ready.reduce(0, { $0 + $1.rows }),
            ready.allSatisfy({ $0.eviction == nil && $0.has(columns) })
        else { return nil }
        let rows: String = """
            (SELECT \(LoadPlan.selection(columns, of: table)), \(keys.expression) AS __lbx_key,
              epoch_us(\(keys.time ?? "NULL::TIMESTAMP")) AS __lbx_micros FROM \(try table.whole()))
            """
        let digest: RowDigest = RowDigest(columns)
        let sums: [Int64: RowDigest.Sum] = try digest.sums(
            of: rows, by: "__lbx_key", micros: "__lbx_micros", connection, isConfined: isConfined)
        surveyed = (digest, sums)
        return Survey(epochs: sums.mapValues(\.counted), rowsOutside: 0)
    }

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
        // The change must be in the only epoch, so comparing first would read the database's table twice.
        if expectsChange, plan.table.server != nil, plan.kept.isEmpty, plan.loads.count == 1, plan.retired.count == 1,
            !filled.isEmpty
        {
            plan.comparedLater = plan.retired[0].record
            return
        }
        do throws(LeibrixError) {
            // A single epoch has most likely changed, which a hash shows at a fraction of the digest's cost.
            if filled.count == 1, !plan.table.files.isEmpty {
                let atSource: Value? = try weakSum(of: "(\(plan.query(of: filled[0])))", columns, connection)
                let paths: [String] = segments.paths(of: served[filled[0].slot.epochID]?.segments ?? [])
                if weakSum(of: paths, columns) != atSource { filled = [] }
            }
            filled = try matching(filled, served, plan, connection)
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

    /// Whether the files that a plan has written have the rows of the epoch that it was to compare later.
    func isUnchanged(_ plan: LoadPlan, written: [String]) -> Bool {
        guard let epoch = plan.comparedLater, !plan.isPartial else { return false }
        let (paths, columns): ([String], [ColumnDefinition]) = (segments.paths(of: epoch.segments), plan.columns)
        guard weakSum(of: paths, columns) == weakSum(of: written, columns) else { return false }
        let digest: RowDigest = RowDigest(columns)
        return sum(of: paths, digest)?.hasSameRows(as: sum(of: written, digest)) ?? false
    }

    /// Returns the epochs that have the same digest at the source and in their segments.
    private func matching(
        _ epochs: [PlannedEpoch], _ served: [String: EpochRecord], _ plan: LoadPlan, _ connection: Connection
    ) throws(LeibrixError) -> [PlannedEpoch] {
        guard !epochs.isEmpty else { return [] }
        let digest: RowDigest = surveyed?.digest ?? RowDigest(plan.columns)
        let atSource: [Int64: RowDigest.Sum] =
            if let surveyed { surveyed.sums } else {
                try digest.sums(
                    of: "(\(plan.query(epochs)))", by: "__lbx_key", among: Set(epochs.map(\.key)), connection,
                    isConfined: isConfined)
            }
        return epochs.filter { epoch in
            guard let record = served[epoch.slot.epochID], let expected = atSource[epoch.key] else { return false }
            return expected.hasSameRows(as: sum(of: segments.paths(of: record.segments), digest))
        }
    }

    /// Returns nil for segments that cannot be read. Their epoch is loaded again.
    private func sum(of paths: [String], _ digest: RowDigest) -> RowDigest.Sum? {
        try? segments.withRows(of: paths, columns: digest.columns, threads: threads) {
            (connection) throws(LeibrixError) in
            try digest.sums(of: SegmentReader.relation, by: "0::BIGINT", connection, isConfined: false)[0]
        }
    }

    private func weakSum(of paths: [String], _ columns: [ColumnDefinition]) -> Value? {
        try? segments.withRows(of: paths, columns: columns, threads: threads) { (connection) throws(LeibrixError) in
            try weakSum(of: SegmentReader.relation, columns, connection)
        }
    }

    private func weakSum(of relation: String, _ columns: [ColumnDefinition], _ connection: Connection)
        throws(LeibrixError) -> Value?
    {
        try connection.rows("SELECT \(RowDigest.weakSum(columns)) FROM \(relation)").first?.first
    }
}

extension EpochRecord {
    /// Whether it was written with exactly these columns.
    func has(_ columns: [ColumnDefinition]) -> Bool { self.columns.map(\.field) == columns.map(\.field) }
}
