// What a backup consists of: the file BACKUP, JSON, written last.
internal import Base
internal import Platform
internal import WriteAheadLog

struct BackupRecord {
    var base: String?
    var position: LSN
    var end: LSN
    var lastMicros: Int64?
    /// It has every commit that was durable at this time. Earlier releases did not record it.
    var completeMicros: Int64?
    var files: BackupFiles

    var encoded: [UInt8] {
        let head: JSON = [
            "version": 1, "base": .optional(base), "from": .string(position.description), "to": .string(end.description),
            "lastMicros": .optional(lastMicros), "completeMicros": .optional(completeMicros),
        ]
        return Array(JSON.object((head.members ?? []) + files.members()).text(indent: true).utf8)
    }

    static func read(_ directory: String, _ disk: any Disk) throws(LeibrixError) -> BackupRecord {
        let path = directory + "/" + TableBackup.name
        guard try disk.files(in: directory).contains(TableBackup.name) else {
            throw LeibrixError(.undefinedObject, "\(directory) holds no complete backup", hint: "BACKUP is written last: make the backup again.")
        }
        let text = String(decoding: try DiskFiles.read(path, disk), as: UTF8.self)
        guard let json = try? JSON.parse(text), json["version"]?.integer == 1, let from = json["from"]?.string.flatMap({ LSN($0) }),
            let end = json["to"]?.string.flatMap({ LSN($0) })
        else { throw CheckpointManifest.damaged(path) }
        return BackupRecord(
            base: json["base"]?.string, position: from, end: end, lastMicros: json["lastMicros"]?.integer,
            completeMicros: json["completeMicros"]?.integer,
            files: try BackupFiles(json, record: TableBackup.name, in: directory, disk))
    }
}
