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
    let dataDirectory: String
    let directory: String
    let isConfined: Bool
    let packs: Bool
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
        let options = SegmentWriterOptions(metadata: ["dataset": plan.dataset.name], packs: packs) {
            [engine] bytes throws(LeibrixError) in
            try engine.reserve(bytes)
        }
        var writers: [Int64: SegmentWriter] = [:]
        for planned in group {
            writers[planned.key] = try SegmentWriter(directory: directory, name: planned.slot.epochID, columns: columns, options: options)
        }
        let router = EpochRouter(writers: writers, columnCount: columns.count) { [engine] rows in engine.tell(rows: rows) }
        do throws(LeibrixError) {
            try copyServedRows(columns, into: writers)
            try connection.copy(plan.query(group), into: router, isConfined: isConfined)
            for (key, writer) in writers { files[key] = try writer.finish().filter { $0.rows > 0 } }
        } catch {
            for writer in writers.values { writer.abandon() }
            throw error
        }
    }

    /// Those that are written again with their epoch's new rows. The scan verifies their checksums.
    private func copyServedRows(_ columns: [RelationColumn], into writers: [Int64: SegmentWriter]) throws(LeibrixError)
    {
        let copying: [Int64: SegmentWriter] = writers.filter { plan.bases[$0.key]?.copied.isEmpty == false }
        guard !copying.isEmpty else { return }
        let configuration = DatabaseConfiguration(threads: threads, settings: ["preserve_insertion_order": "false"])
        let connection = try Database(configuration).connect()
        let relations = try RelationCatalog(attachingTo: connection, name: "served")
        for (key, writer) in copying {
            var groups: [RowGroup] = []
            for file in plan.bases[key]?.copied ?? [] {
                groups += try SegmentFile.map(dataDirectory + "/" + file.path).rowGroups(for: columns)
            }
            try relations.publish([
                .put(schema: "public", name: "rows", RelationSnapshot(columns: columns, rowGroups: groups))
            ])
            try connection.copy("SELECT * FROM served.public.rows", into: writer)
        }
    }
}
