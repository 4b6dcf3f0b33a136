internal import Base
internal import Columnar
internal import DuckDBKit
internal import QueryRouter
internal import Recipes

extension ClientStatement {
    /// nil if it is too large, or needs more than `savedSettings`.
    var sample: Recipe.Sample? {
        guard replan == ReplanOptions(), profile.disabledRewrites.isEmpty,
            profile.likeness == ExecutionProfile.usualLikeness,
            parameters.values.reduce(sql.utf8.count, { $0 + $1.value.memoryBytes }) <= RecipeLimits.sampleBytesMax
        else { return nil }
        return Recipe.Sample(sql: sql, parameters: parameters.mapValues { Recipe.Parameter(value: $0, type: $1) })
    }

    var savedSettings: [String: String] {
        [
            "search_path": profile.searchPath, "time_zone": profile.timeZone, "dialect": profile.dialect.rawValue,
            "day_order": profile.dayOrder.rawValue,
            "restrictions": Self.restrictions(profile.rowPolicies, profile.trust),
        ]
    }

    /// nil unless `access` restricts the same relations as when it ran, and trusts it as far. A session may have had
    /// less trust than its role, by SET ROLE or a token.
    init?(_ sample: Recipe.Sample, _ settings: [String: String], _ access: RoleAccess, tenant: String) {
        let policies: [RowPolicy] = access.policies
        guard settings["restrictions"] == Self.restrictions(policies, access.trust), let path = settings["search_path"],
            let zone = settings["time_zone"], let dialect = settings["dialect"].flatMap(SQLDialect.init(rawValue:)),
            let order = settings["day_order"].flatMap(DayOrder.init(rawValue:))
        else { return nil }
        var profile: ExecutionProfile = ExecutionProfile(
            searchPath: path, timeZone: zone, dialect: dialect, dayOrder: order)
        (profile.rowPolicies, profile.trust) = (policies, access.trust)
        profile.key += JSON.array(policies.map { [.string($0.schema), .string($0.name), .string($0.condition)] }).text()
        profile.key += access.trust.key
        (sql, self.tenant, self.profile) = (sample.sql, tenant, profile)
        (parameters, replan, maxStalenessSeconds) = (
            sample.parameters.mapValues { ($0.value, $0.type) }, ReplanOptions(), 0
        )
    }

    private static func restrictions(_ policies: [RowPolicy], _ trust: Trust) -> String {
        policies.map { JSON.array([.string($0.schema), .string($0.name)]).text() }.sorted().joined() + trust.key
    }

    /// Binds it without acceleration.
    func inspect(on connection: Connection, admission: AggregateAdmission) throws(LeibrixError) -> (
        QueryFacts, ReferencedObjects
    ) {
        var plain: ExecutionProfile = profile
        plain.accelerates = false
        let executor: Executor = Executor(number: 0, connection: connection, admission: admission)
        try executor.apply(plain)
        let plan: any QueryPlan = try executor.plan(sql, replan).plan
        plan.prepared.needsValues()
        var named: ReferencedObjects = ReferencedObjects()
        let facts: QueryFacts? = try connection.namesAsked(into: &named) { () throws(LeibrixError) in
            try plan.bind(parameters, tableRows: 1, on: connection)
        }
        guard let facts, plan.prepared.kind == .select else { throw .stalePlan }
        named.formUnion(plan.named)
        return (facts, named)
    }
}
