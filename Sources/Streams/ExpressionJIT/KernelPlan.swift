/// Straight-line code over numbered values, each an input, a constant or the result of one step.
package struct KernelPlan: Sendable {
    /// In memory a boolean takes one byte, and the others eight.
    package enum Kind: Sendable { case bool, int, double }

    package enum IntOperation: Sendable {
        case add, subtract, multiply, divide, modulo, negate, absolute, and, or, xor, toDouble, fromBool
        /// The first operand, which must not be zero.
        case nonzero
        case checkRange(Int64, Int64)
    }

    package enum DoubleOperation: Sendable {
        case add, subtract, multiply, divide, negate, absolute, floor, ceil, truncate, root
        /// Division by zero, overflow and underflow are errors.
        case checkedDivide
        /// Overflow and underflow are errors.
        case checkedAdd, checkedSubtract, checkedMultiply
    }

    package enum Comparison: Sendable {
        case equal, notEqual, less, lessOrEqual, greater, greaterOrEqual, isDistinct, isNotDistinct
    }

    package enum Operation: Sendable {
        case int(IntOperation)
        case double(DoubleOperation)
        case compare(Comparison, Kind)
        case and, or, not, isNull, isNotNull
        /// The first operand where the third is true, else the second.
        case select(Kind)

        var isBoolean: Bool {
            switch self {
            case .int, .double, .select(.int), .select(.double): false
            default: true
            }
        }
    }

    package struct Step: Sendable {
        package let operation: Operation
        package let result: Int
        /// A unary operation has its operand twice.
        let operands: [Int]
        /// Errors count only in rows where this value is true.
        let condition: Int?

        package init(_ operation: Operation, result: Int, operands: [Int], condition: Int?) {
            (self.operation, self.result, self.operands, self.condition) = (operation, result, operands, condition)
        }
    }

    package enum Constant: Sendable {
        case null
        case bits(Int64)
    }

    package var steps: [Step] = []
    package var inputs: [Int] = []
    package var constants: [Int: Constant] = [:]
    /// The results that are written to memory. The others stay in registers.
    package var outputs: [Int] = []

    package init() {}
}
