// What a log archive needs of a running engine: checkpoints whose files stay while they are uploaded, the log, and the
// files that commits in the log name.
package import Base
package import Platform
package import WriteAheadLog

/// A checkpoint whose files are not deleted while this lives.
package final class PinnedCheckpoint: Sendable {
    package static let manifestName = CheckpointManifest.name

    package let manifest: [UInt8]
    package let files: Set<String>
    package let commit: UInt64
    /// Where replay begins.
    package let position: LSN
    /// Where the log must begin so that readers of changes can go on; not behind `position`.
    package let logStart: LSN
    private let checkpointer: Checkpointer

    init(_ manifest: CheckpointManifest, _ checkpointer: Checkpointer) {
        (self.manifest, files, commit, position) = (
            manifest.encoded, manifest.files, manifest.commit, manifest.position
        )
        logStart = manifest.readers.filter { !$0.isLost }.reduce(manifest.position) {
            min($0, LSN(rawValue: $1.position))
        }
        self.checkpointer = checkpointer
    }

    deinit { checkpointer.unpin(files) }
}

package struct TableExport: Sendable {
    private let engine: TableEngine
    private let durability: Durability
    /// The database's own, which has its tables and its log.
    package let folder: String

    /// nil for an engine without a directory.
    package init?(_ engine: TableEngine) {
        guard let durability = engine.durability, let folder = engine.configuration.directory else { return nil }
        (self.engine, self.durability, self.folder) = (engine, durability, folder)
    }

    package var log: WriteAheadLog { durability.log.log }
    package var disk: any Disk { engine.configuration.disk }
    /// Where the files of checkpoints and loads are.
    private var directory: String { durability.checkpointer.directory }

    package func openFile(_ name: String) throws(LeibrixError) -> any DiskFile {
        try engine.configuration.disk.openFile(directory + "/" + name, .read)
    }

    /// Makes a checkpoint. Throws while a table is damaged, so that the archive keeps its good copy. Blocks.
    package func pinCheckpoint() throws(LeibrixError) -> PinnedCheckpoint {
        for store in engine.published.withLock({ $0 }).stores.values { try store.requireIntact() }
        return try durability.checkpointer.pin(engine)
    }

    /// Refuses all further commits. When this returns, every one that a client can be told of is durable. Blocks.
    package func endWrites(_ reason: LeibrixError) throws(LeibrixError) {
        engine.refuseWrites(reason)
        engine.commits.withLock { _ in }
        try durability.log.syncBlocking(log.status.end)
    }

    /// Writes fail with `reason` until this is called with nil.
    package func pauseWrites(_ reason: LeibrixError?) { engine.writePause = reason }

    /// Checkpoints leave the files of later commits alone; nil ends that.
    package func keepFiles(after commit: UInt64?) { durability.loadFiles.keep(after: commit ?? .max) }

    /// Bytes of such files that no table uses any more.
    package var keptFileBytes: Int {
        var unused = durability.loadFiles.committedNames
        guard !unused.isEmpty else { return 0 }
        for store in engine.published.withLock({ $0 }).stores.values {
            unused.subtract(store.locked { $0.groups.compactMap(\.loadFile) })
        }
        return unused.reduce(0) { $0 + (Files.status(directory + "/" + $1)?.size ?? 0) }
    }

    /// nil for a record that is no commit.
    package static func commit(of record: LogRecord) -> UInt64? {
        record.kind == TableRecord.commit ? record.transaction : nil
    }

    /// The files that a commit takes rows from.
    package static func files(of commit: LogRecord) throws(LeibrixError) -> [String] {
        try LoadedGroup.files(of: commit.payload)
    }

    /// Whether later records name rows by the ids of a replay, which only that replay's checkpoint has.
    package static func changesRowIDs(_ record: LogRecord) -> Bool { record.kind == TableRecord.recovered }
}
