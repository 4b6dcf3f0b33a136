// Every source becomes the same thing: a single server's data directory that nobody serves. An archive or a backup is
// restored into the scratch folder. A data directory is only locked and read; its control store is opened in a copy.
internal import Archive
internal import Backups
internal import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import Platform
internal import ServerConfiguration
internal import StreamHost
internal import TableEngine

/// A source's files and definitions.
struct StagedServer {
    let directory: String
    var state: ControlState
    /// False for a server's own directory, which must stay as it is.
    var isCopy: Bool = true
    /// Of an archive.
    var outcomes: [ArchiveRestore.Outcome] = []
    /// How far the archive had come before it was read.
    var end: ArchiveRestore.End?

    /// nil if an archive had nothing of the home's database.
    func outcome(of home: HomeID) -> ArchiveRestore.Outcome? {
        outcomes.first { $0.name.tenant == home.tenant && $0.name.database == home.part?.name }
    }

    func hasFiles(of tenant: String) -> Bool { Files.exists(DataLayout.folder(of: tenant, directory) + "/tables") }

    func streamDefinitions(of tenant: String) -> [String: String] {
        state.settings.filter { $0.key.hasPrefix(StreamHost.keyPrefix(tenant)) }
    }

    /// What a home's copy consists of, by the paths below its folder.
    func files(of target: RestoreTarget) throws(LeibrixError) -> [String: CopiedFile] {
        var files: [String: CopiedFile] = [:]
        func add(_ source: String, at path: String) throws(LeibrixError) {
            guard let status = Files.status(source) else { return }
            files[path] = status.isDirectory ? .folder : .file(path: source, bytes: status.size)
            guard status.isDirectory else { return }
            for entry in try Files.list(source) { try add("\(source)/\(entry.name)", at: "\(path)/\(entry.name)") }
        }
        let tenant: String = target.home.tenant
        for database in target.databases {
            let place: String = target.home.part == nil ? DataLayout.folder(of: database, in: "") : ""
            if !place.isEmpty { (files["/databases"], files[place]) = (.folder, .folder) }
            let folder: String = DataLayout.folder(of: tenant, database: database, directory)
            for name in ["tables", "wal", "streams"] { try add("\(folder)/\(name)", at: "\(place)/\(name)") }
        }
        let streams: [String: String] = target.home.part == nil ? streamDefinitions(of: tenant) : [:]
        if !streams.isEmpty {
            files["/" + DataLayout.streamDefinitionsFile] = .text(JSON(texts: streams).text(indent: true))
        }
        return files
    }
}

final class RestoreSource {
    /// An flock, for as long as this lives.
    private final class HeldLock {
        private let file: File

        init(_ path: String, _ mode: File.Mode, refusal: LeibrixError) throws(LeibrixError) {
            let file = try File(path, mode)
            guard file.tryLock() else { throw refusal }
            self.file = file
        }
    }

    /// nil unless the source is an archive.
    let bucket: (any Bucket)?
    private let request: RestoreRequest
    private let scratch: String
    private var locks: [HeldLock] = []

    init(_ request: RestoreRequest, _ settings: ArchiveSettings) throws(LeibrixError) {
        self.request = request
        bucket = request.isArchive ? try settings.bucket(at: request.source, outlastsOutage: true) : nil
        // The same command finds what an interrupted one has left.
        scratch = Files.absolute(request.scratch) + "/leibrix-restore-" + request.digest
        if bucket == nil { try claimDirectory() }
        try Files.createDirectory(scratch)
        let refusal = LeibrixError(.objectInUse, "the same restore is running already", hint: "Wait for it, or end it.")
        locks.append(try HeldLock(scratch + "/lock", .create, refusal: refusal))
    }

    /// What `stage` fills.
    var folder: String { scratch + "/data" }

    func removeScratch() { try? Files.removeTree(scratch) }

    private func claimDirectory() throws(LeibrixError) {
        let directory: String = request.source
        func refusal(_ message: String, _ hint: String) -> LeibrixError {
            LeibrixError(.configuration, "\(directory) \(message)", hint: hint)
        }
        guard Files.exists(directory + "/" + ControlStoreCopy.fileName) else {
            throw refusal("is no data directory and no backup", "An archive's URL begins with file:// or s3://.")
        }
        guard !DataLayout.isWorkers(directory) else {
            throw refusal(
                "comes from a worker", "Start a worker on it, after leibrix restore if it is a backup, and use rehome.")
        }
        guard !(Files.resolved(request.scratch).map { $0 + "/" } ?? scratch).hasPrefix(directory + "/") else {
            throw refusal("would hold the restore's temporary files", "Name another folder with --scratch.")
        }
        if DataLayout.isBackup(directory) { return }
        guard [nil, .paused, .promoted].contains(try DirectoryRole.of(directory)) else {
            throw refusal("is a follower's, or holds a restore that did not finish", "Give the archive's URL instead.")
        }
        guard request.untilMicros == nil else {
            throw refusal("has only its last state", "--to needs an archive or a backup.")
        }
        let running = LeibrixError(
            .directoryLocked, "a server runs on \(directory)", hint: "Stop it, so that no later commit is left behind.")
        for name in ["lock", "lock.helpers"] where Files.exists("\(directory)/\(name)") {
            locks.append(try HeldLock("\(directory)/\(name)", .read, refusal: running))
        }
    }

    /// Replaces what an earlier call has made. Blocks.
    func stage(wanted: (DatabaseName) -> Bool) throws(LeibrixError) -> StagedServer {
        try Files.removeTree(folder)
        if let bucket { return try stage(ArchiveRestore(bucket), in: folder, wanted) }
        let isBackup: Bool = DataLayout.isBackup(request.source)
        if isBackup {
            let goal: TableBackup.Goal = request.untilMicros.map { .time($0) } ?? .everything
            _ = try ServerBackup.restore(request.source, to: goal, tenant: nil, data: folder, resumes: true)
        } else {
            // Even a reader of SQLite writes beside the database.
            try Files.createDirectory(folder)
            for name in ["", "-wal", "-revision"].map({ ControlStoreCopy.fileName + $0 })
            where Files.exists("\(request.source)/\(name)") {
                try Files.replace("\(folder)/\(name)", with: try Files.read("\(request.source)/\(name)"))
            }
        }
        let directory: String = isBackup ? folder : request.source
        let store = try SQLiteControlStore(directory: folder)
        defer { store.close() }
        try UpRecord.adoptFiles(of: directory, into: store)
        return StagedServer(directory: directory, state: try store.load(), isCopy: isBackup)
    }

    private func stage(_ archive: ArchiveRestore, in folder: String, _ wanted: (DatabaseName) -> Bool)
        throws(LeibrixError) -> StagedServer
    {
        let end: ArchiveRestore.End = try archive.end(of: wanted)
        let store = try SQLiteControlStore(directory: folder)
        defer { store.close() }
        let outcomes: [ArchiveRestore.Outcome] = try archive.run(
            until: request.untilMicros, isPartial: request.isPartial, into: store, wanted: wanted
        ) { DataLayout.folder(of: $0.tenant, database: $0.database, folder) }
        return StagedServer(directory: folder, state: try store.load(), outcomes: outcomes, end: end)
    }
}
