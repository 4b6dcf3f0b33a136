// One loop evaluates all steps for four rows at a time, in AVX2 registers. The last iteration overlaps the one before,
// so nothing beyond the last row is read. Errors are not located: they set a sign bit in `failed`, and the caller
// evaluates the rows again by other means.

final class KernelEmitter {
    /// A step's result. Only the sign bits of `error` count.
    struct Result {
        var data: Operand
        var null: Operand
        var error: Operand?
    }

    let asm: Assembler
    private let plan: KernelPlan
    private let hasNulls: Bool
    private let addresses: Operand
    private let row: Operand
    private var values: [Int: Operand] = [:]
    private var nulls: [Int: Operand] = [:]

    init(_ plan: KernelPlan, hasNulls: Bool, _ asm: Assembler) {
        (self.plan, self.hasNulls, self.asm) = (plan, hasNulls, asm)
        addresses = asm.argument(0)
        row = asm.integer()
    }

    func emit() -> JITKernel? {
        let last: Operand = asm.argument(1)
        let failed: Operand = asm.register(asm.zero)
        let loop: Operand = asm.label()
        let next: Operand = asm.integer()
        asm.emit("sub", last, .immediate(JITKernel.lanes))
        asm.emit("mov", next, .immediate(0))
        asm.bind(loop)
        asm.emit("mov", row, next)
        asm.emit("cmp", row, last)
        asm.emit("cmovg", row, last)
        for step in plan.steps {
            let result: Result = evaluate(step)
            (values[step.result], nulls[step.result]) = (result.data, result.null)
            if let error = result.error, error.constant != 0 {
                let wanted: Operand = step.condition.map(isTrue) ?? asm.ones
                asm.emit("vpor", failed, failed, asm.and(asm.and(error, not: result.null), wanted))
            }
            store(result, of: step)
        }
        asm.emit("add", next, .immediate(JITKernel.lanes))
        asm.emit("cmp", row, last)
        asm.emit("jl", loop)
        let status: Operand = asm.integer()
        asm.emit("vmovmskpd", status.half, failed)
        return asm.finish(returning: status)
    }

    private func evaluate(_ step: KernelPlan.Step) -> Result {
        let (a, b): (Int, Int) = (step.operands[0], step.operands[1])
        var anyNull: Operand { a == b ? null(a) : asm.or(null(a), null(b)) }
        switch step.operation {
        case .int(.fromBool): return integer(.fromBool, data(a, .bool), asm.zero, null: anyNull)
        case .int(let operation): return integer(operation, data(a, .int), data(b, .int), null: anyNull)
        case .double(let operation): return double(operation, data(a, .double), data(b, .double), null: anyNull)
        case .compare(let comparison, let kind): return compare(comparison, kind, a, b, null: anyNull)
        case .not: return Result(data: asm.not(data(a, .bool)), null: null(a))
        case .isNull: return Result(data: null(a), null: asm.zero)
        case .isNotNull: return Result(data: asm.not(null(a)), null: asm.zero)
        case .and:
            let isNotFalse: Operand = asm.and(asm.or(data(a, .bool), null(a)), asm.or(data(b, .bool), null(b)))
            return Result(data: isNotFalse, null: asm.and(anyNull, isNotFalse))
        case .or:
            let either: Operand = asm.or(isTrue(a), isTrue(b))
            return Result(data: either, null: asm.and(anyNull, not: either))
        case .select(let kind):
            let mask: Operand = isTrue(step.operands[2])
            let chosen: Operand = asm.select(mask, data(a, kind), data(b, kind))
            return Result(data: chosen, null: asm.select(mask, null(a), null(b)))
        }
    }

    private func isTrue(_ value: Int) -> Operand { asm.and(data(value, .bool), not: null(value)) }

    /// Inputs are loaded at their first use.
    func data(_ value: Int, _ kind: KernelPlan.Kind) -> Operand {
        if let known = values[value] { return known }
        guard let input = plan.inputs.firstIndex(of: value) else {
            guard case .bits(let bits) = plan.constants[value] else { return asm.zero }
            return asm.constant(kind == .bool ? -(bits & 1) : bits)
        }
        let loaded: Operand = kind == .bool ? loadMask(input * 2) : asm("vmovdqu", element(input * 2, shift: 3))
        values[value] = loaded
        return loaded
    }

    func null(_ value: Int) -> Operand {
        if let known = nulls[value] { return known }
        if case .null = plan.constants[value] { return asm.ones }
        guard hasNulls, let input = plan.inputs.firstIndex(of: value) else { return asm.zero }
        let loaded: Operand = loadMask(input * 2 + 1)
        nulls[value] = loaded
        return loaded
    }

    private func store(_ result: Result, of step: KernelPlan.Step) {
        guard let output = plan.outputs.firstIndex(of: step.result) else { return }
        let slot: Int = (plan.inputs.count + output) * 2
        if step.operation.isBoolean {
            storeMask(result.data, slot)
        } else {
            asm.emit("vmovdqu", element(slot, shift: 3), asm.register(result.data))
        }
        if result.null.constant != 0 { storeMask(result.null, slot + 1) }
    }

    private func element(_ slot: Int, shift: UInt32) -> Operand {
        let base: Operand = asm.integer()
        asm.emit("mov", base, addresses.memory(offset: slot * 8))
        return base.memory(index: row, shift: shift)
    }

    private func loadMask(_ slot: Int) -> Operand {
        asm("vpcmpgtq", asm("vpmovzxbq", element(slot, shift: 0)), asm.zero)
    }

    private func storeMask(_ mask: Operand, _ slot: Int) {
        let bits: Operand = asm.integer().half
        asm.emit("vmovmskpd", bits, asm.register(mask))
        // Moves bit n to bit 8n.
        asm.emit("imul", bits, bits, .immediate(0x0020_4081))
        asm.emit("and", bits, .immediate(0x0101_0101))
        asm.emit("mov", element(slot, shift: 0), bits)
    }
}
