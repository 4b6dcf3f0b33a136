package import Base
package import Caching
package import Columnar

/// What was learned by describing statements, for all sessions. A key holds everything a description depends on.
package final class DescriptionCache: Sendable {

    package init() {}
    package struct Key: Hashable {
        @Bytewise package var sql: String
        /// The client's numbers of the parameters, which the engine counts from one.
        package var parameters: [Int]
        package var profile: ExecutionProfile
        package var version: UInt64
        package var tables: PlanVersion
        package var clientTypes: [DataType?]
        package var wantedTypes: [Int: DataType]

        package init(
            sql: String, parameters: [Int], profile: ExecutionProfile, version: UInt64, tables: PlanVersion,
            clientTypes: [DataType?], wantedTypes: [Int: DataType]
        ) {
            (self.sql, self.parameters, self.profile, self.version, self.tables, self.clientTypes, self.wantedTypes) = (
                sql, parameters, profile, version, tables, clientTypes, wantedTypes
            )
        }
    }

    package let cache: VersionedCache<Key, Description> = KeptStatements.described.makeCache(
        countMax: SessionLimits.descriptionsMax)

    package func lookup(_ key: Key) -> Description? { cache.value(for: key, version: key.version) }
    package func insert(_ key: Key, _ description: Description) {
        let bytes: Int = KeptStatements.described.bytes(ofText: key.sql, settings: key.profile.key)
        cache.insert(description, for: key, version: key.version, bytes: bytes)
    }
}
