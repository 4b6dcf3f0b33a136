// The state of a Delta table at one version: its newest complete checkpoint, then the commits after it.
//
//   N.checkpoint.parquet                      the actions of all versions up to N
//   N.checkpoint.PART.PARTS.parquet           the same in PARTS files
//   N.checkpoint.UUID.parquet | .json         the same, or part of it, with the rest in _sidecars/ (checkpoints of version 2)
//   N.json                                    the actions of version N
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// The live files of one version, and its columns.
struct DeltaLog {
    let folder: String
    private var live: [String: DeltaFile] = [:]
    private(set) var schema = DeltaSchema()
    private(set) var readerVersion: Int64 = 1
    private(set) var readerFeatures: [String] = []
    /// Commits that no checkpoint covers.
    private(set) var tailLength: Int64 = 0

    init(folder: String) { self.folder = folder }

    var files: [DeltaFile] { live.keys.sorted().compactMap { live[$0] } }

    mutating func replay(to version: Int64, _ connection: Connection) throws(LeibrixError) {
        var first: Int64 = 0
        if let checkpoint = try newestCheckpoint(atMost: version, connection) {
            try load(checkpoint.files, connection)
            first = checkpoint.version + 1
        }
        guard first <= version else { return }
        tailLength = version - first + 1
        for number in first...version {
            let text = try SourceFiles.read("\(folder)/\(padded(Int(number), 20)).json", connection)
            try apply(lines: text)
        }
    }

    private struct Checkpoint {
        var version: Int64
        var files: [String]
    }

    private func newestCheckpoint(atMost version: Int64, _ connection: Connection) throws(LeibrixError) -> Checkpoint? {
        let names = try SourceFiles.names(in: folder, suffix: ".parquet", connection) + SourceFiles.names(in: folder, suffix: ".json", connection)
        var found: [String: Checkpoint] = [:]
        for name in names.sorted() {
            let parts = name.split(separator: ".").map(String.init)
            guard parts.count >= 3, parts[1] == "checkpoint", let number = Int64(parts[0]), number <= version else { continue }
            // Files of one checkpoint differ in their part's number alone.
            let isPart = parts.count == 5
            let key = isPart ? "\(parts[0]).\(parts[3])" : name
            found[key, default: Checkpoint(version: number, files: [])].files.append("\(folder)/\(name)")
        }
        let whole = found.filter { key, checkpoint in
            let parts = key.split(separator: ".")
            return parts.count > 2 || Int(parts[1]) == checkpoint.files.count
        }
        return whole.values.max { ($0.version, $1.files[0]) < ($1.version, $0.files[0]) }
    }

    private mutating func load(_ paths: [String], _ connection: Connection) throws(LeibrixError) {
        if let document = paths.first, document.hasSuffix(".json") {
            try apply(lines: try SourceFiles.read(document, connection))
        } else {
            try load(actions: paths, connection)
        }
        guard !sidecars.isEmpty else { return }
        let more = sidecars.map { $0.contains("/") ? $0 : "\(folder)/_sidecars/\($0)" }
        sidecars = []
        try load(actions: more, connection)
    }

    /// Files beside a checkpoint of version 2 that hold its actions.
    private var sidecars: [String] = []

    private mutating func load(actions paths: [String], _ connection: Connection) throws(LeibrixError) {
        let relation = "read_parquet(\(SQLText.files(paths)), union_by_name = true)"
        let kinds = try SourceAdapters.columns(of: relation, connection).map(\.name).filter { ["add", "metaData", "protocol", "sidecar"].contains($0) }
        for kind in kinds {
            let name = sqlIdentifier(kind)
            for row in try connection.rows("SELECT to_json(\(name))::VARCHAR FROM \(relation) WHERE \(name) IS NOT NULL") {
                guard let text = row[0].text else { continue }
                try apply(JSON.object([JSON.Member(kind, JSON.parse(text))]))
            }
        }
    }

    private mutating func apply(lines text: String) throws(LeibrixError) {
        for line in text.utf8.split(separator: UInt8(ascii: "\n")) { try apply(JSON.parse(utf8: Array(line))) }
    }

    private mutating func apply(_ action: JSON) throws(LeibrixError) {
        if let remove = action["remove"], !remove.isNull { live[DeltaFile.key(remove)] = nil }
        if let path = action["sidecar"]?["path"]?.string { sidecars.append(path) }
        if let metadata = action["metaData"], let text = metadata["schemaString"]?.string { schema = try DeltaSchema(text, metadata) }
        if let needs = action["protocol"], let version = needs["minReaderVersion"]?.integer {
            (readerVersion, readerFeatures) = (version, needs["readerFeatures"]?.all(\.string) ?? [])
        }
        if let add = action["add"], let file = DeltaFile(add) { live[DeltaFile.key(add)] = file }
    }
}
