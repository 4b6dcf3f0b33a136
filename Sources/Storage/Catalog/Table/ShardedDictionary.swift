/// A dictionary in shards by hash. A changed copy shares all other shards with its original, so a transaction that keeps
/// a catalog for each of a thousand changes does not copy every table a thousand times.
struct ShardedDictionary<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private static var shardCount: Int { 64 }

    private var shards = [[Key: Value]](repeating: [:], count: shardCount)

    private static func place(of key: Key) -> Int { key.hashValue & (shardCount - 1) }

    subscript(key: Key) -> Value? {
        get { shards[Self.place(of: key)][key] }
        set { shards[Self.place(of: key)][key] = newValue }
    }

    var isEmpty: Bool { shards.allSatisfy { $0.isEmpty } }
    var keys: [Key] { shards.flatMap { $0.keys } }
    var values: [Value] { shards.flatMap { $0.values } }
    var entries: some Sequence<(key: Key, value: Value)> { shards.joined() }

    func filter(_ isKept: (Value) -> Bool) -> Self {
        var result = self
        for (key, value) in entries where !isKept(value) { result[key] = nil }
        return result
    }

    /// What made this dictionary of `old`, done to `other`.
    func moved(from old: Self, onto other: Self) -> Self where Value: Equatable {
        var result = other
        for place in shards.indices {
            result.shards[place] = merged(shards[place], from: old.shards[place], onto: other.shards[place], isSame: ==)
        }
        return result
    }
}
