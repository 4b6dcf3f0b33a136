internal import CAsmJit

/// The machine code of a `KernelPlan`. It is unmapped when the kernel is released.
@safe
package final class JITKernel: @unchecked Sendable {
    /// Rows per iteration, and the fewest that a kernel accepts.
    package static let lanes: Int = 4

    /// Why this process cannot run kernels; nil if it can.
    package static let unavailableReason: String? = {
        guard lbx_jit_supported() else { return "the processor is not x86-64 with AVX2" }
        return compile(KernelPlan(), hasNulls: false) == nil ? "the process may not map executable memory" : nil
    }()

    private let code: lbx_jit_code

    init?(_ code: lbx_jit_code) {
        guard unsafe code.entry != nil else { return nil }
        self.code = code
    }

    deinit { lbx_jit_unmap(code) }

    /// nil if the code cannot be generated or mapped. Without `hasNulls` it does not read the inputs' NULL bytes.
    package static func compile(_ plan: KernelPlan, hasNulls: Bool) -> JITKernel? {
        Assembler().flatMap { KernelEmitter(plan, hasNulls: hasNulls, $0).emit() }
    }

    /// `addresses` has the data and the NULL bytes of each input, then of each output. The outputs' NULL bytes must be
    /// zeroed. Returns false if some row may have an error; the outputs are then undefined.
    package func run(_ addresses: UnsafePointer<UInt>, rows: Int) -> Bool {
        precondition(rows >= Self.lanes)
        return unsafe code.entry(addresses, Int64(rows)) == 0
    }
}
