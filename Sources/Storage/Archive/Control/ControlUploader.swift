// Uploads the definitions when they have changed. Every worker of a cluster does: each reads the archive's newest
// snapshot before it reads the cluster's store, so that whichever gets the next number is not the older one.
package import Base
internal import Catalog
package import ControlStore
internal import Platform

/// Where a server's definitions are read. Calls block.
package protocol ControlSource: ControlStore {
    /// Changes when `load` would give something else.
    func revision() throws(LeibrixError) -> Int64
    /// As `load`, never from a copy that may lag.
    func loadCurrent() throws(LeibrixError) -> ControlState
}

package final class ControlUploader: Sendable {
    private struct State {
        var revision: Int64?
        /// As the store had them when they were last found in the archive, with that snapshot's number.
        var records: [ControlKey: ControlRecord]?
        var number = 0
        var sourceMarks: [String: String] = [:]
        var heartbeatMicros: Int64 = 0
    }

    private let series: ControlSeries
    private let store: any ControlSource
    private let ownership: Ownership
    private let options: ArchiveOptions
    private let status: ArchiveStatus
    private let state = Lock(State())
    private let tickers = Lock<[Ticker]>([])

    package init(
        _ store: any ControlSource, _ bucket: any Bucket, _ ownership: Ownership, _ options: ArchiveOptions,
        _ status: ArchiveStatus
    ) {
        (series, self.store, self.ownership) = (ControlSeries(bucket), store, ownership)
        (self.options, self.status) = (options, status)
        let made = [
            Ticker(name: "archive-control", milliseconds: options.intervalMS) { [weak self] in self?.round() },
            Ticker(name: "archive-expiry", milliseconds: Int(options.baseMicros / 1_000)) { [weak self] in
                self?.expire()
            },
        ]
        tickers.withLock { $0 = made }
    }

    /// A last round, which is waited for only so long.
    package func close() {
        guard !tickers.withLock({ exchange(&$0, with: []) }).isEmpty, status.figures.failures == 0 else { return }
        let done = Doorbell()
        BlockingPool(name: "archive-close", threads: 1).start { [self] in
            round(isLast: true)
            done.ring()
        }
        ownership.awaitLastUpload(done)
    }

    private func round(isLast: Bool = false) {
        state.withLock { state in
            guard isLast || !tickers.withLock({ $0.isEmpty }) else { return }
            try? status.attempt { () throws(LeibrixError) in try upload(&state, isLast: isLast) }
        }
        if ownership.isDeposed { status.update { $0.isFenced = true } }
    }

    private func upload(_ state: inout State, isLast: Bool) throws(LeibrixError) {
        let now = Clock.system.wallMicros()
        var isHeadDue =
            isLast || status.figures.failures > 0 || abs(now - state.heartbeatMicros) >= options.heartbeatMicros
        if isHeadDue {
            try ownership.confirm()
            if try series.bucket.read(series.name(state.number + 1)) != nil {
                (state.revision, state.records) = (nil, nil)
            }
        }
        if case let revision = try store.revision(), revision != state.revision {
            let stored = try store.load()
            let (records, marks) = (ControlSnapshot(stored).records, Self.sourceMarks(stored))
            if records != state.records || marks != state.sourceMarks { isHeadDue = true }
            if records != state.records { state.number = try publish() }
            (state.revision, state.records, state.sourceMarks) = (revision, records, marks)
        }
        if isHeadDue {
            try ownership.confirm()
            try Head(next: state.number + 1, micros: now, isClosed: isLast, sourceMarks: state.sourceMarks)
                .write(ControlSeries.folder, series.bucket)
            state.heartbeatMicros = now
        }
        status.update { [number = state.number] in ($0.entry, $0.completeMicros) = (number, now) }
    }

    /// Returns the number of the snapshot that has the present records.
    private func publish() throws(LeibrixError) -> Int {
        for _ in 0..<ArchiveLimits.publishAttemptsMax {
            let latest = try series.latest()
            var current = ControlSnapshot(try store.loadCurrent())
            (current.number, current.micros) = (
                (latest?.number ?? 0) + 1, max(latest?.micros ?? 0, Clock.system.wallMicros())
            )
            if let latest, latest.records == current.records { return latest.number }
            try ownership.confirm()
            if try series.bucket.create(series.name(current.number), current.encoded) { return current.number }
        }
        throw LeibrixError(.objectInUse, "other workers keep uploading definitions first", hint: "It is tried again.")
    }

    private static func sourceMarks(_ state: ControlState) -> [String: String] {
        // Followers hold datasets whole, and know no shard's name.
        state.datasets.values.sorted { $0.spec.name < $1.spec.name }.reduce(into: [:]) { marks, record in
            let path = ControlKey.dataset(record.spec.wholeKey ?? record.spec.key).path
            if let mark = record.sourceMark, marks[path] == nil { marks[path] = mark }
        }
    }

    private func expire() {
        guard status.figures.failures == 0 else { return }
        do throws(LeibrixError) {
            try ownership.confirm()
            try series.expire(before: Clock.system.wallMicros() - Int64(options.retainMS) * 1_000)
        } catch { Log.warning("archive.expire", status.subject, .text("error", error.description)) }
    }
}
