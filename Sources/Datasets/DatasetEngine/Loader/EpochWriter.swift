internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit

/// Reads the groups of a plan and leaves synced files. One statement a group.
struct EpochWriter {
    let plan: LoadPlan
    let threads: Int
    /// Unsealed rows may take as much as DuckDB.
    let memoryBytes: Int
    let segments: SegmentReader
    let directory: String
    let isConfined: Bool
    let engine: EngineLine

    /// Files by the key of their epoch.
    func write(_ connection: Connection) throws(LeibrixError) -> [Int64: [SegmentSummary]] {
        var files: [Int64: [SegmentSummary]] = [:]
        for group in plan.groups(threads: threads, memoryBytes: memoryBytes) { try write(group, connection, &files) }
        return files
    }

    private func write(
        _ group: [PlannedEpoch], _ connection: Connection, _ files: inout [Int64: [SegmentSummary]]
    ) throws(LeibrixError) {
        let columns = plan.columns.map { RelationColumn($0.name, $0.type) }
        let options = SegmentWriterOptions(metadata: ["dataset": plan.dataset.name], packs: true) {
            [engine] bytes throws(LeibrixError) in
            try engine.reserve(bytes)
        }
        var writers: [Int64: SegmentWriter] = [:]
        for planned in group {
            writers[planned.key] = try SegmentWriter(directory: directory, name: planned.slot.epochID, columns: columns, options: options)
        }
        let router = EpochRouter(writers: writers, columnCount: columns.count) { [engine] rows in engine.tell(rows: rows) }
        do throws(LeibrixError) {
            try copyServedRows(into: writers)
            try connection.copy(plan.query(group), into: router, isConfined: isConfined)
            for (key, writer) in writers { files[key] = try writer.finish().filter { $0.rows > 0 } }
        } catch {
            for writer in writers.values { writer.abandon() }
            throw error
        }
    }

    /// Those that are written again with their epoch's new rows. The scan verifies their checksums.
    private func copyServedRows(into writers: [Int64: SegmentWriter]) throws(LeibrixError) {
        for (key, writer) in writers {
            guard let copied = plan.bases[key]?.copied, !copied.isEmpty else { continue }
            try segments.withRows(of: segments.paths(of: copied), columns: plan.columns, threads: threads) {
                (connection) throws(LeibrixError) in
                _ = try connection.copy("SELECT * FROM \(SegmentReader.relation)", into: writer)
            }
        }
    }
}
