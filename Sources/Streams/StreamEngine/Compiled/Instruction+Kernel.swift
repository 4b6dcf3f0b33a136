internal import ExpressionJIT

extension Instruction {
    /// nil for an instruction that only the interpreter has.
    var kernelStep: KernelPlan.Step? {
        kernelOperation.map {
            KernelPlan.Step(
                $0, result: Int(out), operands: kernelOperands, condition: guardRegister < 0 ? nil : Int(guardRegister))
        }
    }

    var kernelOperands: [Int] {
        if case .select = code { [Int(a), Int(b), Int(c)] } else { [Int(a), Int(b)] }
    }

    private var kernelOperation: KernelPlan.Operation? {
        switch code {
        // With c set it is a TRY_CAST.
        case .int(.range): c == 0 ? .int(.checkRange(aux, aux2)) : nil
        case .int(let operation): Self.ints[operation].map { .int($0) }
        case .double(let operation): Self.doubles[operation].map { .double($0) }
        case .compare(let comparison, let lane):
            Self.kinds[lane].flatMap { kind in Self.comparisons[comparison].map { .compare($0, kind) } }
        case .logic(let operation): Self.logics[operation]
        case .select(let lane): Self.kinds[lane].map { .select($0) }
        case .convert(.intToDouble): .int(.toDouble)
        case .convert(.boolToInt): .int(.fromBool)
        default: nil
        }
    }

    private static let kinds: [LaneKind: KernelPlan.Kind] = [.bool: .bool, .int: .int, .double: .double]
    private static let ints: [IntMath: KernelPlan.IntOperation] = [
        .add: .add, .subtract: .subtract, .multiply: .multiply, .divide: .divide, .modulo: .modulo, .negate: .negate,
        .absolute: .absolute, .and: .and, .or: .or, .xor: .xor, .divisor: .nonzero,
    ]
    private static let doubles: [DoubleMath: KernelPlan.DoubleOperation] = [
        .add: .add, .subtract: .subtract, .multiply: .multiply, .divide: .divide, .quotient: .checkedDivide,
        .checkedAdd: .checkedAdd, .checkedSubtract: .checkedSubtract, .checkedMultiply: .checkedMultiply,
        .negate: .negate, .absolute: .absolute, .floor: .floor, .ceil: .ceil, .truncate: .truncate, .root: .root,
    ]
    private static let comparisons: [CompareOp: KernelPlan.Comparison] = [
        .equal: .equal, .notEqual: .notEqual, .less: .less, .lessOrEqual: .lessOrEqual, .greater: .greater,
        .greaterOrEqual: .greaterOrEqual, .isDistinct: .isDistinct, .isNotDistinct: .isNotDistinct,
    ]
    private static let logics: [Logic: KernelPlan.Operation] = [
        .and: .and, .or: .or, .not: .not, .isNull: .isNull, .isNotNull: .isNotNull,
    ]
}
