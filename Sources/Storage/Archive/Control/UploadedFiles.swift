// The files that users have uploaded to a server, in its archive. Each version of a file is written once, as
// `uploads/ID/N`, and then listed in one setting of the control store. So every snapshot of the definitions says which
// files the server had, and an object is needed for as long as a snapshot names it.
package import Base
internal import Catalog
package import ControlStore
internal import Platform

package struct UploadedFiles: Equatable, Sendable {
    private struct Version: Equatable, Sendable {
        /// Of its path, size and time of modification: an interrupted upload is repeated under the same names.
        let id: String
        let chunks: Chunks

        var folder: String { "\(UploadedFiles.folder)/\(id)" }
    }

    /// In a data directory, and in an archive. It is also the setting's name.
    private static let folder: String = "uploads"

    /// By `TENANT/NAME`.
    private var files: [String: Version] = [:]

    package init(_ state: ControlState) { self.init(list: state.settings[Self.folder]) }

    init(_ snapshot: ControlSnapshot?) {
        if case .setting(_, let text)? = snapshot?.records[.setting(Self.folder)] {
            self.init(list: text)
        } else {
            self.init(list: nil)
        }
    }

    private init(list text: String?) {
        for member in text.flatMap({ try? JSON.parse($0) })?.members ?? [] {
            let parts: [String] = member.name.parts(between: "/")
            guard let words = member.value.names, let id = words.first, id.allSatisfy(\.isHexDigit), parts.count == 2,
                !parts.contains("..")
            else { continue }
            files[member.name] = Version(id: id, chunks: Array(words.dropFirst()))
        }
    }

    package static func isList(_ key: ControlKey) -> Bool { key == .setting(folder) }

    var record: ControlRecord {
        let members = files.sorted { $0.key < $1.key }.map { JSON.Member($0, JSON(names: [$1.id] + $1.chunks)) }
        return .setting(name: Self.folder, value: JSON.object(members).text())
    }

    // MARK: Uploading

    /// Without the files whose objects the bucket lacks, as a new archive does. Blocks.
    func present(in bucket: any Bucket) throws(LeibrixError) -> UploadedFiles {
        var present = self
        for (path, version) in files where try bucket.names(in: version.folder).count < version.chunks.count {
            present.files[path] = nil
        }
        return present
    }

    /// The files that a data directory has now, after those that are new have been written. Blocks.
    func updated(from directory: String, to bucket: any Bucket, willWrite: () throws(LeibrixError) -> Void)
        throws(LeibrixError) -> UploadedFiles
    {
        let root: String = directory + "/" + Self.folder
        var next = UploadedFiles(list: nil)
        for tenant in Files.exists(root) ? try Files.list(root) : [] where tenant.isDirectory {
            // Unfinished uploads are hidden files.
            for entry in try Files.list("\(root)/\(tenant.name)") where !entry.isDirectory && !entry.name.hasPrefix(".")
            {
                let path: String = "\(tenant.name)/\(entry.name)"
                guard let id = Self.id(of: path, in: root) else { continue }
                next.files[path] = files[path]
                if files[path]?.id == id { continue }
                try willWrite()
                let version: Version = try Self.upload("\(root)/\(path)", as: id, to: bucket)
                // One that was replaced meanwhile is uploaded by the next call.
                if Self.id(of: path, in: root) == id { next.files[path] = version }
            }
        }
        return next
    }

    private static func id(of path: String, in root: String) -> String? {
        Files.status("\(root)/\(path)").map {
            String(Series.name(of: Array("\(path) \($0.size) \($0.modifiedNanos)".utf8)).prefix(32))
        }
    }

    private static func upload(_ path: String, as id: String, to bucket: any Bucket) throws(LeibrixError) -> Version {
        let file = try File(path, .read)
        var chunks: Chunks = []
        for offset in stride(from: 0, to: try file.size(), by: ArchiveLimits.chunkBytes) {
            let bytes: [UInt8] = try file.read(ArchiveLimits.chunkBytes, at: offset)
            try bucket.write("\(folder)/\(id)/\(chunks.count)", bytes)
            chunks.append(Series.name(of: bytes))
        }
        return Version(id: id, chunks: chunks)
    }

    /// Of the objects, for their deletion.
    var folders: Set<String> { Set(files.values.map(\.folder)) }

    // MARK: Restoring

    /// Writes the files into a data directory. Returns the errors of those that are missing or damaged. Blocks.
    package func restore(from bucket: any Bucket, into directory: String) throws(LeibrixError) -> [LeibrixError] {
        try reading { (path, version) throws(LeibrixError) in
            let (disk, target) = (LinuxDisk(), "\(directory)/\(Self.folder)/\(path)")
            try disk.createDirectory(parentFolder(of: target))
            defer { try? Files.remove(target + ".new") }
            try disk.install(target) { (file) throws(LeibrixError) in
                for place in version.chunks.indices {
                    let bytes: [UInt8] = try Self.chunk(place, of: version, bucket)
                    try unsafe file.write(bytes.span.bytes, at: try file.size())
                }
            }
            try disk.syncDirectory(directory + "/" + Self.folder)
        }
    }

    /// The same errors for an archive's newest files, without writing anything. Blocks.
    package static func check(_ bucket: any Bucket) throws(LeibrixError) -> [LeibrixError] {
        let latest: ControlSnapshot? = try unlessDamaged { () throws(LeibrixError) in try ControlSeries(bucket).latest()
        }
        return try UploadedFiles(latest).reading { (_, version) throws(LeibrixError) in
            for place in version.chunks.indices { _ = try chunk(place, of: version, bucket) }
        }
    }

    private func reading(_ read: (String, Version) throws(LeibrixError) -> Void) throws(LeibrixError) -> [LeibrixError]
    {
        var damage: [LeibrixError] = []
        for (path, version) in files.sorted(by: { $0.key < $1.key }) {
            do throws(LeibrixError) { try read(path, version) } catch {
                guard error.code == .corruptSegment else { throw error }
                let name: String = path.parts(between: "/").last ?? path
                damage.append(LeibrixError(error.code, "the upload \(name): \(error.message)", hint: error.hint))
            }
        }
        return damage
    }

    private static func chunk(_ place: Int, of version: Version, _ bucket: any Bucket) throws(LeibrixError) -> [UInt8] {
        let object: String = "\(version.folder)/\(place)"
        guard let bytes = try bucket.read(object), Series.name(of: bytes) == version.chunks[place] else {
            throw bucket.damaged(object)
        }
        return bytes
    }
}
