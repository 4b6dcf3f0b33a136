// Checkpoints on disk: a directory each, written whole before its manifest, which is renamed into place last.
//
//     checkpoint-000000000012/
//         trades.0.1      state of operator 0 of stream trades on core 1, in segments; their checksums are in the manifest
//         MANIFEST        "leibrix-stream-checkpoint 2 CRC\n" and a JSON object
//
// A segment that did not change since an earlier checkpoint is not written again: the manifest names the directory that has it.
// One that changed a little may be written as a patch (`SegmentWriter`); a manifest that names patches has format 3.
// The newest checkpoint whose manifest and segments all have their checksums is the one that counts; older ones are kept to
// fall back to. Format 1, in which a part is one segment, is read too.
public import Base
internal import CLinux
internal import CheckpointSegments
package import Platform

public final class CheckpointStore: Sendable {
    static let version = 2
    /// The same states, some of them patched.
    private static let patchedVersion = 3
    public let directory: String
    /// Checkpoints kept beside the newest.
    public let keep: Int
    private let alsoKept = Lock<Int?>(nil)
    private let disk: any Disk
    /// Called before each step with its name; a test throws here to crash.
    let fault: @Sendable (String) throws(LeibrixError) -> Void

    /// Opens, and makes where it is not, a directory of checkpoints.
    public convenience init(directory: String, keep: Int = 2) throws(LeibrixError) {
        try self.init(directory: directory, keep: keep) { (_: String) throws(LeibrixError) in }
    }

    package init(
        directory: String, keep: Int, disk: any Disk = LinuxDisk(),
        fault: @escaping @Sendable (String) throws(LeibrixError) -> Void
    ) throws(LeibrixError) {
        self.directory = directory
        self.keep = max(keep, 0)
        self.disk = disk
        self.fault = fault
        try disk.createDirectory(directory)
    }

    /// An operator's state, or a source's.
    struct Part {
        var name: String
        var segments: [StateSegment]
    }

    struct Loaded: Sendable {
        var number: Int
        var parts: [String: [UInt8]]
        var body: JSON
        var contents: Contents
        var format: Int
    }

    /// What a checkpoint consists of.
    struct Contents: Sendable {
        let index: SegmentIndex

        /// How many bytes the folders that it needs were written with.
        var written: [Int: Int] { index.written }
        var fullBytes: Int { index.fullBytes }
    }

    static func checksum(_ bytes: some Collection<UInt8>) -> UInt32 {
        bytes.withContiguousStorageIfAvailable { unsafe lbx_crc32c(0, UnsafeRawPointer($0.baseAddress), $0.count) } ?? checksum(Array(bytes))
    }

    private func folder(_ number: Int) -> String {
        let digits = String(number)
        return directory + "/checkpoint-" + String(repeating: "0", count: max(0, 12 - digits.count)) + digits
    }

    /// Numbers of the checkpoints there are, complete or not, newest first.
    func numbers() throws(LeibrixError) -> [Int] {
        try Files.list(directory).compactMap { entry in
            entry.isDirectory && entry.name.hasPrefix("checkpoint-") ? Int(entry.name.dropFirst(11)) : nil
        }.sorted(by: >)
    }

    /// Names of the folders that a checkpoint consists of, its own among them.
    public func folders(neededBy number: Int) throws(LeibrixError) -> [String] {
        let needed = try readManifest(number).contents.index.checkpoints.union([number])
        return needed.sorted().map { String(folder($0).dropFirst(directory.count + 1)) }
    }

    // MARK: writing

    /// Writes a checkpoint; when it returns the checkpoint is durable. `previous` is what the last one consists of: a segment that did not
    /// change since is not written again, unless less than half of the folder that has it is needed.
    func write(_ number: Int, _ parts: [Part], body: JSON, previous: Contents?) throws(LeibrixError) -> Contents {
        let folder = folder(number)
        try disk.removeTree(folder)
        try disk.createDirectory(folder)
        var segments = SegmentWriter(
            checkpoint: number, previous: previous?.index, disk: disk, path: path)
        var writer = StateWriter()
        for part in parts {
            try fault("part")
            for segment in part.segments {
                if let pass = segment.pass, segments.keep(part.name, segment.key) {
                    pass()
                    continue
                }
                writer.reset()
                segment.write(&writer)
                try segments.add(part.name, segment.key, writer.bytes)
            }
        }
        let index = try segments.finish()
        try fault("manifest")
        try disk.syncDirectory(folder)
        try disk.replaceFile(folder + "/MANIFEST", with: Self.manifest(number, index, body))
        try disk.syncDirectory(directory)
        return Contents(index: index)
    }

    private func path(_ number: Int, _ part: String) -> String { folder(number) + "/" + part }

    private static func manifest(_ number: Int, _ index: SegmentIndex, _ body: JSON) -> [UInt8] {
        let document = JSON.object([.init("number", .integer(Int64(number)))] + index.members + [.init("body", body)])
        let text = Array(document.text(indent: true).utf8)
        let format = index.hasPatches ? patchedVersion : version
        return Array("leibrix-stream-checkpoint \(format) \(checksum(text))\n".utf8) + text
    }

    /// Deletes what neither the newest nor the checkpoints kept need.
    func prune(_ newest: Int, _ contents: Contents) throws(LeibrixError) {
        let numbers = try numbers()
        var needed: Set = [newest]
        needed.formUnion(contents.index.checkpoints)
        let kept = numbers.prefix(keep + 1) + [alsoKept.withLock { $0 }].compactMap(\.self)
        needed.formUnion(kept)
        for number in kept where number != newest {
            if let manifest = try? readManifest(number) { needed.formUnion(manifest.contents.index.checkpoints) }
        }
        for number in numbers where !needed.contains(number) { try disk.removeTree(folder(number)) }
    }

    /// Keeps this checkpoint however many newer ones there are: its owner may not have completed those.
    package func retain(checkpoint number: Int?) { alsoKept.withLock { $0 = number } }

    // MARK: reading

    /// The newest checkpoint that is whole; nil when there is none. Damaged ones are passed over.
    func latest() throws(LeibrixError) -> Loaded? {
        for number in try numbers() {
            if let loaded = try? load(number) { return loaded }
        }
        return nil
    }

    func load(_ number: Int) throws(LeibrixError) -> Loaded {
        let (format, contents, body) = try readManifest(number)
        var reader = SegmentReader(path)
        let parts: [String: [UInt8]]
        do throws(LeibrixError) { parts = try reader.readParts(contents.index) } catch {
            throw error.code == .streamCheckpointCorrupt ? Self.damaged(number, error.detail ?? "") : error
        }
        return Loaded(number: number, parts: parts, body: body, contents: contents, format: format)
    }

    /// Throws unless all of a checkpoint has its checksums. Holds one segment at a time.
    package func check(_ number: Int) throws(LeibrixError) {
        var reader = SegmentReader(path)
        for segment in try readManifest(number).contents.index.segments { _ = try reader.read(segment) }
    }

    private static func damaged(_ number: Int, _ what: String) -> LeibrixError {
        LeibrixError(.streamCheckpointCorrupt, "checkpoint \(number) is damaged", detail: what, hint: "Restore an older one, and look after the disk.")
    }

    private func readManifest(_ number: Int) throws(LeibrixError) -> (format: Int, contents: Contents, body: JSON) {
        let path = folder(number) + "/MANIFEST"
        guard Files.exists(path) else { throw LeibrixError(.streamNoCheckpoint, "there is no checkpoint \(number)") }
        let bytes = try Files.read(path)
        guard let end = bytes.firstIndex(of: 10) else { throw Self.damaged(number, "manifest") }
        let head = String(decoding: bytes[..<end], as: UTF8.self).split(separator: " ")
        let rest = Array(bytes[(end + 1)...])
        guard head.count == 3, head[0] == "leibrix-stream-checkpoint", UInt32(head[2]) == Self.checksum(rest) else { throw Self.damaged(number, "manifest") }
        guard let format = Int(head[1]), (1...Self.patchedVersion).contains(format) else {
            throw LeibrixError(
                .streamCheckpointCorrupt, "checkpoint \(number) has format \(head[1])",
                hint: "This version reads formats 1 to \(Self.patchedVersion).")
        }
        let document = try JSON.parse(utf8: rest)
        guard let index = SegmentIndex(manifest: document) else { throw Self.damaged(number, "manifest") }
        return (format, Contents(index: index), document["body"] ?? .null)
    }
}
