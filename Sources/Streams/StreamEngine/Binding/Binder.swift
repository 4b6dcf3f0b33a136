// From expressions as written to typed scalars over a scope. `special` is asked first at every node: aggregates, group keys
// and windows are resolved there.
internal import Base
internal import Columnar
internal import SQLPlanning

struct Binder {
    let scope: Scope
    var special: (Expression) throws(LeibrixError) -> Scalar? = { (_: Expression) throws(LeibrixError) -> Scalar? in nil }

    /// It binds a part of a larger expression, which may never evaluate that part.
    private var isNested: Bool = false

    init(_ scope: Scope) { self.scope = scope }

    func bind(_ expression: Expression) throws(LeibrixError) -> Scalar {
        if isNested { return try bindPart(expression) }
        var nested: Binder = self
        nested.isNested = true
        try nested.refuseDuckDBAccessors(in: expression)
        let scalar: Scalar = try nested.bindPart(expression)
        try requireValidConstants(in: scalar, expression)
        return scalar
    }

    /// The smallest part of an expression that the engine cannot evaluate by itself is left to the library.
    private func bindPart(_ expression: Expression) throws(LeibrixError) -> Scalar {
        do throws(LeibrixError) {
            let scalar = try own(expression)
            if scope.isExact, scope.readsBytes(scalar) { throw Self.unsupported("this expression (\(Self.name(expression)))", expression) }
            return keepingWidth(scalar)
        } catch {
            guard error.code == .streamNotSupported || error.code == .undefinedFunction, let scalar = try foreign(expression) else { throw error }
            return keepingWidth(scalar)
        }
    }

    /// A whole constant takes the type of what stands beside it, where it fits. `1000::bigint` must not: it is written so that `i * 1000::bigint` has room.
    private func keepingWidth(_ scalar: Scalar) -> Scalar {
        guard scope.isExact, case .constant(.integer(let number), .bigInt) = scalar, Int32(exactly: number) != nil else { return scalar }
        return .cast(.constant(.integer(number), .integer), .bigInt, isTry: false)
    }

    /// What rows are grouped or ordered by for an expression.
    func key(_ expression: Expression) throws(LeibrixError) -> Scalar { try scope.key(bind(expression)) }

    private func own(_ expression: Expression) throws(LeibrixError) -> Scalar {
        if let scalar = try special(expression) { return scalar }
        switch try readingLiterals(of: expression).kind {
        case .column(let names):
            let index = try scope.find(names, expression.location)
            return .column(index, scope.columns[index].type)
        case .constant(let value, let type): return try constant(value, type, expression)
        case .comparison(let comparison, let left, let right):
            return try bindComparison(comparison, left, right, expression)
        case .and(let parts): return try conjunction(.and, parts, expression)
        case .or(let parts): return try conjunction(.or, parts, expression)
        case .not(let inner): return .call(.not, [try boolean(inner)], .boolean)
        case .isNull(let inner): return .call(.isNull, [try bind(inner)], .boolean)
        case .isNotNull(let inner): return .call(.isNotNull, [try bind(inner)], .boolean)
        case .inList(let operand, let list, let isNegated): return try inList(operand, list, isNegated, expression)
        case .between(let operand, let lower, let upper):
            return .call(
                .and,
                [
                    try bindComparison(.greaterOrEqual, operand, lower, expression),
                    try bindComparison(.lessOrEqual, operand, upper, expression),
                ], .boolean)
        case .coalesce(let parts): return try coalesce(parts, expression)
        case .conditional(let branches, let otherwise): return try conditional(branches, otherwise, expression)
        case .cast(let inner, let type, let isTry): return try bindCast(inner, type, isTry, expression)
        case .call(let call):
            if let element = scope.elements[expression] { return element }
            if let marked = try marked(call, expression) { return marked }
            let made = try bindCall(call, expression)
            if scope.hasOwnZone, Self.asksZone(made) { throw Self.unsupported("\(call.name)() of a TIMESTAMPTZ", expression) }
            return scope.planVersion == .first ? made : Self.withSimpleCase(made)
        case .window where scope.elements[expression] != nil: return scope.elements[expression]!
        case .element(let base, let place):
            guard let scalar = Self.moreText("array_extract", [try bind(base), try bind(place)]) else { throw Self.unsupported("an element of a list", expression) }
            return scalar
        // The parser takes json -> path for a function without a name.
        case .lambda(let document, let path):
            guard let scalar = Self.json("->", [try bind(document), try bind(path)]) else { throw Self.unsupported("a lambda", expression) }
            return scalar
        case .subquery(let subquery):
            if let answer = scope.answers[subquery] { return answer }
            guard case .any(let operand, let comparison) = subquery.kind, case .array(let items)? = subquery.anyElement?.kind, !items.isEmpty else {
                throw Self.unsupported(
                    "a subquery here", expression, hint: "WHERE … IN (…), EXISTS (…) and their NOT, joined by AND, and subqueries that are one aggregate can be followed; or JOIN it.")
            }
            var result: Scalar?
            for item in items {
                let equal = try bindComparison(comparison, operand, item, expression)
                result = result.map { .call(.or, [$0, equal], .boolean) } ?? equal
            }
            return result!
        default:
            throw Self.unsupported("this expression (\(Self.name(expression)))", expression)
        }
    }

    /// Also inside of ILIKE, which lowers both its sides.
    private static func withSimpleCase(_ scalar: Scalar) -> Scalar {
        switch scalar {
        case .call(.upper, let text, let type): .call(.simpleUpper, text, type)
        case .call(.lower, let text, let type): .call(.simpleLower, text, type)
        case .call(let function, let arguments, let type) where function == .like || function == .not:
            .call(function, arguments.map(withSimpleCase), type)
        default: scalar
        }
    }

    static func unsupported(_ what: String, _ expression: Expression, hint: String? = nil) -> LeibrixError {
        LeibrixError(
            .streamNotSupported, "\(what) is not supported in a stream",
            hint: hint ?? "Compute it in the query that reads the stream, or before rows are pushed.",
            position: expression.location.map { $0 + 1 })
    }

    static func name(_ expression: Expression) -> String {
        switch expression.kind {
        case .call(let call): "\(call.name)()"
        case .window(let window): "\(window.call.name)() OVER"
        case .subquery: "a subquery"
        case .parameter: "a parameter"
        case .lambda: "a lambda"
        case .array, .element, .slice: "a list"
        case .field: "a field of a structure"
        case .star: "*"
        case .other(let kind): kind
        default: "expression"
        }
    }

    func mismatch(_ what: String, _ types: [DataType], _ expression: Expression) -> LeibrixError {
        LeibrixError(
            .undefinedFunction, "no \(what) takes (\(types.map(\.description).joined(separator: ", "))) in a stream",
            hint: "Cast an argument.", position: expression.location.map { $0 + 1 })
    }

    private func constant(_ value: Value, _ type: DataType, _ expression: Expression) throws(LeibrixError) -> Scalar {
        guard type.laneKind != nil else { throw Self.unsupported("a value of type \(type)", expression) }
        return .constant(value, type)
    }

    func boolean(_ expression: Expression) throws(LeibrixError) -> Scalar {
        let scalar = try bind(expression)
        guard let cast = Typing.cast(scalar, to: .boolean) else { throw mismatch("condition", [scalar.type], expression) }
        if !isNested, cast != scalar { try requireValidConstants(in: cast, expression) }
        return cast
    }

    private func conjunction(_ function: ScalarFunction, _ parts: [Expression], _ expression: Expression) throws(LeibrixError) -> Scalar {
        let scalars = try parts.map(boolean)
        let whole = scalars.dropFirst().reduce(scalars[0]) { .call(function, [$0, $1], .boolean) }
        guard let last = scalars.lastIndex(where: needsGuard), last > 0, whole.size <= Self.guardedSizeMax else {
            return whole
        }
        // As in a SELECT, `b = 0 OR a / b > 1` does not fail for a row that an earlier part has decided.
        let decided = Scalar.constant(.boolean(function == .or), .boolean)
        return .choose(scalars[..<last].map { .init(function == .or ? $0 : .call(.not, [$0], .boolean), decided) }, otherwise: whole, .boolean)
    }

    /// A stream over sources pays for a guard only where people write one: before divisions, casts of text and functions.
    private func needsGuard(_ scalar: Scalar) -> Bool {
        if scope.isExact { return scalar.mayFail }
        return scope.planVersion.isAtLeast(.third)
            && scalar.contains { part in
                switch part {
                case .cast(let inner, _, false): inner.type.laneKind == .text && inner.hasColumns
                case .call(.foreign, _, _): true
                case .call(let function, _, _):
                    [.divisor, .quotient, .squareRoot, .naturalLog, .log10, .log2].contains(function)
                default: false
                }
            }
    }

    /// Guarding repeats the earlier parts, so conjunctions inside each other would double with each level.
    private static let guardedSizeMax = 2_000

    static let comparisons: [SQLPlanning.Comparison: ScalarFunction] = [
        .equal: .equal, .notEqual: .notEqual, .less: .less, .lessOrEqual: .lessOrEqual, .greater: .greater,
        .greaterOrEqual: .greaterOrEqual, .distinct: .isDistinct, .notDistinct: .isNotDistinct,
    ]

    private func bindComparison(
        _ comparison: SQLPlanning.Comparison, _ left: Expression, _ right: Expression, _ expression: Expression
    ) throws(LeibrixError) -> Scalar {
        var (a, b) = (try bind(left), try bind(right))
        (a, b) = (try zoned(a, left, beside: b), try zoned(b, right, beside: a))
        // A join finds its keys in equalities.
        if comparison == .equal, scope.needsKey(a.type) || scope.needsKey(b.type), a.hasColumns, b.hasColumns, let keys = try scope.keys(a, b) { (a, b) = keys }
        guard let scalar = Typing.comparison(Self.comparisons[comparison]!, a, b) else {
            throw mismatch("comparison", [a.type, b.type], expression)
        }
        return scalar
    }

    private func inList(
        _ operand: Expression, _ list: [Expression], _ isNegated: Bool, _ expression: Expression
    ) throws(LeibrixError) -> Scalar {
        var result: Scalar?
        for item in list {
            let equal = try bindComparison(.equal, operand, item, expression)
            result = result.map { .call(.or, [$0, equal], .boolean) } ?? equal
        }
        guard let result else { throw Self.unsupported("an empty list", expression) }
        return isNegated ? .call(.not, [result], .boolean) : result
    }

    private func coalesce(_ parts: [Expression], _ expression: Expression) throws(LeibrixError) -> Scalar {
        var scalars: [Scalar] = []
        for part in parts { scalars.append(try bind(part)) }
        try checkZone(scalars.map(\.type), expression)
        guard let unified = Typing.unifyAll(scalars), let last = unified.last else {
            throw mismatch("COALESCE", scalars.map(\.type), expression)
        }
        let branches = unified.dropLast().map { Scalar.Branch(.call(.isNotNull, [$0], .boolean), $0) }
        return branches.isEmpty ? last : scope.notingPadding(.choose(branches, otherwise: last, last.type), of: scalars)
    }

    private func conditional(
        _ branches: [Expression.Branch], _ otherwise: Expression, _ expression: Expression
    ) throws(LeibrixError) -> Scalar {
        var values: [Scalar] = []
        var conditions: [Scalar] = []
        for branch in branches {
            conditions.append(try boolean(branch.condition))
            values.append(try bind(branch.result))
        }
        values.append(try bind(otherwise))
        try checkZone(values.map(\.type), expression)
        guard let unified = Typing.unifyAll(values) else { throw mismatch("CASE", values.map(\.type), expression) }
        let cases: [Scalar.Branch] = zip(conditions, unified).map { Scalar.Branch($0, $1) }
        return scope.notingPadding(.choose(cases, otherwise: unified[unified.count - 1], unified[0].type), of: values)
    }

    private func bindCast(_ inner: Expression, _ type: DataType, _ isTry: Bool, _ expression: Expression) throws(LeibrixError) -> Scalar {
        let scalar = try bind(inner)
        try checkZone([scalar.type, type], expression)
        // Stored streams took such a constant for NULL, and must still start.
        if !scope.planVersion.isAtLeast(.sixth), case .constant(.integer(let number), _) = scalar,
            type.integerRange?.contains(number) == false
        {
            return .null(type)
        }
        // Such a type has a canonical text, and only exact streams hold numerics of any size.
        let isLibrarys = type == .numeric ? !scope.isExact : scalar.type != type && (scope.needsKey(type) || scope.needsKey(scalar.type))
        // The engine's instructions read ISO 8601 alone.
        let isRead = scope.isExact && scalar.type == .varchar && (type.isTimestamp || type == .date || type == .boolean)
        guard !isLibrarys, !isRead, let cast = Typing.cast(scalar, to: type, isTry: isTry) else {
            throw Self.unsupported("a cast from \(scalar.type) to \(type)", expression)
        }
        return cast
    }
}
