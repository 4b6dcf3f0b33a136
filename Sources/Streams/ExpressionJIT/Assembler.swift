internal import CAsmJit

struct Operand {
    fileprivate let raw: lbx_jit_operand
    /// Set for a vector in the constant pool.
    fileprivate(set) var constant: Int64?

    var half: Operand { Operand(raw: lbx_jit_half(raw)) }

    static func immediate(_ value: Int) -> Operand { Operand(raw: lbx_jit_immediate(Int64(value))) }
    func memory(offset: Int) -> Operand { Operand(raw: lbx_jit_offset(raw, Int32(offset))) }
    func memory(index: Operand, shift: UInt32) -> Operand { Operand(raw: lbx_jit_indexed(raw, index.raw, shift)) }
}

/// Assembles one x86-64 function over virtual registers.
@safe
final class Assembler {
    private let handle: OpaquePointer

    init?() {
        guard lbx_jit_supported(), let handle = unsafe lbx_jit_new() else { return nil }
        unsafe self.handle = handle
    }

    deinit { unsafe lbx_jit_free(handle) }

    func argument(_ index: Int32) -> Operand { Operand(raw: unsafe lbx_jit_argument(handle, index)) }
    func integer() -> Operand { Operand(raw: unsafe lbx_jit_integer(handle)) }
    func vector() -> Operand { Operand(raw: unsafe lbx_jit_vector(handle)) }
    func label() -> Operand { Operand(raw: unsafe lbx_jit_label(handle)) }
    func bind(_ label: Operand) { unsafe lbx_jit_bind(handle, label.raw) }
    func constant(_ value: Int64) -> Operand { Operand(raw: unsafe lbx_jit_constant(handle, value), constant: value) }
    func constant(double: Double) -> Operand { constant(Int64(bitPattern: double.bitPattern)) }

    func emit(_ mnemonic: String, _ operands: Operand...) { emit(mnemonic, operands) }

    private func emit(_ mnemonic: String, _ operands: [Operand]) {
        unsafe lbx_jit_emit(handle, mnemonic, operands.map(\.raw), operands.count)
    }

    /// Emits a vector instruction into a new register. Only its second source can be read from the constant pool.
    func callAsFunction(_ mnemonic: String, _ sources: Operand...) -> Operand {
        let result: Operand = vector()
        emit(mnemonic, [result] + sources.enumerated().map { $0.offset == 1 ? $0.element : register($0.element) })
        return result
    }

    func register(_ operand: Operand) -> Operand {
        guard operand.constant != nil else { return operand }
        let result: Operand = vector()
        emit("vmovdqu", result, operand)
        return result
    }

    func finish(returning result: Operand) -> JITKernel? { unsafe JITKernel(lbx_jit_finish(handle, result.raw)) }
}
