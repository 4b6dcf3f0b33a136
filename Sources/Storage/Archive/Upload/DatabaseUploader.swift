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
        var hasTriedRound: Bool = false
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
        let series = Series(bucket, name)
        let (source, chunks) = (ArchiveSource(tables), ChunkWriter(series))
        (self.ownership, self.home, self.options) = (ownership, home, options)
        (self.source, self.chunks, self.status, retention) = (source, chunks, status, Retention(bucket, options))
        writer = Lock(SeriesWriter(series, source, chunks, ownership, home: home, options, status))
        if let fence = ownership.fence { engine.refuseWrites(fence) }
        // A full disk must not keep the database closed. The first round tries again.
        try? status.attempt { () throws(LeibrixError) in try source.pinFirstCheckpoint() }
    }

    /// Once the streams are open, before they start. `didFence` is called once the server is fenced. Blocks on the disk.
    package func start(streams: StreamHost?, didFence: @escaping @Sendable () -> Void) {
        control.withLock { $0.didFence = Callback(didFence) }
        prepare(streams: streams)
        let tickers = [
            Ticker(name: "archive", milliseconds: options.intervalMS) { [weak self] in self?.round() },
            Ticker(name: "archive-limit", milliseconds: options.watchMS) { [weak self] in self?.watch() },
        ]
        control.withLock { $0.tickers = tickers }
    }

    /// `start` without the threads, for a caller that runs the rounds itself.
    func prepare(streams: StreamHost?) {
        source.add(streams)
        source.sampleDefinitions()
        try? status.attempt { () throws(LeibrixError) in _ = try source.firstCapture() }
        stopIfFenced()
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
        background.start { [self] in
            round(closing: true)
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
    }

    /// After the engines have closed: a last round, which is waited for only so long.
    package func close(staysClosed: Bool) {
        let (wasClosed, hasTriedRound) = control.withLock { (exchange(&$0.isClosed, with: true), $0.hasTriedRound) }
        // Until a first round, the head of the last shutdown claims that the archive has all later commits.
        guard !wasClosed, status.figures.failures == 0 || !hasTriedRound else { return }
        let done = Doorbell()
        background.start { [self] in
            round(closing: staysClosed)
            done.ring()
        }
        ownership.awaitLastUpload(done)
    }

    func round(closing staysClosed: Bool? = nil) {
        guard home?.isClaimed ?? true else { return status.update { $0.isIdle = true } }
        status.update { $0.isIdle = false }
        writer.withLock { writer in
            guard staysClosed != nil || !control.withLock({ $0.isClosing }) else { return }
            try? status.attempt { () throws(LeibrixError) in try writer.round(closing: staysClosed) }
            control.withLock { $0.hasTriedRound = true }
        }
        stopIfFenced()
    }

    /// Clients must not be told of commits that the new primary will never have.
    private func stopIfFenced() {
        guard let fence = ownership.fence, !control.withLock({ exchange(&$0.isFenced, with: true) }) else { return }
        source.endWrites(fence)
        do throws(LeibrixError) {
            try writer.withLock { (writer) throws(LeibrixError) in
                if ownership.handoverEpoch != nil { try writer.handOver() }
            }
        } catch { Log.warning("archive.handover", status.subject, .text("error", error.description)) }
        source.release()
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
