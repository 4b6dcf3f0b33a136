internal import Base
internal import Catalog
internal import Columnar
internal import Connectors

/// Reads what producers encode for want of a type: times as numbers, and Debezium's decimals and bytes as base64.
/// A column that is declared as the raw type, such as BIGINT for a time, keeps the raw value.
struct EncodedValues {
    private enum Decimals: String, CaseIterable { case text, base64 }

    static let options = ["epoch_unit", "decimal_encoding"]

    private let unit: EpochUnit
    private let decimals: Decimals
    private let isDebezium: Bool

    init(_ reader: inout OptionReader, isDebezium: Bool) throws(LeibrixError) {
        unit = try reader.choice("epoch_unit", default: .auto)
        decimals = try reader.choice("decimal_encoding", default: .text)
        self.isDebezium = isDebezium
    }

    /// Whether a column of this type may have encoded values without a schema that says so.
    func concerns(_ type: DataType) -> Bool {
        switch type.base {
        case .timestamp, .timestampTZ, .time: true
        case .date, .blob: isDebezium
        case .decimal: decimals == .base64
        default: type == .numeric && decimals == .base64
        }
    }

    /// nil where the token is read as usual.
    func value(_ token: JSONToken, _ known: ConnectType?, for column: DataType.Field) throws(RecordFault) -> Value? {
        switch token.kind {
        case .number:
            let text = String(decoding: token.bytes, as: UTF8.self)
            return try value(Int64(text).map(Value.integer) ?? .double(Double(text) ?? .nan), known, for: column)
        case .string where known != .text: return try value(base64: token.bytes, known, for: column)
        case .nested where known == .variableDecimal && Self.holdsNumbers(column.type):
            let json = try? JSON.parse(utf8: Array(token.bytes))
            let bytes = json?["value"]?.string.flatMap { Base64.decode($0) }
            return try Self.decimal(bytes, scale: json?["scale"]?.integer.map(Int.init), column)
        default: return nil
        }
    }

    private func value(base64 text: ArraySlice<UInt8>, _ known: ConnectType?, for column: DataType.Field)
        throws(RecordFault) -> Value?
    {
        var bytes: [UInt8]? { Base64.decode(String(decoding: text, as: UTF8.self)) }
        if case .decimal(let scale)? = known, Self.holdsNumbers(column.type) {
            return try Self.decimal(bytes, scale: scale, column)
        }
        switch column.type.base {
        // Our own sinks write \x and hexadecimal digits.
        case .blob where isDebezium && text.first != UInt8(ascii: "\\"):
            guard let bytes else { throw RecordFault("column \"\(column.name)\" is not base64") }
            return .blob(bytes)
        case .decimal(_, let scale) where decimals == .base64: return try Self.decimal(bytes, scale: Int(scale), column)
        case .varchar where decimals == .base64 && column.type == .numeric:
            throw RecordFault("column \"\(column.name)\" needs a declared scale, since the record has no schema")
        default: return nil
        }
    }

    /// For a number of JSON, or any value of Avro.
    func value(_ raw: Value, _ known: ConnectType?, for column: DataType.Field) throws(RecordFault) -> Value? {
        switch (raw, column.type.base) {
        case (.integer, .timestamp), (.integer, .timestampTZ), (.double, .timestamp), (.double, .timestampTZ):
            if known == .days, case .integer(let days) = raw { return Self.date(Int32(clamping: days)) }
            let unit = if case .timestamp(let own)? = known { own } else { self.unit }
            guard let micros = unit.micros(raw) else { throw Self.unknownUnit(raw, column) }
            // Debezium writes infinity as nearly the largest number.
            return .timestamp(micros.magnitude < 9_223_372_000_000_000_000 ? Int64(micros) : micros < 0 ? -.max : .max)
        case (.integer(let count), .time):
            let unit = if case .time(let own)? = known { own } else { self.unit }
            guard let micros = count == 0 ? 0 : unit.micros(raw), (0...86_400_000_000).contains(micros) else {
                throw Self.unknownUnit(raw, column)
            }
            return .time(Int64(micros))
        case (.integer(let days), .date) where known == .days || known == nil && isDebezium:
            return Int32(exactly: days).map(Self.date)
        case (.structure(let fields), _) where known == .variableDecimal && Self.holdsNumbers(column.type):
            guard fields.count == 2, case .integer(let scale) = fields[0].value, case .blob(let bytes) = fields[1].value
            else { return nil }
            return try Self.decimal(bytes, scale: Int(scale), column)
        default: return nil
        }
    }

    /// Debezium writes the infinite dates as two days of the year -5877611.
    private static func date(_ days: Int32) -> Value {
        .date(days == -2_147_472_692 ? .max : days == -2_147_472_691 ? -.max : days)
    }

    private static func holdsNumbers(_ type: DataType) -> Bool {
        type == .numeric || ![.varchar, .blob].contains(type.base)
    }

    private static func unknownUnit(_ number: Value, _ column: DataType.Field) -> RecordFault {
        RecordFault(
            "column \"\(column.name)\" is \(column.type), and the unit of \(number.shownText) is unclear: set epoch_unit"
        )
    }

    private static func decimal(_ bytes: [UInt8]?, scale: Int?, _ column: DataType.Field) throws(RecordFault) -> Value {
        guard let bytes, (1...16).contains(bytes.count), let scale, (0...38).contains(scale) else {
            throw RecordFault("column \"\(column.name)\" is no encoded decimal of up to 38 digits")
        }
        let digits = bytes.reduce(Int128(bytes[0] < 0x80 ? 0 : -1)) { $0 << 8 | Int128($1) }
        guard digits.magnitude < 100_000_000_000_000_000_000_000_000_000_000_000_000 else {
            throw RecordFault("column \"\(column.name)\" has over 38 digits")
        }
        return .decimal(digits, width: 38, scale: UInt8(scale))
    }
}
