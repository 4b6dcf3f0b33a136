// A backup of a whole data directory: the control store (users, roles, tenants, catalogs, definitions of datasets and streams) and every tenant's
// tables and streams, in the layout of a data directory. Datasets' rows are not in it: they are loaded again from their sources.
//
//   TARGET/control.db            the control store at one moment
//   TARGET/tables, wal, BACKUP   the default tenant's tables (TableBackup)
//   TARGET/streams               the default tenant's sources, views and sinks (StreamBackup), at the same moment
//   TARGET/tenants/T/…           another tenant's, likewise
//   TARGET/homes/T/ID/…          of a worker: each tenant whose home it is, likewise, with the definitions of its streams
//   TARGET/parts/T/PART/ID/…     of a worker: the tables of each database whose own home it is
//   TARGET/uploads/T/…           uploaded files
//   TARGET/CONTENTS              what belongs to the backup (BackupContents), written last
//
// The control store is copied first: a tenant that comes later is not in the backup, and one that goes meanwhile comes back empty.
internal import Archive
public import Base
internal import Catalog
internal import ClusterStore
internal import ControlStore
internal import Coordination
internal import Platform
internal import StreamHost
public import TableEngine
internal import WriteAheadLog

public enum ServerBackup {
    /// A tenant's part: its folder in the backup, empty for the default tenant's. The figures are its streams', too.
    public typealias Part = (folder: String, tables: TableBackup.Summary)

    private static let uploads = "uploads"

    /// Backs the data directory up into `target`, which must not hold a backup, while its server runs or not. `base`, an earlier
    /// backup of the same directory, makes it incremental: what the base has is not copied. Blocks.
    public static func make(data: String, to target: String, base: String? = nil, fault: String? = nil) throws(LeibrixError) -> [Part] {
        guard !Files.exists(target + "/" + BackupContents.name) else {
            throw LeibrixError(.duplicateObject, "\(target) holds a backup already", hint: "Give a directory of its own to each backup.")
        }
        let inherited = try base.map { (base) throws(LeibrixError) in try BackupContents(of: base) }
        try ControlStoreCopy.make(of: data, in: target)
        var files = BackupFiles(in: target)
        try files.note(ControlStoreCopy.fileName)
        try addUploads(of: data, to: &files, unlessIn: inherited?.files)
        for name in UpRecord.earlierFiles.values where Files.exists(join(data, name)) {
            try files.add(name, try Files.read(join(data, name)), unlessIn: nil)
        }
        try keepLayout(of: data, in: target)
        var parts: [Part] = []
        for folder in try tenants(data) {
            let from = inherited?.folders.contains(folder) == true ? base.map { join($0, folder) } : nil
            try copyDefinitions(join(data, folder), to: join(target, folder))
            let streams = try StreamBackup.begin(data: join(data, folder), to: join(target, folder), base: from)
            let tables = try TableBackup.make(data: join(data, folder), to: join(target, folder), base: from, fault: fault)
            parts.append((folder, with(try streams.map { (streams) throws(LeibrixError) in try StreamBackup.finish(streams) }, tables)))
            for name in [
                TableBackup.name, StreamBackup.folder + "/" + StreamBackup.name, DataLayout.streamDefinitionsFile,
            ] {
                let path = folder.isEmpty ? name : folder + "/" + name
                if Files.exists(target + "/" + path) { try files.note(path) }
            }
        }
        try BackupContents(folders: parts.map(\.folder), files: files).write(to: target)
        return parts
    }

    /// A worker without a home must know its directory, too.
    private static func keepLayout(of directory: String, in target: String) throws(LeibrixError) {
        if DataLayout.isWorkers(directory) { try Files.createDirectory(join(target, "homes")) }
    }

    /// Tells the dataset engine why it will find no files, which it would otherwise report as damage.
    private static func markEpochsAbsent(in data: String) throws(LeibrixError) {
        let store = try SQLiteControlStore(directory: data)
        defer { store.close() }
        var writes: [ControlWrite] = []
        for var epoch in try store.load().epochs where epoch.state == .ready && !epoch.segments.isEmpty {
            epoch.reason = "a backup holds no rows of datasets"
            writes.append(.put(.epoch(epoch)))
        }
        try store.commit(writes)
    }

    /// A finished upload is replaced as a whole. The others are hidden files.
    private static func addUploads(of data: String, to files: inout BackupFiles, unlessIn base: BackupFiles?)
        throws(LeibrixError)
    {
        guard Files.exists(join(data, uploads)) else { return }
        for tenant in try Files.list(join(data, uploads)) where tenant.isDirectory {
            let folder = "\(uploads)/\(tenant.name)"
            for file in try Files.list(join(data, folder)) where !file.isDirectory && !file.name.hasPrefix(".") {
                let path = "\(folder)/\(file.name)"
                do throws(LeibrixError) { try files.add(path, try Files.read(join(data, path)), unlessIn: base) } catch
                {
                    // It may have been deleted meanwhile.
                    if Files.exists(join(data, path)) { throw error }
                }
            }
        }
    }

    /// Reads a whole backup, its bases included, and changes nothing. Throws for whatever is not what was backed up. Blocks.
    public static func verify(_ directory: String) throws(LeibrixError) -> [Part] {
        let contents = try BackupContents(of: directory)
        let folders = contents.folders
        for path in contents.files?.paths ?? [] { _ = try contents.files?.read(path) }
        try ControlStoreCopy.check(directory)
        var parts: [Part] = []
        for folder in folders { parts.append((folder, with(try StreamBackup.verify(join(directory, folder)), try TableBackup.verify(join(directory, folder))))) }
        return parts
    }

    /// Makes a data directory of a backup that passes `verify`. With a `tenant` the goal is that one's, and the others get everything that
    /// the backup has; a position is one of a tenant's log, so that with tables of several in the backup it needs one. Throws
    /// `outOfRange` for a goal that the backup does not hold. The directory is paused unless it `resumes`, since the original
    /// may still use the same files, topics and slots. Blocks.
    public static func restore(
        _ directory: String, to goal: TableBackup.Goal, tenant: String? = nil, data: String, resumes: Bool = false
    ) throws(LeibrixError) -> [(folder: String, end: String)] {
        let contents = try BackupContents(of: directory)
        let folders = contents.folders
        let chosen = tenant.map { tenant in
            folders.first { $0.hasPrefix(HomeFolder(tenant, in: directory).relativePath("")) }
                ?? folders.first { isPart($0, of: tenant) }
                ?? (tenant == TenantRecord.defaultName ? "" : DataLayout.folder(of: tenant))
        }
        if let tenant, let chosen, !folders.contains(chosen) {
            throw LeibrixError(.undefinedObject, "the backup holds no tables of tenant \(tenant)", hint: "leibrix verify lists what it holds.")
        }
        if case .position = goal, folders.count > 1, chosen == nil {
            throw LeibrixError(
                .configuration, "the backup holds tables of \(folders.count) tenants, whose logs have positions of their own",
                hint: "Name the position's with --tenant, or restore to a time.")
        }
        let goals = folders.map { folder -> TableBackup.Goal in
            if case .time = goal, let tenant, isPart(folder, of: tenant) { return goal }
            return chosen.map { $0 == folder } ?? true ? goal : .everything
        }
        try requireHeld(goals, by: try verify(directory))
        try beginRestore(into: data)
        try ControlStoreCopy.make(of: directory, in: data)
        try restoreUploads(contents.files, into: data)
        try UploadCatalogs.relocate(in: data, servedAt: data)
        try markEpochsAbsent(in: data)
        try keepLayout(of: directory, in: data)
        var ends: [(folder: String, end: String)] = []
        for (folder, own) in zip(folders, goals) {
            let extent = try TableBackup.restore(join(directory, folder), to: own, data: join(data, folder))
            var until = Int64.max
            if case .time(let micros) = own { until = micros }
            let hasStreams = try StreamBackup.restore(
                join(directory, folder), data: join(data, folder), tablesEnd: extent.end, untilMicros: until)
            if !hasStreams, Files.exists(join(directory, folder) + "/" + StreamBackup.folder) {
                let reason = "their checkpoint is later than --to: sources and their views will be empty"
                Log.warning("streams.anew", .text("folder", folder), .text("reason", reason))
            }
            try copyDefinitions(join(directory, folder), to: join(data, folder))
            ends.append((folder, extent.end.description))
        }
        for home in try HomeFolder.all(in: data) { try home.setRestoredCopyApart() }
        try DirectoryRole.finishRestore(of: data, resumes: resumes)
        return ends
    }

    /// Before anything is written.
    private static func requireHeld(_ goals: [TableBackup.Goal], by parts: [Part]) throws(LeibrixError) {
        // Parts are copied in their order, so each is complete at least as far as those before it. Of an earlier release's
        // backup only the times of its commits are known.
        var completeMicros: Int64 = 0
        for (goal, part) in zip(goals, parts) {
            var held = part.tables
            completeMicros = max(completeMicros, held.completeMicros)
            held.completeMicros = completeMicros
            let subject = "the backup of " + (part.folder.isEmpty ? "the default tenant" : part.folder)
            try held.requireHeld(goal, subject: subject)
        }
    }

    /// No server starts on the directory until the restore has finished.
    private static func beginRestore(into data: String) throws(LeibrixError) {
        let files = ["", "-wal", "-revision"].map { ControlStoreCopy.fileName + $0 } + ["archive-owner"]
        // An empty one may be a mount point.
        let folders = ["tables", "wal", "streams", "databases", "tenants", "homes", "parts", uploads]
        let used = folders.filter { folder in
            ((try? Files.list(join(data, folder))) ?? []).contains { $0.name != "lost+found" }
        }
        if let found = (files + used).first(where: { Files.exists(join(data, $0)) }) {
            throw LeibrixError(
                .duplicateObject, "\(data) holds \(found) already", hint: "Restore into a new directory.")
        }
        try Files.createDirectory(data)
        try DirectoryRole.restoring.assign(to: data)
    }

    private static func restoreUploads(_ files: BackupFiles?, into data: String) throws(LeibrixError) {
        for path in files?.paths ?? [] where UpRecord.earlierFiles.values.contains(path) {
            try files?.restore(path, into: data)
        }
        for path in files?.paths ?? [] where path.hasPrefix(uploads + "/") {
            try files?.restore(path, into: data)
            try Files.syncDirectory(of: join(data, path))
            try Files.syncDirectory(of: join(data, uploads) + "/.")
        }
    }

    private static func isPart(_ folder: String, of tenant: String) -> Bool {
        folder.hasPrefix("parts/\(Hexadecimal.encode(tenant.utf8))/")
    }

    private static func copyDefinitions(_ folder: String, to target: String) throws(LeibrixError) {
        guard Files.exists(join(folder, DataLayout.streamDefinitionsFile)) else { return }
        try Files.createDirectory(target)
        try Files.replace(
            join(target, DataLayout.streamDefinitionsFile),
            with: try Files.read(join(folder, DataLayout.streamDefinitionsFile)))
    }

    private static func with(_ streams: StreamBackup.Summary?, _ tables: TableBackup.Summary) -> TableBackup.Summary {
        guard let streams else { return tables }
        var both = tables
        both.files += streams.files
        both.bytesCopied += streams.bytesCopied
        both.inherited += streams.inherited
        return both
    }

    private static func join(_ directory: String, _ folder: String) -> String { folder.isEmpty ? directory : directory + "/" + folder }

    /// Folders of a data directory that hold a tenant's tables: of its first database, and of those that CREATE DATABASE made.
    private static func tenants(_ data: String) throws(LeibrixError) -> [String] {
        var found = [""]
        found += try tables(in: "tenants", data)
        // A stream task is left out: an older log would repeat what its sinks have written since.
        for home in try HomeFolder.all(in: data) where home.home.part?.kind != .task {
            guard let id = try home.lastPrimary() else { continue }
            // A database that has yet to open for the first time has no tables.
            guard home.home.part == nil || Files.exists("\(data)/\(home.relativePath(id))/tables/CHECKPOINT") else {
                continue
            }
            found.append(home.relativePath(id))
        }
        for tenant in found { found += try tables(in: tenant.isEmpty ? "databases" : tenant + "/databases", data) }
        return found.sorted()
    }

    private static func tables(in folder: String, _ data: String) throws(LeibrixError) -> [String] {
        guard Files.exists("\(data)/\(folder)") else { return [] }
        return try Files.list("\(data)/\(folder)").filter { $0.isDirectory && Files.exists("\(data)/\(folder)/\($0.name)/tables/CHECKPOINT") }.map { "\(folder)/\($0.name)" }
    }
}
