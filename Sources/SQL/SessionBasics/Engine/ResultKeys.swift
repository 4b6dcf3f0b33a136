package import Columnar
package import DuckDBKit
package import TableEngine

/// The keys under which a query's result is cached.
package struct ResultKeys {
    private let plan: EnginePlan
    private let facts: QueryFacts?
    private let profile: ExecutionProfile
    private let tables: TableTransaction?

    /// `facts` are those on which the router decides.
    package init(_ plan: EnginePlan, _ facts: QueryFacts?, _ profile: ExecutionProfile, tables: TableTransaction?) {
        (self.plan, self.facts, self.profile, self.tables) = (plan, facts, profile, tables)
    }

    private var obstacle: String? {
        if !profile.accelerates { return "acceleration is off" }
        if !plan.sourceNames.isEmpty { return "it was planned for the source" }
        guard plan.description.isCacheable || facts?.aggregatesTables == true, plan.prefix.isEmpty else {
            return "it reads system state or tables alone, or changes by itself"
        }
        return nil
    }

    /// `sql` is nil where the text does not tell the answer. `version` grows with whatever else the answer depends on.
    package func use(
        sql: String?, _ parameters: [Value], version: UInt64, rowsMax: Int, acceptsStale: Bool, minute: () -> UInt64
    ) -> RoutedQuery.CacheUse {
        if let obstacle { return .unusable(obstacle) }
        // A plan that serves all values casts such a text while it runs, so its facts do not show the clock.
        let words: [String] = parameters.compactMap(\.momentWord)
        if words.contains("now") { return .unusable("a parameter may stand for the current time") }
        let others = facts?.relations.filter { !$0.isDataset } ?? []
        let versions = others.map { tables?.contentVersion(schema: $0.schema, engineName: $0.name) }
        let sql = facts?.volatility == .perTransaction ? nil : sql
        let mayBeStale =
            acceptsStale && sql != nil && facts?.isRestricted == false
            && others.allSatisfy { tables?.hasTable(schema: $0.schema, engineName: $0.name) == true }
        let changing = versions.firstIndex(of: nil).map { others[$0] }
        if let changing, !mayBeStale { return .unusable("\(changing.shownName) is a stream's view, or is changing") }
        var key = ResultKey(sql: "", parameters: parameters, settings: profile.key, version: version)
        key.inputs = versions.flatMap { $0 ?? [] } + (words.isEmpty ? [] : [minute()])
        var caching = RoutedQuery.Caching(base: changing == nil ? key : nil, described: facts)
        caching.rowsMax = rowsMax
        guard let sql else { return .keyed(caching) }
        let minutes = facts?.volatility == .perMinute || !words.isEmpty ? [minute()] : []
        (key.sql, key.inputs) = (sql, key.inputs + minutes)
        if changing == nil { caching.byText = key }
        (key.inputs, key.isOfAnyRows) = (others.map(\.version) + minutes, true)
        if mayBeStale { caching.ofAnyRows = key }
        return .keyed(caching)
    }
}

extension Value {
    /// In lower case, if it is a text that a cast to a date would read from the clock.
    fileprivate var momentWord: String? {
        if case .string(let text) = self { text.momentWord } else { nil }
    }
}
