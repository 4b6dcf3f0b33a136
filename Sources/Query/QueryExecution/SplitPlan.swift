// The tiles of a dashboard come back with other filters, and the tiles of one page have the same. So a statement with
// one per-epoch aggregate is planned in two parts (`PlanPart`): its template once for all filters, and its filter once
// for all tiles. Whatever does not fit, or fails, is planned whole, which also reports its errors.
internal import Base
internal import Columnar
internal import DuckDBKit

final class SplitPlan: QueryPlan {
    let prepared: CachedPlan
    let filter: CachedPlan
    /// See `StatementParts.Part`.
    private let templateNumbers: [Int: Int]
    private let filterNumbers: [Int: Int]
    var named: ReferencedObjects
    var planningNanos: Int = 0
    private(set) var facts: QueryFacts?
    /// The binds that `facts` come from, if those serve every execution. With a table each has its own.
    private var parts: (template: QueryFacts, filter: QueryFacts)?

    var columns: [DataType.Field]? { prepared.columns }
    var holdsValues: Bool { prepared.holdsValues || filter.holdsValues }
    var parameterTypes: [Int: DataType?] {
        let (ofTemplate, ofFilter) = (prepared.parameterTypes, filter.parameterTypes)
        return filterNumbers.mapValues { ofFilter[$0] ?? nil }
            .merging(templateNumbers.mapValues { ofTemplate[$0] ?? nil }) { $0 ?? $1 }
    }

    init?(
        _ texts: StatementParts, template: CachedPlan, filter: CachedPlan, _ parameters: QueryParameters,
        on connection: Connection
    ) {
        (prepared, self.filter, named) = (template, filter, template.named)
        (templateNumbers, filterNumbers) = (texts.template.ownNumbers, texts.filter.ownNumbers)
        named.formUnion(filter.named)
        guard (try? combine(parameters, tableRows: 0, isDescription: true, on: connection)) != nil else { return nil }
    }

    func bind(_ parameters: QueryParameters, tableRows: Int, on connection: Connection) throws(LeibrixError)
        -> QueryFacts?
    {
        let own = try combine(parameters, tableRows: tableRows, isDescription: false, on: connection)
        connection.activate(own)
        return own
    }

    func execute() throws(LeibrixError) -> QueryResult { try prepared.execute() }

    private func combine(_ parameters: QueryParameters, tableRows: Int, isDescription: Bool, on connection: Connection)
        throws(LeibrixError) -> QueryFacts
    {
        guard
            let template = try rebind(
                prepared, Self.renumbered(parameters, templateNumbers), tableRows, on: connection),
            let conditions = try rebind(filter, Self.renumbered(parameters, filterNumbers), tableRows, on: connection)
        else { throw .stalePlan }
        if let facts, let parts, parts.template.isSame(as: template), parts.filter.isSame(as: conditions) {
            return facts
        }
        let readsTable = !template.readsOnlyDatasets
        guard let own = try connection.instantiate(template, filter: conditions, isDescription: isDescription) else {
            // A key may repeat by now in a table that it looks up.
            if readsTable, !isDescription { prepared.expire() }
            throw .stalePlan
        }
        (facts, parts) = readsTable ? (own.shared, nil) : (own, (template, conditions))
        return own
    }

    private static func renumbered(_ parameters: QueryParameters, _ numbers: [Int: Int]) -> QueryParameters {
        numbers.reduce(into: [:]) { own, number in own[number.value] = parameters[number.key] }
    }

    /// A bind that one statement causes serves the others too, so each part keeps the names that it has read.
    private func rebind(_ part: CachedPlan, _ parameters: QueryParameters, _ tableRows: Int, on connection: Connection)
        throws(LeibrixError) -> QueryFacts?
    {
        var names = ReferencedObjects()
        defer {
            part.named.formUnion(names)
            named.formUnion(part.named)
        }
        return try connection.namesAsked(into: &names) { () throws(LeibrixError) in
            try part.rebind(parameters, tableRows: tableRows, on: connection)
        }
    }
}
