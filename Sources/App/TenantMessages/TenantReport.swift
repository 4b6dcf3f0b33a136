// What a tenant's process says of itself, at most once a second: for the server's metrics, and whether the process is wanted.
package import Base
internal import Platform

package struct TenantReport: Sendable {
    /// Bytes of epochs held.
    package var residentBytes: Int64 = 0
    package var datasets = 0
    /// Nothing was made that is more than a definition's worth.
    package var isEmpty = false
    /// There are datasets or streams, which go on by themselves.
    package var runsAlone = false
    /// See `ServerParts.keptAwakeBy`.
    package var keptAwakeBy: [String] = []
    /// Those that have changed since its last report.
    package var counts: [Count] = []
    package var archive = ArchiveSummary()
    package var damagedTables = 0

    /// A counter, or a histogram with the counts of its buckets.
    package struct Count: Sendable {
        package var name: String
        package var help: String
        package var labels: [(name: String, value: String)]
        package var value: Int
        package var buckets: [Int]
        var seconds: Double

        /// It is one of `UsageLog.metrics`, which only users who have logged in may see.
        package var namesTenant: Bool { labels.first?.name == "tenant" }

        package var key: String { name + labels.map { "\u{1}\($0.name)=\($0.value)" }.joined() }
    }

    package var json: JSON {
        [
            "resident": .integer(residentBytes), "datasets": .integer(Int64(datasets)), "empty": .bool(isEmpty),
            "alone": .bool(runsAlone), "archive": archive.json, "damaged": .integer(Int64(damagedTables)),
            "awake": .array(keptAwakeBy.map { .string($0) }),
            "counts": .array(
                counts.map { count in
                    let labels = count.labels.map { JSON.array([.string($0.name), .string($0.value)]) }
                    return [
                        "name": .string(count.name), "help": .string(count.help), "labels": .array(labels), "value": .integer(Int64(count.value)),
                        "buckets": .array(count.buckets.map { .integer(Int64($0)) }), "seconds": .number(count.seconds),
                    ]
                }),
        ]
    }

    package init() {}

    package init(json: JSON) {
        residentBytes = json["resident"]?.integer ?? 0
        datasets = Int(json["datasets"]?.integer ?? 0)
        isEmpty = json["empty"]?.bool ?? false
        runsAlone = json["alone"]?.bool ?? false
        keptAwakeBy = (json["awake"]?.array ?? []).compactMap(\.string)
        archive = ArchiveSummary(json: json["archive"])
        damagedTables = Int(json["damaged"]?.integer ?? 0)
        counts = (json["counts"]?.array ?? []).compactMap { count in
            guard let name = count["name"]?.string else { return nil }
            let labels = (count["labels"]?.array ?? []).compactMap { pair -> (name: String, value: String)? in
                guard let texts = pair.array?.compactMap(\.string), texts.count == 2 else { return nil }
                return (texts[0], texts[1])
            }
            return Count(
                name: name, help: count["help"]?.string ?? "", labels: labels, value: Int(count["value"]?.integer ?? 0),
                buckets: (count["buckets"]?.array ?? []).compactMap { $0.integer.map { Int($0) } }, seconds: count["seconds"]?.double ?? 0)
        }
    }
}

extension MetricsRegistry {
    /// What only grows. Levels are the server's own to know.
    package var counts: [TenantReport.Count] {
        samples().compactMap { sample in
            switch sample.reading {
            case .counter(let value): .init(name: sample.name, help: sample.help, labels: sample.labels, value: value, buckets: [], seconds: 0)
            case .histogram(let now):
                .init(name: sample.name, help: sample.help, labels: sample.labels, value: now.count, buckets: now.cumulative, seconds: now.sumSeconds)
            case .gauge: nil
            }
        }
    }

    /// Adds what another process has counted since `before`.
    package func add(_ count: TenantReport.Count, since before: TenantReport.Count?) {
        guard count.value > before?.value ?? 0 else { return }
        guard !count.buckets.isEmpty else { return counter(count.name, count.help, labels: count.labels).add(count.value - (before?.value ?? 0)) }
        let histogram = histogram(count.name, count.help, labels: count.labels)
        var (last, bounds) = (0, [(count: Int, low: Double, high: Double)]())
        for (index, cumulative) in count.buckets.enumerated() {
            let all = cumulative - (before.map { $0.buckets.indices.contains(index) ? $0.buckets[index] : 0 } ?? 0)
            let low = index == 0 ? 0 : Histogram.Snapshot.bound(index - 1)
            let high = Histogram.Snapshot.bound(index)
            if all > last { bounds.append((all - last, low, high.isFinite ? high : low * 2)) }
            last = max(last, all)
        }
        // Durations are known by their buckets and their sum: each is put so far into its bucket that the sum is right.
        let least = bounds.reduce(0) { $0 + Double($1.count) * $1.low }
        let room = bounds.reduce(0) { $0 + Double($1.count) * ($1.high - $1.low) }
        let part = room > 0 ? min(max((count.seconds - (before?.seconds ?? 0) - least) / room, 0.001), 1) : 1
        var tally = Histogram.Tally()
        for bound in bounds {
            let nanos = UInt64((bound.low + (bound.high - bound.low) * part) * 1e9)
            for _ in 0..<bound.count { tally.add(nanos: nanos) }
        }
        histogram.record(tally)
    }
}
