// Comparisons of a column with a constant: the operator that PostgreSQL takes, and the constant as the column's value.
internal import Base
internal import Catalog
internal import Columnar

enum ComparedValue: Sendable {
    case value(Value)
    /// NULL, and what the column's type cannot hold: no row is equal to it.
    case nothing
}

extension Analyzer {
    /// The column, the operator and the value; nil for what is something else, after everything in it that can be wrong was looked at.
    func comparison(_ expression: ExpressionSyntax, _ relation: RelationSyntax) throws(LeibrixError) -> (place: Int, name: String, value: ComparedValue)? {
        switch expression.kind {
        case .operation(let name, let left, let right):
            if case .column(let names) = left.kind, let place = place(names, relation), let constant = reader.constant(right) {
                return try compared(place, name, constant, isLeft: true, expression.position).map { (place, name, $0) }
            }
            if case .column(let names) = right.kind, let place = place(names, relation), let constant = reader.constant(left) {
                let value = try compared(place, name, constant, isLeft: false, expression.position)
                return name == "=" ? value.map { (place, name, $0) } : nil
            }
            _ = try comparison(left, relation)
            _ = try comparison(right, relation)
        case .and(let items), .or(let items): for item in items { _ = try comparison(item, relation) }
        case .not(let item), .truthTest(let item, _, _): _ = try comparison(item, relation)
        default: break
        }
        return nil
    }

    private func compared(_ place: Int, _ name: String, _ constant: Constant, isLeft: Bool, _ position: Int) throws(LeibrixError) -> ComparedValue? {
        let column = table.columns[place]
        guard QueryAnalyzer.comparisons.contains(name), column.userType == nil, let own = column.comparedType else { return nil }
        let (left, right) = isLeft ? (own, constant.type) : (constant.type, own)
        switch TypeRules().operation(name, [left, right]) {
        case .several: return nil
        case .none:
            throw located(
                LeibrixError(
                    .undefinedFunction, "operator does not exist: \(ConstantReader.name(left)) \(name) \(ConstantReader.name(right))",
                    hint: "No operator matches the given name and argument types. You might need to add explicit type casts."), position)
        case .one(let found):
            if constant.value.isNull { return .nothing }
            guard constant.type == PostgresOID.unknown else { return equal(constant.value, column.type) }
            // The text has the type that the operator wants beside the column.
            guard case .string(let text) = constant.value, found.actual.arguments[isLeft ? 1 : 0] == own else { return nil }
            do throws(LeibrixError) {
                guard let value = try reader.read(text, column.type) else { return nil }
                return equal(value, column.type)
            } catch {
                throw located(error, constant.position)
            }
        }
    }

    /// The value of the column's type that is equal to a constant; nil where that is not decided here.
    private func equal(_ value: Value, _ type: DataType) -> ComparedValue? {
        switch (value, type) {
        case (.integer(let number), .smallInt): return Int16(exactly: number) == nil ? .nothing : .value(value)
        case (.integer(let number), .integer): return Int32(exactly: number) == nil ? .nothing : .value(value)
        case (.integer, .bigInt), (.string, .varchar), (.boolean, .boolean), (.uuid, .uuid), (.date, .date): return .value(value)
        case (.timestamp, .timestamp), (.timestampTZ, .timestampTZ): return .value(value)
        case (.decimal(let digits, _, let scale), .smallInt), (.decimal(let digits, _, let scale), .integer), (.decimal(let digits, _, let scale), .bigInt):
            let whole = ConstantReader.whole(digits, scale)
            let power = (0..<scale).reduce(Int128(1)) { power, _ in power * 10 }
            guard whole * power == digits, let number = Int64(exactly: whole) else { return .nothing }
            return equal(.integer(number), type)
        default: return nil
        }
    }
}

extension TableColumn {
    /// pg_type's number for comparisons; nil for char(n), whose blanks do not count, and types that are not PostgreSQL's.
    fileprivate var comparedType: UInt32? {
        if case .fixedLength? = modifier { return nil }
        switch type {
        case .smallInt, .integer, .bigInt, .real, .double, .decimal, .varchar, .boolean, .uuid, .date, .time, .timestamp, .timestampTZ, .interval, .blob:
            return type.postgres.oid
        default: return nil
        }
    }
}
