// A running database as its uploader reads it, and what is kept on its disk until it is uploaded.
internal import Base
internal import Catalog
internal import Platform
internal import StreamHost
internal import TableEngine
internal import WriteAheadLog

/// A base that is not uploaded yet.
struct Capture: Sendable {
    let tables: PinnedCheckpoint
    let streams: StreamExport.Checkpoint?
    let streamsVersion: StreamsVersion?
    let moment: Moment
    /// After everything else was read.
    let micros: Int64

    var starts: [LogName: LSN] {
        var starts = [LogName.tables: tables.logStart]
        starts[.streams] = streams?.logStart
        return starts
    }
}

/// A replay from an older checkpoint of streams is slow across a change of definitions, and wrong across a RESTORE.
struct StreamsVersion: Sendable {
    let checkpoint: Int
    let voided: Int64
    let definitions: [String: String]?
}

/// How far a round goes. Tables and streams fit together because these are read in this order: see StreamBackup.
struct Moment: Sendable {
    let begunMicros: Int64
    let notes: StreamNotes?
    let ends: [LogName: LSN]
}

final class ArchiveSource: Sendable {
    private struct Held {
        var holds: [LogName: LogHold] = [:]
        /// From where the backlog counts.
        var uploaded: [LogName: LSN] = [:]
        /// For the next timeline.
        var checkpoint: PinnedCheckpoint?
        var capture: Capture?
    }

    let tables: TableExport
    private let host = Lock<StreamHost?>(nil)
    private let held = Lock(Held())
    /// The streams' definitions as last seen, and their changes that are not uploaded.
    private let history = Lock((seen: StreamNotes?.none, pending: [StreamNotes]()))
    private let views = ComputableViews()
    /// Locked while a checkpoint is made.
    private let isClosing = Lock(false)
    private let hasEndedWrites = Lock(false)

    init(_ tables: TableExport) { self.tables = tables }

    private var streams: StreamExport? { host.withLock { $0 }.flatMap(StreamExport.init) }

    func add(_ streams: StreamHost?) { host.withLock { $0 = streams } }

    func log(_ name: LogName) -> WriteAheadLog? { name == .tables ? tables.log : streams?.log }

    func moment() throws(LeibrixError) -> Moment {
        let begun = Clock.system.wallMicros()
        var notes: StreamNotes?
        if let host = host.withLock({ $0 }) {
            let (definitions, sinks) = (StreamExport.definitions(of: host), try streams?.sinkStates() ?? [:])
            notes = StreamNotes(
                micros: Clock.system.wallMicros(), definitions: definitions, sinkStates: sinks.mapValues(Base64.encode))
            notes?.views = views.current(in: host)
        }
        var ends = [LogName.tables: tables.log.durable]
        ends[.streams] = streams?.log.durable
        return Moment(begunMicros: begun, notes: notes, ends: ends)
    }

    func streamsVersion(at moment: Moment) -> StreamsVersion? {
        (streams?.newest).map {
            StreamsVersion(checkpoint: $0.checkpoint, voided: $0.voided, definitions: moment.notes?.definitions)
        }
    }

    /// No commit and no row of a source is accepted after this, and those before it are durable. Blocks.
    func endWrites(_ reason: LeibrixError) {
        hasEndedWrites.withLock { $0 = true }
        // A log that has failed has acknowledged nothing beyond what is durable.
        if let host = host.withLock({ $0 }) { try? StreamExport.endWrites(of: host, reason) }
        try? tables.endWrites(reason)
    }

    /// Commits and rows of sources fail with `reason` until this is called with nil.
    func pauseWrites(_ reason: LeibrixError?) {
        let host: StreamHost? = host.withLock { $0 }
        hasEndedWrites.withLock { hasEnded in
            guard !hasEnded else { return }
            tables.pauseWrites(reason)
            if let host { StreamExport.pauseWrites(of: host, reason) }
        }
    }

    func stopSources() { if let host = host.withLock({ $0 }) { StreamExport.stopSources(of: host) } }

    // MARK: Definitions

    /// Notes a change with its time, whether or not the bucket answers. One thread at a time.
    func sampleDefinitions() {
        guard let host = host.withLock({ $0 }) else { return }
        let micros = Clock.system.wallMicros()
        let now = StreamNotes(micros: micros, definitions: StreamExport.definitions(of: host))
        history.withLock { state in
            defer { state.seen = now }
            guard let seen = state.seen, seen.definitions != now.definitions else { return }
            var change = now
            if state.pending.count >= ArchiveLimits.pendingDefinitionsMax, let merged = state.pending.popLast() {
                change.sinceMicros = merged.sinceMicros ?? merged.micros
            }
            state.pending.append(change)
        }
    }

    /// The first change after a time. Those up to it are forgotten.
    func definitions(after micros: Int64) -> StreamNotes? {
        history.withLock { state in
            state.pending.removeAll { $0.micros <= micros }
            return state.pending.first
        }
    }

    // MARK: Checkpoints

    private func pinTables() throws(LeibrixError) -> PinnedCheckpoint {
        try isClosing.withLock { (isClosing) throws(LeibrixError) in
            if isClosing { throw LeibrixError(.shuttingDown, "the database is closing") }
            return try tables.pinCheckpoint()
        }
    }

    func capture(_ pinned: PinnedCheckpoint? = nil) throws(LeibrixError) -> Capture {
        let tables = if let pinned { pinned } else { try pinTables() }
        let newest = streams?.newest
        let checkpoint = try streams?.openCheckpoint()
        let moment = try moment()
        let version = newest.map {
            StreamsVersion(checkpoint: $0.checkpoint, voided: $0.voided, definitions: moment.notes?.definitions)
        }
        return Capture(
            tables: tables, streams: checkpoint, streamsVersion: version, moment: moment,
            micros: Clock.system.wallMicros())
    }

    /// Before anybody commits: the first timeline then begins where the last process ended.
    func pinFirstCheckpoint() throws(LeibrixError) {
        try holdLogs()
        let pinned = try pinTables()
        held.withLock { $0.checkpoint = pinned }
    }

    /// The base of the next timeline: the same until it is dropped.
    func firstCapture() throws(LeibrixError) -> Capture {
        if let known = held.withLock({ $0.capture }) { return known }
        try holdLogs()
        let made = try capture(held.withLock { $0.checkpoint.take() })
        held.withLock { $0.capture = made }
        return made
    }

    func dropFirstCapture() { _ = held.withLock { $0.capture.take() } }

    /// No checkpoint is begun or under way when this returns.
    func stopCheckpoints() { isClosing.withLock { $0 = true } }

    var isClosed: Bool { isClosing.withLock { $0 } }

    // MARK: Holds

    /// All that the logs still have, since the archive may lack the end of the last timeline.
    private func holdLogs() throws(LeibrixError) {
        for name in LogName.allCases {
            guard let log = log(name), held.withLock({ $0.holds[name] == nil }) else { continue }
            if name == .tables { tables.keepFiles(after: 0) }
            let (hold, durable) = (try log.hold(from: log.status.oldest), log.durable)
            held.withLock { ($0.holds[name], $0.uploaded[name]) = (hold, durable) }
        }
    }

    var isHeld: Bool { held.withLock { !$0.holds.isEmpty } }

    func advance(to entry: Entry) {
        held.withLock { held in
            for (name, hold) in held.holds {
                guard let end = entry.progress[name]?.end else { continue }
                hold.move(to: end)
                held.uploaded[name] = end
            }
            if !held.holds.isEmpty { tables.keepFiles(after: entry.commit) }
        }
    }

    var backlogBytes: Int {
        let uploaded = held.withLock { $0.uploaded }
        return uploaded.reduce(uploaded.isEmpty ? 0 : tables.keptFileBytes) { sum, item in
            sum + Int(max(log(item.key)?.durable ?? .zero, item.value).rawValue - item.value.rawValue)
        }
    }

    func release() {
        let gone = held.withLock { held in
            tables.keepFiles(after: nil)
            return exchange(&held, with: Held())
        }
        // Unpinning waits for a running checkpoint.
        withExtendedLifetime(gone) {}
    }
}
