// Checkpoints in an object store. A checkpoint of streams restores nothing by itself: their definitions are in the
// control store, and they follow and write tables. So what is uploaded is a ServerBackup, which is all three at one
// moment. It is staged in the scratch folder, which every start empties.
package import Base
internal import Columnar
internal import ControlStore
internal import ObjectStore
internal import Platform
package import ServerConfiguration
internal import TableEngine

package final class RemoteCheckpoints: Sendable {
    /// Holds the name under which this data directory owns the archive.
    private static let ownerFile = "checkpoint-owner"
    /// The folders of a data directory that a backup reads.
    private static let folders = ["tables", "wal", "streams", "tenants", "databases", "uploads"]

    private let settings: CheckpointSettings
    private let directory: String
    private let ticker = Lock<Ticker?>(nil)
    /// The directory's fingerprint at the last upload. Held during an upload.
    private let uploaded = Lock<Int?>(nil)
    private let progress = Lock((currentMicros: Int64(0), failures: 0))

    private var staging: String { directory + "/scratch/checkpoint" }

    /// nil without `checkpoint.url`.
    package init?(_ settings: CheckpointSettings, directory: String, isInCluster: Bool) throws(LeibrixError) {
        try settings.validate(isInCluster: isInCluster)
        guard settings.url != nil else { return nil }
        _ = try settings.makeArchive()
        (self.settings, self.directory) = (settings, directory)
    }

    /// Fills a directory that has no control store. Throws where the store cannot be read, rather than start empty.
    package func restoreIfEmpty() throws(LeibrixError) {
        let control = ControlStoreCopy.fileName
        if Files.exists("\(directory)/\(control)") { return }
        if let found = Self.folders.first(where: { Files.exists("\(directory)/\($0)") }) {
            throw LeibrixError(
                .configuration, "\(directory) has \(found) but no \(control)",
                hint: "Give an empty data directory to restore the checkpoint into.")
        }
        try Files.removeTree(staging)
        defer { try? Files.removeTree(staging) }
        guard try settings.makeArchive().claim(into: staging + "/backup", owner: try owner()) else { return }
        _ = try ServerBackup.restore(staging + "/backup", to: .everything, data: staging + "/data", resumes: true)
        try UploadCatalogs.relocate(in: staging + "/data", servedAt: directory)
        // The control store comes last: with it the directory counts as complete.
        for name in try Files.list(staging + "/data").map(\.name).filter({ $0 != control }) + [control] {
            try Files.rename("\(staging)/data/\(name)", to: "\(directory)/\(name)")
        }
        Log.info("checkpoint.restored", .text("url", settings.url ?? ""))
    }

    package func start(_ metrics: MetricsRegistry) {
        metrics.computed(
            "leibrix_checkpoint_upload_timestamp_seconds", "The object store has everything committed before this time."
        ) { [self] in Int(progress.withLock { $0.currentMicros } / 1_000_000) }
        metrics.computed("leibrix_checkpoint_upload_failures", "Uploads that failed since the last one that did not.") {
            [self] in progress.withLock { $0.failures }
        }
        let made = Ticker(name: "checkpoint-s3", milliseconds: settings.intervalMS) { [weak self] in try? self?.upload()
        }
        ticker.withLock { $0 = made }
    }

    /// A last upload, after the engines have closed. Blocks.
    package func close() {
        guard let running = ticker.withLock({ $0.take() }) else { return }
        running.stop()
        try? upload()
    }

    /// Uploads what has changed. An error is also logged and counted. Blocks.
    package func upload() throws(LeibrixError) {
        let began = Clock.system.wallMicros()
        do throws(LeibrixError) {
            let sent = try uploaded.withLock { (uploaded) throws(LeibrixError) -> Int? in
                let current = fingerprint()
                if current == uploaded { return nil }
                let archive = try settings.makeArchive()
                defer { try? Files.removeTree(staging) }
                _ = try ServerBackup.make(data: directory, to: staging)
                let sent = try archive.upload(staging, owner: try owner())
                uploaded = current
                return sent
            }
            progress.withLock { $0 = (began, 0) }
            if let sent { Log.info("checkpoint.uploaded", .number("bytes", sent)) }
        } catch {
            Log.error("checkpoint.upload", .text("error", error.description))
            progress.withLock { $0.failures += 1 }
            throw error
        }
    }

    /// Of names, sizes and modification times, so that an idle server copies nothing.
    private func fingerprint() -> Int {
        var hasher = Hasher()
        var pending = (Self.folders + ["", "-wal"].map { ControlStoreCopy.fileName + $0 }).map { "\(directory)/\($0)" }
        while let path = pending.popLast() {
            guard let status = Files.status(path) else { continue }
            hasher.combine("\(path) \(status.size) \(status.modifiedNanos)")
            if status.isDirectory { pending += ((try? Files.list(path)) ?? []).map { "\(path)/\($0.name)" } }
        }
        return hasher.finalize()
    }

    private func owner() throws(LeibrixError) -> String {
        let path = "\(directory)/\(Self.ownerFile)"
        if !Files.exists(path) { try Files.replace(path, with: Array(Value.hexadecimal(Random.bytes(16)).utf8)) }
        return String(decoding: try Files.read(path), as: UTF8.self)
    }
}
