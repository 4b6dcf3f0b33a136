// A dataset that is spread by date is a sharded one with a single shard. Each of that shard's workers knows all epochs,
// and has the rows of those whose periods the leader has placed on it.
internal import Base
internal import Columnar

extension DatasetSpec {
    public static let spreadStrategies: [String] = ["round-robin", "hash", "capacity"]

    /// True for the dataset and for its shard.
    public var isSpread: Bool { sharding?.spread != nil }
    /// nil unless its rows are divided by a key.
    public var hashSharding: Sharding? { isSpread ? nil : sharding }

    /// The number of an epoch's period; `Int64.min` for the rows without a time.
    public func period(of range: TimeRange?) -> Int64 {
        range.flatMap { granularity?.period(holding: $0.startMS) } ?? .min
    }

    /// The rows of each period that has any.
    public func rowsByPeriod(_ epochs: [EpochRecord]) -> [Int64: Int64] {
        Dictionary(epochs.filter { $0.rows > 0 }.map { (period(of: $0.range), $0.rows) }, uniquingKeysWith: +)
    }

    mutating func takeSpread(_ reader: inout OptionReader) throws(LeibrixError) {
        guard let option = reader.take("spread") else { return }
        guard case .string(let text) = option.value, Self.spreadStrategies.contains(text.lowercased()) else {
            throw OptionReader.invalid(option, takes: "'round-robin', 'hash' or 'capacity'")
        }
        guard let timeColumn else {
            throw LeibrixError(
                .invalidOption, "option \"spread\" needs option \"time_column\"",
                hint: "Write time_column = 'created_at', granularity = 'day'.", position: option.position)
        }
        guard sharding == nil else {
            throw LeibrixError(
                .invalidOption, "options \"spread\" and \"shards\" exclude each other",
                hint: "Spread a dataset that is read by ranges of time; shard one that is joined by a key.",
                position: option.position)
        }
        sharding = Sharding(column: timeColumn, count: 1, spread: text.lowercased())
    }

    /// The stored form has the granularity inside "spread". So a release without that member finds the record
    /// incomplete and refuses it, and never takes one worker's epochs for the whole dataset.
    func spreadMembers(_ members: [JSON.Member]) -> [JSON.Member] {
        guard let strategy = sharding?.spread else { return members }
        let spread: JSON = ["strategy": .string(strategy), "granularity": .optional(granularity?.description)]
        return members.filter { $0.name != "granularity" } + [JSON.Member("spread", spread)]
    }
}
