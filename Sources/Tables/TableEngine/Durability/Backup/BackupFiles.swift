// The files of one part of a backup, and the earlier backups that hold some of them.
//
// A name says nothing of a file's rows: a database that was dropped and created again, or restored, uses the same names
// for others. So a file is left to a base only if that has the same bytes now.
//
// A list has a random id and the place where it was written. Its bases are looked for at the same relative paths first,
// so that a chain can be moved, and then where they were.
package import Base
internal import Columnar
package import Platform
internal import WriteAheadLog

package struct BackupFiles: Sendable {
    private struct Item {
        var bytes: Int
        var checksum: UInt32
        /// The base that has it, and that one's id; nil is this backup.
        var directory: String?
        var baseID: String?
    }

    /// Where this part is now. Paths are relative to it.
    private let directory: String
    private let disk: any Disk
    /// nil for a list of an earlier release.
    private var id: String?
    private var items: [String: Item] = [:]
    package private(set) var bytesCopied = 0

    package init(in directory: String, _ disk: any Disk = LinuxDisk()) {
        (self.directory, self.disk) = (directory, disk)
        id = Value.hexadecimal(Random.bytes(16))
    }

    package var paths: [String] { items.keys.sorted() }
    package var inheritedCount: Int { items.values.count { $0.directory != nil } }

    /// Writes a file into the backup, unless `base` has it. Holes stay holes.
    package mutating func add(_ path: String, _ bytes: [UInt8], unlessIn base: BackupFiles? = nil) throws(LeibrixError)
    {
        if let base, var item = base.items[path], item.bytes == bytes.count, (try? base.read(path)) == bytes {
            if item.directory == nil { (item.directory, item.baseID) = (Self.canonical(base.directory), base.id) }
            items[path] = item
            return
        }
        bytesCopied += try Self.write(bytes, directory + "/" + path, disk)
        items[path] = Item(bytes: bytes.count, checksum: LogChecksum.crc32c(bytes, from: 0))
    }

    /// Lists a file that is in the backup, as it is now.
    package mutating func note(_ path: String) throws(LeibrixError) {
        let bytes = try DiskFiles.read(directory + "/" + path, disk)
        items[path] = Item(bytes: bytes.count, checksum: LogChecksum.crc32c(bytes, from: 0))
    }

    /// Throws `corruptSegment` unless it is what was backed up.
    package func read(_ path: String) throws(LeibrixError) -> [UInt8] {
        let whole = (items[path]?.directory ?? directory) + "/" + path
        let bytes: [UInt8]
        do throws(LeibrixError) { bytes = try DiskFiles.read(whole, disk) } catch {
            throw LeibrixError(.corruptSegment, error.message, hint: "Bring the file back, or use another backup.")
        }
        guard let item = items[path], bytes.count == item.bytes, LogChecksum.crc32c(bytes, from: 0) == item.checksum
        else { throw LeibrixError(.corruptSegment, "\(whole) is not what was backed up", hint: "Use another backup.") }
        return bytes
    }

    package func restore(_ path: String, into target: String) throws(LeibrixError) {
        _ = try Self.write(try read(path), target + "/" + path, disk)
    }

    /// Makes the names of the files durable, in the backup or where they were restored.
    package func syncFolders(in target: String) throws(LeibrixError) {
        var folders: Set<String> = [target]
        for path in items.keys where target != directory || items[path]?.directory == nil {
            let parts = path.parts(between: "/")
            for depth in parts.indices.dropFirst() {
                folders.insert(([target] + parts[..<depth]).joined(separator: "/"))
            }
        }
        for folder in folders.sorted() { try disk.syncDirectory(folder) }
    }

    private static func write(_ bytes: [UInt8], _ path: String, _ disk: any Disk) throws(LeibrixError) -> Int {
        try disk.createDirectory(String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)]))
        return try SparseCopy.write(bytes, path, disk)
    }

    private static func canonical(_ path: String) -> String { Files.resolved(path) ?? Files.absolute(path) }
}

// MARK: Coding

extension BackupFiles {
    /// For the object of a part's record. `suffix` is left off the paths of bases.
    package func members(without suffix: String = "") -> [JSON.Member] {
        let files = items.sorted { $0.key < $1.key }.map { path, item -> JSON in
            [
                "path": .string(path), "bytes": .integer(Int64(item.bytes)), "crc32c": .integer(Int64(item.checksum)),
                "in": .optional(item.directory.map { String($0.dropLast(suffix.count)) }), "of": .optional(item.baseID),
            ]
        }
        return [
            JSON.Member("id", .optional(id)), JSON.Member("directory", .string(Self.canonical(directory))),
            JSON.Member("files", .array(files)),
        ]
    }

    /// From the record called `name` in `directory`. Bases have a record of the same name.
    package init(
        _ json: JSON, record name: String, in directory: String, suffix: String = "", _ disk: any Disk = LinuxDisk()
    ) throws(LeibrixError) {
        self.init(in: directory, disk)
        id = json["id"]?.string
        let damaged = LeibrixError(.corruptSegment, "\(directory)/\(name) is damaged", hint: "Use another backup.")
        guard let files = json["files"]?.array else { throw damaged }
        var found: [String: String] = [:]
        for file in files {
            guard let path = file["path"]?.string, !path.parts(between: "/").contains(".."),
                let bytes = file["bytes"]?.integer,
                let checksum = file["crc32c"]?.integer.flatMap({ UInt32(exactly: $0) })
            else { throw damaged }
            var item = Item(bytes: Int(bytes), checksum: checksum, baseID: file["of"]?.string)
            if let base = file["in"]?.string {
                if found[base] == nil {
                    found[base] = try locate(base + suffix, id: item.baseID, name, writtenIn: json["directory"]?.string)
                }
                item.directory = found[base]
            }
            items[path] = item
        }
    }

    private func locate(_ base: String, id: String?, _ record: String, writtenIn origin: String?) throws(LeibrixError)
        -> String
    {
        guard let origin else { return Self.canonical(base) }
        let (old, wanted) = (origin.parts(between: "/"), base.parts(between: "/"))
        let shared = zip(old, wanted).prefix { $0 == $1 }.count
        let here = Self.canonical(directory).parts(between: "/")
        let moved = here.dropLast(old.count - shared) + wanted.dropFirst(shared)
        for candidate in [moved.map { "/" + $0 }.joined(), base] {
            guard let json = try? JSON.parse(utf8: DiskFiles.read(candidate + "/" + record, disk)) else { continue }
            if json["id"]?.string == id { return candidate }
        }
        throw LeibrixError(
            .undefinedObject, "\(directory) builds on the backup \(base), which is not there any more",
            hint: "Bring it back. A chain can be moved if its backups keep their paths relative to each other.")
    }
}
