internal import Base

/// One version of an archived folder. Paths start with a slash, and are relative to the folder.
struct ArchiveManifest {
    var number: Int
    var owner: String
    /// Parents first.
    var folders: [String] = []
    /// Each file's chunks.
    var files: [String: [String]] = [:]

    static func isChunkName(_ name: String) -> Bool { name.utf8.count == 64 && name.allSatisfy(\.isHexDigit) }

    var encoded: [UInt8] {
        let json: JSON = [
            "version": 1, "owner": .string(owner), "folders": .array(folders.map(JSON.string)),
            "files": .object(files.map { JSON.Member($0, .array($1.map(JSON.string))) }),
        ]
        return Array(json.text().utf8)
    }
}

extension ArchiveManifest {
    /// nil for anything malformed, including a path that leads out of the folder.
    init?(number: Int, decoding bytes: [UInt8]) {
        guard let json = try? JSON.parse(utf8: bytes), json["version"]?.integer == 1, let owner = json["owner"]?.string,
            let listed = json["folders"]?.array, let members = json["files"]?.members
        else { return nil }
        self.init(number: number, owner: owner, folders: listed.map { $0.string ?? "" })
        for member in members { files[member.name] = member.value.array?.map { $0.string ?? "" } ?? [""] }
        let paths = folders + Array(files.keys)
        guard files.values.joined().allSatisfy(Self.isChunkName),
            paths.allSatisfy({ $0.hasPrefix("/") && !$0.utf8.contains(0) && !$0.parts(between: "/").contains("..") })
        else { return nil }
    }
}
