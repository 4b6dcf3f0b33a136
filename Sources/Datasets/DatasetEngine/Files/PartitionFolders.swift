// Parquet files in folders with Hive's names, such as day=2024-02-29. Only the newest file and those of the partitions
// that a dataset wants are opened. Files also define the table's columns, so all are opened where these lack one.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct PartitionFolders {
    let poll: SourcePoll
    let use: SourceUse
    let nowMS: Int64
    let connection: Connection
    /// Opens all files of a poll.
    let describe: (SourcePoll) throws(LeibrixError) -> SourceTable

    func table() throws(LeibrixError) -> SourceTable {
        do throws(LeibrixError) {
            // All shards must have the same columns, whichever files each has seen.
            if let spec = use.spec, spec.leavesRowsOut, spec.sharding == nil, let table = try wantedTable(spec) {
                return table
            }
        } catch {
            // An error that is not for want of the other files comes again.
            if error.code == .cancelled { throw error }
        }
        return try describe(poll)
    }

    private func wantedTable(_ spec: DatasetSpec) throws(LeibrixError) -> SourceTable? {
        let named: [(file: SourceFile, values: [String: String])] = poll.files.compactMap { file in
            Self.values(in: file.uri).map { (file, $0) }
        }
        guard named.count > 1, let newest = named.map(\.file).max(by: { ($0.age, $0.uri) < ($1.age, $1.uri) }) else {
            return nil
        }
        let sample: SourceTable = try table(of: [newest])
        let columns: [ColumnDefinition] = try columns(of: newest)
        let keyColumns: [ColumnDefinition] = columns.filter { column in
            sample.partitionColumns.contains(column.foldedName)
                && named.allSatisfy { $0.values[column.foldedName] != nil }
        }
        let keys: [PartitionChoice.Key] = keyColumns.map { column in
            PartitionChoice.Key(column: column, values: named.map { $0.values[column.foldedName] })
        }
        guard var choice = try PartitionChoice(spec, keys, columns: columns, connection) else { return nil }
        var latest: [SourceFile] = []
        try choice.applyRetention(nowMS: nowMS, connection) { (places) throws(LeibrixError) in
            latest = places.map { named[$0].file }
            let found: SourceTable = try table(of: latest)
            return keyColumns.allSatisfy(found.columns.contains) ? found : nil
        }
        guard choice.wanted.count < named.count else { return nil }
        let unwanted: Set<String> = Set(
            Set(named.indices).subtracting(choice.wanted).map { named[$0].file.uri.bytewise })
        let wanted: [SourceFile] = poll.files.filter { !unwanted.contains($0.uri.bytewise) }
        let found: SourceTable = try table(of: wanted.isEmpty ? [newest] : wanted)
        // The window must not count from a file that turns out to be of another table.
        guard Set(found.files.map(\.uri)).isSuperset(of: latest.map(\.uri)), columns.allSatisfy(found.columns.contains)
        else { return nil }
        let selected: [ColumnDefinition] = try found.columns(selectedBy: spec)
        if case .incompatible = SchemaChange.between(dataset: use.columns, source: selected) { return nil }
        return found
    }

    private func table(of files: [SourceFile]) throws(LeibrixError) -> SourceTable {
        var some: SourcePoll = poll
        some.files = files
        return try describe(some)
    }

    /// Those of one file, with the types that the names of all folders give. DuckDB opens only the first of a list.
    private func columns(of file: SourceFile) throws(LeibrixError) -> [ColumnDefinition] {
        let paths: [String] = [file.uri] + poll.files.map(\.uri)
        var columns: [ColumnDefinition] = try SourceAdapters.columns(
            of: "read_parquet(\(SQLText.files(paths)), hive_partitioning = true)", connection)
        try PartitionTypes(paths.map { $0[...] }).correct(&columns, for: use)
        return columns
    }

    /// By folded column. Returns nil unless each folder's name is its value as it stands: without escapes, and not NULL.
    private static func values(in path: String) -> [String: String]? {
        var values: [String: String] = [:]
        for folder in path.parts(between: "/").dropLast() {
            guard let sign = folder.firstIndex(of: "=") else { continue }
            let value: String = String(folder[sign...].dropFirst())
            guard !["", "NULL", "__HIVE_DEFAULT_PARTITION__"].contains(value.uppercased()),
                !value.utf8.contains(where: "%+=?\\\n".utf8.contains),
                values.updateValue(value, forKey: ColumnDefinition.folded(String(folder[..<sign]))) == nil
            else { return nil }
        }
        return values.isEmpty ? nil : values
    }
}
