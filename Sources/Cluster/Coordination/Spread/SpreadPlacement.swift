public import Base

/// Which workers hold which periods of a dataset that is spread by date. A period is a day, or whatever the dataset's
/// granularity is, and is named by its number since 1970. Only periods with rows are placed.
///
///     {"workers": ["w1", "w2"], "holders": [[19723, 0], [19724, 1]], "extras": [[19724, 0]]}
public struct SpreadPlacement: Sendable, Hashable {
    /// The period of the rows whose time is NULL or infinite.
    public static let undated: Int64 = .min

    /// Where each period belongs. Statements ask the first worker while it answers.
    public let holders: [Int64: [String]]
    /// Temporary copies: those that are being moved away, and stand-ins for holders that are down.
    public let extras: [Int64: [String]]
    /// All that have any copy, sorted.
    public let workers: [String]

    public init(holders: [Int64: [String]] = [:], extras: [Int64: [String]] = [:]) {
        self.holders = holders
        self.extras = extras.filter { !$0.value.isEmpty }
        workers = Set(holders.values.joined()).union(extras.values.joined()).sorted()
    }

    public func copies(of period: Int64) -> [String] { (holders[period] ?? []) + (extras[period] ?? []) }

    /// What a worker is to keep in memory.
    public func periods(at worker: String) -> Set<Int64> {
        Set(holders.keys.filter { holders[$0]?.contains(worker) == true || extras[$0]?.contains(worker) == true })
    }

    public var json: JSON {
        let numbers = Dictionary(uniqueKeysWithValues: zip(workers, Int64(0)...))
        func list(_ copies: [Int64: [String]]) -> JSON {
            let rows = copies.sorted { $0.key < $1.key }.map { [$0.key] + $0.value.compactMap { numbers[$0] } }
            return .array(rows.map { .array($0.map { .integer($0) }) })
        }
        return ["workers": .array(workers.map { .string($0) }), "holders": list(holders), "extras": list(extras)]
    }

    public init(json: JSON) {
        let names = Dictionary(uniqueKeysWithValues: zip(Int64(0)..., json["workers"]?.array ?? []))
        func copies(_ list: JSON?) -> [Int64: [String]] {
            var copies: [Int64: [String]] = [:]
            for row in list?.array ?? [] {
                let numbers = row.array?.compactMap(\.integer) ?? []
                if let period = numbers.first { copies[period] = numbers.dropFirst().compactMap { names[$0]?.string } }
            }
            return copies
        }
        self.init(holders: copies(json["holders"]), extras: copies(json["extras"]))
    }
}

/// A set of periods as text: the least, then each one's distance from the one before, as in `19723,3,3`.
public enum PeriodList {
    public static func text(_ periods: some Sequence<Int64>) -> String {
        let sorted = periods.sorted()
        return zip(sorted, [0] + sorted).map { String($0 &- $1) }.joined(separator: ",")
    }

    public static func periods(_ text: String) -> Set<Int64> {
        var period: Int64 = 0
        var periods: Set<Int64> = []
        for distance in text.split(separator: ",").compactMap({ Int64($0) }) {
            period &+= distance
            periods.insert(period)
        }
        return periods
    }
}
