// Keeps one database's tables in step with an archive. It loads a base when it starts, at each new timeline, when it has
// grown too much, and when a commit cannot be applied beside its readers; otherwise it applies entry after entry.
package import Base
package import Catalog
internal import Platform
package import TableEngine
internal import WriteAheadLog

package final class DatabaseFollower: Sendable {
    private struct State {
        let replica: TableReplica
        /// The entry to read; nil where a base must be loaded first.
        var next: Int?
        /// Of the timeline that is applied.
        var writer: String?
        var baseBytes = 0
        /// Of the files that commits have brought since.
        var loadedBytes = 0
        var pausedPolls = 0
        var headMicros: Int64 = 0
    }

    private let series: Series
    private let origin: ArchiveOrigin
    private let directory: String
    private let options: ArchiveOptions
    private let status: ArchiveStatus
    private let state: Lock<State>
    private let ticker = Lock<Ticker?>(nil)

    /// Fills an empty replica engine with all that the archive has now. `directory` gets the tables' files, and may have
    /// those of an earlier run. Blocks.
    package init(
        _ name: DatabaseName, _ engine: TableEngine, _ bucket: any Bucket, directory: String, _ options: ArchiveOptions,
        _ status: ArchiveStatus
    ) throws(LeibrixError) {
        origin = try ArchiveOrigin(bucket)
        (series, self.directory, self.options, self.status) = (Series(bucket, name), directory, options, status)
        state = Lock(State(replica: TableReplica(engine, directory: directory + "/tables")))
        try state.withLock { (state) throws(LeibrixError) in
            try status.attempt { () throws(LeibrixError) in try load(&state) }
        }
    }

    /// `willDefine` is given the present definitions and the next.
    package func start(willDefine: @escaping @Sendable (TableCatalog, TableCatalog) throws(LeibrixError) -> Void) {
        state.withLock { $0.replica.willDefine = willDefine }
        let made = Ticker(name: "follower", milliseconds: options.pollMS) { [weak self] in self?.poll() }
        ticker.withLock { $0 = made }
    }

    /// An entry that is being read may still be applied.
    package func stop() { _ = ticker.withLock { $0.take() } }

    private var isStopped: Bool { ticker.withLock { $0 == nil } }

    private func poll() {
        state.withLock { state in
            state.pausedPolls = max(0, state.pausedPolls - 1)
            guard state.pausedPolls == 0 else { return }
            try? status.attempt { () throws(LeibrixError) in try advance(&state) }
        }
    }

    private func advance(_ state: inout State) throws(LeibrixError) {
        while !isStopped {
            guard let number = state.next else {
                state.pausedPolls = ArchiveLimits.reloadPausePolls
                try load(&state)
                state.pausedPolls = 0
                return
            }
            guard let entry = try series.entry(number) else { return try readHead(&state, before: number) }
            if entry.timeline > 0, !entry.beginsTimeline, entry.writer != state.writer {
                Log.warning("archive.reload", status.subject, .text("reason", "entry \(number) is of another history"))
                state.next = nil
                continue
            }
            if entry.base != nil,
                entry.beginsTimeline
                    || state.replica.growthBytes + state.loadedBytes > max(options.reloadBytes, state.baseBytes)
            {
                try replay(from: entry, through: entry, &state)
                continue
            }
            let records = try download(entry, &state)
            do throws(LeibrixError) { try apply(records, of: entry, state.replica) } catch {
                // As a restart applies it, it may fit: a unique index over rows that the same commit has deleted, say.
                Log.warning("archive.reload", status.subject, .text("reason", error.description))
                state.next = nil
                continue
            }
            reached(entry, &state)
        }
    }

    private func readHead(_ state: inout State, before number: Int) throws(LeibrixError) {
        let now = Clock.system.wallMicros()
        guard abs(now - state.headMicros) >= Int64(options.intervalMS) * 1_000 || status.figures.failures > 0 else {
            return
        }
        state.headMicros = now
        guard let head = try series.head() else { return status.update { $0.isIdle = number == 1 } }
        if head.micros > status.figures.completeMicros ?? 0 { try origin.requireUnchanged() }
        if head.next == number, head.micros > 0 {
            status.update { figures in
                figures.completeMicros = max(figures.completeMicros ?? 0, head.micros)
                figures.isIdle = head.staysClosed
                if head.staysClosed { figures.seenClosedMicros = now }
            }
        } else if head.next == 1 {
            status.update { $0.isIdle = false }
        } else if head.next > number, try series.entry(number) == nil {
            Log.warning("archive.reload", status.subject, .text("reason", "entry \(number) has expired"))
            state.next = nil
        }
    }

    /// To the end of the archive, so that readers never go back in time.
    private func load(_ state: inout State) throws(LeibrixError) {
        guard let last = try series.last() else {
            try series.requireNeverBegun()
            state.next = 1
            return status.update { $0.isIdle = true }
        }
        let number = try series.bases().last { $0.number <= last.number }?.number ?? 1
        try replay(from: try series.required(number), through: last, &state)
        try readHead(&state, before: last.number + 1)
    }

    private func replay(from first: Entry, through last: Entry, _ state: inout State) throws(LeibrixError) {
        try origin.requireUnchanged()
        state.next = nil
        if let base = first.base { try begin(base, &state) }
        for number in min(first.base?.firstEntry ?? first.number, first.number)...last.number {
            let entry = number == first.number ? first : number == last.number ? last : try series.required(number)
            if number > first.number, entry.beginsTimeline, let base = entry.base { try begin(base, &state) }
            let records = try download(entry, &state)
            try apply(records, of: entry, state.replica)
        }
        try state.replica.publish()
        reached(last, &state)
        Log.info("archive.loaded", status.subject, .number("timeline", last.timeline), .number("entry", last.number))
    }

    private func begin(_ base: Base, _ state: inout State) throws(LeibrixError) {
        let files = base.files.filter { $0.key.hasPrefix("tables/") }
        try Files.createDirectory(directory + "/tables")
        // The present tables have mapped or read theirs.
        for file in try Files.list(directory + "/tables") where files["tables/" + file.name] == nil {
            try Files.remove("\(directory)/tables/\(file.name)")
        }
        (state.baseBytes, state.loadedBytes) = (0, 0)
        for (path, chunks) in files {
            try series.download(chunks, to: "\(directory)/\(path)", cached: "\(directory)/\(path)")
            state.baseBytes += Files.status("\(directory)/\(path)")?.size ?? 0
        }
        try state.replica.begin(manifest: try series.bytes(base.manifest))
        try state.replica.show(base.notes?.views ?? [])
    }

    /// Everything that can fail for the bucket's sake, so that an entry is not applied by half.
    private func download(_ entry: Entry, _ state: inout State) throws(LeibrixError) -> [LogRecord] {
        for (name, chunks) in entry.files {
            try series.download(chunks, to: "\(directory)/tables/\(name)", cached: "\(directory)/tables/\(name)")
            state.loadedBytes += Files.status("\(directory)/tables/\(name)")?.size ?? 0
        }
        return try series.records(of: entry).filter { $0.log == .tables }.map(\.record)
    }

    private func apply(_ records: [LogRecord], of entry: Entry, _ replica: TableReplica) throws(LeibrixError) {
        // First, so that rows which follow a REVOKE are not shown before it.
        if let views = entry.notes?.views { try replica.show(views) }
        for record in records { try replica.apply(record) }
        guard let last = records.last(where: { TableExport.commit(of: $0) != nil }) else { return }
        status.update { $0.lastCommitMicros = max($0.lastCommitMicros ?? 0, last.micros) }
    }

    private func reached(_ entry: Entry, _ state: inout State) {
        state.next = entry.number + 1
        if entry.timeline > 0 { state.writer = entry.writer }
        status.update { figures in
            (figures.entry, figures.isIdle) = (entry.number, false)
            figures.completeMicros = max(figures.completeMicros ?? 0, entry.completeMicros)
            if entry.timeline > 0 { figures.timeline = entry.timeline }
        }
    }
}
