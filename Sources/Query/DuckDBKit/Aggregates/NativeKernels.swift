// The scan kernels as the plugins call them.
internal import CDuckDB

private final class Box {
    let kernels: any AggregateKernels
    init(_ kernels: any AggregateKernels) { self.kernels = kernels }
}

/// Whoever gets it calls its `release`.
func retainedKernels(_ kernels: any AggregateKernels) -> lbx_kernels {
    var native = unsafe lbx_kernels()
    unsafe native.context = unsafe Unmanaged.passRetained(Box(kernels)).toOpaque()
    unsafe native.run = { box, dataset, request in
        unsafe Unmanaged<Box>.fromOpaque(box.unsafelyUnwrapped).takeUnretainedValue().kernels.run(
            OpaquePointer(request.unsafelyUnwrapped), dataset: String(cString: dataset.unsafelyUnwrapped))
    }
    unsafe native.release = { unsafe Unmanaged<Box>.fromOpaque($0.unsafelyUnwrapped).release() }
    return unsafe native
}

extension RelationSnapshot {
    /// Has the kernels build the index that they want on a column, a few row groups at a time, while `goesOn`.
    package func buildIndex(on column: Int, by kernels: any AggregateKernels, goesOn: () -> Bool) {
        var native: lbx_kernels = unsafe retainedKernels(kernels)
        defer { unsafe native.release(native.context) }
        var group: UInt64 = 0
        while goesOn(), unsafe lbx_snapshot_build_index(handle, UInt32(column), &native, &group) {}
    }
}
