internal import Base

/// A layout in which metadata says which of a folder's files count. A folder with several is read as the first.
enum TableFormat: Comparable, CaseIterable, Sendable {
    case delta, iceberg, hudi, paimon, sparkStream

    /// Directly in the table's folder.
    var metadataFolder: String {
        switch self {
        case .delta: "_delta_log"
        case .iceberg: "metadata"
        case .hudi: ".hoodie"
        case .paimon: "schema"
        case .sparkStream: "_spark_metadata"
        }
    }

    private var title: String {
        switch self {
        case .delta: "a Delta table"
        case .iceberg: "an Iceberg table"
        case .hudi: "a Hudi table"
        case .paimon: "a Paimon table"
        case .sparkStream: "the output of a Spark stream"
        }
    }

    /// Spark's log only selects among the files that a listing finds.
    var endsListing: Bool { self != .sparkStream }

    /// Whether a file of this name in `metadataFolder` proves the format.
    func isShown(by name: String) -> Bool {
        switch self {
        case .delta: name.hasSuffix(".json") || name.hasSuffix(".parquet")
        case .iceberg: name.hasSuffix(".metadata.json") || name.hasSuffix(".metadata.json.gz")
        case .paimon: name == "schema-0"
        case .hudi, .sparkStream: true
        }
    }

    /// The format of a folder that has a file at this relative path.
    init?(path steps: ArraySlice<String>) {
        guard let first = steps.first, let name = steps.last, steps.count <= 2 else { return nil }
        if steps.count == 1 {
            guard name.hasPrefix(".hoodie_partition_metadata") else { return nil }
            self = .hudi
        } else {
            guard let found = Self.allCases.first(where: { $0.metadataFolder == first }), found.isShown(by: name)
            else { return nil }
            self = found
        }
    }

    /// For a reader of plain files.
    func refusal(_ folder: String) -> LeibrixError {
        let hint =
            switch self {
            case .delta, .iceberg, .sparkStream: "Read the whole folder with a catalog of type 'files'."
            case .hudi, .paimon: "Have it publish Iceberg or Delta metadata, or read it through Trino or StarRocks."
            }
        return LeibrixError(
            .notSupported, "\(folder) is \(title), whose files give wrong rows without its metadata", hint: hint)
    }

    /// For formats that keep all metadata in a database, so that only the names of their files give them away.
    static func refuseByNames(_ files: [SourceFile]) throws(LeibrixError) {
        try refuseDuckLake(files)
        try refuseHiveTransactions(files)
    }

    /// A compaction's base_N repeats the rows of the delta_M_N before it, and an aborted write leaves its folder.
    private static func refuseHiveTransactions(_ files: [SourceFile]) throws(LeibrixError) {
        let folders: Set<String> = Set(
            files.map { String(decoding: $0.uri.utf8.dropLast($0.name.utf8.count + 1), as: UTF8.self) })
        let found = folders.filter { folder in
            let words = folder.fileName.parts(between: "_")
            let numbers = words.dropFirst().prefix { $0.count == 7 && $0.allSatisfy(\.isNumber) }.count
            return words.first == "base" && numbers == 1 || words.first == "delta" && numbers == 2
        }
        guard folders.count > 1, let first = found.min() else { return }
        throw LeibrixError(
            .notSupported,
            "\(first) belongs to a transactional Hive table, whose files give wrong rows without its metastore",
            hint: "Read it through Trino or JDBC.")
    }

    private static func refuseDuckLake(_ files: [SourceFile]) throws(LeibrixError) {
        let found = files.first { file in
            let name = file.name
            guard name.hasPrefix("ducklake-"), name.hasSuffix(".parquet") else { return false }
            return name.dropFirst("ducklake-".count).prefix { $0.isHexDigit || $0 == "-" }.count >= 36
        }
        guard let found else { return }
        throw LeibrixError(
            .notSupported, "\(found.uri) belongs to a DuckLake, whose files give wrong rows without its catalog",
            hint: "Name the catalog's database: CREATE CATALOG … WITH (type = 'ducklake', uri = '…').")
    }
}
