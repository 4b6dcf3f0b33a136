// How a lookup is asked for the rows that meet an equality:
//
//   r.id = s.id             by r.id
//   r.size::float8 = s.x    by r.size with s.x::int, and each answer is tested, since 1.7 finds 2
//   r.ts::date = s.day      by r.ts::date, since many values have that cast
//
// Any other equality only tests the rows that the rest have found.
internal import Base
internal import Columnar

extension LookupPlan {
    /// `value` is over the columns of `left`, and `wanted` over the lookup's.
    mutating func addEquality(_ value: Scalar, _ wanted: Scalar, over left: PlannedRelation) {
        if case .column(let column, _) = wanted { return add(value, LookupColumn(column: column)) }
        let converted: LookupColumn? = convertedKey(wanted, left.scope)
        if case .cast(.column(let column, let from), let to, _) = wanted,
            let inverse = Typing.cast(value, to: from, isTry: true),
            Self.isOneToOne(from, to) || converted == nil && Self.toleratesInverse(from, to, left.scope)
        {
            add(inverse, LookupColumn(column: column))
            if from.isInteger, to.isInteger { return }
        } else if let converted {
            return add(value, converted)
        }
        let equality: Scalar = .call(.equal, [value, wanted.moved { $0 + left.columns.count }], .boolean)
        residual = residual.map { JoinConditions.both(equality, $0) } ?? equality
    }

    private mutating func add(_ value: Scalar, _ key: LookupColumn) {
        keys.append(value)
        columns.append(key)
    }

    /// Whether different values stay different.
    private static func isOneToOne(_ from: DataType, _ to: DataType) -> Bool {
        if let digits = from.decimalShape {
            if let wider = to.decimalShape { return wider.scale >= digits.scale }
            return to == .varchar || to.base == .double && digits.width <= 15
        }
        return [.date, .timestamp, .timestampTZ].contains(from.base) && [.timestamp, .timestampTZ].contains(to.base)
    }

    /// For a lookup that cannot convert. Only numbers of more than 15 digits share a DOUBLE, and a stored stream must
    /// not be refused.
    private static func toleratesInverse(_ from: DataType, _ to: DataType, _ scope: Scope) -> Bool {
        from.isNumeric && to.base == .double || !scope.planVersion.isAtLeast(.fourth)
    }

    private func convertedKey(_ wanted: Scalar, _ scope: Scope) -> LookupColumn? {
        guard (definition.source as? any ConvertingLookup)?.convertsKeys == true, !wanted.type.isList,
            let (column, inner) = Self.conversion(wanted)
        else { return nil }
        let sql: String = "CAST(\(inner) AS \(wanted.type))"
        guard let expression = try? scope.library?.expression(sql, [definition.columns[column].type], functions: [])
        else { return nil }
        var key: LookupColumn = LookupColumn(column: column)
        key.conversion = (sql, expression)
        return key
    }

    /// Casts of one column as SQL over `c0`. A value that cannot be cast is nobody's partner.
    private static func conversion(_ scalar: Scalar) -> (column: Int, sql: String)? {
        switch scalar {
        case .column(let column, _): return (column, "c0")
        case .cast(let inner, let type, _): return conversion(inner).map { ($0, "TRY_CAST(\($1) AS \(type))") }
        case .call(.foreign(let call), let arguments, _):
            guard arguments.count == 1, case .column(let column, _) = arguments[0] else { return nil }
            return (column, call.sql)
        default: return nil
        }
    }
}
