// One process's part in a log archive: a primary's, which uploads, or a follower's. Each database has its own uploader
// or follower (DatabaseArchiving). This has what they share, and in a server's own process the definitions.
package import Archive
internal import Backups
package import Base
internal import Catalog
internal import ClusterStore
package import ControlStore
internal import Platform
package import ServerConfiguration
package import TenantMessages

extension SQLiteControlStore: ControlSource {
    package func loadCurrent() throws(LeibrixError) -> ControlState { try load() }
}

extension WorkerStore: ControlSource {
    package func loadCurrent() throws(LeibrixError) -> ControlState { try loadFromCluster() }
    /// Each worker's sessions refuse them.
    package func refuseDefinitions(_ reason: LeibrixError) {}
}

package final class Archiving: Sendable {
    package enum Mode {
        case upload(any Bucket, Ownership)
        case follow(any Bucket)
        /// See `DirectoryRole.paused`.
        case paused
    }

    /// How long a start waits to hear whose the archive is.
    private static let ownerWaitMS = 3_000
    /// How long a new follower waits for the primary's first upload.
    private static let firstUploadWaitMS = 30_000

    package let mode: Mode
    package let settings: ArchiveSettings
    package let directory: String
    let statuses = ArchiveStatuses()
    /// Its databases close for a suspension, so followers must not wait for further uploads.
    let isSuspending = Lock(false)
    private let ledger: UploadLedger
    private let control = Lock<ControlUploader?>(nil)
    private let keeper = Lock<ArchiveKeeper?>(nil)
    private let isPromoted = Lock(false)

    /// A follower's copies of the archive's files.
    var cache: String { directory + "/follower" }
    var isFollower: Bool { if case .follow = mode { true } else { false } }
    var isPaused: Bool { if case .paused = mode { true } else { false } }
    /// See `Ownership.fence`.
    var fence: LeibrixError? { if case .upload(_, let ownership) = mode { ownership.fence } else { nil } }

    /// Changes whenever every database has to be uploaded anew: with the URL, with a take-over, which renews the
    /// owner's name, and with a new archive at the same URL. nil while nothing is uploaded. Blocks.
    var uploadIdentity: String? {
        guard case .upload = mode else { return nil }
        let begunNanos: String = Files.status(ledger.locationPath).map { "\($0.modifiedNanos)" } ?? ""
        return [settings.url ?? "", (try? OwnerName.of(directory)) ?? "", begunNanos].joined(separator: " ")
    }

    /// nil for a process that has nothing to do with an archive. Before the control store is opened; throws for a
    /// directory that does not fit the settings.
    init?(_ settings: ArchiveSettings, directory: String, isOnWorker: Bool, cluster: WorkerStore? = nil)
        throws(LeibrixError)
    {
        (self.settings, self.directory) = (settings, directory)
        ledger = UploadLedger(directory: directory, tracksPositions: !isOnWorker)
        let role = try Self.role(of: directory, settings)
        guard role != .paused else {
            mode = .paused
            return
        }
        guard let url = settings.follow ?? settings.url else { return nil }
        let bucket = try settings.bucket(at: url)
        guard role != .follower else {
            mode = .follow(bucket)
            return
        }
        let given = cluster.map { Ownership.name(ofCluster: $0.secret) }
        let isFirst = !Files.exists(directory + "/archive-owner")
        if isFirst, url.hasPrefix("file:") { try Files.createDirectory(String(url.dropFirst("file://".count))) }
        mode = .upload(bucket, Ownership(bucket, name: try OwnerName.of(directory, given: given), ledger: ledger))
    }

    private static func role(of directory: String, _ settings: ArchiveSettings) throws(LeibrixError) -> DirectoryRole? {
        func refusal(_ message: String, _ hint: String) -> LeibrixError {
            LeibrixError(.configuration, "\(directory) \(message)", hint: hint)
        }
        let role = try DirectoryRole.of(directory)
        if role == .restoring { throw refusal("holds a restore that did not finish", "Empty it, and restore again.") }
        guard settings.follow != nil else {
            guard role == .follower || role == .promoting else { return role }
            throw refusal("is a follower's", "Give --follow; SELECT pg_promote() then makes it a primary.")
        }
        if role == .promoting || role == .promoted { return role }
        guard settings.restart != nil else {
            throw refusal("cannot follow in this command", "Run leibrix serve --follow.")
        }
        if role == .follower { return role }
        guard role == nil, !Files.exists(directory + "/" + ControlStoreCopy.fileName) else {
            throw refusal("holds a primary's data", "Give a follower an empty directory.")
        }
        try DirectoryRole.follower.assign(to: directory)
        return .follower
    }

    /// The store that the server is to use. Finishes a promotion. Blocks.
    func prepare(_ store: any ControlStore) throws(LeibrixError) -> any ControlStore {
        try ledger.forgetVerdict()
        switch (mode, store as? SQLiteControlStore) {
        case (.follow(let bucket), let local?): return try follow(bucket, local)
        case (.upload, let local?) where try DirectoryRole.of(directory) == .promoting: try finishPromotion(local)
        case (.paused, _):
            Log.warning("archive.paused", .text("hint", RestoredDirectory.pauseNotice(directory)))
        default: break
        }
        try requireOwnArchive()
        return store
    }

    /// A server that starts empty on another's archive must not look well. A bucket that is away stops nobody.
    func requireOwnArchive() throws(LeibrixError) {
        guard case .upload(_, let ownership) = mode else { return }
        let done = Doorbell()
        let failure = Lock<LeibrixError?>(nil)
        BlockingPool(name: "archive-owner", threads: 1).start {
            do throws(LeibrixError) { try ownership.confirm() } catch { failure.withLock { $0 = error } }
            done.ring()
        }
        done.wait(milliseconds: Self.ownerWaitMS)
        if let error = failure.withLock({ $0 }), [.objectInUse, .notSupported].contains(error.code) { throw error }
    }

    private func follow(_ bucket: any Bucket, _ local: SQLiteControlStore) throws(LeibrixError) -> FollowerStore {
        let status = statuses.add(nil, isFollower: true)
        let store = try awaitingFirstUpload { () throws(LeibrixError) in try FollowerStore(local, bucket, status) }
        try DirectoryOrigin.note(bucket, in: directory)
        return store
    }

    /// For a follower that is started together with its primary.
    func awaitingFirstUpload<T>(_ body: () throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        let pauseMS = min(settings.options.pollMS, 250)
        for _ in 0..<Self.firstUploadWaitMS / pauseMS {
            do throws(LeibrixError) { return try body() } catch { guard error.code == .notReady else { throw error } }
            Pause.milliseconds(pauseMS)
        }
        return try body()
    }

    /// Once the process has its parts. `store` is nil in a tenant's process.
    package func start(_ parts: ServerParts, store: (any ControlStore)?) {
        if store != nil { publishGauges(parts) }
        if isPaused { return }
        if case .upload(let bucket, let ownership) = mode, let source = store as? any ControlSource {
            let made = ControlUploader(
                source, bucket, ownership, settings.options, statuses.add(nil, isFollower: false),
                directory: store is WorkerStore ? nil : directory)
            control.withLock { $0 = made }
            made.openHead()
        }
        let made = ArchiveKeeper(parts, self, follower: store as? FollowerStore)
        keeper.withLock { $0 = made }
    }

    /// Before the databases close. Blocks.
    func willClose() { keeper.withLock { $0.take() }?.stop() }

    /// After they have. Blocks.
    package func close() { control.withLock { $0.take() }?.close() }

    // MARK: Promotion

    /// Fences the primary, if the archive can be restored. The next start makes the directory a primary's, so a crash at any point does no harm. Blocks.
    /// Returns a warning where commits may be lost.
    func promote() throws(LeibrixError) -> LeibrixError? {
        guard isFollower else { return nil }
        let bucket = try promotionBucket()
        let warning = try isPromoted.withLock { (isPromoted) throws(LeibrixError) -> LeibrixError? in
            if isPromoted { return nil }
            try DirectoryOrigin.require(bucket, of: directory)
            do throws(LeibrixError) { try ArchiveCheck(bucket).requireNewest(cache: cache) } catch {
                throw LeibrixError(
                    error.code, "the follower was not promoted: " + error.message,
                    detail: "The primary has not been fenced.", hint: error.hint)
            }
            let ownership = Ownership(bucket, name: try OwnerName.of(directory))
            let warning = try ArchiveRestore(bucket).promote(ownership, awaiting: settings.options)
            try DirectoryRole.promoting.assign(to: directory)
            isPromoted = true
            return warning
        }
        Log.warning("archive.promoting", .text("url", bucket.location))
        settings.restart?()
        return warning
    }

    /// Once the primary is fenced, giving up would leave nobody to take writes.
    private func promotionBucket() throws(LeibrixError) -> any Bucket {
        try settings.bucket(at: settings.follow ?? "", outlastsOutage: true)
    }

    private func finishPromotion(_ store: SQLiteControlStore) throws(LeibrixError) {
        let bucket = try promotionBucket()
        try Ownership(bucket, name: try OwnerName.of(directory), ledger: ledger).confirm()
        _ = try ArchiveRestore(bucket).run(until: nil, into: store, cache: cache) {
            DataLayout.folder(of: $0.tenant, database: $0.database, directory)
        }
        for damage in try RestoredDirectory.restoreUploads(from: bucket, store, into: directory) {
            Log.error("archive.damaged", .text("error", damage.description))
        }
        try Files.removeTree(cache)
        try DirectoryRole.promoted.assign(to: directory)
        Log.info("archive.promoted", .text("url", bucket.location))
    }

    // MARK: Health

    package var summary: ArchiveSummary {
        statuses.all.reduce(ArchiveSummary()) { sum, status in
            sum + ArchiveSummary(status)
        }
    }

    /// It names no tenant, since /ready needs no login.
    var reasonsNotReady: [String] {
        if fence != nil { return ["the server is fenced, since another writes its archive: see leibrix.archive"] }
        if statuses.pausesDefaultWrites { return ["writes wait until the log archive is reached: see leibrix.archive"] }
        guard isFollower, case let lagMS = summary.lagMS, lagMS > settings.lagMaxMS else { return [] }
        return ["the follower is \(lagMS / 1_000) s behind its primary: see leibrix.archive"]
    }

    private func publishGauges(_ parts: ServerParts) {
        let whole: @Sendable () -> ArchiveSummary = { [self, processes = parts.processes] in
            (processes?.reports ?? []).reduce(summary) { $0 + $1.archive }
        }
        parts.metrics.computed("leibrix_archive_lag_seconds", "How far the archive, or this follower, is behind.") {
            whole().lagMS / 1_000
        }
        parts.metrics.computed("leibrix_archive_failing", "Rows of leibrix.archive whose last attempt failed.") {
            whole().failing
        }
        parts.metrics.computed("leibrix_archive_backlog_bytes", "Bytes kept on disk until they are uploaded.") {
            whole().backlogBytes
        }
        parts.metrics.computed("leibrix_archive_dropped_bytes", "Bytes of backlog given up since the last upload.") {
            whole().droppedBytes
        }
        parts.metrics.computed("leibrix_archive_gaps", "Databases with a gap within the retention.") { whole().gaps }
        parts.metrics.computed("leibrix_archive_damaged_objects", "Objects found missing or damaged since the start.") {
            whole().damagedObjects
        }
        parts.metrics.computed("leibrix_archive_fenced", "1 if another server writes the archive.") { [self] in
            fence == nil ? 0 : 1
        }
        parts.metrics.computed("leibrix_archive_paused", "1 for a restored server that was not resumed.") { [self] in
            isPaused ? 1 : 0
        }
    }
}

extension ArchiveSettings {
    package var running: Archiving? {
        get { runningArchive as? Archiving }
        set { runningArchive = newValue }
    }
}
