// In SQL's order NaN equals itself and is greater than every other number.

extension KernelEmitter {
    func compare(
        _ comparison: KernelPlan.Comparison, _ kind: KernelPlan.Kind, _ left: Int, _ right: Int, null anyNull: Operand
    ) -> Result {
        let (a, b): (Operand, Operand) = (data(left, kind), data(right, kind))
        switch comparison {
        case .equal: return Result(data: equal(a, b, kind), null: anyNull)
        case .notEqual: return Result(data: asm.not(equal(a, b, kind)), null: anyNull)
        case .less: return Result(data: less(a, b, kind), null: anyNull)
        case .greater: return Result(data: less(b, a, kind), null: anyNull)
        case .lessOrEqual: return Result(data: asm.not(less(b, a, kind)), null: anyNull)
        case .greaterOrEqual: return Result(data: asm.not(less(a, b, kind)), null: anyNull)
        case .isDistinct, .isNotDistinct:
            let same: Operand = asm.or(asm.and(equal(a, b, kind), not: anyNull), asm.and(null(left), null(right)))
            return Result(data: comparison == .isDistinct ? asm.not(same) : same, null: asm.zero)
        }
    }

    private func equal(_ a: Operand, _ b: Operand, _ kind: KernelPlan.Kind) -> Operand {
        guard kind == .double else { return asm("vpcmpeqq", a, b) }
        return asm.or(asm.compare(a, .equal, b), asm.and(asm.isNaN(a), asm.isNaN(b)))
    }

    private func less(_ a: Operand, _ b: Operand, _ kind: KernelPlan.Kind) -> Operand {
        switch kind {
        case .bool: asm.and(b, not: a)
        case .int: asm("vpcmpgtq", b, a)
        case .double: asm.and(asm.compare(a, .notGreaterOrEqual, b), not: asm.isNaN(a))
        }
    }
}
