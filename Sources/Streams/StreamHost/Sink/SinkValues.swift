// Which types of a stream go into which of a table, and the values then.
internal import Base
internal import Catalog
internal import Columnar

enum SinkValues {
    static func fits(_ from: DataType, _ to: DataType) -> Bool {
        if from == .numeric, case .decimal = to.base { return true }
        if from == .numeric { return to.base == .varchar || to.base == .double }
        return to == .numeric ? isExact(from) : from.base == to.base || widens(from.base, to.base)
    }

    private static func isExact(_ type: DataType) -> Bool { if case .decimal = type.base { true } else { wholeRange(type.base) != nil } }

    /// Whether a column's values go into another type as they are, or are refused one by one.
    private static func widens(_ from: DataType, _ to: DataType) -> Bool {
        if case .decimal(_, let scale) = to {
            if case .decimal(_, let own) = from { return own <= scale }
            return wholeRange(from) != nil
        }
        if to == .double { return from == .real || wholeRange(from) != nil }
        return wholeRange(from) != nil && wholeRange(to) != nil
    }

    /// The values of a type of whole numbers.
    private static func wholeRange(_ type: DataType) -> ClosedRange<Int128>? {
        func range<T: FixedWidthInteger>(_: T.Type) -> ClosedRange<Int128> { Int128(T.min)...Int128(T.max) }
        return switch type {
        case .tinyInt: range(Int8.self)
        case .smallInt: range(Int16.self)
        case .integer: range(Int32.self)
        case .bigInt: range(Int64.self)
        case .hugeInt: range(Int128.self)
        default: nil
        }
    }

    /// A value as the table's column holds it. Throws `outOfRange`: the sink says so, and waits for a table that can.
    static func stored(_ value: Value, _ column: TableColumn) throws(LeibrixError) -> Value {
        if column.type == .numeric { return value.numericText.map { Value.string($0) } ?? value }
        let number: Int128
        var scale: UInt8 = 0
        switch value {
        case .real(let real): return column.type.base == .double ? .double(Double(real)) : value
        case .string(let text): return try stored(numeric: text, column)
        case .integer(let whole): number = Int128(whole)
        case .hugeInt(let whole): number = whole
        case .decimal(let digits, _, let own): (number, scale) = (digits, own)
        default: return value
        }
        switch column.type.base {
        case .double where scale == 0: return .double(Double(number))
        case .decimal(let width, let wanted) where wanted >= scale:
            let (digits, overflows) = number.multipliedReportingOverflow(by: scaled(1, wanted - scale))
            guard !overflows, digits.magnitude < UInt128(scaled(1, min(width, 38))) else { throw outOfRange(number, column) }
            return .decimal(digits, width: width, scale: wanted)
        case let type:
            guard let range = wholeRange(type) else { return value }
            guard range.contains(number) else { throw outOfRange(number, column) }
            return type == .hugeInt ? .hugeInt(number) : .integer(Int64(number))
        }
    }

    /// A text as it is, unless the column is of numbers: then it is a numeric, which is rounded as an INSERT would.
    private static func stored(numeric text: String, _ column: TableColumn) throws(LeibrixError) -> Value {
        if column.type.base == .double { return .double(Double(text) ?? .nan) }
        guard case .decimal(let width, let scale) = column.type.base else { return .string(text) }
        guard let digits = OpenNumeric(text).decimal(width: Int(width), scale: Int(scale)) else { throw outOfRange(text, column) }
        return .decimal(digits, width: width, scale: scale)
    }

    private static func outOfRange(_ number: some CustomStringConvertible, _ column: TableColumn) -> LeibrixError {
        LeibrixError(
            .outOfRange, "\(number) is out of range for column \"\(column.name)\" of type \(column.type)",
            hint: "DROP the sink, and write into a table with a wider column.")
    }

    private static func scaled(_ number: Int128, _ scale: UInt8) -> Int128 { (0..<scale).reduce(number) { value, _ in value &* 10 } }

    /// Whether `stored` is all that the column asks of values of that type. Lengths of texts aside: `isShort` tells.
    static func isStoredPlainly(_ type: DataType, in column: TableColumn) -> Bool {
        guard column.type == type || column.type == column.type.base || column.type == .numeric else { return false }
        if case .length? = column.modifier { return true }
        return column.modifier == nil
    }

    /// Whether no text can be too long for the column.
    static func isShort(_ values: Column, for column: TableColumn) -> Bool {
        guard case .length(let length)? = column.modifier, column.modifier != .anyLength, values.type.base == .varchar, column.type.base == .varchar else { return true }
        return (0..<values.count).allSatisfy { !values.isValid($0) || values.bytes(at: $0).count <= length }
    }
}
