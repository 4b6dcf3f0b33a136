internal import Base
package import Catalog
internal import Columnar
package import ControlStore
package import ProcessLink

/// Who knows about quotas: the server itself, or the server at the other end of a tenant process's link.
package enum QuotaSource: Sendable {
    case own(TenantResources)
    case server(CallLink)

    /// See `DatasetEngineConfiguration.claimBudget`.
    package func claimDatasetMemory(held: Int64, more: Int64) -> Int64 {
        switch self {
        case .own(let resources): resources.claimDatasetMemory(for: nil, held: held, more: more)
        case .server(let link):
            (try? link.call("budget", ["held": .integer(held), "more": .integer(more)]))?.integer ?? held
        }
    }

    /// leibrix.tenants with the quotas that are enforced between processes, and how.
    package func extending(tenants table: SystemTable, _ principals: PrincipalDirectory) -> SystemTable {
        let columns: [DataType.Field] = [
            .init("cpu_reserved", .bigInt), .init("dataset_memory_bytes", .bigInt), .init("enforcement", .varchar),
            .init("processors", .varchar), .init("memory_limit_bytes", .bigInt),
            .init("max_cpu_time_ms", .bigInt), .init("on_limit", .varchar),
        ]
        return SystemTable(schema: table.schema, name: table.name, columns: table.columns + columns) {
            () throws(LeibrixError) in
            try table.rows().compactMap { row -> [Value]? in
                guard case .string(let name) = row[0], let tenant = principals.tenant(name),
                    let status = enforcement(of: tenant)?.array
                else { return nil }
                let quotas: [Value] = [.optional(tenant.cpuReserved), .optional(tenant.datasetMemoryBytes)]
                let enforced: [Value] = [
                    .optional(status[0].string), .optional(status[1].string), .optional(status[2].integer),
                    .optional(tenant.maxCPUTimeMS), .string((tenant.onLimit ?? .error).rawValue),
                ]
                return row + quotas + enforced
            }
        }
    }

    private func enforcement(of tenant: TenantRecord) -> JSON? {
        switch self {
        case .own(let resources): resources.enforcement(of: tenant)
        case .server(let link): try? link.call("enforcement")
        }
    }
}
