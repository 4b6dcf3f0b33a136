// The file CONTENTS: a backup's parts, and the checksums of all files that no part lists, the parts' own lists among them.
internal import Base
internal import Platform
internal import TableEngine

struct BackupContents {
    static let name = "CONTENTS"

    /// Of the parts with tables.
    var folders: [String] = []
    /// nil for a backup of an earlier release.
    var files: BackupFiles?

    init(folders: [String], files: BackupFiles) { (self.folders, self.files) = (folders, files) }

    init(of backup: String) throws(LeibrixError) {
        let path = backup + "/" + Self.name
        guard Files.exists(path) else {
            throw LeibrixError(
                .undefinedObject, "\(backup) holds no complete backup",
                hint: "CONTENTS is written last: make the backup again.")
        }
        guard let json = try? JSON.parse(utf8: Files.read(path)), json["version"]?.integer == 1,
            let folders = json["tenants"]?.array?.compactMap(\.string), folders.allSatisfy({ !$0.contains("..") })
        else { throw LeibrixError(.corruptSegment, "\(path) is damaged", hint: "Use another backup.") }
        self.folders = folders
        guard json["id"]?.string != nil || json["files"]?.array != nil else { return }
        files = try BackupFiles(json, record: Self.name, in: backup)
    }

    func write(to backup: String) throws(LeibrixError) {
        try files?.syncFolders(in: backup)
        let head: JSON = ["version": 1, "tenants": .array(folders.map { .string($0) })]
        let json = JSON.object((head.members ?? []) + (files?.members() ?? []))
        try Files.replace(backup + "/" + Self.name, with: Array(json.text(indent: true).utf8))
    }
}
