internal import Base
internal import Caching
internal import Columnar
internal import Platform

/// What was learned by describing statements, for all sessions. A key holds everything a description depends on.
final class DescriptionCache: Sendable {
    struct Key: Hashable {
        @Bytewise var sql: String
        /// The client's numbers of the parameters, which the engine counts from one.
        var parameters: [Int]
        var profile: ExecutionProfile
        var version: UInt64
        var tables: PlanVersion
        var clientTypes: [DataType?]
        var wantedTypes: [Int: DataType]
    }

    private let cache = Lock(LRUCache<Key, Description>(countMax: SessionLimits.descriptionsMax))

    func lookup(_ key: Key) -> Description? { cache.withLock { $0.value(for: key) } }
    func insert(_ key: Key, _ description: Description) { cache.withLock { $0.insert(description, for: key) } }
}
