import Base
import Catalog
import Columnar
import Testing

@testable import Usage

@Suite struct RecordingTests {
    private func role(_ name: String, _ options: [SpecOption]) throws -> UserRecord {
        var role = UserRecord(name: name, tenant: "acme")
        role.limits = try RoleLimits().altered(by: options)
        return role
    }

    @Test func aBucketHoldsItsBoundAndIsAnEighthWideAtMost() {
        for index in 0..<LatencyBuckets.count - 1 {
            let nanos = UInt64((LatencyBuckets.boundMS(index) * 1e6).rounded())
            #expect(LatencyBuckets.index(nanos: nanos) == index && LatencyBuckets.index(nanos: nanos + 1) == index + 1)
            #expect(index < 8 || LatencyBuckets.boundMS(index) / LatencyBuckets.boundMS(index - 1) < 1.126)
        }
        #expect(LatencyBuckets.index(nanos: 0) == 0 && LatencyBuckets.index(nanos: .max) == LatencyBuckets.count - 1)
    }

    @Test func aSessionHasTheStrictestLimits() throws {
        let tenant = try TenantRecord.make(
            name: "acme", options: [SpecOption("max_scan_rows", 10), SpecOption("concurrency", 8)])
        let roles = [
            try role("a", [SpecOption("max_scan_rows", 50), SpecOption("statement_timeout", "2s")]),
            try role("b", [SpecOption("statement_timeout", "1s"), SpecOption("concurrency", 2)]),
            try role("c", [SpecOption("read_only", .boolean(true))]),
        ]
        let quotas = SessionQuotas(tenant: tenant, roles: roles)
        #expect(quotas.scanRowsMax == 10 && quotas.statementTimeoutMS == 1_000 && quotas.resultRowsLimit == nil)
        #expect(quotas.readOnlyRole == "c" && quotas.concurrency.map(\.owner) == ["role \"b\"", "tenant \"acme\""])
    }

    @Test func limitsAreMadeAgainFromTheirOptionsAndTheirRecord() throws {
        let options = [
            SpecOption("cpu_quota", "90s"), SpecOption("cpu_quota_period", "HOUR"), SpecOption("max_result_rows", 7),
        ]
        let user = try role("a", options)
        #expect(try RoleLimits().altered(by: user.limits.options) == user.limits && UserRecord(json: user.json) == user)
        #expect(try user.limits.altered(by: options.map { SpecOption($0.name, .null) }) == RoleLimits())
    }

    @Test func aBudgetIsRenewedWithTheCalendar() throws {
        let december = Int64(CivilDate(year: 2026, month: 12, day: 1).daysSinceEpoch) * UsageLimits.dayMicros
        let january = december + 31 * UsageLimits.dayMicros
        let budget = CPUBudget(.month)
        #expect(budget.used(atMicros: december) == 0)
        budget.add(nanos: 5)
        let restored = try #require(budget.json(atMicros: december).flatMap(CPUBudget.init(json:)))
        #expect(restored.used(atMicros: january - 1) == 5 && restored.used(atMicros: january) == 0)
        #expect(budget.json(atMicros: january) == nil)
    }
}
