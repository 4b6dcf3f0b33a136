// What a backup of streams consists of: the file streams/BACKUP, JSON, written last.
internal import Base
internal import Platform
internal import TableEngine
internal import WriteAheadLog

struct StreamBackupRecord: Sendable {
    /// The checkpoint that is in it.
    struct Checkpoint: Sendable, Hashable {
        var number: Int
        /// Where the log goes on.
        var logEnd: UInt64
        /// Up to where the tables' log was told.
        var tables: UInt64
        var createdMicros: Int64
    }

    var checkpoint: Checkpoint?
    /// By path below streams/.
    var files: BackupFiles

    /// Where the log in it begins to count.
    var position: LSN { LSN(rawValue: checkpoint?.logEnd ?? 0) }

    var summary: StreamBackup.Summary {
        StreamBackup.Summary(files: files.paths.count, bytesCopied: files.bytesCopied, inherited: files.inheritedCount)
    }

    /// The newest checkpoint that is whole in a host's directory.
    static func newest(_ streams: String) throws(LeibrixError) -> Checkpoint? {
        let numbers = try Files.list(streams + "/host").compactMap { $0.name.hasSuffix(".json") ? Int($0.name.dropLast(5)) : nil }
        for number in numbers.sorted(by: >) {
            guard let bytes = try? Files.read("\(streams)/host/\(number).json"), let json = try? JSON.parse(utf8: bytes), let record = CheckpointRecord(json: json)
            else { continue }
            return Checkpoint(number: number, logEnd: record.logEnd, tables: record.following.position, createdMicros: record.createdMicros)
        }
        return nil
    }

    mutating func copy(_ path: String, _ source: String, unlessIn base: BackupFiles? = nil) throws(LeibrixError) {
        try files.add(path, try Files.read(source + "/" + path), unlessIn: base)
    }

    var encoded: [UInt8] {
        let known = checkpoint.map { checkpoint -> JSON in
            [
                "number": .integer(Int64(checkpoint.number)), "log": .string(String(checkpoint.logEnd)), "tables": .string(String(checkpoint.tables)),
                "created": .integer(checkpoint.createdMicros),
            ]
        }
        let head: JSON = ["version": 1, "checkpoint": known ?? .null]
        let json = JSON.object((head.members ?? []) + files.members(without: "/" + StreamBackup.folder))
        return Array(json.text(indent: true).utf8)
    }

    /// nil for a backup without streams.
    static func read(_ directory: String) throws(LeibrixError) -> StreamBackupRecord? {
        let folder = "\(directory)/\(StreamBackup.folder)"
        let path = "\(folder)/\(StreamBackup.name)"
        guard Files.exists(folder) else { return nil }
        let damaged = LeibrixError(.corruptSegment, "\(path) is missing or damaged", hint: "Use another backup.")
        guard let json = try? JSON.parse(utf8: try Files.read(path)), json["version"]?.integer == 1 else {
            throw damaged
        }
        let files = try BackupFiles(json, record: StreamBackup.name, in: folder, suffix: "/" + StreamBackup.folder)
        var record = StreamBackupRecord(checkpoint: nil, files: files)
        if let known = json["checkpoint"], !known.isNull {
            guard let number = known["number"]?.integer, let log = known["log"]?.string.flatMap({ UInt64($0) }),
                let tables = known["tables"]?.string.flatMap({ UInt64($0) }), let created = known["created"]?.integer
            else { throw damaged }
            record.checkpoint = Checkpoint(number: Int(number), logEnd: log, tables: tables, createdMicros: created)
        }
        return record
    }
}
