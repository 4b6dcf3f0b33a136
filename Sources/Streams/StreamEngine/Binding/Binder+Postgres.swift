// Calls that PostgreSQL's dialect has directed to functions of its own (schema pg_catalog). Where the engine's instructions compute the same they are
// used; all others are refused here and so go to the library, which has the very functions that a SELECT calls.
internal import Base
internal import Columnar
internal import SQLPlanning

extension FunctionCall {
    /// Whether PostgreSQL's function of that name is meant, and not DuckDB's.
    var isPostgres: Bool { schema == "pg_catalog" }
}

extension Binder {
    /// Throws `streamNotSupported` for what is the library's.
    func bindPostgres(_ call: FunctionCall, _ expression: Expression) throws(LeibrixError) -> Scalar {
        guard call.isPlain else { throw Self.unsupported("\(call.name)() with DISTINCT, FILTER or ORDER BY here", expression) }
        if scope.library?.hasDuckDBAccessors == false, call.hasJSONPath {
            throw Self.unsupported("a key that looks like a path", expression)
        }
        var plain = call
        plain.schema = nil
        // A moment and a constant interval.
        if call.name == "-" || call.name == "+", let moved = try bindTimeArithmetic(plain, expression) { return moved }
        if call.name == "date_trunc", call.arguments.count == 2, try bind(call.arguments[1]).type.isTimestamp { return try bindCall(plain, expression) }
        if call.name == "upper" {
            // The state of an older stream has the capital sharp s.
            let made: Scalar = try bindCall(plain, expression)
            guard scope.planVersion.isAtLeast(.sixth), case .call(.upper, let text, let type) = made else {
                return made
            }
            return .call(.postgresUpper, text, type)
        }
        var arguments: [Scalar] = []
        for argument in call.arguments { arguments.append(try bind(argument)) }
        // The engine would compute with more digits than a real has.
        if scope.isExact, arguments.contains(where: { $0.type == .real }) { throw Self.unsupported("\(call.name)() of a real", expression) }
        if scope.planVersion.isAtLeast(.sixth), arguments.count == 2, arguments.allSatisfy({ $0.type == .real }) {
            throw Self.unsupported("\(call.name)() of reals", expression)
        }
        if scope.isExact, call.name == "round", Self.addsDigits(arguments) { throw Self.unsupported("round() to more digits", expression) }
        // A regclass is held as a number, and only the library knows its name.
        if call.name == "lbx_text", scope.planVersion.isAtLeast(.fifth),
            case .alias(_, .bigInt)? = arguments.first?.type
        {
            throw Self.unsupported("the name of an object", expression)
        }
        if let like = Self.plainLike(call, arguments) { return like }
        // Of floating numbers both mean the same.
        if ["sqrt", "ln", "log", "log10", "trunc"].contains(call.name), arguments.first?.type == .double { return try bindCall(plain, expression) }
        // The engine's rules would fit a constant to the smallint beside it.
        if call.isOperator || call.name == "mod", arguments.contains(where: { $0.type == .integer }) {
            arguments = arguments.map { $0.type == .smallInt ? .cast($0, .integer, isTry: false) : $0 }
        }
        if let scalar = try scope.withAllDigits(call.name, arguments) ?? Self.postgres(call.name, arguments) {
            return scope.planVersion.isAtLeast(.sixth) ? Self.checkingRange(scalar) : scalar
        }
        throw Self.unsupported("the function \(call.name)()", expression)
    }

    private static func checkingRange(_ scalar: Scalar) -> Scalar {
        switch scalar {
        case .call(.add, let operands, .double): .call(.checkedAdd, operands, .double)
        case .call(.subtract, let operands, .double): .call(.checkedSubtract, operands, .double)
        case .call(.multiply, let operands, .double): .call(.checkedMultiply, operands, .double)
        default: scalar
        }
    }

    /// LIKE with a constant pattern that has no escapes. The library would take microseconds per row for it.
    private static func plainLike(_ call: FunctionCall, _ arguments: [Scalar]) -> Scalar? {
        guard call.name == "~~" || call.name == "!~~", arguments.count == 2, arguments[0].type == .varchar,
            case .constant(.string(let pattern), .varchar) = arguments[1], !pattern.unicodeScalars.contains("\\")
        else { return nil }
        // Only a column is certain to have the value that the library would see: a cast to citext leaves no trace here.
        guard case .column = call.arguments[0].kind else { return nil }
        // A wildcard before a combining mark would be overlooked.
        guard pattern.count == pattern.unicodeScalars.count else { return nil }
        let like: Scalar = .call(.like, arguments, .boolean)
        return call.name == "~~" ? like : .call(.not, [like], .boolean)
    }

    private static func postgres(_ name: String, _ arguments: [Scalar]) -> Scalar? {
        let first = arguments.first
        switch (name, arguments.count) {
        case ("*", 2), ("+", 2), ("-", 2):
            guard arguments.allSatisfy(\.type.isNumeric) else { return nil }
            return Typing.arithmetic(name == "*" ? .multiply : name == "+" ? .add : .subtract, arguments[0], arguments[1])
        case ("-", 1), ("round", 2): return arguments[0].type.isNumeric ? plainNumber(name, arguments) : nil
        case ("/", 2), ("%", 2), ("mod", 2): return quotient(arguments[0], arguments[1], isRest: name != "/")
        case ("||", 2): return joined(arguments[0], arguments[1])
        case ("length", 1), ("char_length", 1), ("character_length", 1):
            guard first?.type == .varchar else { return nil }
            return Typing.cast(.call(.length, arguments, .bigInt), to: .integer)
        case ("strpos", 2), ("position", 2):
            guard arguments.allSatisfy({ $0.type == .varchar }) else { return nil }
            return Typing.cast(.call(.position, arguments, .bigInt), to: .integer)
        case ("substring", 2...3), ("substr", 2...3):
            // From the first character on both mean the same.
            guard first?.type == .varchar, isAtLeast(1, arguments[1]), arguments.count == 2 || isAtLeast(0, arguments[2]) else { return nil }
            let length = arguments.count == 2 ? Scalar.constant(.integer(Int64(Int32.max)), .bigInt) : arguments[2]
            guard let start = Typing.cast(arguments[1], to: .bigInt), let count = Typing.cast(length, to: .bigInt) else { return nil }
            return .call(.substring, [arguments[0], start, count], .varchar)
        case ("split_part", 3):
            guard first?.type == .varchar, case .constant(.string(let separator), _) = arguments[1], !separator.isEmpty, isAtLeast(1, arguments[2]),
                let place = Typing.cast(arguments[2], to: .bigInt)
            else { return nil }
            return .call(.splitPart, [arguments[0], arguments[1], place], .varchar)
        case ("`->", 2), ("`->>", 2):
            guard first?.type == .json || first?.type == .varchar else { return nil }
            return json(String(name.dropFirst()), arguments)
        case ("lbx_text", 1):
            guard let value = first, value.type == .varchar || value.type.integerRange != nil || value.type.base == .boolean else { return nil }
            return Typing.cast(value, to: .varchar)
        default: return nil
        }
    }

    /// The engine's round() leaves such a number as it is; PostgreSQL's gives a numeric with that many digits.
    private static func addsDigits(_ arguments: [Scalar]) -> Bool {
        guard arguments.count == 2, let shape = arguments[0].type.decimalShape else { return false }
        return arguments[0].type.isInteger || isAtLeast(Int64(shape.scale) + 1, arguments[1])
    }

    private static func isAtLeast(_ least: Int64, _ scalar: Scalar) -> Bool {
        if case .constant(.integer(let number), _) = scalar { return number >= least }
        return false
    }

    /// Whole numbers truncate; a divisor of 0 fails the row.
    private static func quotient(_ left: Scalar, _ right: Scalar, isRest: Bool) -> Scalar? {
        if left.type.integerRange != nil, right.type.integerRange != nil {
            guard let (a, b) = Typing.unify(left, right), a.type.integerRange != nil else { return nil }
            var isZero = true
            if case .constant(.integer(let number), _) = b { isZero = number == 0 }
            let divisor = isZero ? Scalar.call(.divisor, [b, a], b.type) : b
            return .call(isRest ? .modulo : .integerDivide, [a, divisor], a.type)
        }
        let isDouble = left.type.base == .double && right.type.isNumeric && right.type.base != .real || right.type.base == .double && left.type.isNumeric && left.type.base != .real
        guard isDouble, !isRest, let a = Typing.cast(left, to: .double), let b = Typing.cast(right, to: .double) else { return nil }
        return .call(.quotient, [a, b], .double)
    }

    private static func joined(_ left: Scalar, _ right: Scalar) -> Scalar? {
        if case .constant(.string(let a), .varchar) = left, case .constant(.string(let b), .varchar) = right { return .constant(.string(a + b), .varchar) }
        let isPlain = { (scalar: Scalar) in scalar.type == .varchar || scalar.type.integerRange != nil }
        guard isPlain(left), isPlain(right), left.type == .varchar || right.type == .varchar, let a = Typing.cast(left, to: .varchar), let b = Typing.cast(right, to: .varchar)
        else { return nil }
        return .call(.concat, [a, b], .varchar)
    }

    // MARK: time zones

    /// Throws where an expression goes from TIMESTAMPTZ to another type, or back, and the session's zone is not UTC: the library knows it.
    func checkZone(_ types: [DataType], _ expression: Expression) throws(LeibrixError) {
        guard scope.hasOwnZone, types.contains(where: { $0.base == .timestampTZ }), types.contains(where: { $0.base != .timestampTZ && $0.base != .null }) else { return }
        throw Self.unsupported("a TIMESTAMPTZ beside another type", expression)
    }

    /// The side of a comparison that is not a TIMESTAMPTZ, as one.
    func zoned(_ scalar: Scalar, _ expression: Expression, beside other: Scalar) throws(LeibrixError) -> Scalar {
        guard scope.hasOwnZone, other.type.base == .timestampTZ, scalar.type.base != .timestampTZ, scalar.type.base != .null else { return scalar }
        guard let moved = try foreign(Expression(.cast(expression, .timestampTZ, isTry: false), location: expression.location)) else {
            throw mismatch("comparison", [scalar.type, other.type], expression)
        }
        return moved
    }

    /// Whether a result of the engine's own instructions depends on the zone.
    static func asksZone(_ scalar: Scalar) -> Bool {
        let isZoned = { (scalar: Scalar) in scalar.type.base == .timestampTZ }
        switch scalar {
        case .column, .constant: return false
        case .cast(let inner, let type, _): return isZoned(inner) != (type.base == .timestampTZ) || asksZone(inner)
        case .choose(let branches, let otherwise, _): return asksZone(otherwise) || branches.contains { asksZone($0.condition) || asksZone($0.value) }
        case .call(let function, let arguments, _):
            switch function {
            case .foreign: return false
            case .addMonths, .dateTrunc, .datePart, .moreText: if arguments.contains(where: isZoned) { return true }
            case .add:
                // A day may have 23 hours.
                if isZoned(arguments[0]), case .constant(.integer(let micros), _) = arguments[1], micros.magnitude >= 86_400_000_000 { return true }
            default: break
            }
            return arguments.contains(where: asksZone)
        }
    }
}
