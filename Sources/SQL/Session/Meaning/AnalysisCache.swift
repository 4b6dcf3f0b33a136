internal import Analyzer
internal import Base
internal import Caching
internal import Columnar

/// What the analyzer has said of statements, for all sessions. A key holds everything that it depends on.
final class AnalysisCache: Sendable {
    struct Key: Hashable, Sendable {
        /// The text, or its shape where only names are asked for.
        @Bytewise var sql: String
        var isShape = false
        var profile: ExecutionProfile
        var version: UInt64
        var tables: PlanVersion
        var clientTypes: [DataType?]
    }

    private let cache = VersionedCache<Key, Analysis?>(countMax: SessionLimits.descriptionsMax)

    /// Without a key nothing is kept.
    func analysis(_ key: Key?, _ analyze: () -> Analysis?) -> Analysis? {
        guard let key else { return analyze() }
        if let known = cache.value(for: key, version: key.version) { return known }
        let analysis = analyze()
        cache.insert(analysis, for: key, version: key.version)
        return analysis
    }
}
