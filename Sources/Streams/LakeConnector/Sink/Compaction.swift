// Appends: files of one partition and a similar row count are merged, so a row is rewritten a few times at most.
//
// Upserts: an equality delete applies to the files of earlier commits. The newest commits are merged into one: the
// rows that survive among them, and all of their deleted keys, which still apply to everything older.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import IcebergWriter

/// Live files of a sink, to which no other writer's deletes apply.
struct OwnFiles {
    /// `sequence` orders their commits.
    var files: [(file: DataFile, sequence: Int64)] = []
    /// Whether the table has files besides these. For upserts, all of those are older.
    var hasOthers = false
}

struct Compaction {
    /// The files of each commit, oldest first.
    private let commits: [[DataFile]]
    /// Whether older files are left for the deletes to apply to.
    private let keepsDeletes: Bool

    var inputs: [DataFile] { commits.flatMap(\.self) }

    /// nil where none is due.
    init?(appends own: OwnFiles) {
        let small = own.files.filter { $0.file.bytes < LakeLimits.smallFileBytes && !$0.file.isDeletes }
        let groups = Dictionary(grouping: small) { [$0.file.partition, Self.tier(rows: $0.file.records)] }
        guard let group = groups.values.max(by: { $0.count < $1.count }), group.count >= LakeLimits.compactionFanIn
        else { return nil }
        var bytes = 0
        let chosen = group.sorted { $0.sequence < $1.sequence }.map(\.file).prefix { file in
            bytes += file.bytes
            return bytes <= LakeLimits.compactionBytesMax
        }
        (commits, keepsDeletes) = ([Array(chosen)], false)
    }

    init?(upserts own: OwnFiles) {
        let all = Dictionary(grouping: own.files, by: \.sequence).sorted { $0.key < $1.key }.map {
            $0.value.map(\.file)
        }
        var (count, rows, bytes) = (0, 0, 0)
        for commit in all.reversed() {
            let size = commit.reduce(0) { $0 + $1.records }
            bytes += commit.reduce(0) { $0 + $1.bytes }
            // A large, old commit is left until the newer ones have grown to its size.
            guard count == 0 || size <= 2 * rows, rows + size <= LakeLimits.compactionRowsMax,
                bytes <= LakeLimits.compactionBytesMax
            else { break }
            (count, rows) = (count + 1, rows + size)
        }
        guard count >= (all.count < 2 * LakeLimits.compactionFanIn ? LakeLimits.compactionFanIn : 2) else { return nil }
        (commits, keepsDeletes) = (Array(all.suffix(count)), own.hasOthers || count < all.count)
    }

    /// Of upserts that are all that a table will have.
    init(whole commits: [[DataFile]]) { (self.commits, keepsDeletes) = (commits, false) }

    private static func tier(rows: Int) -> Int {
        rows < LakeLimits.compactionFanIn ? 0 : 1 + tier(rows: rows / LakeLimits.compactionFanIn)
    }

    /// Writes the files that take the place of the inputs.
    func run(_ table: any LakeTable, _ writer: LakeWriter) throws(LeibrixError) -> [DataFile] {
        let keys = TableSchema(fields: writer.key)
        var (data, deletes) = ([String](), [String]())
        for (number, files) in commits.enumerated() {
            if let query = try Self.select(files.filter { !$0.isDeletes }, writer.schema, number, table) {
                data.append(query)
            }
            if let query = try Self.select(files.filter(\.isDeletes), keys, number, table) { deletes.append(query) }
        }
        let deleted = deletes.joined(separator: " UNION ALL ")
        let names = writer.key.map { sqlIdentifier($0.name) }
        let matches = names.map { "d.\($0) IS NOT DISTINCT FROM r.\($0)" } + ["d.leibrix_commit > r.leibrix_commit"]
        let filter = deletes.isEmpty ? "" : "ANTI JOIN (\(deleted)) d ON \(matches.joined(separator: " AND "))"
        var written: [DataFile] = []
        if !data.isEmpty {
            let query =
                "SELECT r.* EXCLUDE (leibrix_commit) FROM (\(data.joined(separator: " UNION ALL "))) r \(filter)"
            written = try table.write(query, writer.schema, partition: inputs[0].partition, by: writer)
        }
        if deletes.isEmpty, Self.rows(written) != Self.rows(inputs) {
            throw LeibrixError(
                .sourceCorrupt, "files of \(table.location) have other row counts than its metadata says")
        }
        guard keepsDeletes, !deletes.isEmpty else { return written }
        return written
            + (try table.write(
                deletes: "SELECT DISTINCT \(names.joined(separator: ", ")) FROM (\(deleted))", by: writer))
    }

    private static func rows(_ files: [DataFile]) -> Int { files.reduce(0) { $0 + $1.records } }

    /// Columns are read by field id, since their names and types may have changed.
    private static func select(_ files: [DataFile], _ schema: TableSchema, _ commit: Int, _ table: any LakeTable)
        throws(LeibrixError) -> String?
    {
        if files.isEmpty { return nil }
        let paths = try files.map { (file) throws(LeibrixError) in sqlString(try table.storage.resolve(file.path)) }
        let fields = schema.fields.map {
            "\($0.id): {name: \(sqlString($0.name)), type: '\($0.type)', default_value: NULL}"
        }
        return """
            SELECT *, \(commit) AS leibrix_commit FROM read_parquet([\(paths.joined(separator: ", "))],
              hive_partitioning = false, schema = MAP {\(fields.joined(separator: ", "))})
            """
    }
}

extension LakeTable {
    /// Writes a query's rows, all of one partition, as durable files that no version has yet.
    func write(_ query: String, _ schema: TableSchema, partition: Int?, by writer: LakeWriter) throws(LeibrixError)
        -> [DataFile]
    {
        var files = try storage.writeDataFiles(of: location) { (folder) throws(LeibrixError) in
            try IcebergTableWriter(location: folder, query: query)
                .copy(try storage.connection(), schema, .none, suffix: "-" + writer.identity)
        }
        for index in files.indices { files[index].partition = partition }
        return files
    }

    /// The same for a query of keys that are deleted.
    func write(deletes query: String, by writer: LakeWriter) throws(LeibrixError) -> [DataFile] {
        var files = try write(query, TableSchema(fields: writer.key), partition: nil, by: writer)
        for index in files.indices { files[index].equalityIDs = writer.key.map(\.id) }
        return files
    }
}
