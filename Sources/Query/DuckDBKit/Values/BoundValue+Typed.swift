package import Base
internal import CDuckDB
package import Columnar

extension BoundValue {
    /// A `duckdb_value` of exactly `type` where the value has one, or else of the value's natural type.
    ///
    /// DuckDB plans a statement again when a parameter arrives in another type than it was planned for, so an INTEGER
    /// parameter should not be bound as BIGINT.
    package init(_ value: Value, as type: DataType) throws(LeibrixError) {
        try unsafe self.init(taking: Self.make(value, type) ?? BoundValue.make(value))
    }

    private static func make(_ value: Value, _ type: DataType) -> duckdb_value? {
        if type == .numeric { return unsafe numeric(value) }
        return switch (value, type.base) {
        case (.integer(let number), let base): unsafe make(number, base)
        case (.unsigned(let number), let base):
            unsafe Int64(exactly: number).flatMap { unsafe make($0, base) }
        case (.real(let number), .double): unsafe duckdb_create_double(Double(number))
        case (.decimal(let digits, _, let scale), .decimal(let width, let wanted)) where scale == wanted && digits.magnitude < power(width):
            unsafe duckdb_create_decimal(duckdb_decimal(width: width, scale: scale, value: duckdb_hugeint(digits)))
        case (.list(let items), .list(let element)) where needsType(items, element): unsafe makeList(items, of: element)
        default: nil
        }
    }

    /// Whole numbers would make a BIGINT[], and no values at all a VARCHAR[].
    private static func needsType(_ items: [Value], _ element: DataType) -> Bool {
        let plain: [DataType] = [
            .bigInt, .boolean, .real, .double, .date, .time, .timestamp, .timestampTZ, .interval, .uuid,
        ]
        let isNarrow: Bool = [.tinyInt, .smallInt, .integer].contains(element)
        return (isNarrow || plain.contains(element))
            && items.allSatisfy { item in if case .integer = item { isNarrow } else { item.isNull } }
    }

    private static func numeric(_ value: Value) -> duckdb_value? {
        guard let text = value.numericText else { return nil }
        return unsafe lbx_numeric_value(text, idx_t(text.utf8.count))
    }

    private static func power(_ width: UInt8) -> UInt128 { (0..<width).reduce(1) { power, _ in power * 10 } }

    private static func make(_ number: Int64, _ type: DataType) -> duckdb_value? {
        switch type {
        case .tinyInt: unsafe Int8(exactly: number).map { unsafe duckdb_create_int8($0) }
        case .smallInt: unsafe Int16(exactly: number).map { unsafe duckdb_create_int16($0) }
        case .integer: unsafe Int32(exactly: number).map { unsafe duckdb_create_int32($0) }
        case .unsignedTinyInt: unsafe UInt8(exactly: number).map { unsafe duckdb_create_uint8($0) }
        case .unsignedSmallInt: unsafe UInt16(exactly: number).map { unsafe duckdb_create_uint16($0) }
        case .unsignedInteger: unsafe UInt32(exactly: number).map { unsafe duckdb_create_uint32($0) }
        case .unsignedBigInt: unsafe UInt64(exactly: number).map { unsafe duckdb_create_uint64($0) }
        case .hugeInt: unsafe duckdb_create_hugeint(duckdb_hugeint(Int128(number)))
        default: nil
        }
    }
}
