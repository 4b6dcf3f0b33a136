internal import Base
internal import Catalog
public import DuckDBKit
internal import StreamEngine

/// What a stream's query means: its text as the engine's parser takes it, and what the session that made it had set. It is computed so whoever
/// reads it, and after a restart.
public struct QueryMeaning: Sendable, Hashable {
    /// With PostgreSQL's operators as the dialect has them, and the session's own values in it.
    public var text: String
    /// Never `automatic` in an object that is there: what is read may be another thing after a restart.
    public var dialect: SQLDialect
    public var dayOrder: DayOrder
    public var timeZone: String
    /// See `FunctionLibrary`: false for views over tables alone, nil for a query that was stored without it.
    var hasDuckDBAccessors: Bool? = true
    /// Schemas in which names without one are looked for, in their order.
    public var searchPath: [String]
    /// Whether its values are a SELECT's to the last digit, as those of a view over tables are. Other streams compute with numbers of a fixed size, which is faster.
    var isExact = false
    /// False for a stored view whose aggregates hold all numbers with one scale: its checkpoints have that layout.
    var gathersScales = true
    /// False for a stored view whose products have the 18 or 38 digits of their sides, for the same reason.
    var provesDigits = true
    var planVersion = StreamPlanVersion.current
    /// Numerics of sources are read as DECIMAL(38,10): the query cannot be planned with all their digits.
    var roundsNumerics = false
    /// The final ORDER BY of a view over a source is left out.
    var ignoresOrder = false
    /// The relations that its names meant when it was created, each as its schema and name.
    var relations: [[String]] = []

    public init(text: String, dialect: SQLDialect, dayOrder: DayOrder, timeZone: String, searchPath: [String]) {
        (self.text, self.dialect, self.dayOrder, self.timeZone, self.searchPath) = (text, dialect, dayOrder, timeZone, searchPath)
    }
}

extension QueryMeaning {
    var json: JSON {
        [
            "accessors": hasDuckDBAccessors.map { .bool($0) } ?? .null,
            "text": .string(text), "dialect": .string(dialect.rawValue), "days": .string(dayOrder.rawValue), "zone": .string(timeZone),
            "path": .array(searchPath.map { .string($0) }), "exact": .bool(isExact), "scales": .bool(gathersScales), "digits": .bool(provesDigits),
            "plan": .integer(Int64(planVersion.rawValue)), "rounds": .bool(roundsNumerics),
            "unordered": .bool(ignoresOrder),
            "relations": .array(relations.map { .array($0.map(JSON.string)) }),
        ]
    }

    /// nil for what `json` does not write.
    init?(json: JSON) {
        guard let text = json["text"]?.string, let dialect = json["dialect"]?.string.flatMap(SQLDialect.init(rawValue:)),
            let days = json["days"]?.string.flatMap(DayOrder.init(rawValue:)), let zone = json["zone"]?.string, let path = json["path"]?.array
        else { return nil }
        self.init(text: text, dialect: dialect, dayOrder: days, timeZone: zone, searchPath: path.compactMap(\.string))
        hasDuckDBAccessors = if case .bool(let stored)? = json["accessors"] { stored } else { nil }
        isExact = json["exact"] == .bool(true)
        gathersScales = json["scales"] == .bool(true)
        provesDigits = json["digits"] == .bool(true)
        guard let version = StreamPlanVersion(rawValue: Int(json["plan"]?.integer ?? 1)) else { return nil }
        planVersion = version
        roundsNumerics = json["rounds"] == .bool(true)
        ignoresOrder = json["unordered"] == .bool(true)
        relations = (json["relations"]?.array ?? []).compactMap { $0.array?.compactMap(\.string) }.filter {
            $0.count == 2
        }
    }
}

extension StreamObject {
    var isExact: Bool { meaning?.isExact ?? false }

    /// Schemas in which its query's names are looked for.
    var searchPath: [String] { meaning?.searchPath ?? ["public"] }

    /// The same for one name. When it is made again, a namesake that has appeared since must not take its place.
    func searchPath(for name: String) -> [String] {
        let known: [String] = resolvedRelations.filter { $0[1].lowercased() == name.lowercased() }.map { $0[0] }
        return searchPath.first(where: known.contains).map { [$0] } ?? searchPath
    }

    /// Objects of earlier releases know their tables and lookups only.
    var resolvedRelations: [[String]] {
        if let stored = meaning?.relations, !stored.isEmpty { return stored }
        return tables.map { [$0.schema, $0.name] } + lookups.map { [$0.schema, $0.name] }
    }
}
