// A file arrives in parts, since a request's body is limited. They are appended to a hidden file, which catalogs
// ignore, and the last part renames it. So a catalog never sees half a file, and a replaced one changes atomically.
public import Base
internal import Platform

/// A tenant's uploaded files. Every method blocks.
public struct Uploads: Sendable {
    public struct Part: Sendable {
        public var name: String
        /// Of the whole file.
        public var fileBytes: Int
        public var offset: Int
        /// What the first part was answered with; nil in the first.
        public var uploadID: String?
        public var replaces: Bool
        public var bytes: [UInt8]

        public init(name: String, fileBytes: Int, offset: Int, uploadID: String?, replaces: Bool, bytes: [UInt8]) {
            (self.name, self.fileBytes, self.offset) = (name, fileBytes, offset)
            (self.uploadID, self.replaces, self.bytes) = (uploadID, replaces, bytes)
        }
    }

    private static let formats = ["csv", "tsv", "psv", "json", "jsonl", "ndjson", "parquet", "xlsx"]

    let folder: String

    /// The only part of the data directory that the tenant's catalogs may read.
    public static func folder(of tenant: String, in dataDirectory: String) -> String {
        "\(dataDirectory)/uploads/\(WorkspaceName.hexadecimal(tenant))"
    }

    /// The folder, its finished files, and the limit of one.
    public func list() throws(LeibrixError) -> JSON {
        let files = try entries().filter { !$0.name.hasPrefix(".") }.map { entry -> JSON in
            ["name": .string(entry.name), "bytes": .integer(Int64(entry.status.size))]
        }
        return [
            "folder": .string(folder), "files": .array(files),
            "file_bytes_max": .integer(Int64(WorkspaceLimits.uploadBytesMax)),
        ]
    }

    /// The file is durable, and has its name, once the answer says `"complete": true`.
    public func append(_ part: Part) throws(LeibrixError) -> JSON {
        try Self.check(part)
        let target = "\(folder)/\(part.name)"
        guard part.replaces || !Files.exists(target) else {
            throw LeibrixError(
                .duplicateObject, "a file \"\(part.name)\" was uploaded already", hint: "Rename yours, or replace it.")
        }
        let uploadID = part.uploadID ?? String(Random.integer(UInt64.self), radix: 16)
        let unfinished = "\(folder)/.\(uploadID).part"
        try Files.createDirectory(folder)
        try removeAbandoned()
        let received = Files.status(unfinished)?.size
        guard part.offset == (part.uploadID == nil ? 0 : received) else {
            throw LeibrixError(
                .invalidValue, "the part at offset \(part.offset) continues no upload",
                hint: received.map { "The upload has \($0) bytes." } ?? "Start again at offset 0, without an id.")
        }
        let end = part.offset + part.bytes.count
        do throws(LeibrixError) {
            try checkSpace(for: part, besides: [target, unfinished])
            try Self.write(part, to: unfinished)
            if end == part.fileBytes {
                try Files.rename(unfinished, to: target)
                try Files.syncDirectory(of: folder)
            }
        } catch {
            try? Files.remove(unfinished)
            throw error
        }
        return ["id": .string(uploadID), "bytes": .integer(Int64(end)), "complete": .bool(end == part.fileBytes)]
    }

    public func delete(_ name: String) throws(LeibrixError) {
        try Self.check(name: name)
        guard Files.exists("\(folder)/\(name)") else {
            throw LeibrixError(
                .undefinedObject, "there is no upload \"\(name)\"", hint: "Somebody may have deleted it already.")
        }
        try Files.remove("\(folder)/\(name)")
    }

    private static func write(_ part: Part, to path: String) throws(LeibrixError) {
        let file = try File(path, part.uploadID == nil ? .createNew : .write)
        let bytes = part.bytes
        try unsafe file.write(bytes.span.bytes, at: part.offset)
        if part.offset + bytes.count == part.fileBytes { try file.sync() }
    }

    private func entries() throws(LeibrixError) -> [(name: String, status: Files.Status)] {
        guard Files.exists(folder) else { return [] }
        return try Files.list(folder).compactMap { entry in
            Files.status("\(folder)/\(entry.name)").map { (name: entry.name, status: $0) }
        }
    }

    private func removeAbandoned() throws(LeibrixError) {
        let oldestMicros = Clock.system.wallMicros() - Int64(WorkspaceLimits.uploadIdleSeconds) * 1_000_000
        for (name, status) in try entries() where name.hasPrefix(".") && status.modifiedNanos / 1_000 < oldestMicros {
            try Files.remove("\(folder)/\(name)")
        }
    }

    /// Checked for every part, since other uploads grow meanwhile.
    private func checkSpace(for part: Part, besides paths: [String]) throws(LeibrixError) {
        let others = try entries().filter { !paths.contains("\(folder)/\($0.name)") }
        let total = others.reduce(part.fileBytes) { $0 + $1.status.size }
        guard others.count < WorkspaceLimits.uploadsMax, total <= WorkspaceLimits.uploadsBytesMax else {
            throw LeibrixError(
                .limitExceeded,
                "a tenant is limited to \(WorkspaceLimits.uploadsMax) uploads "
                    + "of \(WorkspaceLimits.uploadsBytesMax >> 30) GiB in total",
                hint: "Delete some, or serve the files from a folder or a bucket.")
        }
        let needed = part.fileBytes - part.offset + WorkspaceLimits.diskReserveBytes
        guard let free = Files.freeBytes(at: folder), free < needed else { return }
        throw LeibrixError(.diskFull, "the server's disk has no room for this upload", hint: "Free some space.")
    }

    private static func check(_ part: Part) throws(LeibrixError) {
        try check(name: part.name)
        guard part.fileBytes <= WorkspaceLimits.uploadBytesMax else {
            throw LeibrixError(
                .limitExceeded, "an upload is limited to \(WorkspaceLimits.uploadBytesMax >> 20) MiB",
                hint: "Compress the file with gzip, or serve it from a folder or a bucket.")
        }
        guard !part.bytes.isEmpty, part.offset >= 0, part.offset < part.fileBytes,
            part.bytes.count <= part.fileBytes - part.offset
        else {
            throw LeibrixError(
                .invalidValue, "the part is empty, or does not lie within the file's \(part.fileBytes) bytes",
                hint: "size is that of the whole file, and offset that of this part.")
        }
        guard let uploadID = part.uploadID, uploadID.utf8.count > 16 || UInt64(uploadID, radix: 16) == nil else {
            return
        }
        throw LeibrixError(.invalidValue, "this is not an upload's id", hint: "Send the id of the first part's answer.")
    }

    /// The name stays inside the folder, is no pattern, and is one that a catalog of files does not ignore.
    private static func check(name: String) throws(LeibrixError) {
        try WorkspaceName.check(name)
        let isHidden = name.utf8.starts(with: ".".utf8) || name.utf8.starts(with: "_".utf8)
        guard !isHidden, !name.utf8.contains(where: "/\\*?[]{}".utf8.contains) else {
            throw LeibrixError(
                .invalidName, "an upload cannot be named \"\(name)\"",
                hint: "Its name must not begin with . or _, nor hold any of / \\ * ? [ ] { }.")
        }
        let endings = formats.flatMap { [".\($0)", ".\($0).gz", ".\($0).zst"] }
        guard !endings.contains(where: { name.lowercased().hasSuffix($0) }) else { return }
        throw LeibrixError(
            .invalidName, "\"\(name)\" is not named as a table's file",
            hint: "The name must end in one of \(formats.joined(separator: ", ")), optionally with .gz or .zst.")
    }
}
