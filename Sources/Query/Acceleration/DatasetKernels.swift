internal import DuckDBKit
internal import ScanKernels

/// Runs the scan kernels with the cache of the dataset that they read.
final class DatasetKernels: AggregateKernels, @unchecked Sendable {
    /// Weak, since the accelerator keeps plans for its checks, and those keep the kernels.
    private weak let accelerator: Accelerator?
    /// nil where no tables are read.
    private let tenant: String?

    init(_ accelerator: Accelerator, tenant: String?) { (self.accelerator, self.tenant) = (accelerator, tenant) }

    func run(_ request: OpaquePointer, dataset: String) -> UInt32 {
        if let tenant, let lookedUp = unsafe KernelCache.table(of: request),
            let table = unsafe acceleratedRelation(ofContext: lookedUp.context), table.accelerationID == dataset
        {
            unsafe accelerator?.follow(table, named: lookedUp.name, tenant: tenant)
        }
        return unsafe (accelerator?.dataset(dataset)?.kernels ?? KernelCache()).run(request)
    }
}
