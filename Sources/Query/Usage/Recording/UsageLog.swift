package import Base
internal import Catalog
internal import Columnar
internal import Platform
package import QueryChecks

/// What the sessions of a process have used since `UsageHistory` last took it.
package final class UsageLog: Sendable {
    /// Series that name tenants and roles, and so are not shown without a login. Each has `tenant` as its first label.
    package let metrics = MetricsRegistry()
    let history = Lock<UsageHistory?>(nil)
    private let counters = Lock<[UsageKey: UsageCounters]>([:])
    /// By tenant, then by the role's identity and the period.
    private let budgets = Lock<[String: [String: CPUBudget]]>([:])
    private let shapes = Lock(ShapeTotals())

    package init() {}

    package func count(_ cost: ShapeTotals.Run, of run: ShapeRun) {
        let micros: Int64 = Clock.system.wallMicros()
        shapes.withLock { $0.add(cost, of: run.origin, text: run.text, atMicros: micros) }
    }

    func takeShapes() -> [[Value]] { shapes.withLock { exchange(&$0, with: ShapeTotals()) }.rows }

    func meter(_ kind: StatementKind, _ roles: SessionRoles, application: String) -> UsageMeter {
        let tenant: String = roles.tenantName
        var key = UsageKey(tenant: tenant, kind: kind.name)
        (key.role, key.roles) = (roles.role, roles.all.map(\.name))
        let turnKey: Int = ([roles.role] + key.roles).hashValue
        key.application = String(decoding: application.utf8.prefix(UsageLimits.applicationBytesMax), as: UTF8.self)
        let quotas: [UsageMeter.Quota] = roles.limiting.filter { $0.limits.cpuQuotaMS != nil }.map {
            UsageMeter.Quota(role: $0.name, limits: $0.limits, budget: budget(of: $0))
        }
        let latency: Histogram? =
            kind != .query
            ? nil
            : metrics.histogram(
                "leibrix_tenant_query_seconds", "Time of its queries, with planning and waits.",
                labels: [("tenant", tenant)])
        return UsageMeter(
            counters(for: key), turnKey: turnKey, isOfAdministrator: roles.isAdministrator, quotas: quotas,
            targets: kind == .query ? targets(roles) : [], latency: latency)
    }

    private func counters(for wanted: UsageKey) -> UsageCounters {
        counters.withLock { counters in
            var key: UsageKey = wanted
            if counters[key] == nil, counters.count >= UsageLimits.usageRowsMax {
                key.application = UsageLimits.otherName
            }
            let found: UsageCounters = counters[key] ?? UsageCounters()
            counters[key] = found
            return found
        }
    }

    private func targets(_ roles: SessionRoles) -> [UsageMeter.Target] {
        let owners: [(role: String, milliseconds: Int64?)] =
            [("", roles.tenant?.latencyTargetMS)] + roles.all.map { ($0.name, $0.limits.latencyTargetMS) }
        return owners.compactMap { role, milliseconds in
            guard let milliseconds else { return nil }
            let labels: [(name: String, value: String)] =
                [("tenant", roles.tenantName)] + (role.isEmpty ? [] : [("role", role)])
            return UsageMeter.Target(
                nanos: UInt64(milliseconds) * 1_000_000,
                queries: metrics.counter(
                    "leibrix_latency_target_queries_total", "Queries under a latency_target.", labels: labels),
                misses: metrics.counter(
                    "leibrix_latency_target_misses_total", "Queries slower than the latency_target.", labels: labels))
        }
    }

    private func budget(of role: UserRecord) -> CPUBudget {
        let period: RoleLimits.Period = role.limits.cpuQuotaPeriod
        let key: String = "\(period.rawValue) \(role.id ?? "") \(role.name)"
        return budgets.withLock { budgets in
            let budget: CPUBudget = budgets[role.tenant]?[key] ?? CPUBudget(period)
            budgets[role.tenant, default: [:]][key] = budget
            return budget
        }
    }

    /// By tenant.
    func storedBudgets(atMicros now: Int64) -> [String: JSON] {
        budgets.withLock { $0 }.mapValues { budgets in
            let sorted: [(key: String, value: CPUBudget)] = budgets.sorted { $0.key < $1.key }
            return .object(sorted.compactMap { key, budget in budget.json(atMicros: now).map { JSON.Member(key, $0) } })
        }
    }

    func restoreBudgets(_ stored: JSON, of tenant: String) {
        budgets.withLock { budgets in
            for member in stored.members ?? [] {
                budgets[tenant, default: [:]][member.name] = CPUBudget(json: member.value)
            }
        }
    }

    /// Also forgets the counters that no session uses any more.
    func takeUsage() -> [UsageKey: UsageTotals] {
        let taken: [(UsageKey, UsageCounters)] = counters.withLock { counters in
            Array(counters.keys).compactMap { key in
                guard var one = counters.removeValue(forKey: key) else { return nil }
                if !isKnownUniquelyReferenced(&one) { counters[key] = one }
                return (key, one)
            }
        }
        return Dictionary(uniqueKeysWithValues: taken.map { ($0, $1.take()) }).filter { $1 != UsageTotals() }
    }
}
