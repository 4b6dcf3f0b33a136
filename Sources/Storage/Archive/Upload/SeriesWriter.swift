// Uploads one database, a round at a time.
//
// The log names rows by their places in the process that wrote it, and a restart gives rows other places. So each
// opening begins a timeline: its first entry has a base, and the records behind it use that base's row ids.
//
// 1. Read the last entry, and then confirm that this process is the writer. Whoever takes over later either comes
//    behind the next entry, or has its number first.
// 2. If the last entry is of this writer's timeline, go on from it. That is all the recovery that a failed or
//    doubtful request needs.
// 3. Otherwise upload what the local logs have of the end of the old timeline, and begin a new one. If the last entry is
//    of another copy of the directory, the server is fenced instead.
internal import Base
internal import Columnar
internal import Platform
internal import StreamHost
internal import TableEngine
internal import WriteAheadLog

struct SeriesWriter: Sendable {
    private struct Timeline {
        let writer: String
        /// Where its logs begin.
        var starts: [LogName: LSN]
        /// For each entry that a later base may need: where the logs ended with it.
        var ends: [(number: Int, ends: [LogName: LSN])] = []
    }

    private struct LastBase {
        var number = 0
        var firstEntry = 0
        var micros: Int64 = 0
        var bytesSince = 0
        var streams: StreamsVersion?
    }

    let series: Series
    let source: ArchiveSource
    let chunks: ChunkWriter
    let options: ArchiveOptions
    let status: ArchiveStatus
    private let ownership: Ownership
    private let home: (any ArchivedHome)?
    /// See `Origin`.
    private let process = Value.hexadecimal(Random.bytes(8))
    /// The process of the last entry that is known to be there.
    private var predecessor: String?
    /// The entry to fill; nil where the end of the series must be read first.
    private var next: Entry?
    private var timeline: Timeline?
    private var lastBase = LastBase()
    private var scrub: ArchiveScrub
    private var sentNotes: StreamNotes?
    /// The archive has the streams' definitions up to this time.
    private var notesMicros: Int64 = 0
    private var heartbeatMicros: Int64 = 0
    /// The head is open on this writer's behalf, or may be, so a promotion waits for its last commits.
    private var ownsOpenHead: Bool = false
    /// Set while the last commits are uploaded for a server that has taken over.
    private var handoverEpoch: Int?

    init(
        _ series: Series, _ source: ArchiveSource, _ chunks: ChunkWriter, _ ownership: Ownership,
        home: (any ArchivedHome)?, _ options: ArchiveOptions, _ status: ArchiveStatus
    ) {
        (self.series, self.source, self.chunks, self.options) = (series, source, chunks, options)
        (self.ownership, self.home, self.status) = (ownership, home, status)
        scrub = ArchiveScrub(series, chunks, options, status)
    }

    /// Returns the owner's epoch; throws unless this process is the one to write.
    private func confirm() throws(LeibrixError) -> Int {
        try home?.confirmPrimary()
        if let handoverEpoch { return handoverEpoch }
        return try ownership.confirm()
    }

    /// Makes the head say that commits may follow. No head and a closed one both vouch for all later times.
    /// Returns whether the series has no entry yet. Blocks.
    mutating func openHead() throws(LeibrixError) -> Bool {
        _ = try confirm()
        let series: Series = series
        var head: Head? = try unlessDamaged { () throws(LeibrixError) in try series.head() }
        ownsOpenHead = true
        if head == nil, try series.last() == nil { head = Head(next: 1, micros: 0, isClosed: true) }
        guard var head else { return false }
        if head.isClosed {
            (head.isClosed, head.staysClosed) = (false, false)
            try head.write(series.folder, series.bucket)
            // A promotion claims the archive and then reads the heads, so one of the two sees the other's write.
            _ = try confirm()
        }
        return head.next == 1
    }

    /// Uploads all that is durable now. `closing` is the last round's `Head.staysClosed`. That round closes the head
    /// if `mayClose` holds once all is uploaded. Blocks.
    mutating func round(closing staysClosed: Bool?, mayClose: () -> Bool) throws(LeibrixError) {
        if let fence = ownership.fence { throw fence }
        if !source.isHeld { (next, timeline) = (nil, nil) }
        var entry = if let known = next.take() { known } else { try resume() }
        let isHeartbeatDue =
            staysClosed != nil || abs(Clock.system.wallMicros() - heartbeatMicros) >= options.heartbeatMicros
        if isHeartbeatDue {
            _ = try confirm()
            // An idle writer creates no entry, and would overwrite another's head for good.
            if try series.hasUsed(entry.number) { entry = try resume() }
        }
        let moment = try source.moment()
        try upload(to: moment, &entry)
        if staysClosed == nil { try maintain(&entry, moment) }
        if isHeartbeatDue {
            var head = Head(next: entry.number, micros: moment.begunMicros)
            if let staysClosed, mayClose() { (head.isClosed, head.staysClosed) = (true, staysClosed) }
            try head.write(series.folder, series.bucket)
            heartbeatMicros = moment.begunMicros
        }
        let oldestMicros = moment.begunMicros - Int64(options.retainMS) * 1_000
        status.update { [entry] in
            ($0.timeline, $0.entry, $0.completeMicros) = (entry.timeline, entry.number - 1, moment.begunMicros)
            ($0.gapMicros, $0.droppedBytes) = (entry.gapMicros.flatMap { $0 > oldestMicros ? $0 : nil }, 0)
        }
        next = entry
    }

    /// For a server that is being promoted: uploads the last commits, unless that one has stopped waiting and has
    /// fenced the series. No commit may follow. Blocks.
    mutating func handOver(epoch: Int) throws(LeibrixError) {
        guard ownsOpenHead, try series.last()?.epoch ?? epoch <= epoch else { return }
        handoverEpoch = epoch
        defer { handoverEpoch = nil }
        if !source.isHeld { timeline = nil }
        var entry: Entry = try resume()
        let moment = try source.moment()
        try upload(to: moment, &entry)
        try Head(next: entry.number, micros: moment.begunMicros, isClosed: true).write(series.folder, series.bucket)
    }

    private mutating func maintain(_ entry: inout Entry, _ moment: Moment) throws(LeibrixError) {
        let isDue = isBaseDue(entry, moment)
        let needed = min(lastBase.firstEntry, entry.number)..<entry.number
        try scrub.run(entries: needed, at: moment.begunMicros, isBaseDue: isDue)
        guard scrub.hasFoundDamage else {
            if isDue { try uploadBase(&entry) }
            return
        }
        // A timeline needs no earlier entry. Its chunks also mend the older bases that have the same files.
        let capture = try source.capture()
        try upload(to: capture.moment, &entry)
        entry = try beginTimeline(capture, after: entry, epoch: entry.epoch)
    }

    // MARK: Timelines

    private func isOfTimeline(_ entry: Entry) -> Bool { entry.process == process && entry.writer == timeline?.writer }

    private mutating func resume() throws(LeibrixError) -> Entry {
        let last = try series.last()
        let epoch = try confirm()
        if let last, last.epoch > epoch, let fence = ownership.fence { throw fence }
        sentNotes = nil
        if let last, isOfTimeline(last) {
            try published(last)
            return last.successor
        }
        if let last { try requireOwn(last, epoch: epoch) }
        predecessor = last?.process
        _ = try openHead()
        try series.bucket.write(series.markerName, [])
        let (series, mark) = (series, try series.bases().last)
        let head = try unlessDamaged { () throws(LeibrixError) in try series.head() }
        chunks.rebase(
            on: try unlessDamaged { () throws(LeibrixError) -> Entry? in
                guard let mark else { return nil }
                return try series.entry(mark.number)
            })
        let capture = try source.firstCapture()
        var previous =
            if let last, last.epoch == epoch { try finishTimeline(last, before: capture) } else { last?.successor }
        if let last, let head,
            head.next == last.number + 1 || head.next == last.number && last.timeline == 0
        {
            previous?.completeMicros = max(last.completeMicros, head.micros)
        }
        return try beginTimeline(capture, after: previous, epoch: epoch)
    }

    private func requireOwn(_ last: Entry, epoch: Int) throws(LeibrixError) {
        try ownership.requireOwn(last.origin, in: series.folder, epoch: epoch)
        // A last round that outlasts its database may meet the entries of the next opening, which are no copy's.
        if predecessor == process, last.process != process, source.isClosed {
            throw LeibrixError(.shuttingDown, "the database was opened again meanwhile")
        }
        // For entries of earlier releases, and for a copy that was made file by file. A standby may rightly lack records.
        guard home == nil, last.epoch == epoch, last.process != process, let progress = last.progress[.tables] else {
            return
        }
        let log = source.tables.log
        let oldest = log.status.oldest
        guard progress.shape == log.shape, progress.end >= oldest, try !continues(progress, log) else { return }
        if log.status.oldest == oldest { throw ownership.fenceAsCopy() }
    }

    /// `previous` is the entry that would come next in the old timeline. Returns the next of the new one.
    private mutating func beginTimeline(_ capture: Capture, after previous: Entry?, epoch: Int) throws(LeibrixError)
        -> Entry
    {
        try scrub.listChunks()
        let (number, writer) = (previous?.number ?? 1, Value.hexadecimal(Random.bytes(8)))
        var entry = Entry(number: number, epoch: epoch, timeline: number, writer: writer, commit: capture.tables.commit)
        entry.followsGap = previous.map { $0.commit < capture.tables.commit } ?? false
        entry.sinceMicros = previous?.completeMicros
        entry.gapMicros = entry.followsGap ? capture.micros : previous?.gapMicros
        entry.base = try base(of: capture, starts: capture.starts, firstEntry: number)
        entry.completeMicros = capture.moment.begunMicros
        for (name, start) in capture.starts {
            entry.progress[name] = source.log(name).map { LogProgress(shape: $0.shape, end: start) }
        }
        do throws(LeibrixError) {
            // In one entry: a base is of no use without the records up to its time.
            _ = try add(through: capture.moment.ends, to: &entry, bytesMax: .max)
        } catch {
            source.dropFirstCapture()
            throw error
        }
        timeline = Timeline(writer: writer, starts: capture.starts)
        (lastBase.streams, notesMicros) = (capture.streamsVersion, capture.moment.notes?.micros ?? 0)
        if entry.followsGap { Log.warning("archive.gap", status.subject, .number("timeline", number)) }
        try publish(&entry)
        scrub.hasFoundDamage = false
        Log.info("archive.timeline", status.subject, .number("timeline", number))
        return entry
    }

    /// Step 3. Returns the entry that would come next.
    private mutating func finishTimeline(_ last: Entry, before capture: Capture) throws(LeibrixError) -> Entry {
        timeline = nil
        var entry = last.successor
        guard Set(last.progress.keys) == Set(capture.starts.keys),
            last.progress.allSatisfy({ name, progress in
                guard let log = source.log(name), (try? continues(progress, log)) == true else { return false }
                return !isOfAbandonedHistory(after: progress, log, completeMicros: last.completeMicros)
            })
        else { return entry }
        var ends = capture.moment.ends
        ends[.tables] = capture.tables.position
        while true {
            var (filled, isDone) = (entry, false)
            do throws(LeibrixError) {
                isDone = try add(through: ends, to: &filled, bytesMax: ArchiveLimits.entryBytes, endsAtRestart: true)
            } catch {
                if error.code == .sourceUnavailable { throw error }
                // A checkpoint has deleted a part of it. What is missing counts as a gap.
                return entry
            }
            if !filled.payload.isEmpty { try publish(&filled) }
            entry = filled
            if isDone { return entry }
        }
    }

    /// A timeline without records has none by which to know its log. A restore may give a home the history that this
    /// timeline had abandoned, which goes on from the same position, with records that are older than the timeline.
    private func isOfAbandonedHistory(after progress: LogProgress, _ log: WriteAheadLog, completeMicros: Int64) -> Bool
    {
        guard home != nil, progress.last == nil else { return false }
        do throws(LeibrixError) {
            var reader = try log.read(from: progress.end, holds: false)
            return try reader.next().map { $0.micros < completeMicros } ?? false
        } catch { return true }
    }

    /// A standby that took over may lack the last records, and have others in their place.
    private func continues(_ progress: LogProgress, _ log: WriteAheadLog) throws(LeibrixError) -> Bool {
        let oldest = log.status.oldest
        guard progress.shape == log.shape, oldest <= progress.end, progress.end <= log.durable else { return false }
        guard let last = progress.last, last.start >= oldest else { return true }
        do throws(LeibrixError) {
            var reader = try log.read(from: last.start, holds: false)
            let record = try reader.next()
            return record?.micros == last.micros && record?.end == progress.end
        } catch {
            // No record begins there.
            guard error.code == .corruptLog else { throw error }
            return false
        }
    }

    // MARK: Records

    private mutating func upload(to moment: Moment, _ entry: inout Entry) throws(LeibrixError) {
        while try !add(through: moment.ends, to: &entry, bytesMax: ArchiveLimits.entryBytes) { try publish(&entry) }
        while let change = source.definitions(after: notesMicros), change.micros < moment.notes?.micros ?? 0 {
            entry.notes = change
            try publish(&entry)
            notesMicros = change.micros
            sentNotes?.definitions = change.definitions
        }
        if var notes = moment.notes {
            if notes.definitions == sentNotes?.definitions { notes.definitions = nil }
            if notes.sinkStates == sentNotes?.sinkStates { notes.sinkStates = nil }
            if notes.views == sentNotes?.views { notes.views = nil }
            if notes.definitions != nil || notes.sinkStates != nil || notes.views != nil { entry.notes = notes }
        }
        entry.completeMicros = moment.begunMicros
        if !entry.payload.isEmpty || entry.notes != nil { try publish(&entry) }
        (sentNotes, notesMicros) = (moment.notes, moment.notes?.micros ?? 0)
    }

    /// False where the entry is full before the ends are reached.
    private func add(
        through ends: [LogName: LSN], to entry: inout Entry, bytesMax: Int, endsAtRestart: Bool = false
    ) throws(LeibrixError) -> Bool {
        // Streams first: the tables must never have rows of a sink that the streams' log lacks.
        for name in [LogName.streams, .tables] {
            guard let log = source.log(name), let end = ends[name], let start = entry.progress[name]?.end else {
                continue
            }
            var reader = try log.read(from: start, holds: false)
            while reader.position < end {
                if entry.payload.count >= bytesMax { return false }
                guard let record = try reader.next() else { break }
                if name == .tables {
                    if endsAtRestart, TableExport.changesRowIDs(record) { break }
                    try addFiles(of: record, to: &entry)
                }
                ArchivedRecord(log: name, record: record).append(to: &entry.payload)
                entry.progress[name]?.end = record.end
                entry.progress[name]?.last = (record.start, record.micros)
            }
        }
        return true
    }

    private func addFiles(of record: LogRecord, to entry: inout Entry) throws(LeibrixError) {
        guard let commit = TableExport.commit(of: record), commit > entry.commit else { return }
        for name in try TableExport.files(of: record) { entry.files[name] = try upload(tableFile: name) }
        entry.commit = commit
    }

    private func upload(tableFile name: String) throws(LeibrixError) -> Chunks {
        try chunks.upload("tables/" + name) { () throws(LeibrixError) in try source.tables.openFile(name) }
    }

    /// Leaves the next entry in its place.
    private mutating func publish(_ entry: inout Entry) throws(LeibrixError) {
        precondition((1...entry.number).contains(entry.timeline), "an entry belongs to a timeline that has begun")
        precondition(entry.base != nil || !entry.beginsTimeline, "a timeline begins with a base")
        precondition(entry.base?.firstEntry ?? 0 <= entry.number, "a base needs no later entry")
        lastBase.bytesSince += entry.payload.count
        if entry.payload.count > 2 * ArchiveLimits.entryBytes {
            entry.payloadChunks = try chunks.upload(exchange(&entry.payload, with: []))
        }
        entry.process = process
        try ownership.ledger?.willWrite(entry.number, as: process, after: predecessor, in: series.folder)
        guard try series.append(entry) else {
            _ = try confirm()
            throw LeibrixError(
                .objectInUse,
                "another process has written \(series.bucket.location)/\(series.name(ofEntry: entry.number))",
                hint: "The next round finds out whose it is.")
        }
        predecessor = process
        try published(entry)
        entry = entry.successor
    }

    private mutating func published(_ entry: Entry) throws(LeibrixError) {
        guard entry.writer == timeline?.writer else { return }
        if let base = entry.base {
            let mark = Series.BaseMark(number: entry.number, firstEntry: base.firstEntry, micros: base.micros)
            try series.bucket.write("\(series.folder)/\(mark.name)", [])
            chunks.rebase(on: entry)
            (lastBase.number, lastBase.micros, lastBase.bytesSince) = (entry.number, base.micros, 0)
            lastBase.firstEntry = base.firstEntry
            timeline?.starts = base.starts
            timeline?.ends.removeAll { $0.number < base.firstEntry }
        }
        timeline?.ends.append((entry.number, entry.progress.mapValues(\.end)))
        source.dropFirstCapture()
        source.advance(to: entry)
    }

    // MARK: Bases

    private func isBaseDue(_ entry: Entry, _ moment: Moment) -> Bool {
        if let old = lastBase.streams, let new = source.streamsVersion(at: moment), new.checkpoint != old.checkpoint,
            new.voided != old.voided || new.definitions != old.definitions
        {
            return true
        }
        let entries = entry.number - 1 - lastBase.number
        return entries >= ArchiveLimits.entriesPerBase || lastBase.bytesSince >= options.baseBytes
            || entries > 0 && moment.begunMicros - lastBase.micros >= options.baseMicros
    }

    private mutating func uploadBase(_ entry: inout Entry) throws(LeibrixError) {
        let capture = try source.capture()
        try upload(to: capture.moment, &entry)
        let starts = capture.starts.merging(timeline?.starts ?? [:], uniquingKeysWith: max)
        let first = timeline?.ends.first { known in
            known.ends.contains { name, end in end > starts[name] ?? end }
        }
        entry.base = try base(of: capture, starts: starts, firstEntry: first?.number ?? entry.number)
        try publish(&entry)
        lastBase.streams = capture.streamsVersion
    }

    private func base(of capture: Capture, starts: [LogName: LSN], firstEntry: Int) throws(LeibrixError) -> Base {
        var files: [String: Chunks] = [:]
        for name in capture.tables.files { files["tables/" + name] = try upload(tableFile: name) }
        for (path, file) in capture.streams?.files ?? [:] {
            files["streams/" + path] = try chunks.upload("streams/" + path) { () throws(LeibrixError) in file }
        }
        return Base(
            micros: capture.micros, firstEntry: firstEntry, commit: capture.tables.commit,
            manifest: try chunks.upload(capture.tables.manifest), files: files, starts: starts,
            notes: capture.moment.notes)
    }
}
