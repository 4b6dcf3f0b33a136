// Multiplications and additions are never fused or reordered: results must equal the interpreter's to the last bit.

extension KernelEmitter {
    /// The immediates of vroundpd.
    enum Rounding: Int {
        case down = 9
        case up = 10
        case towardZero = 11
    }

    func round(_ a: Operand, _ rounding: Rounding) -> Operand { asm("vroundpd", a, .immediate(rounding.rawValue)) }

    func double(_ operation: KernelPlan.DoubleOperation, _ a: Operand, _ b: Operand, null: Operand) -> Result {
        switch operation {
        case .add: Result(data: asm("vaddpd", a, b), null: null)
        case .subtract: Result(data: asm("vsubpd", a, b), null: null)
        case .multiply: Result(data: asm("vmulpd", a, b), null: null)
        case .divide: Result(data: asm("vdivpd", a, b), null: null)
        case .negate: Result(data: asm("vxorpd", a, asm.constant(.min)), null: null)
        case .absolute: Result(data: asm("vandpd", a, asm.constant(.max)), null: null)
        case .floor: Result(data: round(a, .down), null: null)
        case .ceil: Result(data: round(a, .up), null: null)
        case .truncate: Result(data: round(a, .towardZero), null: null)
        case .root: Result(data: asm("vsqrtpd", a), null: null, error: asm.compare(a, .less, asm.zero))
        case .checkedDivide: checkedDivide(a, b, null: null)
        case .checkedAdd: finite(asm("vaddpd", a, b), null: null)
        case .checkedSubtract: finite(asm("vsubpd", a, b), null: null)
        case .checkedMultiply: checkedMultiply(a, b, null: null)
        }
    }

    /// Also reports the valid results of infinite operands, which the interpreter then tells apart.
    private func finite(_ value: Operand, null: Operand) -> Result {
        Result(data: value, null: null, error: asm.isInfinite(value))
    }

    private func checkedMultiply(_ a: Operand, _ b: Operand, null: Operand) -> Result {
        let product: Operand = asm("vmulpd", a, b)
        let underflows: Operand = asm.and(isZero(product), not: asm.or(isZero(a), isZero(b)))
        return Result(data: product, null: null, error: asm.or(asm.isInfinite(product), underflows))
    }

    private func isZero(_ value: Operand) -> Operand { asm.compare(value, .equal, asm.zero) }

    /// Also reports some valid divisions of infinities and NaN, which are too rare to tell apart here.
    private func checkedDivide(_ a: Operand, _ b: Operand, null: Operand) -> Result {
        let quotient: Operand = asm("vdivpd", a, b)
        let outOfRange: Operand = asm.or(asm.isInfinite(quotient), asm.and(isZero(quotient), not: isZero(a)))
        return Result(data: quotient, null: null, error: asm.or(isZero(b), outOfRange))
    }
}
