internal import Base
public import Catalog
internal import Columnar

extension PrincipalDirectory {
    /// leibrix.users and leibrix.tenants.
    public func systemTables() -> [SystemTable] { [usersTable(), tenantsTable()] }

    private func usersTable() -> SystemTable {
        let columns: [DataType.Field] = [
            .init("name", .varchar), .init("tenant", .varchar), .init("has_password", .boolean), .init("is_administrator", .boolean),
            .init("read_only", .boolean), .init("statement_timeout_ms", .bigInt), .init("max_result_rows", .bigInt),
            .init("max_scan_rows", .bigInt), .init("concurrency", .bigInt), .init("cpu_quota_ms", .bigInt),
            .init("cpu_quota_period", .varchar), .init("latency_target_ms", .bigInt),
        ]
        return SystemTable(schema: "leibrix", name: "users", columns: columns) { [self] () throws(LeibrixError) in
            users.map { user in
                let limits: RoleLimits = user.limits
                return [
                    .string(user.name), .string(user.tenant), .boolean(user.password != nil),
                    .boolean(user.isAdministrator), .boolean(limits.isReadOnly), .optional(limits.statementTimeoutMS),
                    .optional(limits.maxResultRows), .optional(limits.maxScanRows), .optional(limits.concurrency),
                    .optional(limits.cpuQuotaMS),
                    .optional(limits.cpuQuotaMS.map { _ in limits.cpuQuotaPeriod.rawValue }),
                    .optional(limits.latencyTargetMS),
                ]
            }
        }
    }

    private func tenantsTable() -> SystemTable {
        let names = [
            "memory_bytes", "cpu", "concurrency", "queue", "statement_timeout_ms", "max_scan_rows", "max_result_rows",
            "max_datasets", "max_epochs", "connections",
        ]
        // Names of variables are told to nobody.
        let places = ["folders", "buckets", "hosts"]
        let columns = [DataType.Field("name", .varchar)] + names.map { DataType.Field($0, .bigInt) } + places.map { DataType.Field($0, .varchar) }
        return SystemTable(schema: "leibrix", name: "tenants", columns: columns) { [self] () throws(LeibrixError) in
            tenants.map { tenant in
                let bounds = [
                    tenant.memoryBytes, tenant.cpu, tenant.concurrency, tenant.queue, tenant.statementTimeoutMS,
                    tenant.maxScanRows, tenant.maxResultRows, tenant.maxDatasets, tenant.maxEpochs, tenant.connections,
                ]
                let named = [tenant.places?.folders, tenant.places?.buckets, tenant.places?.hosts].map { Value.optional($0?.joined(separator: ", ")) }
                return [Value.string(tenant.name)] + bounds.map { Value.optional($0) } + named
            }
        }
    }
}
