package import Catalog
internal import Platform

extension DatasetEngine {
    /// A tenant's READY datasets that have a tail table.
    package func datasetsWithTails(tenant: String) -> [DatasetRecord] {
        shown { state in
            state.datasets.values.filter {
                $0.spec.tail != nil && $0.spec.tenant == tenant && $0.spec.isNamed && $0.published != nil
            }
            .map(\.record)
        }
    }

    /// For `reason` in leibrix.datasets. Returns whether that has changed.
    package func noteTailProblem(_ problem: String?, of key: TenantName) -> Bool {
        state.withLock { state in
            defer { state.datasets[key]?.tailProblem = problem }
            return state.datasets[key]?.tailProblem != problem
        }
    }
}
