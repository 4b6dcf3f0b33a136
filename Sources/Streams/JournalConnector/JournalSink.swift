public import Base
internal import Columnar
public import Connectors
internal import DuckDBKit
internal import Platform

/// Appends to a journal, exactly once. A journal has one sink at a time.
///
/// Each writer prepares its commits in a folder of its own. `recover` deletes those of all others, so that their
/// renames fail: that is the fence.
public final class JournalSink: TransactionalSink {
    public let batching = SinkBatching(rowsMax: 10_000, intervalMS: 100)
    private let journal: Journal
    private var identity = ""
    private var staging = ""
    private var nextSequence = 0

    public init(_ journal: Journal) { self.journal = journal }

    public func recover(identity: String) throws(LeibrixError) -> Int64? {
        self.identity = identity
        try Files.removeTree(journal.folder + "/writers")
        staging = "\(journal.folder)/writers/\(Random.integer(UInt64.self))"
        try Files.createDirectory(staging)
        try Files.syncDirectory(of: journal.folder)
        // After the fence: no earlier writer can add to this list.
        let commits = try journal.commits()
        nextSequence = (commits.last?.sequence ?? 0) + 1
        return commits.last { $0.identity == identity }?.epoch
    }

    public func commit(_ rows: [SinkRows], epoch: Int64) throws(LeibrixError) {
        let all = rows.flatMap { part in (0..<part.batch.rowCount).map { part.batch.row($0) } }
        let name = Journal.Commit(sequence: nextSequence, epoch: epoch, identity: identity).name
        let json = JSON.array(all.map { .array($0.map(Journal.json)) })
        try Files.replace("\(staging)/\(name)", with: Array(json.text().utf8))
        try Files.rename("\(staging)/\(name)", to: "\(journal.folder)/\(name)")
        try Files.syncDirectory(of: "\(journal.folder)/\(name)")
        nextSequence += 1
    }

    public func close() {}
}
