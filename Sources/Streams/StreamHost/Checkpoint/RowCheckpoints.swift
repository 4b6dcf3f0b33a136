// The rows of views and buffers in checkpoints. docs/contributing/formats/stream-checkpoints.md has the layouts.
//
//   host/N.rows        a manifest of segments. Earlier releases also wrote the rows themselves (`WholeRows`)
//   host/N.segments    the segments and patches that checkpoint N wrote; later checkpoints may need them
//
// A view's segments are those of its `RowSet`. A buffer's are its pages, named by their checksums, since a full page
// never changes.
internal import Base
internal import CheckpointSegments
internal import Columnar
internal import Platform
internal import StreamEngine
internal import WriteAheadLog

/// Used while definitions are locked, or before anybody else has the host.
struct RowCheckpoints {
    /// What a checkpoint has of one object.
    enum Part {
        case view(StreamView)
        case buffer(OutputBuffer, from: (cursor: Int, position: Int64)?)
    }

    /// What was put back.
    struct Loaded {
        /// By buffer: the position up to which it has its rows, so that a replay leaves them out.
        var skips: [String: Int64] = [:]
        /// The last position that there are rows of.
        var through: Int64 = 0
        /// Objects whose rows are undamaged, but of other columns.
        var failures: [(name: String, error: LeibrixError)] = []
    }

    /// As a count of parts in `WholeRows` these bytes would be impossible.
    private static let magic = Array("leibrix-stream-rows 1\n".utf8)

    private let host: StreamHost
    private let folder: String

    init(_ host: StreamHost, directory: String) { (self.host, folder) = (host, directory + "/host") }

    private var segmentPath: SegmentPath { { [folder] checkpoint, _ in "\(folder)/\(checkpoint).segments" } }

    // MARK: writing

    /// Returns the bytes that it wrote, and those that a full checkpoint has.
    func write(_ number: Int, lateSinks: Set<String>) throws(LeibrixError) -> (written: Int, full: Int) {
        let (disk, parts) = (host.configuration.disk, parts(lateSinks: lateSinks))
        // Views count their changes from here on: if this fails, the next checkpoint writes everything.
        let previous = host.state.withLock { $0.rowSegments.take() }
        var writer = SegmentWriter(checkpoint: number, previous: previous, disk: disk, path: segmentPath)
        var objects: [JSON] = []
        for (object, part) in parts { objects.append(try write(part, of: object, &writer)) }
        let index = try writer.finish()
        host.configuration.fault("checkpoint-segments")
        var bytes = Self.magic + JSON.object([.init("objects", .array(objects))] + index.members).text().utf8
        bytes.append(integer: LogChecksum.crc32c(bytes, from: 0))
        try disk.replaceFile("\(folder)/\(number).rows", with: bytes)
        host.state.withLock { $0.rowSegments = index }
        return (index.written[number, default: 0] + bytes.count, index.fullBytes + bytes.count)
    }

    private func parts(lateSinks: Set<String>) -> [(object: Int64, part: Part)] {
        let (objects, views, buffers, sinks) = host.state.withLock { ($0.objects, $0.views, $0.buffers, $0.sinks) }
        var parts: [(object: Int64, part: Part)] = []
        for (name, view) in views { if let object = objects[name] { parts.append((object.number, .view(view))) } }
        for (name, object) in objects {
            // The rows of a sink's own query are in its target by now, unless it is paused, lacks a privilege, is late,
            // or its commit is not due.
            let uncommitted = sinks[name]?.uncommitted
            let hasBacklog =
                object.delivery.isPaused || sinks[name]?.isPaused == true || lateSinks.contains(name)
                || uncommitted != nil
            guard let buffer = buffers[hasBacklog ? object.hiddenStream : name] else { continue }
            parts.append((object.number, .buffer(buffer, from: uncommitted)))
        }
        return parts
    }

    private func write(_ part: Part, of object: Int64, _ writer: inout SegmentWriter) throws(LeibrixError) -> JSON {
        switch part {
        case .view(let view):
            let name = "view.\(object)"
            let saved = view.saveSegments { writer.canKeep(name, String($0)) }
            for (segment, bytes) in saved.segments.enumerated() {
                if let bytes {
                    try writer.add(name, String(segment), bytes)
                } else {
                    _ = writer.keep(name, String(segment))
                }
            }
            return [
                "object": .integer(object), "part": .string(name), "position": .integer(saved.position),
                "distinct": .integer(Int64(saved.distinctRows)),
            ]
        case .buffer(let buffer, let start):
            let (name, saved) = ("buffer.\(object)", buffer.saved(from: start))
            for (page, rows) in saved.rows {
                var bytes: [UInt8] = []
                BatchCoding.append(page.batch(rows, added: true), to: &bytes)
                try writer.add(name, String(LogChecksum.crc32c(bytes, from: 0), radix: 16), bytes)
            }
            return [
                "object": .integer(object), "part": .string(name), "position": .integer(saved.durable),
                "lost": .integer(saved.lostThrough),
            ]
        }
    }

    // MARK: reading

    /// Puts views and buffers back. An object whose rows are of other columns fails alone.
    func load(_ number: Int) throws(LeibrixError) -> Loaded {
        let bytes = try Self.verified("\(folder)/\(number).rows")
        let loaded: Loaded
        if let (manifest, index) = try Self.manifest(bytes) {
            loaded = try load(manifest["objects"]?.array ?? [], index)
            host.state.withLock { $0.rowSegments = index }
        } else {
            loaded = try WholeRows.load(bytes, host)
        }
        for (name, error) in loaded.failures {
            if let object = host.object(name), object.failure == nil { host.fail(object, error) }
        }
        return loaded
    }

    private func load(_ entries: [JSON], _ index: SegmentIndex) throws(LeibrixError) -> Loaded {
        let (objects, views, buffers) = host.state.withLock { ($0.objects, $0.views, $0.buffers) }
        let known = Dictionary(uniqueKeysWithValues: objects.values.map { ($0.number, $0) })
        let segments = Dictionary(grouping: index.segments, by: \.part)
        var reader = SegmentReader(segmentPath)
        var loaded = Loaded()
        // Buffers first: a view goes on from the end of its buffer.
        for entry in entries.filter({ $0["lost"] != nil }) + entries.filter({ $0["lost"] == nil }) {
            guard let number = entry["object"]?.integer, let part = entry["part"]?.string,
                let position = entry["position"]?.integer
            else { throw .damagedRows }
            guard let object = known[number] else { continue }
            loaded.through = max(loaded.through, position)
            let stream = object.kind == .sink ? object.hiddenStream : object.name
            var failure: LeibrixError?
            if let lost = entry["lost"]?.integer {
                guard let buffer = buffers[stream] else { continue }
                buffer.load(lostThrough: lost)
                failure = try decode(segments[part] ?? [], &reader, buffer.loadPage)
                loaded.skips[stream] = position
            } else if let view = views[object.name] {
                let rows = StreamView.empty(view.columns)
                rows.reserve(Int(entry["distinct"]?.integer ?? 0))
                failure = try decode(segments[part] ?? [], &reader) { (bytes) throws(LeibrixError) in
                    try view.loadSegment(bytes, into: rows)
                }
                if failure == nil { view.replace(rows, position: position) }
            }
            if let failure { loaded.failures.append((object.name, failure)) }
        }
        return loaded
    }

    /// Throws for damage, and returns the error of `body`.
    private func decode(
        _ segments: [StoredSegment], _ reader: inout SegmentReader, _ body: ([UInt8]) throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> LeibrixError? {
        for segment in segments {
            let bytes = try reader.read(segment)
            do throws(LeibrixError) { try body(bytes) } catch { return error }
        }
        return nil
    }

    private static func verified(_ path: String) throws(LeibrixError) -> [UInt8] {
        let bytes = try Files.read(path)
        guard bytes.count >= 8 else { throw .damagedRows }
        var end = bytes.count - 4
        let checksum = LogChecksum.crc32c(bytes, 0..<end)
        guard try bytes.integer(UInt32.self, at: &end) == checksum else { throw .damagedRows }
        return bytes
    }

    /// nil for a file that has the rows itself.
    private static func manifest(_ bytes: [UInt8]) throws(LeibrixError) -> (JSON, SegmentIndex)? {
        guard bytes.starts(with: magic) else { return nil }
        let json = try JSON.parse(utf8: Array(bytes.dropFirst(magic.count).dropLast(4)))
        guard let index = SegmentIndex(manifest: json) else { throw .damagedRows }
        return (json, index)
    }

    // MARK: files

    /// The names of the segment files in a host's folder that a checkpoint needs.
    static func files(neededBy number: Int, in folder: String) throws(LeibrixError) -> [String] {
        let path = "\(folder)/\(number).rows"
        guard try File(path, .read).read(magic.count, at: 0) == magic else { return [] }
        return try manifest(try verified(path))?.1.checkpoints.sorted().map { "\($0).segments" } ?? []
    }

    /// Throws unless a checkpoint's rows in a host's folder have their checksums.
    static func check(_ number: Int, in folder: String) throws(LeibrixError) {
        var reader = SegmentReader { checkpoint, _ in "\(folder)/\(checkpoint).segments" }
        for segment in try manifest(try verified("\(folder)/\(number).rows"))?.1.segments ?? [] {
            _ = try reader.read(segment)
        }
    }

    /// Deletes the segment files that no kept checkpoint needs. One whose manifest is damaged needs none.
    func prune() throws(LeibrixError) {
        var needed: Set<String> = []
        for record in host.state.withLock({ $0.checkpoints }) {
            do throws(LeibrixError) { needed.formUnion(try Self.files(neededBy: record.number, in: folder)) } catch {
                if error.code == .io, Files.exists("\(folder)/\(record.number).rows") { return }
            }
        }
        for file in try Files.list(folder) where file.name.hasSuffix(".segments") && !needed.contains(file.name) {
            try host.configuration.disk.removeFile("\(folder)/\(file.name)")
        }
    }
}
