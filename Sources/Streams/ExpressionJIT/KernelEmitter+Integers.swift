// AVX2 neither multiplies nor divides 64-bit integers. Both have a short path for small operands, and a general path
// that is taken when one of the four rows has a large one.

extension KernelEmitter {
    func integer(_ operation: KernelPlan.IntOperation, _ a: Operand, _ b: Operand, null: Operand) -> Result {
        switch operation {
        case .add:
            let sum: Operand = asm("vpaddq", a, b)
            if let addend = b.constant, addend >= 0 {
                return Result(data: sum, null: null, error: asm.and(sum, not: a))
            }
            return Result(data: sum, null: null, error: asm.and(asm("vpxor", sum, a), asm("vpxor", sum, b)))
        case .subtract:
            let rest: Operand = asm("vpsubq", a, b)
            if let taken = b.constant, taken >= 0 {
                return Result(data: rest, null: null, error: asm.and(a, not: rest))
            }
            return Result(data: rest, null: null, error: asm.and(asm("vpxor", a, b), asm("vpxor", rest, a)))
        case .multiply: return multiply(a, b, null: null)
        case .divide: return divide(a, b, isModulo: false, null: null)
        case .modulo: return divide(a, b, isModulo: true, null: null)
        case .negate: return Result(data: asm("vpsubq", asm.zero, a), null: null, error: asm.equal(a, .min))
        case .absolute:
            let magnitude: Operand = asm.select(a, asm("vpsubq", asm.zero, a), a)
            return Result(data: magnitude, null: null, error: magnitude)
        case .and: return Result(data: asm.and(a, b), null: null)
        case .or: return Result(data: asm.or(a, b), null: null)
        case .xor: return Result(data: asm("vpxor", a, b), null: null)
        case .toDouble: return Result(data: toDouble(a), null: null)
        case .fromBool: return Result(data: asm.and(a, asm.constant(1)), null: null)
        case .nonzero: return Result(data: a, null: null, error: asm.equal(a, 0))
        case .checkRange(let low, let high):
            let isBelow: Operand = asm("vpcmpgtq", asm.constant(low), a)
            return Result(data: a, null: null, error: asm.or(isBelow, asm("vpcmpgtq", a, asm.constant(high))))
        }
    }

    /// Each half is placed in the mantissa of a power of two. Removing the powers is exact, so only the sum rounds.
    private func toDouble(_ a: Operand) -> Operand {
        if let value = a.constant { return asm.constant(double: Double(value)) }
        let low: Operand = asm("vpblendd", a, asm.constant(double: 0x1p52), .immediate(0b1010_1010))
        let high: Operand = asm("vpxor", asm("vpsrlq", a, .immediate(32)), asm.constant(double: 0x1p84 + 0x1p63))
        return asm("vaddpd", asm("vsubpd", high, asm.constant(double: 0x1p84 + 0x1p63 + 0x1p52)), low)
    }

    private func multiply(_ a: Operand, _ b: Operand, null: Operand) -> Result {
        let product: Operand = asm("vpmuldq", a, b)
        let error: Operand = asm.register(asm.zero)
        unlessAll([a, b], fitInBits: 32) {
            // Rounding cannot take an overflowing product below this bound.
            let estimate: Operand = asm.and(asm("vmulpd", toDouble(a), toDouble(b)), asm.constant(.max))
            asm.emit("vmovdqa", error, asm.compare(asm.constant(double: 0x1.fffffffffp62), .less, estimate))
            let cross: Operand = asm(
                "vpaddq", asm("vpmuludq", asm("vpsrlq", a, .immediate(32)), b),
                asm("vpmuludq", asm("vpsrlq", b, .immediate(32)), a))
            asm.emit("vpaddq", product, asm("vpmuludq", a, b), asm("vpsllq", cross, .immediate(32)))
        }
        return Result(data: product, null: null, error: error)
    }

    /// Truncates. Division by zero is NULL.
    private func divide(_ a: Operand, _ b: Operand, isModulo: Bool, null: Operand) -> Result {
        let isZero: Operand = asm.equal(b, 0)
        let overflows: Operand = asm.and(asm.equal(b, -1), asm.equal(a, .min))
        // idiv would trap on both, even in a row that is NULL.
        let divisor: Operand = asm.select(asm.or(isZero, overflows), asm.constant(1), b)
        // Small integers divide exactly as doubles, and convert by addition to the mantissa of this number.
        let bias: Operand = asm.constant(double: 0x1.8p52)
        let x: Operand = asm("vsubpd", asm("vpaddq", a, bias), bias)
        let y: Operand = divisor.constant == nil ? asm("vsubpd", asm("vpaddq", divisor, bias), bias) : toDouble(divisor)
        let quotient: Operand = round(asm("vdivpd", x, y), .towardZero)
        let answer: Operand = isModulo ? asm("vsubpd", x, asm("vmulpd", quotient, y)) : quotient
        let result: Operand = asm("vpsubq", asm("vaddpd", answer, bias), bias)
        unlessAll([a, divisor], fitInBits: 51) {
            let halves: [Operand] = [0, 1].map { divideHalf($0, a, divisor, isModulo: isModulo) }
            asm.emit("vinserti128", result, halves[0], halves[1].half, .immediate(1))
        }
        return Result(data: result, null: asm.or(null, isZero), error: isModulo ? nil : overflows)
    }

    /// Divides two lanes with scalar instructions, into the lower half of the result.
    private func divideHalf(_ half: Int, _ a: Operand, _ b: Operand, isModulo: Bool) -> Operand {
        let (x, y): (Operand, Operand) = (asm.vector(), asm.vector())
        asm.emit("vextracti128", x.half, asm.register(a), .immediate(half))
        asm.emit("vextracti128", y.half, asm.register(b), .immediate(half))
        for lane in 0..<2 {
            let (low, high, divisor): (Operand, Operand, Operand) = (asm.integer(), asm.integer(), asm.integer())
            asm.emit("vpextrq", low, x.half, .immediate(lane))
            asm.emit("vpextrq", divisor, y.half, .immediate(lane))
            asm.emit("cqo", high, low)
            asm.emit("idiv", high, low, divisor)
            asm.emit("vpinsrq", x.half, x.half, isModulo ? high : low, .immediate(lane))
        }
        return x
    }

    /// Emits `body` behind a branch that skips it when every lane is a signed number of so many bits.
    private func unlessAll(_ operands: [Operand], fitInBits bits: Int64, _ body: () -> Void) {
        let bound: Int64 = 1 << (bits - 1)
        var biased: Operand = asm.zero
        for operand in operands {
            if let value = operand.constant, (-bound..<bound).contains(value) { continue }
            biased = asm.or(biased, asm("vpaddq", operand, asm.constant(bound)))
        }
        let done: Operand = asm.label()
        asm.emit("vptest", asm.register(biased), asm.constant(-1 << bits))
        asm.emit("jz", done)
        body()
        asm.bind(done)
    }
}
