// What a backup of streams consists of: the file streams/BACKUP, JSON, written last.
internal import Base
internal import Platform
internal import WriteAheadLog

struct StreamBackupRecord: Sendable {
    struct Item: Sendable, Hashable {
        var bytes: Int
        var checksum: UInt32
        /// The base that has it; nil is this backup.
        var directory: String?
    }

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
    var files: [String: Item] = [:]
    var bytesCopied = 0

    init(checkpoint: Checkpoint?) { self.checkpoint = checkpoint }

    /// Where the log in it begins to count.
    var position: LSN { LSN(rawValue: checkpoint?.logEnd ?? 0) }

    var summary: StreamBackup.Summary {
        StreamBackup.Summary(files: files.count, bytesCopied: bytesCopied, inherited: files.values.count { $0.directory != nil })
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

    /// Holes stay holes: a log's segments are longer than what is in them.
    mutating func copy(_ path: String, _ source: String, _ target: String) throws(LeibrixError) {
        let bytes = try Files.read(source + "/" + path)
        let whole = target + "/" + path
        try Files.createDirectory(String(whole[..<(whole.lastIndex(of: "/") ?? whole.endIndex)]))
        bytesCopied += try SparseCopy.write(bytes, whole)
        files[path] = Item(bytes: bytes.count, checksum: LogChecksum.crc32c(bytes, from: 0), directory: nil)
    }

    /// Takes a file of the backup down as it is now.
    mutating func note(_ path: String, _ target: String) throws(LeibrixError) {
        let bytes = try Files.read(target + "/" + path)
        files[path] = Item(bytes: bytes.count, checksum: LogChecksum.crc32c(bytes, from: 0), directory: nil)
    }

    /// Its files with the backup that has each.
    func chain(_ directory: String) -> [String: Item] {
        files.mapValues { Item(bytes: $0.bytes, checksum: $0.checksum, directory: $0.directory ?? directory) }
    }

    var encoded: [UInt8] {
        let items = files.sorted { $0.key < $1.key }.map { path, item -> JSON in
            ["path": .string(path), "bytes": .integer(Int64(item.bytes)), "crc32c": .integer(Int64(item.checksum)), "in": .optional(item.directory)]
        }
        let known = checkpoint.map { checkpoint -> JSON in
            [
                "number": .integer(Int64(checkpoint.number)), "log": .string(String(checkpoint.logEnd)), "tables": .string(String(checkpoint.tables)),
                "created": .integer(checkpoint.createdMicros),
            ]
        }
        let json: JSON = ["version": 1, "checkpoint": known ?? .null, "files": .array(items)]
        return Array(json.text(indent: true).utf8)
    }

    /// nil for a backup without streams.
    static func read(_ directory: String) throws(LeibrixError) -> StreamBackupRecord? {
        let path = "\(directory)/\(StreamBackup.folder)/\(StreamBackup.name)"
        guard Files.exists(path) else { return nil }
        let damaged = LeibrixError(.corruptSegment, "\(path) is damaged", hint: "Use another backup.")
        guard let json = try? JSON.parse(utf8: try Files.read(path)), json["version"]?.integer == 1, let items = json["files"]?.array else { throw damaged }
        var record = StreamBackupRecord(checkpoint: nil)
        if let known = json["checkpoint"], !known.isNull {
            guard let number = known["number"]?.integer, let log = known["log"]?.string.flatMap({ UInt64($0) }),
                let tables = known["tables"]?.string.flatMap({ UInt64($0) }), let created = known["created"]?.integer
            else { throw damaged }
            record.checkpoint = Checkpoint(number: Int(number), logEnd: log, tables: tables, createdMicros: created)
        }
        for item in items {
            guard let name = item["path"]?.string, !name.contains(".."), let bytes = item["bytes"]?.integer,
                let checksum = item["crc32c"]?.integer.flatMap({ UInt32(exactly: $0) })
            else { throw damaged }
            record.files[name] = Item(bytes: Int(bytes), checksum: checksum, directory: item["in"]?.string)
        }
        return record
    }
}
