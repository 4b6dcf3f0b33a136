package import Caching

/// The caches in which a database keeps what it has learned of statements' texts, and how they divide their memory.
package enum KeptStatements: String {
    case parsed, analyzed, described, prepared
    case overDatasets = "prepared over datasets"
    case shapes = "without constants"
    case analyzedShapes = "analyzed without constants"
    case policies = "row policies"

    /// They add up to 100.
    private var percent: Int {
        switch self {
        case .prepared: 25
        case .overDatasets: 20
        case .parsed: 15
        case .analyzed, .described, .shapes: 10
        case .analyzedShapes, .policies: 5
        }
    }

    package func makeCache<Key, Value>(countMax: Int) -> VersionedCache<Key, Value> {
        VersionedCache(countMax: countMax, name: rawValue, percent: percent)
    }

    /// An estimate of an entry's memory. Most of it is tokens and what is noted for each, and a list of short numbers
    /// has the most of those.
    package func bytes(ofText text: String, settings: String = "") -> Int {
        let perByte: Int =
            switch self {
            case .described: 3
            case .parsed, .analyzed: 8
            case .prepared, .overDatasets, .shapes, .analyzedShapes, .policies: 16
            }
        return 2_048 + perByte * text.utf8.count + 2 * settings.utf8.count
    }
}
