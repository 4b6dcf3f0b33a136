// The threads of one database's upload: one for its rounds, one that bounds the backlog however long a request hangs,
// and at times one that deletes what has expired.
package import Base
internal import Platform
package import StreamHost
package import TableEngine

package final class DatabaseUploader: Sendable {
    private struct Control {
        var tickers: [Ticker] = []
        var isClosing = false
        var isClosed = false
        /// The head is known to be open.
        var isHeadOpen: Bool = false
        /// From when the marker is gone until the last round is no longer waited for. After that the database may be
        /// opened again, and a late round must leave its head open.
        var mayCloseHead: Bool = false
        var hasHandedOver: Bool = false
        var isFenced = false
        var didFence: Callback<@Sendable () -> Void>?
        /// nil while objects are being deleted.
        var expiryMicros: Int64? = 0
    }

    private let ownership: Ownership
    private let home: (any ArchivedHome)?
    private let options: ArchiveOptions
    private let retention: Retention
    private let source: ArchiveSource
    private let chunks: ChunkWriter
    private let status: ArchiveStatus
    /// Locked, so that a late opening cannot write it behind its removal.
    private let marker: Lock<OpenMarker>
    private let writer: Lock<SeriesWriter>
    private let control = Lock(Control())
    private let background = BlockingPool(name: "archive-work", threads: 2)

    /// Right after the engine has opened, before anybody commits. nil for one without a directory. Blocks on the disk.
    package init?(
        _ name: DatabaseName, _ engine: TableEngine, _ bucket: any Bucket, _ ownership: Ownership,
        home: (any ArchivedHome)?,
        _ options: ArchiveOptions, _ status: ArchiveStatus
    ) {
        guard let tables = TableExport(engine) else { return nil }
        marker = Lock(OpenMarker(tables.disk, directory: tables.folder, location: bucket.location))
        let series = Series(bucket, name)
        let (source, chunks) = (ArchiveSource(tables), ChunkWriter(series))
        (self.ownership, self.home, self.options) = (ownership, home, options)
        (self.source, self.chunks, self.status, retention) = (source, chunks, status, Retention(bucket, options))
        writer = Lock(SeriesWriter(series, source, chunks, ownership, home: home, options, status))
        if let fence = ownership.fence { engine.refuseWrites(fence) }
        // A full disk must not keep the database closed. The first round tries again.
        try? status.attempt { () throws(LeibrixError) in try source.pinFirstCheckpoint() }
    }

    /// Once the streams are open, before they start. `didFence` is called once the server is fenced. Blocks.
    package func start(streams: StreamHost?, didFence: @escaping @Sendable () -> Void) {
        control.withLock { $0.didFence = Callback(didFence) }
        if prepare(streams: streams) { background.start { [self] in round() } }
        let tickers = [
            Ticker(name: "archive", milliseconds: options.intervalMS) { [weak self] in self?.round() },
            Ticker(name: "archive-limit", milliseconds: options.watchMS) { [weak self] in self?.watch() },
        ]
        control.withLock { $0.tickers = tickers }
    }

    /// `start` without the threads, for a caller that runs the rounds itself. Returns whether the first round is
    /// urgent: a series that has a head and no entry cannot be restored.
    @discardableResult
    func prepare(streams: StreamHost?) -> Bool {
        source.add(streams)
        source.sampleDefinitions()
        try? status.attempt { () throws(LeibrixError) in _ = try source.firstCapture() }
        let isNew: Bool = awaitOpenHead()
        stopIfFenced()
        return isNew
    }

    /// When a worker's blank copy has become the database's home, before its first commit. Blocks.
    package func becameHome() {
        if awaitOpenHead() { background.start { [self] in round() } }
    }

    /// Waits for the bucket only so long. After that, writes are refused while the head may be closed.
    /// Returns whether the series has no entry yet.
    private func awaitOpenHead() -> Bool {
        guard home?.isClaimed ?? true, ownership.fence == nil else { return false }
        let mayBeClosed: Bool = !marker.withLock { $0.exists }
        if mayBeClosed {
            source.pauseWrites(.archiveIsClosed)
            status.update { $0.pausesWrites = true }
        }
        let done = Doorbell()
        let isNew = Lock(false)
        background.start { [self] in
            writer.withLock { writer in
                // A failure is the first round's to report.
                let result: Bool = (try? openHead(&writer)) ?? false
                isNew.withLock { $0 = result }
            }
            done.ring()
        }
        done.wait(milliseconds: mayBeClosed ? ArchiveLimits.reopenMS : ArchiveLimits.openMS)
        if status.figures.pausesWrites {
            Log.warning("archive.writes_paused", status.subject, .text("reason", LeibrixError.archiveIsClosed.message))
            status.update { $0.hasLoggedPause = true }
        }
        return isNew.withLock { $0 }
    }

    private func openHead(_ writer: inout SeriesWriter) throws(LeibrixError) -> Bool {
        guard !control.withLock({ $0.isHeadOpen }) else { return false }
        let isNew: Bool = try writer.openHead()
        control.withLock { $0.isHeadOpen = true }
        source.pauseWrites(nil)
        if status.figures.hasLoggedPause { Log.info("archive.writes_resumed", status.subject) }
        status.update { ($0.pausesWrites, $0.hasLoggedPause) = (false, false) }
        marker.withLock { marker in
            // A missing marker only makes the next start wait for the bucket.
            if !control.withLock({ $0.isClosing || $0.mayCloseHead }) { try? marker.write() }
        }
        return isNew
    }

    /// If the marker cannot be removed the head stays open, which promises nothing.
    private func allowClosingHead() {
        guard home?.isClaimed ?? true, ownership.fence == nil else { return }
        marker.withLock { marker in
            if (try? marker.remove()) != nil { control.withLock { $0.mayCloseHead = true } }
        }
    }

    /// Whether closing now would leave nothing behind.
    package var isSettled: Bool {
        let figures = status.figures
        return figures.isIdle || figures.failures == 0 && figures.completeMicros != nil
    }

    /// Before an emptied database is dropped, after which it can upload nothing. The archive knows it by its name, so
    /// the next one of that name would be restored with whatever was uploaded last. Blocks.
    package func finish() throws(LeibrixError) {
        let done = Doorbell()
        let isUploaded = Lock(false)
        allowClosingHead()
        background.start { [self] in
            round(closing: true)
            // If the drop fails after all, the next round opens the head again.
            control.withLock { ($0.isHeadOpen, $0.mayCloseHead) = (false, false) }
            isUploaded.withLock { $0 = status.figures.failures == 0 }
            done.ring()
        }
        done.wait(milliseconds: ArchiveLimits.closeMS)
        guard !isUploaded.withLock({ $0 }) else { return }
        throw LeibrixError(
            .objectInUse, "the tenant's last commits are not in the log archive yet",
            hint: "Try again when leibrix.archive shows no error.")
    }

    /// Before the engines close. Blocks while a checkpoint is made.
    package func willClose() {
        control.withLock { control in
            control.isClosing = true
            control.tickers = []
        }
        source.stopCheckpoints()
        if status.figures.failures == 0 { allowClosingHead() }
    }

    /// After the engines have closed: a last round, which is waited for only so long.
    package func close(staysClosed: Bool) {
        guard !control.withLock({ exchange(&$0.isClosed, with: true) }), status.figures.failures == 0 else { return }
        let done = Doorbell()
        background.start { [self] in
            round(closing: staysClosed)
            done.ring()
        }
        ownership.awaitLastUpload(done)
        control.withLock { $0.mayCloseHead = false }
    }

    func round(closing staysClosed: Bool? = nil) {
        guard home?.isClaimed ?? true else { return status.update { $0.isIdle = true } }
        status.update { $0.isIdle = false }
        writer.withLock { writer in
            guard staysClosed != nil || !control.withLock({ $0.isClosing }) else { return }
            try? status.attempt { () throws(LeibrixError) in
                _ = try openHead(&writer)
                try writer.round(closing: staysClosed) { control.withLock { $0.mayCloseHead } }
            }
        }
        stopIfFenced()
    }

    /// Clients must not be told of commits that the new primary will never have.
    private func stopIfFenced() {
        guard let fence = ownership.fence, !control.withLock({ $0.hasHandedOver }) else { return }
        let isFirst: Bool = !control.withLock { exchange(&$0.isFenced, with: true) }
        source.endWrites(fence)
        do throws(LeibrixError) {
            try writer.withLock { (writer) throws(LeibrixError) in
                guard let epoch = ownership.handoverEpoch, !control.withLock({ $0.hasHandedOver }) else { return }
                // The other server has the archive in any case, so a failure must not keep the last commits from it.
                marker.withLock { try? $0.remove() }
                try writer.handOver(epoch: epoch)
            }
            control.withLock { $0.hasHandedOver = true }
            source.release()
        } catch {
            // The promotion waits for it, so each round tries again.
            if isFirst { Log.warning("archive.handover", status.subject, .text("error", error.description)) }
        }
        guard isFirst else { return }
        status.update { $0.isFenced = true }
        source.stopSources()
        control.withLock { $0.didFence.take() }?.call()
    }

    private func watch() {
        source.sampleDefinitions()
        let bytes = source.backlogBytes
        status.update { $0.backlogBytes = bytes }
        if bytes > options.backlogBytes {
            Log.error("archive.backlog", status.subject, .number("dropped_bytes", bytes))
            source.release()
            status.update { $0.droppedBytes += bytes }
        }
        let (now, figures) = (Clock.system.wallMicros(), status.figures)
        // Also while uploads fail: a full archive needs the room.
        guard figures.completeMicros != nil || figures.failures > 0, !figures.isFenced,
            control.withLock({ $0.expiryMicros ?? .max <= now && $0.expiryMicros.take() != nil })
        else { return }
        background.start { [self] in expire(at: now) }
    }

    private func expire(at now: Int64) {
        do throws(LeibrixError) {
            try chunks.expire(before: retention.cutoff(at: now)) { () throws(LeibrixError) in
                try home?.confirmPrimary()
                try ownership.confirm()
            }
        } catch { Log.warning("archive.expire", status.subject, .text("error", error.description)) }
        control.withLock { $0.expiryMicros = now + options.baseMicros }
    }
}

extension LeibrixError {
    fileprivate static var archiveIsClosed: LeibrixError {
        LeibrixError(
            .notReady, "the database takes no writes until it has reached its log archive",
            detail: "Until then a restore or a promotion would take the archive for complete.",
            hint: "See the error in leibrix.archive. To write without the archive, restart without archive.url.")
    }
}
