internal import Base
internal import Caching
internal import Columnar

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

    private let cache = VersionedCache<Key, Description>(countMax: SessionLimits.descriptionsMax)

    func lookup(_ key: Key) -> Description? { cache.value(for: key, version: key.version) }
    func insert(_ key: Key, _ description: Description) { cache.insert(description, for: key, version: key.version) }
}
