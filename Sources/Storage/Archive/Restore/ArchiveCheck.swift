// Reads an archive as restores would, and writes nothing.
package import Base

package struct ArchiveCheck {
    /// Of the definitions, or of one database.
    package struct Report {
        package let subject: String
        /// The times that can be restored, ascending, with a gap between any two.
        package private(set) var spans: [ClosedRange<Int64>] = []
        /// A message for each object that is missing or damaged.
        package fileprivate(set) var problems: [String] = []

        fileprivate init(_ subject: String) { self.subject = subject }

        fileprivate mutating func add(from start: Int64, to end: Int64) {
            guard start <= end else { return }
            guard let last = spans.last, start <= last.upperBound else { return spans.append(start...end) }
            spans[spans.count - 1] = last.lowerBound...max(end, last.upperBound)
        }

        /// False where `read` meets a damaged object.
        fileprivate mutating func attempt(_ read: () throws(LeibrixError) -> Void) throws(LeibrixError) -> Bool {
            do throws(LeibrixError) { try read() } catch {
                guard error.code == .corruptSegment else { throw error }
                problems.append(error.message)
                return false
            }
            return true
        }
    }

    private static let attemptsMax = 3

    private let bucket: any Bucket
    private let control: ControlSeries

    package init(_ bucket: any Bucket) { (self.bucket, control) = (bucket, ControlSeries(bucket)) }

    /// Throws unless the newest state can be restored. `cache` is as for `ArchiveRestore.run`. Blocks.
    package func requireNewest(cache: String?) throws(LeibrixError) {
        guard let latest = try control.latest() else { throw control.empty }
        for name in latest.databases {
            let (series, folder) = (Series(bucket, name), cache.map { "\($0)/\(name.folder)/" })
            // A restore fails for a damaged one.
            _ = try series.head()
            guard let last = try series.last() else {
                try series.requireNeverBegun()
                continue
            }
            let mark = try series.bases().last { $0.number <= last.number }
            if let mark { _ = try series.entry(marked: mark) }
            for number in min(mark?.firstEntry ?? 1, mark?.number ?? 1)...last.number {
                let entry = try series.required(number)
                _ = try series.records(of: entry)
                for (file, chunks) in entry.files {
                    try series.check(chunks, cached: folder.map { $0 + "tables/" + file })
                }
                guard let base = entry.base, number == mark?.number || entry.beginsTimeline else { continue }
                try series.check(base.manifest, cached: nil)
                for (path, chunks) in base.files { try series.check(chunks, cached: folder.map { $0 + path }) }
            }
        }
    }

    /// Reads every object that a restore to any time needs. Blocks.
    package func run() throws(LeibrixError) -> [Report] {
        var names: Set<DatabaseName> = []
        var reports = [try definitions(&names)]
        for name in names.sorted(by: { $0.folder < $1.folder }) {
            let series = Series(bucket, name)
            for attempt in 1...Self.attemptsMax {
                let oldest = try series.bases().first?.number
                let report = try database(series, name)
                // What has expired meanwhile is no damage.
                if !report.problems.isEmpty, attempt < Self.attemptsMax, try series.bases().first?.number != oldest {
                    continue
                }
                if !report.spans.isEmpty || !report.problems.isEmpty { reports.append(report) }
                break
            }
        }
        return reports
    }

    private func definitions(_ names: inout Set<DatabaseName>) throws(LeibrixError) -> Report {
        var report = Report("users and definitions")
        let last = try control.lastNumber()
        guard last > 0 else { throw control.empty }
        var previous: ControlSnapshot?
        for number in min(try control.numbers().first ?? last, last)...last {
            let snapshot = try control.intact(number)
            if snapshot == nil, try control.numbers().first ?? 0 <= number || number == last {
                report.problems.append(bucket.damaged(control.name(number)).message)
            }
            if let previous, let snapshot {
                report.add(from: previous.micros, to: snapshot.sinceMicros ?? snapshot.micros)
            }
            names.formUnion(snapshot?.databases ?? [])
            previous = snapshot
        }
        if let previous { report.add(from: previous.micros, to: try control.completeMicros(of: previous)) }
        return report
    }

    private func database(_ series: Series, _ name: DatabaseName) throws(LeibrixError) -> Report {
        var report = Report(name.description)
        var (head, last) = (Head?.none, Entry?.none)
        let isReadable = try report.attempt { () throws(LeibrixError) in
            (head, last) = (try series.head(), try series.last())
            if head == nil, last == nil { try series.requireNeverBegun() }
        }
        guard isReadable, let last else {
            if isReadable, head != nil { report.problems.append(series.notUploaded.message) }
            return report
        }
        let marks = try series.bases().filter { $0.number <= last.number }
        var walk = SeriesWalk(marks: Set(marks.map(\.number)))
        var chunks: [String: Bool] = [:]
        func areIntact(_ names: some Sequence<String>) throws(LeibrixError) -> Bool {
            for name in names where chunks[name] == nil {
                chunks[name] = try report.attempt { () throws(LeibrixError) in _ = try series.chunk(name) }
            }
            return names.allSatisfy { chunks[$0] == true }
        }
        for number in min(marks.map(\.firstEntry).min() ?? 1, last.number)...last.number {
            var read: Entry?
            _ = try report.attempt { () throws(LeibrixError) in read = try series.required(number) }
            guard let entry = read, try areIntact(entry.payloadChunks + entry.files.values.joined()) else {
                walk.lose(number)
                continue
            }
            let isBaseIntact = try areIntact((entry.base?.manifest ?? []) + (entry.base?.files ?? [:]).values.joined())
            walk.pass(entry, isBaseIntact: isBaseIntact)
        }
        for span in walk.spans(endingAt: head?.next == last.number + 1 ? head?.micros : nil) {
            report.add(from: span.start, to: span.end)
        }
        return report
    }
}

/// Which times a series' entries can restore, by the rules of `DatabaseRestore`.
private struct SeriesWalk {
    private let marks: Set<Int>
    private var closed: [(start: Int64, end: Int64)] = []
    /// Since when every time can be restored; nil while none can.
    private var start: Int64?
    private var completeMicros: Int64 = 0
    private var lastLost = 0
    /// The end of the times that this timeline shares with earlier ones.
    private var overlapEnd: Int64 = 0
    /// Of `closed`: those before it are of earlier timelines.
    private var firstOfTimeline = 0
    private var definitions: [String: String] = [:]

    init(marks: Set<Int>) { self.marks = marks }

    /// A restore reads on beyond its time, for records that became durable late.
    mutating func lose(_ number: Int) {
        let end = completeMicros - ArchiveLimits.durabilityMicros
        close(at: end)
        for index in closed.indices.dropFirst(firstOfTimeline) { closed[index].end = min(closed[index].end, end) }
        lastLost = number
    }

    mutating func pass(_ entry: Entry, isBaseIntact: Bool) {
        if let notes = entry.notes {
            if let since = notes.sinceMicros, start != nil {
                close(at: since)
                start = notes.micros
            }
            definitions = notes.definitions ?? definitions
        }
        if let base = entry.base, entry.beginsTimeline || marks.contains(entry.number) {
            let next = base.notes?.definitions ?? [:]
            let isGap = entry.beginsTimeline && (entry.followsGap || next != definitions)
            close(at: isGap ? max(completeMicros, entry.sinceMicros ?? 0) : base.micros)
            if entry.beginsTimeline { beginTimeline(at: base.micros, after: entry.sinceMicros ?? 0) }
            if isBaseIntact, base.firstEntry > lastLost { start = max(base.micros, overlapEnd) }
            definitions = next
        }
        completeMicros = entry.completeMicros
    }

    private mutating func beginTimeline(at begun: Int64, after ended: Int64) {
        (firstOfTimeline, overlapEnd) = (closed.count, max(overlapEnd, ended))
        guard begun < ended else { return }
        for index in closed.indices { closed[index].end = min(closed[index].end, begun - 1) }
    }

    mutating func spans(endingAt headMicros: Int64?) -> [(start: Int64, end: Int64)] {
        close(at: max(completeMicros, headMicros ?? 0, start ?? 0))
        return closed
    }

    private mutating func close(at end: Int64) {
        if let start = start.take() { closed.append((start, end)) }
    }
}
