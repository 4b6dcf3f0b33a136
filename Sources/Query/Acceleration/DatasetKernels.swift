internal import DuckDBKit
internal import ScanKernels

/// Runs the scan kernels with the cache of the dataset that they read.
final class DatasetKernels: AggregateKernels, @unchecked Sendable {
    /// Weak, since the accelerator keeps plans for its checks, and those keep the kernels.
    private weak let accelerator: Accelerator?

    init(_ accelerator: Accelerator) { self.accelerator = accelerator }

    func run(_ request: OpaquePointer, dataset: String) -> UInt32 {
        unsafe (accelerator?.dataset(dataset)?.kernels ?? KernelCache()).run(request)
    }
}
