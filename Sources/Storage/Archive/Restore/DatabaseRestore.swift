// One database as of a time: the newest base that is not later, and its timeline's records up to that time, as the
// checkpoints and logs of a data directory. The server that opens it recovers as after a crash.
internal import Base
internal import Platform
internal import StreamHost
internal import TableEngine
internal import WriteAheadLog

struct DatabaseRestore {
    private struct Copy {
        let start: LSN
        var log: LogCopy
        /// A record of a later time was met.
        var isCut = false
    }

    private static let logFolders: [LogName: String] = [.tables: "wal", .streams: "streams/log"]

    private let series: Series
    private let name: DatabaseName
    private let until: Int64?
    private let directory: String
    private let cache: String?
    private var base: Base?
    private var copies: [LogName: Copy] = [:]
    private var sinkStates: [String: String] = [:]
    /// Of its streams, as settings of a control store.
    private(set) var definitions: [String: String] = [:]
    private(set) var lastMicros: Int64?
    private(set) var lastCommit: UInt64 = 0

    init(_ series: Series, _ name: DatabaseName, until: Int64?, directory: String, cache: String?) {
        (self.series, self.name, self.until, self.directory, self.cache) = (series, name, until, directory, cache)
    }

    private var limit: Int64 { until ?? .max }

    /// False for a database that held nothing at the time.
    mutating func run() throws(LeibrixError) -> Bool {
        let head = try series.head()
        guard let last = try series.last() else {
            try series.requireNeverBegun()
            return false
        }
        let first = try firstEntry(before: last)
        if let base = first.base, base.micros <= limit { try begin(base, of: first) }
        var completeMicros: Int64 = 0
        for number in min(base?.firstEntry ?? first.number, first.number)...last.number {
            let entry = number == first.number ? first : try series.required(number)
            if entry.beginsTimeline, let next = entry.base, number > first.number || base == nil {
                guard next.micros <= limit else {
                    try requireNoGap(before: entry, next, since: max(completeMicros, entry.sinceMicros ?? 0))
                    return try finish()
                }
                try begin(next, of: entry)
            }
            try append(entry)
            completeMicros = entry.completeMicros
            let margin = copies[.tables]?.isCut == true ? 0 : ArchiveLimits.durabilityMicros
            if number >= first.number, completeMicros - margin > limit { return try finish() }
        }
        let current = head?.next == last.number + 1 ? head : nil
        if case let known = max(completeMicros, current?.micros ?? 0), let until, until > known,
            current?.isClosed != true, copies[.tables]?.isCut != true
        {
            throw .outOfReach("the archive of \(name.description) ends at \(timeText(known))")
        }
        return try finish()
    }

    private func firstEntry(before last: Entry) throws(LeibrixError) -> Entry {
        let marks = try series.bases().filter { $0.number <= last.number }
        if let mark = marks.last(where: { $0.micros <= limit }) {
            let entry = try series.entry(marked: mark)
            let setBack = zip(marks, marks.dropFirst()).filter { $0.1.micros < $0.0.micros }.map { $0.1.number }
            for number in Set(setBack + [entry.timeline]) where number <= entry.number {
                if marks.contains(where: { $0.number < number && $0.micros <= limit }) {
                    try requireOneTimeline(from: number)
                }
            }
            return entry
        }
        if let first = try series.entry(1) { return first }
        guard let oldest = marks.first else { throw series.bucket.damaged(series.name(ofEntry: 1)) }
        throw .outOfReach("the archive of \(name.description) begins at \(timeText(oldest.micros))")
    }

    /// A writer whose clock is behind its predecessor's gives the same times to other commits.
    private func requireOneTimeline(from number: Int) throws(LeibrixError) {
        guard let until else { return }
        let series = series
        let first = try unlessDamaged { () throws(LeibrixError) in try series.entry(number) }
        guard let begun = first?.base?.micros, let ended = first?.sinceMicros, begun < ended, until < ended else {
            return
        }
        throw .outOfReach(
            "the archive of \(name.description) has the times from \(timeText(begun)) to \(timeText(ended)) twice, "
                + "since a clock went back")
    }

    /// The time lies before a timeline's base.
    private func requireNoGap(before entry: Entry, _ next: Base, since micros: Int64) throws(LeibrixError) {
        guard base != nil else {
            // Commit 1 is the empty database.
            if next.commit <= 1, next.notes?.definitions?.isEmpty ?? true { return }
            throw .outOfReach("the archive of \(name.description) begins at \(timeText(next.micros))")
        }
        let lacksCommits = entry.followsGap && copies[.tables]?.isCut != true
        // Streams were defined at some time between the two.
        guard limit > micros, lacksCommits || next.notes?.definitions ?? [:] != definitions else { return }
        throw .gap(in: name.description, from: micros, to: next.micros)
    }

    private mutating func begin(_ base: Base, of entry: Entry) throws(LeibrixError) {
        precondition(base.micros <= limit, "a restore begins with a base that is not later than its time")
        for part in ["tables", "wal", "streams"] { try series.disk.removeFolder("\(directory)/\(part)") }
        for (path, chunks) in base.files {
            try series.download(chunks, to: "\(directory)/\(path)", cached: cache.map { "\($0)/\(path)" })
        }
        try series.download(base.manifest, to: "\(directory)/tables/\(PinnedCheckpoint.manifestName)", cached: nil)
        copies = [:]
        for (log, start) in base.starts {
            guard let shape = entry.progress[log]?.shape, let folder = Self.logFolders[log] else {
                throw series.bucket.damaged(series.name(ofEntry: entry.number))
            }
            let copy = try LogCopy(shape, in: "\(directory)/\(folder)", from: start, series.disk)
            copies[log] = Copy(start: start, log: copy)
        }
        (self.base, definitions, sinkStates) = (base, base.notes?.definitions ?? [:], base.notes?.sinkStates ?? [:])
        (lastMicros, lastCommit) = (nil, base.commit)
    }

    private mutating func append(_ entry: Entry) throws(LeibrixError) {
        guard let base else { return }
        if let notes = entry.notes, let since = notes.sinceMicros, since <= limit, limit < notes.micros {
            throw .gap(in: name.description, from: since, to: notes.micros)
        }
        if let notes = entry.notes, notes.micros > base.notes?.micros ?? 0, notes.micros <= limit {
            (definitions, sinkStates) = (notes.definitions ?? definitions, notes.sinkStates ?? sinkStates)
        }
        for archived in try series.records(of: entry) {
            let (log, record) = (archived.log, archived.record)
            guard copies[log].map({ !$0.isCut && record.start >= $0.start }) == true else { continue }
            guard record.micros <= limit else {
                copies[log]?.isCut = true
                continue
            }
            try copies[log]?.log.append(record)
            guard log == .tables, let commit = TableExport.commit(of: record) else { continue }
            (lastMicros, lastCommit) = (record.micros, max(lastCommit, commit))
            for file in try TableExport.files(of: record) where commit > base.commit {
                guard let chunks = entry.files[file] else {
                    throw series.bucket.damaged(series.name(ofEntry: entry.number))
                }
                try series.download(
                    chunks, to: "\(directory)/tables/\(file)", cached: cache.map { "\($0)/tables/\(file)" })
            }
        }
    }

    private mutating func finish() throws(LeibrixError) -> Bool {
        guard var tables = copies[.tables] else { return false }
        precondition(lastMicros ?? .min <= limit, "a restore has no commit that is later than its time")
        try tables.log.finish()
        if var streams = copies[.streams] {
            try streams.log.finish()
            try StreamExport.cut(log: directory + "/streams/log", from: streams.start, tablesEnd: tables.log.end)
            try Files.createDirectory(directory + "/streams/host")
            for (path, text) in sinkStates {
                try Files.replace("\(directory)/streams/\(path)", with: Base64.decode(text) ?? [])
            }
            try Files.syncDirectory(of: directory + "/streams/.")
        }
        try series.disk.syncDirectory(directory)
        return true
    }
}
