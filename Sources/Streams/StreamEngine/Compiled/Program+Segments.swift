internal import ExpressionJIT

extension Program {
    /// Queues the program for compilation. It is interpreted until that is done.
    func startCompiling() { segments = compilableRanges.map { CompiledSegment(kernelPlan($0), range: $0) } }

    /// The runs of instructions that are worth a kernel.
    var compilableRanges: [Range<Int>] {
        var ranges: [Range<Int>] = []
        var start: Int = 0
        while start < length && ranges.count < StreamLimits.kernelsMax {
            let limit: Int = min(length, start + StreamLimits.kernelStepsMax)
            let end: Int = (start..<limit).first { code[$0].kernelStep == nil } ?? limit
            // The interpreter is faster at logic alone, which takes it a byte per row.
            let isLogic: Bool = (start..<end).allSatisfy { if case .logic = code[$0].code { true } else { false } }
            if !isLogic { ranges.append(start..<end) }
            start = max(end, start + 1)
        }
        return ranges
    }

    private func kernelPlan(_ range: Range<Int>) -> KernelPlan {
        var plan: KernelPlan = KernelPlan()
        plan.steps = range.compactMap { code[$0].kernelStep }
        var readLater: Set<Int> = Set(results + foreigns.flatMap(\.places))
        for index in range.upperBound..<length {
            let later: Instruction = code[index]
            readLater.formUnion([later.a, later.b, later.c, later.guardRegister].map { Int($0) })
        }
        let written: [Int] = plan.steps.map(\.result)
        plan.outputs = written.filter(readLater.contains)
        let read: Set<Int> = Set(range.flatMap { code[$0].kernelOperands + [Int(code[$0].guardRegister)] })
        let columns: Set<Int> = Set((0..<inputCount).map { Int(inputs[$0]) })
        let computed: Set<Int> = Set((0..<range.lowerBound).map { Int(code[$0].out) })
        for register in read.subtracting(written).sorted() where register >= 0 {
            if columns.contains(register) || computed.contains(register) {
                plan.inputs.append(register)
            } else {
                plan.constants[register] = registers[register].hasNulls ? .null : .bits(registers[register].ints[0])
            }
        }
        return plan
    }
}
