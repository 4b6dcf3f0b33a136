// Makes a data directory of an archive, and takes an archive over.
package import Base
internal import Catalog
package import ControlStore
internal import Platform

package struct ArchiveRestore {
    private let bucket: any Bucket
    private let control: ControlSeries

    package init(_ bucket: any Bucket) { (self.bucket, control) = (bucket, ControlSeries(bucket)) }

    /// Restores everything up to a time, or all that there is. `directory` gives each database's own, which must not
    /// have tables. `cache` is where a follower has files that need no download. Returns the time of each database's
    /// last commit. Throws `outOfRange` for a time that the archive does not have. Blocks.
    package func run(
        until micros: Int64?, into store: SQLiteControlStore, cache: String? = nil, directory: (DatabaseName) -> String
    ) throws(LeibrixError) -> [(name: DatabaseName, lastMicros: Int64?)] {
        let snapshot = try definitions(at: micros)
        var writes = snapshot.writes(to: try store.load())
        var restored: [(name: DatabaseName, lastMicros: Int64?)] = []
        for name in snapshot.databases {
            var restore = DatabaseRestore(
                Series(bucket, name), name, until: micros, directory: directory(name),
                cache: cache.map { "\($0)/\(name.folder)" })
            guard try restore.run() else { continue }
            writes += restore.definitions.map { .put(.setting(name: $0.key, value: $0.value)) }
            restored.append((name, restore.lastMicros))
        }
        try store.commit(withEpochs: writes)
        return restored
    }

    private func definitions(at micros: Int64?) throws(LeibrixError) -> ControlSnapshot {
        let head = try control.head()
        let numbers = try control.numbers()
        guard let first = numbers.first, let last = numbers.last else { throw control.empty }
        guard let micros else { return try control.snapshot(last) }
        guard let found = try control.snapshot(at: micros, among: numbers) else {
            throw .outOfReach("the archive begins at \(timeText(try control.snapshot(first).micros))")
        }
        if case let known = max(found.micros, head?.micros ?? 0), found.number == last, micros > known,
            head?.isClosed != true
        {
            throw .outOfReach("the archive ends at \(timeText(known))")
        }
        return found
    }

    /// Makes `ownership` the archive's owner. When this returns, the previous one can add nothing to the databases that
    /// it has uploaded. May be called again after a failure. Blocks.
    package func takeOver(as ownership: Ownership) throws(LeibrixError) {
        let epoch = try ownership.takeOver()
        for name in try control.latest()?.databases ?? [] { try Series(bucket, name).fence(epoch: epoch) }
    }
}

package func timeText(_ micros: Int64) -> String { MomentText.timestamp(micros, .signed) + " UTC" }

extension LeibrixError {
    static func outOfReach(_ message: String) -> LeibrixError {
        LeibrixError(
            .outOfRange, message, hint: "Give --to another time, or leave it out to restore all that there is.")
    }
}
