// Which type becomes which, and when PostgreSQL does it without being asked: pg_cast's contexts, and the conversions through text that
// stand for every type (PostgreSQL 15, chapter 10 and CREATE CAST).
internal import Catalog

/// The least explicit context in which a conversion happens.
enum CoercionContext: Comparable {
    case implicit, assignment, explicit
}

enum CoercionRules {
    struct Pair: Hashable {
        var source: UInt32
        var target: UInt32
    }

    private static let casts: [Pair: CoercionContext] = Dictionary(uniqueKeysWithValues: PostgresFacts.casts.compactMap { cells in
        guard let source = UInt32(cells[1]), let target = UInt32(cells[2]) else { return nil }
        return (Pair(source: source, target: target), cells[4] == "i" ? .implicit : cells[4] == "a" ? .assignment : .explicit)
    })

    /// nil where there is no way at all.
    static func context(from source: UInt32, to target: UInt32) -> CoercionContext? {
        if source == target || source == PostgresOID.unknown { return .implicit }
        if let known = casts[Pair(source: source, target: target)] { return known }
        if category(target) == "S" { return .assignment }
        return category(source) == "S" ? .explicit : nil
    }

    static func category(_ type: UInt32) -> Character { PostgresType[type]?.category ?? "U" }

    static func isPreferred(_ type: UInt32) -> Bool { PostgresType[type]?.isPreferred ?? false }
}
