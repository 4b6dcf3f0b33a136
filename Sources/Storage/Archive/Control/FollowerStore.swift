// A follower's control store: the archive's definitions, and the follower's own epochs of datasets.
package import Base
package import Catalog
package import ControlStore
internal import Platform

package final class FollowerStore: ControlStore {
    /// What the engines are to be told.
    package struct Change: Sendable {
        package var writes: [ControlWrite] = []
        /// Datasets that the primary has loaded anew, with the marks of its READY sets.
        package var refreshed: [TenantName: String] = [:]
    }

    private struct Position {
        var number = 0
        var sourceMarks: [String: String] = [:]
    }

    private let local: SQLiteControlStore
    private let series: ControlSeries
    private let origin: ArchiveOrigin
    private let status: ArchiveStatus
    private let position = Lock(Position())
    /// Held over every commit, so that loads and the archive do not undo each other's part of a dataset's record.
    private let wanted = Lock<ControlSnapshot?>(nil)

    /// Takes the archive's newest definitions; throws where it has none or cannot be read. Blocks.
    package init(_ local: SQLiteControlStore, _ bucket: any Bucket, _ status: ArchiveStatus) throws(LeibrixError) {
        (self.local, series, self.status) = (local, ControlSeries(bucket), status)
        guard let latest = try series.latest() else { throw series.empty }
        origin = try ArchiveOrigin(bucket)
        try local.commit(withEpochs: latest.writes(to: try local.load()))
        wanted.withLock { $0 = latest }
        position.withLock { $0.number = latest.number }
    }

    /// As of the last poll.
    package var settings: [String: String] {
        wanted.withLock { $0?.records ?? [:] }.values.reduce(into: [:]) { settings, record in
            if case .setting(let name, let value) = record { settings[name] = value }
        }
    }

    package var fence: Int64 { local.fence }
    package func load() throws(LeibrixError) -> ControlState { try local.load() }
    package func nextVersion() throws(LeibrixError) -> Int64 { try local.nextVersion() }
    package func close() { local.close() }

    @discardableResult
    package func commit(_ writes: [ControlWrite]) throws(LeibrixError) -> Int64 {
        try wanted.withLock { (wanted) throws(LeibrixError) in
            var own: [ControlWrite] = []
            for write in writes {
                switch (write, write.key) {
                case (.put(.dataset(var record)), let key):
                    guard case .dataset(let defined)? = wanted?.records[key],
                        defined.createdMicros == record.createdMicros
                    else { continue }
                    record.spec = defined.spec
                    own.append(.put(.dataset(record)))
                case (_, .epoch): own.append(write)
                default:
                    throw LeibrixError(
                        .readOnlyTransaction, "a follower cannot change \(write.key.path)",
                        hint: "Connect to the primary.")
                }
            }
            return try local.commit(own)
        }
    }

    /// Stores what has changed in the archive. A failure shows in the status. One thread at a time; blocks.
    package func poll() -> Change {
        var change = Change()
        try? status.attempt { () throws(LeibrixError) in
            guard let head = try series.head() else { return }
            var known = position.withLock { $0 }
            if head.next > known.number + 1 || head.micros > status.figures.completeMicros ?? 0 {
                try origin.requireUnchanged()
            }
            if head.next > known.number + 1, let latest = try series.latest() {
                change.writes = try adopt(latest)
                known.number = latest.number
            }
            if head.sourceMarks.contains(where: { known.sourceMarks[$0.key] != $0.value }) {
                for (name, own) in try local.load().datasets {
                    let path = ControlKey.dataset(name).path
                    guard let mark = head.sourceMarks[path], mark != known.sourceMarks[path] else { continue }
                    if mark != own.sourceMark { change.refreshed[name] = mark }
                }
                // Workers take turns with the head, and each knows the marks of its own datasets.
                known.sourceMarks.merge(head.sourceMarks) { $1 }
            }
            position.withLock { [known] in $0 = known }
            status.update { [known] in
                ($0.entry, $0.completeMicros) = (known.number, max($0.completeMicros ?? 0, head.micros))
            }
        }
        return change
    }

    private func adopt(_ snapshot: ControlSnapshot) throws(LeibrixError) -> [ControlWrite] {
        try wanted.withLock { (wanted) throws(LeibrixError) in
            let writes = snapshot.writes(to: try local.load())
            try local.commit(writes)
            wanted = snapshot
            return writes
        }
    }
}

extension ControlStore {
    /// While no engine runs, which would retire the epochs of datasets that go.
    func commit(withEpochs writes: [ControlWrite]) throws(LeibrixError) {
        let gone = try load().epochs.filter { writes.contains(.delete(.dataset($0.datasetKey))) }
        try commit(writes + gone.map { .delete(ControlRecord.epoch($0).key) })
    }
}
