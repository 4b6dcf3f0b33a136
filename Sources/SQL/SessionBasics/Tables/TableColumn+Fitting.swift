// Values that are stored without passing the engine's casts: by key, as written, and by COPY.
package import Base
internal import Catalog
package import Columnar
internal import PostgresInput
internal import SQLPlanning

extension TableColumn {
    /// A value as the column's declared type has it.
    package func fitted(_ value: Value) throws(LeibrixError) -> Value {
        if type.asksOfValues { return try type.fitted(value) }
        guard let modifier else { return value }
        switch (modifier, value) {
        case (.length(let length), .string(let text)):
            guard text.utf8.count > length, text.unicodeScalars.count > length else { return value }
            return .string(try shortened(text, to: length))
        case (_, .list(let elements)) where modifier != .anyLength: return .list(try elements.map(fitted))
        case (.fixedLength(let length), .string(let text)) where type.base == .varchar:
            let trimmed = Self.trimmed(text)
            guard trimmed.utf8.count <= length || trimmed.unicodeScalars.count <= length else { throw .tooLong(self) }
            return .string(trimmed)
        case (.fixedLength(let length), .string(let text)) where type.base == .bit:
            guard text.utf8.count != length else { return value }
            throw LeibrixError(.invalidValue, "bit string length \(text.utf8.count) does not match type bit(\(length))", hint: "Give all its bits.", sqlState: "22026")
        case (.fixedLength(let length), .string(let text)): return .string(try shortened(text, to: length))
        case (.precision(let bytes), .string(let text)) where type.base == .varchar || type == .list(.varchar):
            var scalars: Substring.UnicodeScalarView = text.unicodeScalars.prefix(bytes)
            while Substring(scalars).utf8.count > bytes { scalars = scalars.dropLast() }
            return .string(String(scalars))
        case (.precision, .integer(let number)) where UInt32(exactly: number) == nil:
            throw LeibrixError(.outOfRange, "OID out of range", hint: "An oid is between 0 and 4294967295.")
        case (.precision(let digits), .timestamp(let micros)): return .timestamp(Self.rounded(micros, digits))
        case (.precision(let digits), .timestampTZ(let micros)): return .timestampTZ(Self.rounded(micros, digits))
        case (.precision(let digits), .time(let micros)): return .time(Self.rounded(micros, digits))
        case (.precision(let digits), .timeTZ(let micros, let offset)): return .timeTZ(Self.rounded(micros, digits), offset: offset)
        case (.fields(let fields), .interval(let months, let days, let micros)):
            let kept = fields.fitted(months: months, days: days, micros: micros)
            return .interval(months: kept.months, days: kept.days, micros: kept.micros)
        case (.digits(let precision, let scale), .string(let text)):
            guard let number = OpenNumeric(text).fitted(precision: precision, scale: scale) else { throw .numericOverflow(precision: precision, scale: scale) }
            return .string(number.text)
        default: return value
        }
    }

    /// Whether `fitted` may give another value than it gets, or refuse it.
    package var changesValues: Bool { modifier != nil || type.asksOfValues }

    /// Whether `fitted` would give back every value of a column of rows, and none is missing.
    package func takesPlainly(_ values: Column) -> Bool {
        if isNotNull && values.hasNulls { return false }
        // A batch has decimals in their column's scale.
        if type.asksOfValues, !type.isDecimal { return false }
        switch modifier {
        case nil: return true
        case .length(let length) where type.base == .varchar: return (0..<values.count).allSatisfy { values.bytes(at: $0).count <= length }
        case .fixedLength(let length) where type.base == .varchar:
            return (0..<values.count).allSatisfy { row in
                let bytes = values.bytes(at: row)
                return bytes.count <= length && (bytes.isEmpty || bytes[bytes.count - 1] != 0x20)
            }
        default: return false
        }
    }

    /// Blanks at the end may go.
    private func shortened(_ text: String, to length: Int) throws(LeibrixError) -> String {
        let scalars = text.unicodeScalars
        guard scalars.dropFirst(length).allSatisfy({ $0 == " " }) else { throw .tooLong(self) }
        return String(String.UnicodeScalarView(scalars.prefix(length)))
    }

    private static func trimmed(_ text: String) -> String {
        guard text.utf8.last == 0x20 else { return text }
        var end = text.utf8.endIndex
        while end > text.utf8.startIndex, text.utf8[text.utf8.index(before: end)] == 0x20 { end = text.utf8.index(before: end) }
        return String(text[..<end])
    }

    private static func rounded(_ micros: Int64, _ digits: Int) -> Int64 {
        let unit: Int64 = (0..<(6 - digits)).reduce(1) { unit, _ in unit * 10 }
        // Infinity stays what it is.
        guard (.min + 2 * unit ... .max - unit).contains(micros) else { return micros }
        let shifted = micros + unit / 2
        return shifted - ((shifted % unit) + unit) % unit
    }
}

extension DataType {
    /// Whether `fitted` has anything to do.
    fileprivate var asksOfValues: Bool {
        switch base {
        case .decimal: true
        case .list(let element), .array(let element, _): element.asksOfValues
        case .structure(let fields): fields.contains(where: \.type.asksOfValues)
        default: isJSONB || self == .json
        }
    }

    /// Storage takes the digits of a decimal as they are, and a document for what it says it is: inside arrays and rows, too.
    fileprivate func fitted(_ value: Value) throws(LeibrixError) -> Value {
        switch (base, value) {
        case (.decimal(let width, let scale), .decimal(let digits, _, let given)): return try Self.rescaled(digits, Int(given), width, scale)
        case (.list(let element), .list(let items)), (.array(let element, _), .list(let items)): return .list(try items.map(element.fitted))
        case (.structure(let types), .structure(let fields)) where types.count == fields.count:
            return .structure(try zip(types, fields).map { (own, field) throws(LeibrixError) in .init(field.name, try own.type.fitted(field.value)) })
        case (_, .string(let text)) where isJSONB: return .string(try JSONBText.canonical(text))
        case (_, .string(let text)) where self == .json:
            // A json keeps numbers and characters that a jsonb cannot hold.
            do throws(LeibrixError) { _ = try JSONBText.canonical(text) } catch { if error.sqlState == "22P02" { throw error } }
            return value
        default: return value
        }
    }

    /// A decimal in the column's scale, halves rounded away from zero.
    private static func rescaled(_ digits: Int128, _ given: Int, _ width: UInt8, _ scale: UInt8) throws(LeibrixError) -> Value {
        var digits = digits
        var shift = Int(scale) - given
        var last: Int128 = 0
        while shift < 0 {
            last = digits % 10
            digits /= 10
            shift += 1
        }
        if last.magnitude >= 5 { digits += last < 0 ? -1 : 1 }
        let limit: Int128 = (0..<Int(width)).reduce(1) { power, _ in power * 10 }
        while shift > 0, digits.magnitude < limit.magnitude {
            digits *= 10
            shift -= 1
        }
        guard digits.magnitude < limit.magnitude else { throw .numericOverflow(precision: Int(width), scale: Int(scale)) }
        return .decimal(digits, width: width, scale: scale)
    }
}

extension Value {
    /// Of a text, or an element of a list.
    package var endsWithBlank: Bool {
        switch self {
        case .string(let text): text.utf8.last == 0x20
        case .list(let items): items.contains(where: \.endsWithBlank)
        default: false
        }
    }
}
