// Uploads the definitions when they have changed. Every worker of a cluster does: each reads the archive's newest
// snapshot before it reads the cluster's store, so that whichever gets the next number is not the older one.
//
// A single server also notes changes while the bucket is away (ControlHistory). Where the time of a change is not
// known, its snapshot says since when, and a restore to a time in between is refused.
package import Base
internal import Catalog
internal import Columnar
package import ControlStore
internal import Platform

/// Where a server's definitions are read. Calls block.
package protocol ControlSource: ControlStore {
    /// Changes when `load` would give something else.
    func revision() throws(LeibrixError) -> Int64
    /// As `load`, never from a copy that may lag.
    func loadCurrent() throws(LeibrixError) -> ControlState
    /// For a fenced server. A cluster's store is not one server's to close.
    func refuseDefinitions(_ reason: LeibrixError)
}

package final class ControlUploader: Sendable {
    private struct State {
        var revision: Int64?
        /// As the store had them when they were last found in the archive, with that snapshot's number.
        var records: [ControlKey: ControlRecord]?
        var number = 0
        var sourceMarks: [String: String] = [:]
        var heartbeatMicros: Int64 = 0
        /// When that snapshot was last seen to be current.
        var completeMicros: Int64 = 0
        var hasHandedOver = false
        var hasStoredRetention = false
    }

    private let series: ControlSeries
    private let store: any ControlSource
    private let ownership: Ownership
    private let options: ArchiveOptions
    private let status: ArchiveStatus
    private let history: ControlHistory?
    /// See `Origin`.
    private let process = Value.hexadecimal(Random.bytes(8))
    private let state = Lock(State())
    private let tickers = Lock<[Ticker]>([])
    private let directory: String?
    /// Those that the archive has; nil until it was asked. Held while files are written.
    private let files = Lock<UploadedFiles?>(nil)
    private let filesFailure = Lock<LeibrixError?>(nil)

    /// `directory`: the data directory, where users may upload files.
    package init(
        _ store: any ControlSource, _ bucket: any Bucket, _ ownership: Ownership, _ options: ArchiveOptions,
        _ status: ArchiveStatus, directory: String? = nil
    ) {
        self.directory = directory
        (series, self.store, self.ownership) = (ControlSeries(bucket), store, ownership)
        (self.options, self.status) = (options, status)
        history = ownership.ledger?.tracksPositions == true ? ControlHistory(store) : nil
        history?.sample()
        if let fence = ownership.fence {
            store.refuseDefinitions(fence)
            status.update { $0.isFenced = true }
        }
        let made = [
            // Apart from the rounds: a revoked password must not wait for a large file.
            Ticker(name: "archive-files", milliseconds: options.intervalMS) { [weak self] in self?.uploadFiles() },
            Ticker(name: "archive-history", milliseconds: options.watchMS) { [history] in history?.sample() },
            Ticker(name: "archive-control", milliseconds: options.intervalMS) { [weak self] in self?.round() },
            Ticker(name: "archive-expiry", milliseconds: Int(options.baseMicros / 1_000)) { [weak self] in
                self?.expire()
            },
        ]
        tickers.withLock { $0 = made }
    }

    /// Before clients come: a promotion would take the closed head of the last shutdown for this server's answer.
    /// Waits for the bucket only so long.
    package func openHead() {
        let done = Doorbell()
        BlockingPool(name: "archive-start", threads: 1).start { [self] in
            round()
            done.ring()
        }
        done.wait(milliseconds: ArchiveLimits.openMS)
    }

    /// A last round, which is waited for only so long.
    package func close() {
        guard !tickers.withLock({ exchange(&$0, with: []) }).isEmpty, status.figures.failures == 0 else { return }
        let done = Doorbell()
        BlockingPool(name: "archive-close", threads: 1).start { [self] in
            uploadFiles()
            round(isLast: true)
            done.ring()
        }
        ownership.awaitLastUpload(done)
    }

    func round(isLast: Bool = false) {
        state.withLock { state in
            guard isLast || !tickers.withLock({ $0.isEmpty }) else { return }
            try? status.attempt { () throws(LeibrixError) in
                if let fence = ownership.fence { throw fence }
                try upload(&state, isLast: isLast)
                if let failure = filesFailure.withLock({ $0 }) { throw failure }
            }
            guard let fence = ownership.fence else { return }
            store.refuseDefinitions(fence)
            status.update { $0.isFenced = true }
            guard ownership.handoverEpoch != nil, !exchange(&state.hasHandedOver, with: true) else { return }
            do throws(LeibrixError) { try upload(&state, isLast: true, isHandover: true) } catch {
                Log.warning("archive.handover", status.subject, .text("error", error.description))
            }
        }
    }

    private func uploadFiles() {
        guard let directory, ownership.fence == nil else { return }
        do throws(LeibrixError) {
            try files.withLock { (files) throws(LeibrixError) in
                let listed: UploadedFiles = if let files { files } else { UploadedFiles(try store.load()) }
                let known: UploadedFiles = files == nil ? try listed.present(in: series.bucket) : listed
                let next = try known.updated(from: directory, to: series.bucket) { () throws(LeibrixError) in
                    try ownership.confirm()
                }
                if next != listed { try store.commit([.put(next.record)]) }
                files = next
            }
            filesFailure.withLock { $0 = nil }
        } catch { filesFailure.withLock { $0 = error } }
    }

    private func epoch(isHandover: Bool) throws(LeibrixError) -> Int {
        if isHandover, let epoch = ownership.handoverEpoch { return epoch }
        return try ownership.confirm()
    }

    private func upload(_ state: inout State, isLast: Bool, isHandover: Bool = false) throws(LeibrixError) {
        let now = Clock.system.wallMicros()
        var isHeadDue =
            isLast || status.figures.failures > 0 || abs(now - state.heartbeatMicros) >= options.heartbeatMicros
        if isHeadDue {
            _ = try epoch(isHandover: isHandover)
            if try !isNewest(state.number) { (state.revision, state.records) = (nil, nil) }
        }
        while let change = history?.oldest {
            if change.snapshot.records != state.records {
                state.number = try publish(change, state, isHandover: isHandover)
                (state.revision, state.records, state.completeMicros, isHeadDue) = (nil, nil, 0, true)
            }
            history?.removeOldest()
        }
        if case let revision = try store.revision(), revision != state.revision {
            let stored = try store.load()
            let (records, marks) = (ControlSnapshot(stored).records, Self.sourceMarks(stored))
            if records != state.records || marks != state.sourceMarks { isHeadDue = true }
            if records != state.records { state.number = try publish(nil, state, isHandover: isHandover) }
            (state.revision, state.records, state.sourceMarks) = (revision, records, marks)
        }
        state.completeMicros = now
        if isHeadDue {
            _ = try epoch(isHandover: isHandover)
            if !state.hasStoredRetention { try Retention(series.bucket, options).store() }
            state.hasStoredRetention = true
            try Head(next: state.number + 1, micros: now, isClosed: isLast, sourceMarks: state.sourceMarks)
                .write(ControlSeries.folder, series.bucket)
            state.heartbeatMicros = now
        }
        status.update { [number = state.number] in ($0.entry, $0.completeMicros) = (number, now) }
    }

    /// Whether the snapshot is intact, and has no successor.
    private func isNewest(_ number: Int) throws(LeibrixError) -> Bool {
        guard number > 0, try series.bucket.read(series.name(number + 1)) == nil else { return false }
        return try series.intact(number) != nil
    }

    /// Uploads a past change, or the present records. Returns the number of the newest snapshot.
    private func publish(_ change: ControlHistory.Change?, _ state: State, isHandover: Bool) throws(LeibrixError) -> Int
    {
        for _ in 0..<ArchiveLimits.publishAttemptsMax {
            let number = try series.lastNumber()
            let latest = number > 0 ? try series.intact(number) : nil
            var next = if let change { change.snapshot } else { ControlSnapshot(try store.loadCurrent()) }
            if change == nil { next.micros = max(latest?.micros ?? 0, Clock.system.wallMicros()) }
            (next.number, next.epoch, next.process) = (number + 1, try epoch(isHandover: isHandover), process)
            if let latest {
                if latest.epoch > next.epoch, let fence = ownership.fence { throw fence }
                try ownership.requireOwn(latest.origin, in: ControlSeries.folder, epoch: next.epoch)
                if latest.records == next.records || change != nil && next.micros <= latest.micros { return number }
                var known = max(
                    try series.completeMicros(of: latest), state.number == number ? state.completeMicros : 0)
                if let previous = change?.previous, previous.records == latest.records {
                    known = max(known, previous.micros)
                }
                if next.micros - known > ArchiveLimits.definitionsPrecisionMicros { next.sinceMicros = known }
            }
            try ownership.ledger?.willWrite(next.number, as: process, after: latest?.process, in: ControlSeries.folder)
            guard try series.bucket.create(series.name(next.number), next.encoded) else { continue }
            if number > 0, latest == nil { status.noteDamage(series.name(number)) }
            return next.number
        }
        throw LeibrixError(.objectInUse, "other workers keep uploading definitions first", hint: "It is tried again.")
    }

    private static func sourceMarks(_ state: ControlState) -> [String: String] {
        // Followers hold datasets whole, and know no shard's name.
        state.datasets.values.sorted { $0.spec.name < $1.spec.name }.reduce(into: [:]) { marks, record in
            guard let whole = state.datasets[record.spec.wholeKey ?? record.spec.key]?.spec, whole.isNamed else {
                return
            }
            let path = ControlKey.dataset(TenantName(whole.tenant, whole.name)).path
            if let mark = record.sourceMark, marks[path] == nil { marks[path] = mark }
        }
    }

    private func expire() {
        guard ownership.fence == nil else { return }
        do throws(LeibrixError) {
            try ownership.confirm()
            try series.expire(before: Retention(series.bucket, options).cutoff(at: Clock.system.wallMicros()))
        } catch { Log.warning("archive.expire", status.subject, .text("error", error.description)) }
    }
}
