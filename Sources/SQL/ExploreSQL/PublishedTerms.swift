internal import Base
internal import SQLSyntax

/// The measures and dimensions that an administrator has published. A visitor's statement that repeats them holds no
/// expression of the visitor's own, so they may be computed for all customers' rows.
public final class PublishedTerms {
    public struct Definitions {
        /// SQL in which each field is one quoted name: `sum("n" * "item.cost")`.
        let measures: [String]
        let dimensions: Set<String>

        public init(measures: [String], dimensions: Set<String>) {
            self.measures = measures
            self.dimensions = dimensions
        }
    }

    private let find: () -> Definitions
    private lazy var definitions: Definitions = find()
    private var parsed: [PageQuery]?

    /// Most statements compute nothing, and never ask for the definitions.
    public init(_ find: @escaping () -> Definitions) { self.find = find }

    /// Whether the query computes something in its aggregate calls, and each such call is one of a measure.
    public func coverMeasures(of query: PageQuery) -> Bool {
        let computed: [Range<Int>] = query.parser.aggregates.filter { !query.isPlain(call: $0) }
        return isOneAggregation(query) && !computed.isEmpty && computed.allSatisfy { has(call: $0, of: query) }
    }

    /// Whether it groups by a field inside a column, and by nothing but columns and dimensions.
    public func coverKeys(of query: PageQuery) -> Bool {
        let parser: RestrictedParser = query.parser
        guard isOneAggregation(query), parser.terms.contains(where: { $0.kind == .groupKey }) else { return false }
        // A key may be the number or the name of any item without an aggregate.
        let computed: [Range<Int>] = parser.terms.filter { term in
            let first: Int = term.places.lowerBound
            let isNumber: Bool = term.places.count == 1 && parser.text.tokens[first].kind == .integer
            return term.kind != .sortKey && !isNumber && query.references?[first]?.written.places != term.places
                && !parser.aggregates.contains { $0.overlaps(term.places) }
        }.map { $0.places }
        return !computed.isEmpty
            && computed.allSatisfy { places in
                guard let field = query.field(at: places.lowerBound) else { return false }
                return field.end == places.upperBound && definitions.dimensions.contains(field.name)
            }
    }

    /// The planner may merge an outer aggregate, or DISTINCT, into the one that is published.
    private func isOneAggregation(_ query: PageQuery) -> Bool {
        query.references != nil && query.parser.queries == 1 && !query.parser.isDistinct
    }

    func has(call: Range<Int>, of query: PageQuery) -> Bool {
        let wanted: [PageQuery.Element] = query.spelling(of: call)
        return measures(of: query.page).contains { own in
            own.parser.aggregates.contains { own.spelling(of: $0) == wanted }
        }
    }

    /// Whether these tokens are one whole measure.
    func has(measure places: Range<Int>, of query: PageQuery) -> Bool {
        let wanted: [PageQuery.Element] = query.spelling(of: places)
        return measures(of: query.page).contains { own in
            own.parser.terms.contains { $0.kind == .item && own.spelling(of: $0.places) == wanted }
        }
    }

    /// Each as the only item of a query.
    private func measures(of page: PageRelations) -> [PageQuery] {
        if let parsed { return parsed }
        var queries: [PageQuery] = []
        for measure in definitions.measures {
            let sql: String = "SELECT \(measure) FROM \(page.root.sql)"
            guard let fields = try? page.parse(sql).columns.map({ $0.path[0] }),
                let query = try? PageQuery(sql, of: page, columns: [nil: Array(Set(fields))])
            else { continue }
            queries.append(query)
        }
        parsed = queries
        return queries
    }
}
