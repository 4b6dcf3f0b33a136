// The segment files that large transactions write before they commit. They lie among the checkpoint's files.
//
// A file is synced before the commit record that names it is appended. It is kept while its transaction runs, and after
// a commit until a checkpoint covers that commit; from then on it is one of the checkpoint's files, or is deleted.
internal import Base
internal import Catalog
internal import Platform
internal import Synchronization

final class LoadFiles: Sendable {
    let directory: String
    let disk: any Disk
    /// Two threads, so that one encodes while the other waits for the disk.
    private let pool = BlockingPool(name: "loads", threads: 2)
    /// The commit that names each file; `UInt64.max` while its transaction runs.
    private let kept = Lock<[String: UInt64]>([:])
    private let serial = Atomic<Int>(0)
    /// Files of later commits wait for a log archive.
    private let archived = Atomic<UInt64>(.max)

    private static let suffix = ".load" + GroupFile.segmentSuffix

    init(directory: String, disk: any Disk) {
        (self.directory, self.disk) = (directory, disk)
    }

    static func isOne(_ name: String) -> Bool { name.hasSuffix(suffix) }

    /// The files that no checkpoint may delete.
    var names: Set<String> { kept.withLock { Set($0.keys) } }

    /// Starts to write a group that takes no more rows. `moment` makes the name differ from those of earlier processes.
    func write(_ rows: HotRows, of group: RowGroupStore, in store: TableStore, moment: String) -> GroupSpill {
        let name = "\(store.id)-\(moment)-\(serial.add(1, ordering: .relaxed).newValue)\(Self.suffix)"
        let spill = GroupSpill(store: store, group: group, file: name)
        keep([name], commit: .max)
        pool.start { [self] in
            do throws(LeibrixError) {
                spill.finish(.success(try write(rows, spill)))
            } catch {
                spill.finish(.failure(error))
            }
        }
        return spill
    }

    private func write(_ rows: HotRows, _ spill: GroupSpill) throws(LeibrixError) -> FrozenRows? {
        let (store, path) = (spill.store, directory + "/" + spill.file)
        guard let encoded = try? rows.encoded(store.types), case .memory(let image) = encoded.place
        else { return nil }
        try DiskFiles.write(GroupFile.encode(image, store, label: spill.file), path, disk)
        try disk.syncDirectory(directory)
        return try GroupFile.map(
            path, disk, table: store.id, group: spill.group.number, rows: encoded.rows, types: store.types,
            isTrusted: true)
    }

    func keep(_ names: [String], commit: UInt64) {
        kept.withLock { kept in for name in names { kept[name] = commit } }
    }

    /// Deletes a file that no commit names, once it is written. If that fails, the next checkpoint deletes it.
    func discard(_ spill: GroupSpill) {
        let name = spill.file
        spill.whenFinished { [self] in
            pool.start { [self] in
                kept.withLock { $0[name] = nil }
                try? disk.removeFile(directory + "/" + name)
            }
        }
    }

    /// A checkpoint has the commits up to this one.
    func forget(upTo commit: UInt64) {
        let last = min(commit, archived.load(ordering: .relaxed))
        kept.withLock { $0 = $0.filter { $0.value > last } }
    }

    func keep(after commit: UInt64) { archived.store(commit, ordering: .relaxed) }

    /// Of commits that a log archive lacks.
    var committedNames: Set<String> {
        let last = archived.load(ordering: .relaxed)
        return kept.withLock { Set($0.filter { $0.value > last && $0.value != .max }.keys) }
    }

    /// After replay: deletes the files of transactions that never committed.
    func removeOrphans(besides checkpointed: Set<String>) throws(LeibrixError) {
        let needed = names.union(checkpointed)
        for name in try disk.files(in: directory) where Self.isOne(name) && !needed.contains(name) {
            try disk.removeFile(directory + "/" + name)
        }
    }
}
