// A data file's mark includes every delete that may apply to it, so a new delete changes only the epochs of those files.
// Including one that does not apply costs a comparison. Leaving one out would keep deleted rows.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import LakeFormats

struct IcebergDeleteMarks {
    typealias Entry = IcebergEqualityDeletes.Entry

    private static let targets: String = "memory.main.__lbx_iceberg_targets"

    /// Position deletes and vectors by the name of their data file, since writers spell its folder in several ways.
    private var byFileName: [String: [String]] = [:]
    /// Equality deletes by partition, the newest first. Each mark covers that delete and all before it in the list.
    private var byPartition: [String?: [(sequence: Int64, mark: String)]] = [:]

    init(_ deletes: [Entry], table metadata: JSON, _ connection: Connection) throws(LeibrixError) {
        let positional: [String] = deletes.filter { !$0.isEquality && $0.vector == nil }.map(\.path)
        let targets: [String: [String]] = try Self.dataFiles(
            namedIn: positional.map(SourceAdapters.path), table: metadata["table-uuid"]?.string ?? "", connection)
        for delete in deletes.sorted(by: { ($0.sequence, $0.path) > ($1.sequence, $1.path) }) {
            let mark: String = "\(delete.path)|\(delete.sequence)|\(delete.fields)"
            if delete.isEquality {
                let chained: String = MarkHash.of([byPartition[delete.partition]?.last?.mark ?? "", mark])
                byPartition[delete.partition, default: []].append((delete.sequence, chained))
            } else if let vector = delete.vector, case .file(_, let offset) = vector.place {
                byFileName[vector.data.fileName, default: []].append("\(mark)|\(offset)")
            } else {
                for path in targets[SourceAdapters.path(delete.path)] ?? [] {
                    byFileName[path.fileName, default: []].append(mark)
                }
            }
        }
    }

    /// Returns the files with their deletes in their marks, or nil if `entries` lacks one of them.
    func marking(_ files: [SourceFile], _ entries: [Entry]) -> [SourceFile]? {
        let byPath: [String: [Entry]] = Dictionary(grouping: entries, by: \.path)
        var marked: [SourceFile] = files
        for index in files.indices {
            guard let found = byPath[files[index].uri], found.count == 1, let entry = found.first else { return nil }
            var marks: [String] = byFileName[entry.path.fileName] ?? []
            for partition in [entry.partition, nil] {
                let deletes: [(sequence: Int64, mark: String)] = byPartition[partition] ?? []
                let later: Int = deletes.countOfPrefix { $0.sequence > entry.sequence }
                if later > 0 { marks.append(deletes[later - 1].mark) }
            }
            if !marks.isEmpty { marked[index].mark += "|\(entry.sequence)|\(MarkHash.of(marks))" }
        }
        return marked
    }

    /// Reads the delete files themselves, because the bounds in manifests may be cut short or missing. They never change,
    /// so the instance keeps what it has read.
    private static func dataFiles(namedIn paths: [String], table: String, _ connection: Connection)
        throws(LeibrixError) -> [String: [String]]
    {
        guard !paths.isEmpty else { return [:] }
        try connection.execute("CREATE TABLE IF NOT EXISTS \(targets) (uuid VARCHAR, path VARCHAR, target VARCHAR)")
        if try connection.rows("SELECT count(*) FROM \(targets)").first?.first?.int64 ?? 0 > DatasetLimits.footerRowsMax
        {
            try connection.execute("DELETE FROM \(targets)")
        }
        var rows: [[Value]] = try connection.rows(
            "SELECT path, target FROM \(targets) WHERE uuid = \(sqlString(table))")
        let known: Set<String> = Set(rows.compactMap { $0[0].text?.bytewise })
        if case let missing = paths.filter({ !known.contains($0.bytewise) }), !missing.isEmpty {
            let list: String = SQLText.list(missing)
            rows += try connection.rows(
                """
                INSERT INTO \(targets) SELECT \(sqlString(table)), \(list)[file_index::BIGINT + 1], file_path
                FROM (SELECT DISTINCT file_index, file_path FROM read_parquet(\(SQLText.files(missing)), hive_partitioning = false))
                RETURNING path, target
                """)
        }
        return Dictionary(grouping: rows) { $0[0].text ?? "" }.mapValues { $0.compactMap { $0[1].text } }
    }
}
