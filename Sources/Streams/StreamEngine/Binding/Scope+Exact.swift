// Views over tables give what their SELECT gives. Equal numerics, intervals and jsonb may have different bytes, and bytes do not sort as they do. The engine
// holds such values as they are; it groups, joins and orders them by keys that the library makes, and leaves all computing with them to the library.
internal import Base
internal import Columnar

extension Scope {
    var isExact: Bool { library?.isExact ?? false }

    /// Whether the bytes of a value say too little about its equality and order.
    func needsKey(_ type: DataType) -> Bool {
        guard isExact else { return false }
        if case .alias = type { return type != .json }
        return type.isOpaque
    }

    /// A value whose bytes are equal and sort as this one's values do; NULL for NULL.
    func key(_ scalar: Scalar) throws(LeibrixError) -> Scalar {
        guard needsKey(scalar.type) else { return scalar }
        let function: String = planVersion.isAtLeast(.sixth) ? "lbx_sort_key" : "lbx_order_key"
        return try computed("CASE WHEN c0 IS NOT NULL THEN system.pg_catalog.\(function)(c0) END", [scalar])
    }

    /// Whether a conversion between these types depends on the stream's zone. Older plans convert in UTC, and their
    /// state holds those values.
    func convertsInZone(_ from: DataType, _ to: DataType) -> Bool {
        hasOwnZone && planVersion.isAtLeast(.fourth) && (from.base == .timestampTZ) != (to.base == .timestampTZ)
            && from.base != .null && to.base != .null
    }

    /// `Typing.cast` in the stream's zone, for conversions that the query does not spell out.
    func cast(_ scalar: Scalar, to type: DataType) throws(LeibrixError) -> Scalar? {
        convertsInZone(scalar.type, type)
            ? try computed("CAST(c0 AS \(type))", [scalar]) : Typing.cast(scalar, to: type)
    }

    /// `Typing.unify` in the stream's zone.
    func unify(_ left: Scalar, _ right: Scalar) throws(LeibrixError) -> (Scalar, Scalar)? {
        guard convertsInZone(left.type, right.type) else { return Typing.unify(left, right) }
        guard let type = Typing.common(left.type, right.type), let a = try cast(left, to: type),
            let b = try cast(right, to: type)
        else { return nil }
        return (a, b)
    }

    /// The keys of two values in their common type; nil where they have none, or only the library could make it.
    func keys(_ left: Scalar, _ right: Scalar) throws(LeibrixError) -> (Scalar, Scalar)? {
        guard let (a, b) = try unify(left, right), a.type == b.type || !needsKey(a.type) && !needsKey(b.type) else {
            return nil
        }
        return (try key(a), try key(b))
    }

    /// `sql` over c0, c1, … as the library evaluates it.
    func computed(_ sql: String, _ arguments: [Scalar]) throws(LeibrixError) -> Scalar {
        guard let library else { throw LeibrixError(.internal, "an exact stream has no library") }
        let made = try library.expression(sql, arguments.map(\.type), functions: [])
        return .call(.foreign(ForeignCall(sql: sql, expression: made)), arguments, made.type)
    }

    /// A sum, difference or product of decimals that cannot overflow: a SELECT runs again when one does, and a view cannot. nil for other calls.
    func withAllDigits(_ symbol: String, _ sides: [Scalar]) throws(LeibrixError) -> Scalar? {
        guard library?.provesDigits == true, sides.count == 2, !sides.allSatisfy(\.type.isInteger),
            let function = ["+": ScalarFunction.add, "-": .subtract, "*": .multiply][symbol], let a = sides[0].type.decimalShape, let b = sides[1].type.decimalShape
        else { return nil }
        if Typing.digits(function, a, b) <= 38 { return Typing.decimals(function, sides[0], sides[1], mayNarrow: false) }
        return try computed("system.pg_catalog.\"\(symbol)\"(CAST(c0 AS \(DataType.numeric)), CAST(c1 AS \(DataType.numeric)))", sides)
    }

    /// Whether one of the engine's own instructions would look into a value that needs a key.
    func readsBytes(_ scalar: Scalar) -> Bool {
        switch scalar {
        case .column, .constant, .call(.foreign, _, _): false
        case .cast(let inner, _, _): needsKey(inner.type) || readsBytes(inner)
        case .call(.isNull, let arguments, _), .call(.isNotNull, let arguments, _): arguments.contains(where: readsBytes)
        case .call(_, let arguments, _): arguments.contains { needsKey($0.type) || readsBytes($0) }
        case .choose(let branches, let otherwise, let type):
            branches.contains { readsBytes($0.condition) }
                || (branches.map(\.value) + [otherwise]).contains { readsBytes($0) || $0.type != type && (needsKey(type) || needsKey($0.type)) }
        }
    }
}
