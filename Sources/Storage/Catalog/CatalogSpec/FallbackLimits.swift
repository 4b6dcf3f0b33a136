internal import Base
internal import Columnar

/// How much fallback may ask of a catalog's source, in one process.
package struct FallbackLimits: Sendable, Hashable {
    /// Statements at a time.
    package var concurrency = 8
    /// Statements a second; 0 is no limit.
    package var rate = 0
    /// Failures in a row that open the circuit breaker; 0 is never.
    package var failures = 5

    package init() {}
}

extension CatalogSpec {
    /// Options of every type of catalog.
    static let commonOptions: [KnownOption] = ["dialect", "fallback_concurrency", "fallback_rate", "fallback_failures"]
        .map { ($0, false, false) }

    /// The default for its datasets.
    package var dialect: DatasetDialect? { options["dialect"].flatMap { DatasetDialect(rawValue: $0.lowercased()) } }

    package var fallbackLimits: FallbackLimits { (try? readCommonOptions()) ?? FallbackLimits() }

    /// Throws `invalidOption`.
    func readCommonOptions() throws(LeibrixError) -> FallbackLimits {
        var reader = try OptionReader(options.map { SpecOption($0, .string($1)) }, subject: "catalog")
        _ = try reader.dialect()
        var limits = FallbackLimits()
        if let count = try reader.integer("fallback_concurrency", in: 1...1_024) { limits.concurrency = Int(count) }
        if let count = try reader.integer("fallback_rate", in: 0...100_000) { limits.rate = Int(count) }
        if let count = try reader.integer("fallback_failures", in: 0...1_000) { limits.failures = Int(count) }
        return limits
    }
}
