// One upload of a database. Each says how far the whole series is, so a writer needs only the last one to go on.
//
//   u64 CRC-32C of what follows · u64 bytes of the header · the header as JSON · records (ArchivedRecord)
internal import Base
internal import Catalog
internal import WriteAheadLog

/// How far a log is archived.
struct LogProgress {
    let shape: LogShape
    var end: LSN
    /// The record before `end`, by which a writer knows whether its log continues this one.
    var last: (start: LSN, micros: Int64)?
}

/// What streams need beside their log. nil: as before.
struct StreamNotes {
    var micros: Int64
    var definitions: [String: String]?
    /// Files in Base64, by path.
    var sinkStates: [String: String]?
    /// Where it is not known when the definitions changed: the last time of the earlier ones.
    var sinceMicros: Int64?
    /// For followers: the materialized views among the definitions that can be computed from tables.
    var views: [ViewDefinition]?
}

/// Checkpoints of a database's tables and streams, and where their logs begin.
struct Base {
    /// Nothing in it is later.
    var micros: Int64
    /// The first entry with records that it needs.
    var firstEntry: Int
    var commit: UInt64
    var manifest: Chunks
    /// By path below the database's directory.
    var files: [String: Chunks]
    var starts: [LogName: LSN]
    var notes: StreamNotes?
}

struct Entry {
    var number: Int
    /// The owner's.
    var epoch: Int
    /// The number of the timeline's first entry; 0 for a fence.
    var timeline: Int
    /// Random, and the same through a timeline.
    var writer: String
    /// All that was durable at this time is archived.
    var completeMicros: Int64 = 0
    /// The last commit that is archived.
    var commit: UInt64 = 0
    var progress: [LogName: LogProgress] = [:]
    /// Of a timeline's first entry: commits before its base are in no entry.
    var followsGap = false
    /// Of a timeline's first entry: the entries before it have all that was durable at this time.
    var sinceMicros: Int64?
    /// When the series' last gap ended.
    var gapMicros: Int64?
    /// See `Origin`.
    var process: String?
    var base: Base?
    var notes: StreamNotes?
    /// Files that its commits take rows from, by name.
    var files: [String: Chunks] = [:]
    var payload: [UInt8] = []
    /// In place of `payload`, where that is large.
    var payloadChunks: Chunks = []

    var beginsTimeline: Bool { timeline == number }
    var origin: Origin { Origin(number: number, epoch: epoch, process: process) }

    /// Nothing is in it yet.
    var successor: Entry {
        Entry(
            number: number + 1, epoch: epoch, timeline: timeline, writer: writer, completeMicros: completeMicros,
            commit: commit, progress: progress, gapMicros: gapMicros)
    }

    var chunks: Set<String> {
        Set(payloadChunks).union(files.values.joined()).union(base?.manifest ?? [])
            .union((base?.files ?? [:]).values.joined())
    }
}

// MARK: Coding

extension Entry {
    var encoded: [UInt8] {
        let logs = progress.map { JSON.Member("\($0.key)", $0.value.json) }
        let json: JSON = [
            "version": 1, "number": .integer(Int64(number)), "epoch": .integer(Int64(epoch)),
            "timeline": .integer(Int64(timeline)), "writer": .string(writer), "complete": .integer(completeMicros),
            "commit": .word(commit), "logs": .object(logs), "gap": .bool(followsGap), "base": base?.json ?? .null,
            "notes": notes?.json ?? .null, "files": .files(files), "records": .array(payloadChunks.map(JSON.string)),
            "since": .optional(sinceMicros), "last_gap": .optional(gapMicros), "process": .optional(process),
        ]
        let header = Array(json.text().utf8)
        var bytes = [UInt8](repeating: 0, count: 8)
        bytes.append(word: UInt64(header.count))
        bytes += header
        bytes += payload
        var checksum: [UInt8] = []
        checksum.append(word: UInt64(LogChecksum.crc32c(bytes, from: 8)))
        bytes.replaceSubrange(0..<8, with: checksum)
        return bytes
    }

    /// nil for anything malformed, including a path that leads out of the directory.
    init?(decoding bytes: [UInt8]) {
        guard bytes.count >= 16, bytes.word(at: 0) == UInt64(LogChecksum.crc32c(bytes, from: 8)),
            let length = Int(exactly: bytes.word(at: 8)), length <= bytes.count - 16,
            let json = try? JSON.parse(utf8: Array(bytes[16..<16 + length])), json["version"]?.integer == 1,
            let number = json["number"]?.count, let epoch = json["epoch"]?.count,
            let timeline = json["timeline"]?.count,
            let writer = json["writer"]?.string, let complete = json["complete"]?.integer,
            let commit = json["commit"]?.word,
            let files = json["files"]?.files, let payloadChunks = json["records"]?.chunks
        else { return nil }
        self.init(
            number: number, epoch: epoch, timeline: timeline, writer: writer, completeMicros: complete, commit: commit,
            followsGap: json["gap"]?.bool == true, base: json["base"].flatMap(Base.init(json:)),
            notes: json["notes"].flatMap(StreamNotes.init(json:)), files: files,
            payload: Array(bytes[(16 + length)...]),
            payloadChunks: payloadChunks)
        (sinceMicros, gapMicros, process) = (json["since"]?.integer, json["last_gap"]?.integer, json["process"]?.string)
        for log in LogName.allCases { progress[log] = json["logs"]?["\(log)"].flatMap(LogProgress.init(json:)) }
        guard (base == nil) == (json["base"] == JSON.null), base != nil || !beginsTimeline else { return nil }
    }
}

extension LogProgress {
    fileprivate var json: JSON {
        [
            "high": .word(shape.identity.high), "low": .word(shape.identity.low),
            "segment": .integer(Int64(shape.segmentBytes)), "end": .word(end.rawValue),
            "last": last.map { .word($0.start.rawValue) } ?? .null, "time": .optional(last?.micros),
        ]
    }

    fileprivate init?(json: JSON) {
        guard let high = json["high"]?.word, let low = json["low"]?.word, let bytes = json["segment"]?.count,
            let shape = LogShape(identity: LogIdentity(high: high, low: low), segmentBytes: bytes),
            let end = json["end"]?.word
        else { return nil }
        self.init(shape: shape, end: LSN(rawValue: end))
        if let start = json["last"]?.word, let micros = json["time"]?.integer { last = (LSN(rawValue: start), micros) }
    }
}

extension StreamNotes {
    fileprivate var json: JSON {
        [
            "time": .integer(micros), "definitions": definitions.map(JSON.strings) ?? .null,
            "sinks": sinkStates.map(JSON.strings) ?? .null, "since": .optional(sinceMicros),
            "views": views.map { JSON.array($0.map(\.coded)) } ?? .null,
        ]
    }

    fileprivate init?(json: JSON) {
        guard let micros = json["time"]?.integer else { return nil }
        self.init(micros: micros, definitions: json["definitions"]?.strings, sinkStates: json["sinks"]?.strings)
        sinceMicros = json["since"]?.integer
        views = json["views"]?.array?.compactMap { ViewDefinition(coded: $0) }
        guard (sinkStates ?? [:]).keys.allSatisfy(staysInside) else { return nil }
    }
}

extension Base {
    fileprivate var json: JSON {
        [
            "time": .integer(micros), "first": .integer(Int64(firstEntry)), "commit": .word(commit),
            "manifest": .array(manifest.map(JSON.string)), "files": .files(files),
            "starts": .object(starts.map { JSON.Member("\($0.key)", .word($0.value.rawValue)) }),
            "notes": notes?.json ?? .null,
        ]
    }

    fileprivate init?(json: JSON) {
        guard let micros = json["time"]?.integer, let first = json["first"]?.count, let commit = json["commit"]?.word,
            let manifest = json["manifest"]?.chunks, let files = json["files"]?.files
        else { return nil }
        self.init(
            micros: micros, firstEntry: first, commit: commit, manifest: manifest, files: files, starts: [:],
            notes: json["notes"].flatMap(StreamNotes.init(json:)))
        for log in LogName.allCases { starts[log] = json["starts"]?["\(log)"]?.word.map(LSN.init(rawValue:)) }
    }
}

private func staysInside(_ path: String) -> Bool { !path.utf8.contains(0) && !path.parts(between: "/").contains("..") }

extension JSON {
    fileprivate static func files(_ files: [String: Chunks]) -> JSON {
        .object(files.map { Member($0.key, .array($0.value.map(JSON.string))) })
    }

    fileprivate var chunks: Chunks? {
        guard let names = array?.map({ $0.string ?? "" }) else { return nil }
        return names.allSatisfy { $0.utf8.count == 64 && $0.allSatisfy(\.isHexDigit) } ? names : nil
    }

    fileprivate var files: [String: Chunks]? {
        guard let members else { return nil }
        var files: [String: Chunks] = [:]
        for member in members {
            guard staysInside(member.name), let chunks = member.value.chunks else { return nil }
            files[member.name] = chunks
        }
        return files
    }
}
