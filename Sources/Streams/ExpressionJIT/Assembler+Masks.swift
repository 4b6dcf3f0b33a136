// A boolean is a lane of all ones or all zeros. Constant masks are folded, which removes the handling of NULLs from
// kernels whose inputs have none.

extension Assembler {
    var zero: Operand { constant(0) }
    var ones: Operand { constant(-1) }

    func not(_ a: Operand) -> Operand { a.constant.map { constant(~$0) } ?? self("vpxor", a, ones) }

    func and(_ a: Operand, _ b: Operand) -> Operand {
        if a.constant == 0 || b.constant == -1 { return a }
        return b.constant == 0 || a.constant == -1 ? b : self("vpand", a, b)
    }

    func and(_ a: Operand, not b: Operand) -> Operand {
        if a.constant == 0 { return a }
        return b.constant == nil ? self("vpandn", b, a) : and(a, not(b))
    }

    func or(_ a: Operand, _ b: Operand) -> Operand {
        if a.constant == 0 { return b }
        return b.constant == 0 ? a : self("vpor", a, b)
    }

    /// `a` in the lanes where the sign bit of `mask` is set, else `b`.
    func select(_ mask: Operand, _ a: Operand, _ b: Operand) -> Operand {
        if mask.constant == 0 || a.constant != nil && a.constant == b.constant { return b }
        return self("vblendvpd", b, a, mask)
    }

    func equal(_ a: Operand, _ value: Int64) -> Operand {
        a.constant.map { $0 == value ? ones : zero } ?? self("vpcmpeqq", a, constant(value))
    }

    /// The immediates of vcmppd.
    enum Predicate: Int {
        case equal = 0
        case less = 1
        case unordered = 3
        case notGreaterOrEqual = 9
    }

    func compare(_ a: Operand, _ predicate: Predicate, _ b: Operand) -> Operand {
        self("vcmppd", a, b, .immediate(predicate.rawValue))
    }

    func isNaN(_ a: Operand) -> Operand {
        a.constant.map { Double(bitPattern: UInt64(bitPattern: $0)).isNaN ? ones : zero } ?? compare(a, .unordered, a)
    }

    func isInfinite(_ a: Operand) -> Operand { compare(and(a, constant(.max)), .equal, constant(double: .infinity)) }
}
