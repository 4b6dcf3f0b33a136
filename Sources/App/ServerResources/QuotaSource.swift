internal import Base
package import Catalog
internal import Columnar
package import ControlStore
internal import Glibc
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

    /// See `DatasetEngineConfiguration.awaitLoadTurn`.
    package func awaitLoadTurn() -> @Sendable () -> Void {
        switch self {
        case .own(let resources):
            let ticket: Int = resources.share.awaitLoadTurn(process: getpid())
            return { resources.share.endLoad(ticket, process: getpid()) }
        case .server(let link):
            let ticket: JSON = (try? link.call("load.begin")) ?? .null
            return { link.tell("load.end", ticket) }
        }
    }

    /// leibrix.tenants with the quotas that are enforced between processes, and how.
    package func extending(tenants table: SystemTable, _ principals: PrincipalDirectory) -> SystemTable {
        let columns: [DataType.Field] = [
            .init("cpu_reserved", .bigInt), .init("dataset_memory_bytes", .bigInt), .init("enforcement", .varchar),
            .init("processors", .varchar), .init("memory_limit_bytes", .bigInt),
            .init("max_cpu_time_ms", .bigInt), .init("on_limit", .varchar), .init("auto_suspend_ms", .bigInt),
            .init("resume_wait_ms", .bigInt), .init("state", .varchar), .init("kept_awake_by", .varchar),
            .init("process_memory_bytes", .bigInt), .init("cpu_time_ms", .bigInt), .init("latency_target_ms", .bigInt),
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
                let waitMS: Int64? =
                    tenant.resumeWaitMS ?? tenant.autoSuspendMS.map { _ in TenantRecord.defaultResumeWaitMS }
                let process: [Value] = [
                    .optional(tenant.autoSuspendMS), .optional(waitMS), .optional(status[3].string),
                    .optional(status[4].string), .optional(status[5].integer), .optional(status[6].integer),
                ]
                return row + quotas + enforced + process + [.optional(tenant.latencyTargetMS)]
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
