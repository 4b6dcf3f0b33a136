package import Caching

/// How a database divides its memory for what it has learned of statements' texts.
package enum KeptStatements: String {
    case parsed
    case policies = "row policies"

    /// Of the `StatementCache`, which has the rest.
    static let statementsPercent: Int = 100 - parsed.percent - policies.percent

    private var percent: Int { self == .parsed ? 15 : 5 }

    package func makeCache<Key, Value>(countMax: Int) -> VersionedCache<Key, Value> {
        VersionedCache(countMax: countMax, name: rawValue, percent: percent)
    }

    package func bytes(ofText text: String) -> Int { Self.bytes(ofText: text, perByte: self == .parsed ? 8 : 16) }

    /// An estimate of an entry's memory. Most of it is tokens and what is noted for each, and a list of short numbers
    /// has the most of those.
    static func bytes(ofText text: String, perByte: Int, settings: String = "") -> Int {
        2_048 + perByte * text.utf8.count + 2 * settings.utf8.count
    }
}
