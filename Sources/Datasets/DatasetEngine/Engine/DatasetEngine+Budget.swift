// The memory budget that this engine shares with those of other processes, and tenants' quotas within it.
internal import Base
internal import Catalog
internal import Platform

/// Its lock is held from a claim until the bytes are counted, so that no report of less overtakes the claim.
struct SharedBudget {
    var reportedBytes: Int64 = 0
    var reportDueMS: Int64 = 0
    /// Bytes written by running loads, by tenant.
    var loading: [String: Int64] = [:]
}

extension DatasetEngine {
    private static let budgetReportMS: Int64 = 1_000

    /// Reports what is held, and learns what the other processes leave.
    func renewBudget(onlyIfDue: Bool = false) {
        guard configuration.claimBudget != nil else { return }
        sharedBudget.withLock { shared in
            if !onlyIfDue || shared.reportedBytes != residentBytes || shared.reportDueMS <= steadyMS {
                claim(0, &shared)
            }
        }
    }

    /// Claims bytes for a load, then has `count` check and count them. Throws `memoryBudget`.
    func claimForLoad(_ bytes: Int64, of tenant: String, count: () throws(LeibrixError) -> Void) throws(LeibrixError) {
        try sharedBudget.withLock { (shared) throws(LeibrixError) in
            try checkQuota(of: tenant, adding: shared.loading[tenant, default: 0] + bytes)
            claim(bytes, &shared)
            try count()
            shared.loading[tenant, default: 0] += bytes
        }
    }

    func releaseFromLoad(_ bytes: Int64, of tenant: String) {
        sharedBudget.withLock { $0.loading[tenant]? -= bytes }
    }

    private func claim(_ more: Int64, _ shared: inout SharedBudget) {
        guard let claimBudget = configuration.claimBudget else { return }
        let held = residentBytes
        setBudget(claimBudget(held, more))
        (shared.reportedBytes, shared.reportDueMS) = (held + more, steadyMS + Self.budgetReportMS)
    }

    private func checkQuota(of tenant: String, adding bytes: Int64) throws(LeibrixError) {
        guard let quota = configuration.tenantBytesMax(tenant) else { return }
        let held = state.withLock { state in
            let epochs = state.datasets.values.flatMap(\.epochs.values) + state.countedRetiring
            return epochs.reduce(Int64(0)) { $0 + ($1.record.tenant == tenant ? $1.bytes : 0) }
        }
        guard held + bytes > quota else { return }
        throw LeibrixError(
            .memoryBudget, "the load would exceed the tenant's dataset_memory of \(ByteSize.spelled(quota))",
            detail: "\(ByteSize.spelled(held)) are resident.",
            hint: "Load a shorter range, drop a dataset, or ask an administrator to raise dataset_memory.")
    }
}
