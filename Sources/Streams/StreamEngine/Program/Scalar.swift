// A typed SQL expression over the columns of a chunk: what binding makes and what a program is compiled from.
internal import Columnar

indirect enum Scalar: Hashable, Sendable {
    case column(Int, DataType)
    case constant(Value, DataType)
    case cast(Scalar, DataType, isTry: Bool)
    case call(ScalarFunction, [Scalar], DataType)
    /// The first branch whose condition is true, else `otherwise`; all of one type.
    case choose([Branch], otherwise: Scalar, DataType)

    struct Branch: Hashable, Sendable {
        var condition: Scalar
        var value: Scalar
        /// Set in the first branch of a choice among numbers of different scales.
        var pads: Bool
        init(_ condition: Scalar, _ value: Scalar, pads: Bool = false) {
            self.condition = condition
            self.value = value
            self.pads = pads
        }
    }

    var type: DataType {
        switch self {
        case .column(_, let type), .constant(_, let type), .cast(_, let type, _), .call(_, _, let type), .choose(_, _, let type):
            type
        }
    }

    static func null(_ type: DataType) -> Scalar { .constant(.null, type) }

    var parts: [Scalar] {
        switch self {
        case .column, .constant: []
        case .cast(let inner, _, _): [inner]
        case .call(_, let arguments, _): arguments
        case .choose(let branches, let otherwise, _): branches.flatMap { [$0.condition, $0.value] } + [otherwise]
        }
    }

    var foreignCalls: [ForeignCall] {
        let inner: [ForeignCall] = parts.flatMap(\.foreignCalls)
        return if case .call(.foreign(let call), _, _) = self { inner + [call] } else { inner }
    }

    var size: Int { parts.reduce(1) { $0 + $1.size } }

    /// Whether it or a part of it passes the test.
    func contains(_ test: (Scalar) -> Bool) -> Bool { test(self) || parts.contains { $0.contains(test) } }

    /// Equal scalars share a register, a key or an aggregate's state. So -0, which as a value equals 0, is another.
    static func == (a: Scalar, b: Scalar) -> Bool {
        switch (a, b) {
        case (.column(let x, let s), .column(let y, let t)): x == y && s == t
        case (.constant(let x, let s), .constant(let y, let t)): x == y && s == t && a.sign == b.sign
        case (.cast(let x, let s, let p), .cast(let y, let t, let q)): x == y && s == t && p == q
        case (.call(let f, let x, let s), .call(let g, let y, let t)): f == g && x == y && s == t
        case (.choose(let p, let x, let s), .choose(let q, let y, let t)): p == q && x == y && s == t
        default: false
        }
    }

    /// Of a floating-point constant.
    private var sign: FloatingPointSign? {
        switch self {
        case .constant(.double(let value), _): value.sign
        case .constant(.real(let value), _): value.sign
        default: nil
        }
    }

    /// Whether some row may have an error for it.
    var mayFail: Bool {
        switch self {
        case .cast(let inner, _, false): inner.hasColumns
        case .call(let function, _, _) where !Self.unfailing.contains(function): true
        default: parts.contains(where: \.mayFail)
        }
    }

    private static let unfailing = Set<ScalarFunction>([.and, .or, .not, .isNull, .isNotNull] + Binder.comparisons.values)

    /// Its largest parts that are computed without any column. Left out are a whole branch, as in `CASE WHEN bad THEN
    /// 1 / 0 END`, which is meant for some rows only, and all branches of a choice with a constant condition.
    var computedConstants: [Scalar] {
        var found: [Scalar] = []
        _ = findConstants(&found)
        return found
    }

    /// Returns whether it reads no column.
    private func findConstants(_ found: inout [Scalar]) -> Bool {
        if case .column = self { return false }
        if case .constant = self { return true }
        let start: Int = found.count
        let isConstant: Bool = parts.reduce(true) { $1.findConstants(&found) && $0 }
        if isConstant {
            found.replaceSubrange(start..., with: [self])
        } else if case .choose(let branches, let otherwise, _) = self {
            let results: [Scalar] = branches.map(\.value) + [otherwise]
            let isDecided: Bool = branches.contains { !$0.condition.hasColumns }
            found.replaceSubrange(start..., with: isDecided ? [] : found[start...].filter { !results.contains($0) })
        }
        return isConstant
    }

    var hasColumns: Bool {
        var found = false
        eachColumn { _ in found = true }
        return found
    }

    /// Calls `body` for every column in it.
    func eachColumn(_ body: (Int) -> Void) {
        switch self {
        case .column(let index, _): body(index)
        case .constant: break
        case .cast(let inner, _, _): inner.eachColumn(body)
        case .call(_, let arguments, _): for argument in arguments { argument.eachColumn(body) }
        case .choose(let branches, let otherwise, _):
            for branch in branches {
                branch.condition.eachColumn(body)
                branch.value.eachColumn(body)
            }
            otherwise.eachColumn(body)
        }
    }

    /// The same expression over columns found at other places.
    func moved(_ place: (Int) -> Int) -> Scalar {
        switch self {
        case .column(let index, let type): .column(place(index), type)
        case .constant: self
        case .cast(let inner, let type, let isTry): .cast(inner.moved(place), type, isTry: isTry)
        case .call(let function, let arguments, let type): .call(function, arguments.map { $0.moved(place) }, type)
        case .choose(let branches, let otherwise, let type):
            .choose(
                branches.map { Branch($0.condition.moved(place), $0.value.moved(place), pads: $0.pads) },
                otherwise: otherwise.moved(place), type)
        }
    }
}

enum ScalarFunction: Hashable, Sendable {
    case add, subtract, multiply, divide, integerDivide, modulo, negate, absolute
    /// As PostgreSQL divides: a number that is not 0, beside what it divides; and the quotient of DOUBLEs. Anything else fails.
    case divisor, quotient
    /// Of DOUBLEs, as in PostgreSQL: overflow and underflow fail.
    case checkedAdd, checkedSubtract, checkedMultiply
    case bitAnd, bitOr, bitXor, shiftLeft, shiftRight
    case equal, notEqual, less, lessOrEqual, greater, greaterOrEqual
    case and, or, not, isNull, isNotNull, isDistinct, isNotDistinct
    case floor, ceil, round, truncate, squareRoot, naturalLog, log10, log2, exponential, power, sign
    case concat, lower, upper, simpleLower, simpleUpper, postgresUpper, length
    case substring, trim, trimLeft, trimRight, contains, startsWith, endsWith, like, replace, splitPart, position
    /// Of a JSON text and a path's steps.
    case jsonText, jsonValue, jsonLength
    /// Rounds down to a multiple: value, size, offset.
    case floorMultiple
    case dateTrunc(CalendarUnit)
    case datePart(CalendarUnit)
    case addMonths
    /// A moment, or 0 for an infinite one. A result that was computed of that, and the moment: where it was infinite, so is the result, or NULL if it is a number.
    case finite, infinite
    /// A 64-bit value as it is, under another type (BIGINT milliseconds and timestamps after scaling).
    case reinterpret
    case hash
    case sine, cosine, tangent, arcSine, arcCosine, arcTangent, arcTangent2, cotangent, cubeRoot, sinh, cosh, tanh, asinh, acosh, atanh, degrees, radians, gamma, logGamma
    case isNaN, isInfinite, isFinite, isSigned
    /// To a power of ten; of bits, so many.
    case roundTo, bitCount, commonDivisor, commonMultiple
    case moreText(MoreText)
    case regex(RegexCall)
    case foreign(ForeignCall)
}

enum CalendarUnit: Hashable, Sendable {
    case microsecond, millisecond, second, minute, hour, day, week, month, quarter, year, dayOfWeek, isoDayOfWeek, dayOfYear, epoch
}
