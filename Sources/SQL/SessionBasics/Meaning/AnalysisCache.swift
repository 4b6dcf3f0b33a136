package import Analyzer
package import Base
package import Caching
package import Columnar

/// What the analyzer has said of statements, for all sessions. A key holds everything that it depends on.
package final class AnalysisCache: Sendable {

    package init() {}
    package struct Key: Hashable, Sendable {
        /// The text, or its shape where only names are asked for.
        @Bytewise package var sql: String
        package var isShape = false
        package var profile: ExecutionProfile
        package var version: UInt64
        package var tables: PlanVersion
        package var clientTypes: [DataType?]

        package init(
            sql: String, isShape: Bool = false, profile: ExecutionProfile, version: UInt64, tables: PlanVersion,
            clientTypes: [DataType?]
        ) {
            (self.sql, self.isShape, self.profile, self.version, self.tables, self.clientTypes) = (
                sql, isShape, profile, version, tables, clientTypes
            )
        }
    }

    package let cache: VersionedCache<Key, Analysis?> = KeptStatements.analyzed.makeCache(
        countMax: SessionLimits.descriptionsMax)

    /// By `ComparedLiterals.shape`.
    package let shapes: VersionedCache<Key, AnalyzedShape> = KeptStatements.analyzedShapes.makeCache(
        countMax: SessionLimits.descriptionsMax)

    /// Without a key nothing is kept.
    package func analysis(_ key: Key?, _ analyze: () -> Analysis?) -> Analysis? {
        guard let key else { return analyze() }
        if let known = cache.value(for: key, version: key.version) { return known }
        let analysis = analyze()
        let bytes: Int = KeptStatements.analyzed.bytes(ofText: key.sql, settings: key.profile.key)
        cache.insert(analysis, for: key, version: key.version, bytes: bytes)
        return analysis
    }
}
