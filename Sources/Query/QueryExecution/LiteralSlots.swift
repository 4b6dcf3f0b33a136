// Which literals of a shape its generic plan takes as slots (ADR 0052). Those that have always had one value stay
// constants, which the optimizer can use.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import PostgresInput
internal import SQLSyntax

struct LiteralSlots {
    /// Ascending indexes of the literals that have differed.
    private(set) var varying: [Int] = []
    /// Those of the last plan for the values. A slot must not show in a column's name.
    var columns: [DataType.Field]?
    private let first: [SlottedText.Literal]

    init(_ text: SlottedText) { first = text.literals }

    /// Whether the text has the constants of the texts before it.
    func fits(_ text: SlottedText) -> Bool { varied(by: text) == varying }

    /// Returns whether a further literal has differed.
    mutating func note(_ text: SlottedText) -> Bool { exchange(&varying, with: varied(by: text)) != varying }

    /// Whether each slot means what its literal does in a statement of this dialect.
    func keepMeaning(in text: SlottedText, _ dialect: SQLDialect?) -> Bool {
        dialect == .postgres || varying.allSatisfy { !text.literals[$0].needsPostgres }
    }

    private func varied(by text: SlottedText) -> [Int] {
        first.indices.filter { first[$0] != text.literals[$0] || varying.contains($0) }
    }

    /// nil if one is not spelled so plainly that every dialect and setting reads it alike. `compared` are the types
    /// that the engine has found for the slots.
    func values(of text: SlottedText, compared: [Int: DataType?], isInUTC: Bool) -> QueryParameters? {
        var values: QueryParameters = [:]
        for (offset, index) in varying.enumerated() {
            let (literal, number): (SlottedText.Literal, Int) = (text.literals[index], text.firstNumber + offset)
            if literal.kind == .decimal {
                guard let value = try? DecimalInput.value(String(decoding: literal.bytes, as: UTF8.self)),
                    case .decimal(let digits, _, let scale) = value
                else { return nil }
                // The engine counts leading zeros too.
                let width = UInt8(literal.bytes.count - 1)
                values[number] = (.decimal(digits, width: width, scale: scale), .decimal(width: width, scale: scale))
                continue
            }
            guard let type = Self.types[literal.kind] ?? compared[number].flatMap(\.self),
                let value = Self.value(literal.bytes, type, isInUTC: isInUTC),
                literal.kind != .string || type != .integer && type != .bigInt
            else { return nil }
            values[number] = (value, type)
        }
        return values
    }

    private static let types: [SlottedText.Literal.Kind: DataType] = [
        .integer: .integer, .bigint: .bigInt, .date: .date, .timestamp: .timestamp, .timestamptz: .timestampTZ,
        .uuid: .uuid, .interval: .varchar,
    ]

    private static func value(_ bytes: ArraySlice<UInt8>, _ type: DataType, isInUTC: Bool) -> Value? {
        let text = String(decoding: bytes, as: UTF8.self)
        switch type {
        case .varchar: return text.momentWord == nil ? .string(text) : nil
        case .integer, .bigInt: return Int64(text).map(Value.integer)
        case .uuid: guard bytes.count == 32 || bytes.count == 36 else { return nil }
        case .date, .timestamp, .timestampTZ: guard isISO(bytes, type, isInUTC: isInUTC) else { return nil }
        default: return nil
        }
        return try? ValueInput(zone: .utc).value(text, type)
    }

    /// With the parts that the type has, and no others.
    private static func isISO(_ bytes: ArraySlice<UInt8>, _ type: DataType, isInUTC: Bool) -> Bool {
        let (zero, nine): (UInt8, UInt8) = (UInt8(ascii: "0"), UInt8(ascii: "9"))
        var form = Substring(decoding: bytes.map { (zero...nine).contains($0) ? zero : $0 }, as: UTF8.self)
        func take(_ spellings: String...) -> Bool {
            guard let found = spellings.first(where: { form.hasPrefix($0) }) else { return false }
            form = form.dropFirst(found.count)
            return true
        }
        guard take("0000-00-00") else { return false }
        let hasTime: Bool = type != .date && take(" 00:00:00", "T00:00:00")
        if hasTime { _ = take(".000000", ".00000", ".0000", ".000", ".00", ".0") }
        let hasZone: Bool = hasTime && type == .timestampTZ && take("+00:00", "-00:00", "+00", "-00", "Z")
        return form.isEmpty && (type != .timestampTZ || hasZone || isInUTC)
    }
}
