// The rollups of one dataset on disk (docs/contributing/formats/rollups.md). All of it is derived: a file that is missing, damaged or
// of another DuckDB is deleted and built again.
internal import Base
internal import ColumnStore
internal import Columnar
internal import DuckDBKit
internal import Platform

struct RollupFiles {
    let directory: String

    private static let manifest = "rollup.json"
    /// Signatures and the meaning of functions are those of one DuckDB.
    private static let format = "2 " + Database.version
    /// Its terms could be named by a query's labels. Its definitions are kept, and its rows are computed again.
    private static let labelledFormat: String = "1 " + Database.version

    func folder(of rollup: Rollup) -> String {
        directory + "/" + stableDigest([rollup.name, rollup.definition.digest])
    }

    func load() -> [Rollup] {
        ((try? Files.list(directory)) ?? []).filter { $0.name != IndexFile.name }.compactMap { entry in
            let folder = directory + "/" + entry.name
            guard let json = try? JSON.parse(utf8: Files.read(folder + "/" + Self.manifest)),
                let format = json["format"]?.string, format == Self.format || format == Self.labelledFormat,
                let definition = json["definition"].flatMap(RollupDefinition.init(json:)),
                case var rollup = Rollup(definition, declaredAs: json["declared"]?.string),
                self.folder(of: rollup) == folder
            else {
                try? Files.removeTree(folder)
                return nil
            }
            guard format == Self.format else {
                try? removeUnused(of: rollup)
                return rollup
            }
            if let reason = json["quarantined"]?.string {
                (rollup.state, rollup.reason) = (.quarantined, reason)
                return rollup
            }
            let paths = ((try? Files.list(folder)) ?? []).map { folder + "/" + $0.name }.filter {
                $0.hasSuffix(".segment")
            }
            rollup.setParts(paths.compactMap { try? Self.open($0, definition) })
            try? removeUnused(of: rollup)
            return rollup
        }
    }

    func saveManifest(of rollup: Rollup) throws(LeibrixError) {
        let json: JSON = [
            "format": .string(Self.format), "definition": rollup.definition.json,
            "declared": .optional(rollup.isDeclared ? rollup.name : nil),
            "quarantined": .optional(rollup.state == .quarantined ? rollup.reason : nil),
        ]
        try Files.createDirectory(folder(of: rollup))
        try Files.replace(folder(of: rollup) + "/" + Self.manifest, with: Array(json.text().utf8))
    }

    /// Queries that still read a deleted file keep its mapping.
    func removeUnused(of rollup: Rollup) throws(LeibrixError) {
        let folder = folder(of: rollup)
        for entry in try Files.list(folder) where entry.name != Self.manifest {
            let path = folder + "/" + entry.name
            if !rollup.parts.contains(where: { $0.path == path }) { try Files.remove(path) }
        }
    }

    /// Writes the rows of some epochs, at least one, as a part. Throws `memoryBudget` beyond `bytesMax`.
    func write(
        _ epochs: [UInt64], of rollup: Rollup, bytesMax: Int, rows: (_ index: Int) throws(LeibrixError) -> Batch
    ) throws(LeibrixError) -> Rollup.Part {
        var batch = try rows(0)
        let columns = batch.columns.enumerated().map { RelationColumn("c\($0)", $1.type) }
        if rollup.parts.isEmpty { try saveManifest(of: rollup) }
        let name = "rollup_" + String(Random.integer(UInt64.self), radix: 16)
        let options = SegmentWriterOptions(bytesMax: max(bytesMax, 0), fileBytesMax: .max)
        let writer = try SegmentWriter(directory: folder(of: rollup), name: name, columns: columns, options: options)
        let lane = try writer.makeLane()
        var counts: [JSON] = []
        for (index, epoch) in epochs.enumerated() {
            if index > 0 { batch = try rows(index) }
            try lane.consume(batch)
            counts.append([.string(String(epoch, radix: 16)), .integer(Int64(batch.rowCount))])
        }
        try lane.finish()
        return try Self.open(writer.finish(adding: ["epochs": JSON.array(counts).text()])[0].path, rollup.definition)
    }

    private static func open(_ path: String, _ definition: RollupDefinition) throws(LeibrixError) -> Rollup.Part {
        let segment = try SegmentFile.map(path)
        let listed = try JSON.parse(segment.metadata["epochs"] ?? "").array ?? []
        let epochs = listed.compactMap { entry -> (id: UInt64, rows: Int)? in
            guard let id = entry.array?.first?.string.flatMap({ UInt64($0, radix: 16) }),
                let rows = entry.array?.last?.integer, rows > 0, rows <= segment.rows
            else { return nil }
            return (id, Int(rows))
        }
        guard epochs.reduce(0, { $0 + $1.rows }) == segment.rows, segment.columns.count == definition.terms.count else {
            throw LeibrixError(.corruptSegment, "\(path) is not a part of its rollup")
        }
        let columns = zip(definition.terms, segment.columns).map { RelationColumn($0.signature, $1.type) }
        let snapshot = try RelationSnapshot(columns: columns, rowGroups: segment.rowGroups())
        return Rollup.Part(path: path, snapshot: snapshot, bytes: segment.bytes, epochs: epochs)
    }
}
