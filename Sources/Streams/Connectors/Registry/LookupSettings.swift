internal import Base
internal import Catalog
internal import Columnar

/// How a lookup table's rows are kept.
public struct LookupSettings: Sendable {
    public enum Strategy: String, Sendable {
        /// All rows are here. In one process a partitioned table's only part is the whole.
        case replicated, partitioned
        /// Rows are asked for by key, and those asked for are kept.
        case onDemand = "on-demand"
    }

    static let options = ["strategy", "cache.memory", "cache.ttl", "cache.disk", "cache.filter"]

    public var strategy = Strategy.onDemand
    public var bytesMax = ConnectorLimits.lookupBytes
    /// No answer is older.
    public var ttlMicros = ConnectorLimits.lookupTTLMicros
    /// The size of a file for rows that are evicted from memory.
    public var diskBytesMax: Int?
    /// Whether absent keys are answered by a filter of the table's keys.
    public var hasKeyFilter = false

    /// For a cache of rows that are asked for by key.
    package static func onDemand(bytesMax: Int, ttlMicros: Int64) -> LookupSettings {
        LookupSettings(strategy: .onDemand, bytesMax: bytesMax, ttlMicros: ttlMicros)
    }

    /// Takes its options. Throws `streamConfiguration` for values they cannot have.
    static func take(_ otherwise: Strategy, from options: inout OptionReader) throws(LeibrixError) -> LookupSettings {
        var settings = LookupSettings(strategy: otherwise)
        if let option = options.take("strategy") {
            guard case .string(let word) = option.value, let strategy = Strategy(rawValue: word.lowercased() == "on_demand" ? "on-demand" : word.lowercased()) else {
                throw options.invalid(option, takes: "'replicated', 'partitioned' or 'on-demand'")
            }
            settings.strategy = strategy
        }
        if let bytes = try options.size("cache.memory") { settings.bytesMax = Int(clamping: bytes) }
        if let option = options.take("cache.ttl") {
            if case .string(let text) = option.value, let duration = CalendarDuration(text), duration.months == 0 {
                settings.ttlMicros = min(duration.milliseconds, ConnectorLimits.durationMaxMS) * 1_000
            } else if case .integer(0) = option.value {
                settings.ttlMicros = 0
            } else {
                throw options.invalid(option, takes: "a duration such as '30 seconds', or 0 for no rows that are kept")
            }
        }
        try settings.takeTiers(from: &options)
        return settings
    }

    private mutating func takeTiers(from options: inout OptionReader) throws(LeibrixError) {
        diskBytesMax = try options.size("cache.disk").map { Int(clamping: $0) }
        hasKeyFilter = try options.boolean("cache.filter") ?? false
        guard diskBytesMax.map(ConnectorLimits.lookupDiskBytes.contains) ?? true else {
            throw LeibrixError(.streamConfiguration, "cache.disk is between 1MB and 64GB", hint: "For example: '1GB'.")
        }
        guard diskBytesMax == nil && !hasKeyFilter || strategy == .onDemand && ttlMicros > 0 else {
            throw LeibrixError(
                .streamConfiguration, "cache.disk and cache.filter need an on-demand cache",
                hint: "Say strategy = 'on-demand', with a cache.ttl above 0.")
        }
    }
}
