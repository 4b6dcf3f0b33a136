// Constants: the type each has by itself, and what it becomes in the column that it is written to. A conversion of a constant is done at
// once. What is not decided here is nil, and the statement goes the general way.
internal import Base
internal import Catalog
internal import Columnar
internal import PostgresInput

struct Constant: Sendable {
    /// A text without a type is `.string`.
    var value: Value
    /// pg_type's number.
    var type: UInt32
    var position: Int
}

/// What constants are read with.
struct ConstantReader {
    let input: ValueInput

    init(zone: TimeZone) { input = ValueInput(zone: zone) }

    /// nil for what is no constant.
    func constant(_ expression: ExpressionSyntax) -> Constant? {
        let (value, type): (Value, UInt32)
        switch expression.kind {
        case .null: (value, type) = (.null, PostgresOID.unknown)
        case .boolean(let flag): (value, type) = (.boolean(flag), PostgresOID.bool)
        case .integer(let number): (value, type) = (.integer(number), PostgresOID.int4)
        case .string(let text): (value, type) = (.string(text), PostgresOID.unknown)
        case .decimal(let text):
            if let number = Int64(text) {
                (value, type) = (.integer(number), PostgresOID.int8)
            } else if let number = try? DecimalInput.value(text) {
                (value, type) = (number, PostgresOID.numeric)
            } else if let number = try? NumericInput.text(text) {
                (value, type) = (.string(number), PostgresOID.numeric)
            } else {
                return nil
            }
        case .cast(let operand, let name): return cast(operand, name, expression.position)
        default: return nil
        }
        return Constant(value: value, type: type, position: expression.position)
    }

    /// `DATE '…'`, `3::bigint`, `true`.
    private func cast(_ operand: ExpressionSyntax, _ name: TypeSyntax, _ position: Int) -> Constant? {
        guard let inner = constant(operand), name.dimensions == 0, name.modifiers.isEmpty, let last = name.names.last,
            name.names.count == 1 || name.names[0] == "pg_catalog", let type = PostgresType[last], type.kind == .base
        else { return nil }
        if inner.type == type.oid || inner.value.isNull { return Constant(value: inner.value, type: type.oid, position: inner.position) }
        guard let target = type.dataType, CoercionRules.context(from: inner.type, to: type.oid) != nil else { return nil }
        var value: Value?
        if inner.type != PostgresOID.unknown {
            value = try? converted(inner.value, to: target)
        } else if case .string(let text) = inner.value {
            value = try? self.value(text, target)
        }
        return value.map { Constant(value: $0, type: type.oid, position: inner.position) }
    }

    // MARK: Columns

    /// The value that an assignment to the column stores, but for lengths and precisions. Throws PostgreSQL's errors; nil where the general way decides.
    func assigned(_ constant: Constant, to column: TableColumn) throws(LeibrixError) -> Value? {
        if constant.value.isNull { return .null }
        let target = column.type.postgres.oid
        if constant.type == PostgresOID.unknown {
            guard case .string(let text) = constant.value else { return nil }
            return try read(text, column.type)
        }
        guard column.namedType == nil else { return nil }
        guard let context = CoercionRules.context(from: constant.type, to: target), context <= .assignment else {
            throw LeibrixError(
                .typeMismatch, "column \"\(column.name)\" is of type \(Self.name(target)) but expression is of type \(Self.name(constant.type))",
                hint: "You will need to rewrite or cast the expression.", sqlState: "42804")
        }
        return try converted(constant.value, to: column.type)
    }

    /// A text without a type as a value of one. What dates and times may look like besides ISO 8601 the general way knows.
    func read(_ text: String, _ type: DataType) throws(LeibrixError) -> Value? {
        if type == .varchar { return .string(text) }
        if type == .numeric { return try input.value(text, type) }
        switch type.base {
        case .smallInt, .integer, .bigInt, .real, .double, .decimal, .boolean, .uuid, .blob: return try input.value(text, type)
        default: return try? value(text, type)
        }
    }

    private struct NotRead: Error {}

    private func value(_ text: String, _ type: DataType) throws -> Value {
        switch type.base {
        case .varchar where type == .varchar || type == .alias("jsonb", .varchar): return .string(text)
        case .smallInt, .integer, .bigInt, .real, .double, .decimal, .boolean, .uuid, .blob, .date, .time, .timeTZ, .timestamp, .timestampTZ, .interval:
            return try input.value(text, type)
        case .enumeration(let labels) where labels.contains(text): return .string(text)
        case .list(let element) where element == .varchar || element == .integer || element == .bigInt || element == .smallInt || element == .boolean:
            let value = try input.value(text, type)
            // Of more dimensions than one.
            if case .list(let items) = value, items.contains(where: { if case .list = $0 { true } else { false } }) { throw NotRead() }
            return value
        default: throw NotRead()
        }
    }

    // MARK: Conversions

    /// Numbers to numbers, and anything that is a constant to text.
    private func converted(_ value: Value, to type: DataType) throws(LeibrixError) -> Value? {
        if type == .numeric {
            guard let text = value.numericText else { return nil }
            return .string(try NumericInput.text(text))
        }
        switch (value, type.base) {
        case (.integer(let number), .smallInt): return try ranged(number, Int16.self, "smallint")
        case (.integer(let number), .integer): return try ranged(number, Int32.self, "integer")
        case (.integer, .bigInt), (.boolean, .boolean), (.decimal, .decimal), (.double, .double), (.uuid, .uuid), (.blob, .blob): return value
        case (.date, .date), (.time, .time), (.timestamp, .timestamp), (.timestampTZ, .timestampTZ), (.interval, .interval): return value
        case (.integer(let number), .decimal): return .decimal(Int128(number), width: 19, scale: 0)
        case (.integer(let number), .double): return .double(Double(number))
        case (.integer(let number), .real): return .real(Float(number))
        case (.decimal(let digits, _, let scale), .smallInt): return try ranged(Self.whole(digits, scale), Int16.self, "smallint")
        case (.decimal(let digits, _, let scale), .integer): return try ranged(Self.whole(digits, scale), Int32.self, "integer")
        case (.decimal(let digits, _, let scale), .bigInt): return try ranged(Self.whole(digits, scale), Int64.self, "bigint")
        case (.decimal(let digits, _, let scale), .double): return Double(Value.decimalText(digits, scale: scale)).map { .double($0) }
        case (.decimal(let digits, _, let scale), .real): return Float(Value.decimalText(digits, scale: scale)).map { .real($0) }
        case (.string, .varchar) where type == .varchar: return value
        case (.integer(let number), .varchar) where type == .varchar: return .string(String(number))
        case (.boolean(let flag), .varchar) where type == .varchar: return .string(flag ? "true" : "false")
        case (.decimal(let digits, _, let scale), .varchar) where type == .varchar: return .string(Value.decimalText(digits, scale: scale))
        default: return nil
        }
    }

    private func ranged<T: FixedWidthInteger>(_ number: some BinaryInteger, _: T.Type, _ name: String) throws(LeibrixError) -> Value {
        guard let value = T(exactly: number) else { throw LeibrixError(.outOfRange, "\(name) out of range", hint: "Use a smaller value, or widen the column.") }
        return .integer(Int64(value))
    }

    /// Halves away from zero.
    static func whole(_ digits: Int128, _ scale: UInt8) -> Int128 {
        let power = (0..<scale).reduce(Int128(1)) { power, _ in power * 10 }
        let (quotient, rest) = digits.quotientAndRemainder(dividingBy: power)
        return rest.magnitude * 2 < power.magnitude ? quotient : quotient + (digits < 0 ? -1 : 1)
    }

    /// As messages name it.
    static func name(_ type: UInt32) -> String {
        let names: [UInt32: String] = [
            16: "boolean", 20: "bigint", 21: "smallint", 23: "integer", 700: "real", 701: "double precision", 1043: "character varying", 1042: "character",
            1083: "time without time zone", 1114: "timestamp without time zone", 1184: "timestamp with time zone", 1266: "time with time zone",
        ]
        return names[type] ?? PostgresType[type]?.name ?? "unknown"
    }
}
