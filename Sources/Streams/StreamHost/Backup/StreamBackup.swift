// Backups of a tenant's streams, made by reading its files, whether a server has them or not. Tables and streams write into each other, so a backup of both
// is one moment of both:
//
//   1. `begin`: the newest checkpoint, how far sinks into files are, and the log behind the checkpoint
//   2. the tables are copied, up to a position T of their log; meanwhile this log is copied on, for the server gives its oldest part up
//   3. `finish`: the rest of the log
//   4. `restore` cuts the log before the first record that tells of a commit behind T
//
// What a sink wrote into a table before T was durable in the log before, and stands before that record, for this was told of a later commit. So the
// streams have every row that the tables have of them, and none that the tables have not.
//
// In the backup all lies under streams/ as in a data directory, and streams/BACKUP has the length and checksum of every file.
public import Base
internal import Platform
internal import StreamEngine
internal import Synchronization
internal import TableEngine
public import WriteAheadLog

public enum StreamBackup {
    public struct Summary: Sendable, Hashable {
        public var files = 0
        public var bytesCopied = 0
        /// Files that are in bases.
        public var inherited = 0
    }

    package static let name = "BACKUP"
    package static let folder = "streams"
    private static let attemptsMax = 20
    /// How often the log is copied on while the tables are.
    private static let followMS = 1_000

    /// A backup whose log still grows.
    public final class Begun: Sendable {
        struct State {
            var record: StreamBackupRecord
            /// The first segment that may have grown since it was copied.
            var segment: String?
            var error: LeibrixError?
        }

        fileprivate let source: String
        fileprivate let target: String
        fileprivate let state: Lock<State>
        fileprivate let ticker = Lock<Ticker?>(nil)

        init(_ source: String, _ target: String, _ record: StreamBackupRecord) {
            self.source = source
            self.target = target
            state = Lock(State(record: record))
        }
    }

    /// Blocks. nil for a tenant without streams. `base` is an earlier backup of the same directory.
    public static func begin(data: String, to target: String, base: String? = nil) throws(LeibrixError) -> Begun? {
        let source = data + "/" + folder
        guard Files.exists(source + "/host") else { return nil }
        let inherited = try base.flatMap { (base) throws(LeibrixError) in try StreamBackupRecord.read(base)?.files }
        for number in 1...attemptsMax {
            let newest = try StreamBackupRecord.newest(source)
            do throws(LeibrixError) {
                let begun = Begun(source, target + "/" + folder, try copyCheckpoint(newest, source, target + "/" + folder, inherited))
                try copyLog(begun)
                begun.ticker.withLock { $0 = Ticker(name: "backup-log", milliseconds: followMS) { [weak begun] in if let begun { follow(begun) } } }
                return begun
            } catch  where [.io, .corruptSegment].contains(error.code) && number < attemptsMax {
                // Deleted while it was copied: another checkpoint has taken its place.
                guard try StreamBackupRecord.newest(source)?.number != newest?.number else { throw error }
                try Files.removeTree(target + "/" + folder)
            }
        }
        throw tooFast
    }

    private static let tooFast = LeibrixError(
        .objectInUse, "checkpoints of streams are made faster than they can be copied", hint: "Back up to a faster disk, or at a quieter time.")

    private static func copyCheckpoint(
        _ newest: StreamBackupRecord.Checkpoint?, _ source: String, _ target: String, _ inherited: BackupFiles?
    ) throws(LeibrixError) -> StreamBackupRecord {
        try Files.createDirectory(target)
        var record = StreamBackupRecord(checkpoint: newest, files: BackupFiles(in: target))
        let paths = if let newest { try files(ofCheckpoint: newest.number, in: source) } else { [String]() }
        for path in try sinkStates(in: source) { try record.copy(path, source) }
        for path in paths { try record.copy(path, source, unlessIn: inherited) }
        return record
    }

    /// Paths below a host's directory, as the next. A checksum of a copy would only preserve damage, so this throws for
    /// a checkpoint that fails its own.
    static func files(ofCheckpoint number: Int, in source: String) throws(LeibrixError) -> [String] {
        let store = try CheckpointStore(directory: source + "/checkpoints")
        do throws(LeibrixError) {
            try store.check(number)
            try RowCheckpoints.check(number, in: source + "/host")
        } catch  where error.code != .io {
            throw LeibrixError(
                .corruptSegment, "checkpoint \(number) of the streams in \(source) is damaged", detail: error.detail,
                hint: "Restart the server, which goes back to the checkpoint before, and run CHECKPOINT.")
        }
        var paths: [String] = []
        for folder in try store.folders(neededBy: number) {
            paths += try Files.list("\(source)/checkpoints/\(folder)").filter { !$0.isDirectory }.map {
                "checkpoints/\(folder)/\($0.name)"
            }
        }
        paths += try RowCheckpoints.files(neededBy: number, in: source + "/host").map { "host/" + $0 }
        return paths + ["host/\(number).rows", "host/\(number).json"]
    }

    static func sinkStates(in source: String) throws(LeibrixError) -> [String] {
        try Files.list(source + "/host").map(\.name).filter { $0.hasPrefix("sink-") && $0.hasSuffix(".state") }.map {
            "host/" + $0
        }
    }

    private static func follow(_ begun: Begun) {
        do throws(LeibrixError) { try copyLog(begun) } catch { begun.state.withLock { $0.error = $0.error ?? error } }
    }

    /// Copies what the log has got since the last time.
    private static func copyLog(_ begun: Begun) throws(LeibrixError) {
        let result = begun.state.withLock { state -> Result<Void, LeibrixError> in
            do throws(LeibrixError) {
                guard Files.exists(begun.source + "/log") else { return .success(()) }
                let segments = try LogArchive.segments(begun.source + "/log", from: state.record.position, LinuxDisk())
                let wanted = segments.drop { name in state.segment.map { name < $0 } ?? false }
                // The segment that was written to last time was given up before its end was copied.
                if let last = state.segment, wanted.first != last { throw tooFast }
                for name in wanted { try state.record.copy("log/" + name, begun.source) }
                // One segment is made ahead: the log ends in the last or in the one before.
                state.segment = wanted.suffix(2).first ?? state.segment
                return .success(())
            } catch { return .failure(error) }
        }
        try result.get()
    }

    /// The log up to now, and what it counts on. Blocks.
    public static func finish(_ begun: Begun) throws(LeibrixError) -> Summary {
        begun.ticker.withLock { $0?.stop() }
        for number in 1...attemptsMax {
            try copyLog(begun)
            if let error = begun.state.withLock({ $0.error }) { throw error }
            do throws(LeibrixError) {
                return try settle(begun)
            } catch where error.code == .corruptLog && number < attemptsMax {
                // A segment was read while the server wrote to it, later bytes before earlier ones.
                continue
            }
        }
        throw tooFast
    }

    private static func settle(_ begun: Begun) throws(LeibrixError) -> Summary {
        var record = begun.state.withLock { $0.record }
        let log = begun.target + "/log"
        if begun.state.withLock({ $0.segment }) != nil {
            _ = try LogArchive.settle(log, from: record.position, LinuxDisk())
            // Its end may have been cut off, and a lock file was made.
            for path in record.files.paths where path.hasPrefix("log/") { try record.files.note(path) }
        }
        // Bad records that the log counts are in their files before.
        if Files.exists(begun.source + "/bad") {
            for entry in try Files.list(begun.source + "/bad") where !entry.isDirectory {
                try record.copy("bad/" + entry.name, begun.source)
            }
        }
        try record.files.syncFolders(in: begun.target)
        try Files.replace(begun.target + "/" + name, with: record.encoded)
        return record.summary
    }

    /// Reads all of it, bases included. nil for a backup without streams. Blocks.
    public static func verify(_ directory: String) throws(LeibrixError) -> Summary? {
        guard let record = try StreamBackupRecord.read(directory) else { return nil }
        for path in record.files.paths { _ = try record.files.read(path) }
        return record.summary
    }

    /// Puts the streams beside tables that were restored up to `tablesEnd`, with what was told by `untilMicros`. False where the backup's checkpoint is of a
    /// later time than the tables, or where it has no streams: these then begin anew, with the definitions that the control store has. Blocks.
    public static func restore(
        _ directory: String, data: String, tablesEnd: LSN, untilMicros: Int64 = .max
    ) throws(LeibrixError) -> Bool {
        guard let record = try StreamBackupRecord.read(directory) else { return false }
        if let checkpoint = record.checkpoint, checkpoint.tables > tablesEnd.rawValue || checkpoint.createdMicros > untilMicros { return false }
        let target = data + "/" + folder
        guard !Files.exists(target) else {
            throw LeibrixError(.duplicateObject, "\(data) holds streams already", hint: "Restore into a new directory.")
        }
        try Files.createDirectory(target + "/host")
        for path in record.files.paths { try record.files.restore(path, into: target) }
        try record.files.syncFolders(in: target)
        guard record.files.paths.contains(where: { $0.hasPrefix("log/") }) else { return true }
        _ = try LogArchive.cut(target + "/log", from: record.position, LinuxDisk()) { entry in
            entry.micros <= untilMicros && (Self.tablesPosition(entry.kind, entry.payload) ?? 0) <= tablesEnd.rawValue
        }
        return true
    }

    /// Up to where the tables' log is told in a record; nil for one that is not about tables.
    static func tablesPosition(_ kind: LogKind, _ payload: [UInt8]) -> UInt64? {
        switch kind {
        case InputRecord.changesKind, InputRecord.followKind:
            var offset = 24
            return try? payload.integer(UInt64.self, at: &offset)
        case InputRecord.answeredKind: return (try? AnsweredRecord(payload)).flatMap { tablesPosition($0.kind, $0.payload) }
        default: return nil
        }
    }
}
