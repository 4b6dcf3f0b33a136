// Backups of a table engine's directory, made by reading its files, whether a server has it or not.
//
// A checkpoint's files never change while it counts, and its log only grows. So a backup is: the manifest, the files that it names, the
// log's segments from its position on; and then the manifest again. When that is another one, a checkpoint was made meanwhile and may have
// deleted what was being copied: then once more. The copy's log is
// settled as after a crash: it ends with the last commit that was whole when it was read. Last come the files that loads in
// that log name.
//
// An incremental backup leaves out the row groups that its base has (BackupFiles). It needs its base to be restored, and the base's bases.
public import Base
public import Platform
public import WriteAheadLog

public enum TableBackup {
    /// What a backup holds.
    public struct Summary: Sendable, Hashable {
        /// Commits from the first position on can be restored one by one, up to the second.
        public var from: LSN
        public var to: LSN
        /// When the last commit was made, microseconds since 1970; nil when the log part is empty.
        public var lastMicros: Int64?
        public var files: Int
        public var bytesCopied: Int
        /// Files that are in bases.
        public var inherited: Int
        /// It cannot be restored to a time before its checkpoint. nil where that is of an empty database.
        public var firstMicros: Int64?
        /// It has every commit that was durable at this time.
        public var completeMicros: Int64

        init(_ record: BackupRecord, _ manifest: CheckpointManifest) {
            (from, to, lastMicros) = (record.position, record.end, record.lastMicros)
            (files, bytesCopied) = (record.files.paths.count, record.files.bytesCopied)
            inherited = record.files.inheritedCount
            firstMicros = manifest.commit > 1 ? manifest.micros : nil
            completeMicros = record.completeMicros ?? max(manifest.micros, record.lastMicros ?? 0)
        }
    }

    package static let name = "BACKUP"
    private static let attemptsMax = 20

    /// Backs the tables of the data directory `data` up into `target`, which must not hold a backup. `base` makes it incremental.
    /// Throws `corruptSegment` for a file of `data` that is damaged. Blocks.
    public static func make(
        data: String, to target: String, base: String? = nil, disk: any Disk = LinuxDisk(), fault: String? = nil
    ) throws(LeibrixError) -> Summary {
        let tables = Durability.tables(data)
        guard Files.exists(tables) || !(disk is LinuxDisk) else {
            throw LeibrixError(.configuration, "\(data) holds no tables", hint: "Give the directory that serve was given with --data.")
        }
        for part in [target, Durability.tables(target), Durability.wal(target)] { try disk.createDirectory(part) }
        guard try !disk.files(in: target).contains(name) else {
            throw LeibrixError(.duplicateObject, "\(target) holds a backup already", hint: "Give a directory of its own to each backup.")
        }
        let inherited = try base.map { (base) throws(LeibrixError) in try BackupRecord.read(base, disk).files }
        for number in 1...attemptsMax {
            do throws(LeibrixError) {
                if let summary = try attempt(data, target, base, inherited, disk, TableFaults(named: fault)) { return summary }
            } catch where error.code == .corruptLog && number < attemptsMax {
                // A segment was read while the server wrote to it, later bytes before earlier ones.
                continue
            }
        }
        throw LeibrixError(.objectInUse, "checkpoints are made faster than they can be copied", hint: "Back up to a faster disk, or at a quieter time.")
    }

    /// nil when a checkpoint came between.
    private static func attempt(
        _ data: String, _ target: String, _ base: String?, _ inherited: BackupFiles?, _ disk: any Disk,
        _ faults: TableFaults
    ) throws(LeibrixError) -> Summary? {
        let manifestPath = Durability.tables(data) + "/" + CheckpointManifest.name
        guard try disk.files(in: Durability.tables(data)).contains(CheckpointManifest.name) else {
            throw LeibrixError(.notReady, "\(data) has no checkpoint yet", hint: "A server makes one when it starts: start it once.")
        }
        let before = try DiskFiles.read(manifestPath, disk)
        let manifest = try CheckpointManifest(decoding: before, path: manifestPath)
        var files = BackupFiles(in: target, disk)
        var (logBytes, completeMicros) = (0, Int64(0))
        do throws(LeibrixError) {
            for file in manifest.files.sorted() {
                faults.reach(.backupCopying)
                try add(file, of: data, to: &files, inherited, disk)
            }
            completeMicros = Clock.system.wallMicros()
            for segment in try LogArchive.segments(Durability.wal(data), from: manifest.position, disk).reversed() {
                let bytes = try DiskFiles.read(Durability.wal(data) + "/" + segment, disk)
                logBytes += try SparseCopy.write(bytes, Durability.wal(target) + "/" + segment, disk)
            }
        } catch where error.code == .io {
            // Deleted while it was copied, or the disk fails: the next attempt tells.
            guard try DiskFiles.read(manifestPath, disk) != before else { throw error }
        }
        guard try DiskFiles.read(manifestPath, disk) == before else { return nil }
        try files.add("tables/" + CheckpointManifest.name, before)
        var loaded: [String] = []
        let extent = try LogArchive.settle(Durability.wal(target), from: manifest.position, disk) {
            (record) throws(LeibrixError) in
            if record.kind == TableRecord.commit { loaded += try LoadedGroup.files(of: record.payload) }
        }
        do throws(LeibrixError) {
            for file in loaded { try add(file, of: data, to: &files, inherited, disk) }
        } catch  where error.code == .io {
            guard try DiskFiles.read(manifestPath, disk) != before else { throw error }
            return nil
        }
        for segment in try LogArchive.segments(Durability.wal(target), from: manifest.position, disk) {
            try files.note("wal/" + segment)
        }
        let record = BackupRecord(
            base: base, position: manifest.position, end: extent.end, lastMicros: extent.lastMicros,
            completeMicros: completeMicros, files: files)
        try DiskFiles.write(record.encoded, target + "/" + name, disk)
        for part in [Durability.tables(target), Durability.wal(target), target] { try disk.syncDirectory(part) }
        var summary = Summary(record, manifest)
        summary.bytesCopied += logBytes
        return summary
    }

    /// A checksum of the copy would only preserve damage, so the file's own are checked first.
    private static func add(
        _ file: String, of data: String, to files: inout BackupFiles, _ base: BackupFiles?, _ disk: any Disk
    ) throws(LeibrixError) {
        let path = Durability.tables(data) + "/" + file
        let bytes = try DiskFiles.read(path, disk)
        try GroupFile.check(bytes, path: path)
        try files.add("tables/" + file, bytes, unlessIn: base)
    }

    /// Reads a whole backup, bases included: every file's length and checksum, every commit of the log. Changes nothing. Blocks.
    public static func verify(_ directory: String, disk: any Disk = LinuxDisk()) throws(LeibrixError) -> Summary {
        let record = try BackupRecord.read(directory, disk)
        let manifestPath = "tables/" + CheckpointManifest.name
        let manifest = try CheckpointManifest(
            decoding: record.files.read(manifestPath), path: directory + "/" + manifestPath)
        for path in Set(record.files.paths + manifest.files.map { "tables/" + $0 }).sorted() {
            let bytes = try record.files.read(path)
            // Earlier releases copied damage unseen.
            if GroupFile.isOne(path) { try GroupFile.check(bytes, path: directory + "/" + path) }
        }
        let extent = try LogArchive.look(Durability.wal(directory), from: record.position, disk)
        guard extent.end == record.end else {
            throw LeibrixError(.corruptLog, "the backup's log ends at \(extent.end), not at \(record.end)", hint: "Use another backup.")
        }
        return Summary(record, manifest)
    }

    /// How far a restore goes.
    public enum Goal: Sendable, Hashable {
        case everything
        /// Commits whose records end at or before this position.
        case position(LSN)
        /// Commits made up to this time, microseconds since 1970.
        case time(Int64)
    }

    /// Makes a data directory of a backup that passes `verify`; `data` must not hold tables. Blocks.
    public static func restore(
        _ directory: String, to goal: Goal, data: String, disk: any Disk = LinuxDisk()
    ) throws(LeibrixError) -> LogArchive.Extent {
        let summary = try verify(directory, disk: disk)
        if case .position(let position) = goal, position < summary.from || position > summary.to {
            throw LeibrixError(.outOfRange, "the backup reaches from \(summary.from) to \(summary.to), not to \(position)", hint: "Use another backup.")
        }
        for part in [data, Durability.tables(data), Durability.wal(data)] { try disk.createDirectory(part) }
        guard try disk.files(in: Durability.tables(data)).isEmpty, try disk.files(in: Durability.wal(data)).isEmpty else {
            throw LeibrixError(.duplicateObject, "\(data) holds tables already", hint: "Restore into a new directory.")
        }
        let record = try BackupRecord.read(directory, disk)
        for path in record.files.paths { try record.files.restore(path, into: data) }
        let extent = try LogArchive.cut(Durability.wal(data), from: record.position, disk) { record in
            switch goal {
            case .everything: true
            case .position(let position): record.end <= position
            case .time(let micros): record.micros <= micros
            }
        }
        for part in [Durability.tables(data), Durability.wal(data), data] { try disk.syncDirectory(part) }
        return extent
    }
}
