// The latest version of a local folder, in an object store, with one writer at a time.
//
//   chunks/SHA256     up to 4 MB of a file; never changed, and shared between versions
//   manifests/N       version N: its owner, and the chunks of each file. The highest number counts.
//
// A version exists once its manifest does. Manifests are created with If-None-Match, so of two writers only one gets
// number N + 1. A writer that finds another owner in the latest manifest stops: `claim` has fenced it.
package import Base
internal import Columnar
internal import Platform
internal import Reactor

package struct FolderArchive: Sendable {
    private static let chunkBytes = 4 << 20

    private let client: S3Client
    private let location: String

    /// `location` is s3://bucket/folder.
    package init(_ client: S3Client, location: String) { (self.client, self.location) = (client, location) }

    /// Stores a folder that nobody changes meanwhile, and returns the bytes sent. Throws `objectInUse` where the
    /// archive has another owner. Blocks.
    package func upload(_ folder: String, owner: String) throws(LeibrixError) -> Int {
        let latest = try latest()
        guard latest?.owner ?? owner == owner else { throw fenced }
        // Listed before the manifest is written, so that no chunk of a later owner is taken for garbage.
        var stored = Set(try client.names(in: location + "/chunks").filter(ArchiveManifest.isChunkName))
        var manifest = ArchiveManifest(number: (latest?.number ?? 0) + 1, owner: owner)
        var (pending, sent) = ([""], 0)
        while let parent = pending.popLast() {
            for entry in try Files.list(folder + parent) {
                let path = parent + "/" + entry.name
                if entry.isDirectory {
                    manifest.folders.append(path)
                    pending.append(path)
                } else {
                    manifest.files[path] = try uploadChunks(of: folder + path, &stored, &sent)
                }
            }
        }
        try publish(manifest)
        for number in try numbers() where number < manifest.number { try delete("manifests/\(number)") }
        for chunk in stored.subtracting(manifest.files.values.joined()) { try delete("chunks/\(chunk)") }
        return sent
    }

    /// Fences the present owner, then writes the latest version into `folder`. False for an empty archive. Blocks.
    package func claim(into folder: String, owner: String) throws(LeibrixError) -> Bool {
        guard var manifest = try latest() else { return false }
        (manifest.number, manifest.owner) = (manifest.number + 1, owner)
        try publish(manifest)
        for path in [""] + manifest.folders { try Files.createDirectory(folder + path) }
        for (path, chunks) in manifest.files {
            let file = try File(folder + path, .createNew)
            for chunk in chunks {
                guard let bytes = try read("chunks/\(chunk)"), Self.name(of: bytes) == chunk else {
                    throw damaged("chunks/\(chunk)")
                }
                try unsafe file.write(bytes.span.bytes, at: try file.size())
            }
        }
        return true
    }

    private func uploadChunks(of path: String, _ stored: inout Set<String>, _ sent: inout Int) throws(LeibrixError)
        -> [String]
    {
        let file = try File(path, .read)
        var chunks: [String] = []
        for offset in stride(from: 0, to: try file.size(), by: Self.chunkBytes) {
            let bytes = try file.read(Self.chunkBytes, at: offset)
            let name = Self.name(of: bytes)
            chunks.append(name)
            guard stored.insert(name).inserted else { continue }
            _ = try client.request("PUT", "\(location)/chunks/\(name)", body: bytes, expected: [])
            sent += bytes.count
        }
        return chunks
    }

    private func publish(_ manifest: ArchiveManifest) throws(LeibrixError) {
        let created = try client.request(
            "PUT", "\(location)/manifests/\(manifest.number)", fields: ["If-None-Match: *"], body: manifest.encoded,
            expected: [409, 412])
        // A slow writer may get a number that its successor has used and deleted already.
        guard created != nil, try numbers().max() == manifest.number else { throw fenced }
    }

    private func latest() throws(LeibrixError) -> ArchiveManifest? {
        guard let number = try numbers().max() else { return nil }
        guard let bytes = try read("manifests/\(number)") else { throw fenced }
        guard let manifest = ArchiveManifest(number: number, decoding: bytes) else {
            throw damaged("manifests/\(number)")
        }
        return manifest
    }

    private func numbers() throws(LeibrixError) -> [Int] {
        try client.names(in: location + "/manifests").compactMap { UInt32($0).map(Int.init) }
    }

    private func read(_ name: String) throws(LeibrixError) -> [UInt8]? {
        try client.request("GET", "\(location)/\(name)", expected: [404])
    }

    private func delete(_ name: String) throws(LeibrixError) {
        _ = try client.request("DELETE", "\(location)/\(name)", expected: [204, 404])
    }

    private static func name(of bytes: [UInt8]) -> String { Value.hexadecimal(Digest.sha256(bytes)) }

    private var fenced: LeibrixError {
        LeibrixError(
            .objectInUse, "\(location) belongs to another server", hint: "Stop this one, or give it its own location.")
    }

    private func damaged(_ name: String) -> LeibrixError {
        LeibrixError(
            .corruptSegment, "\(location)/\(name) is missing or damaged",
            hint: "Recover it from the bucket's versions, or restore a backup.")
    }
}
