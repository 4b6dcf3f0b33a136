// Text literals read as other types: the plain forms, on which PostgreSQL and DuckDB agree. Any other form gives nil, and
// DuckDB reads it or words the error.

internal import Base
internal import Columnar
internal import PostgresInput

enum LiteralText {
    static func value(_ text: String, _ type: ScalarType) -> Scalar? {
        switch type.kind {
        case .varchar: .string(text)
        case .boolean: boolean(text)
        case .tinyInt, .smallInt, .integer, .bigInt: integer(text, type)
        case .decimal: decimal(text, type)
        case .open: plainNumeric(text)
        case .date: text.utf8.count == 10 ? micros(text).map { .integer($0 / Temporals.microsPerDay) } : nil
        case .timestamp: micros(text).map { .integer($0) }
        default: nil
        }
    }

    /// Thirty-two digits, with hyphens in their usual places or without.
    static func uuid(_ text: String) -> Value? {
        let groups = text.split(separator: "-", omittingEmptySubsequences: false)
        guard [[32], [8, 4, 4, 4, 12]].contains(groups.map(\.utf8.count)), groups.allSatisfy({ $0.allSatisfy(\.isHexDigit) }) else { return nil }
        return UInt128(groups.joined(), radix: 16).map { .uuid($0) }
    }

    private static func boolean(_ text: String) -> Scalar? {
        switch text.lowercased() {
        case "t", "true": .boolean(true)
        case "f", "false": .boolean(false)
        default: nil
        }
    }

    private static func integer(_ text: String, _ type: ScalarType) -> Scalar? {
        guard let number = Int64(text), type.range.contains(number) else { return nil }
        return .integer(number)
    }

    private static func decimal(_ text: String, _ type: ScalarType) -> Scalar? {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count <= 2, let whole = parts.first, !whole.isEmpty, whole != "-" else { return nil }
        let fraction = parts.count == 2 ? parts[1] : ""
        guard fraction.utf8.allSatisfy({ (48...57).contains($0) }), fraction.utf8.count <= Int(type.scale),
            text.utf8.count <= 36, parts.count == 1 || !fraction.isEmpty,
            let digits = Int128(whole + fraction + String(repeating: "0", count: Int(type.scale) - fraction.utf8.count)),
            digits.magnitude < powersOfTen[Int(type.width)].magnitude
        else { return nil }
        return .wide(digits)
    }

    /// A text that is the number's own.
    private static func plainNumeric(_ text: String) -> Scalar? { Value.decimal(numeric: text)?.numericText == text ? .string(text) : nil }

    private static let timePattern: [UInt8] = Array("9999-99-99 29:59:59.999999".utf8)

    /// YYYY-MM-DD[ HH:MM:SS[.ffffff]], without hour 24 and leap seconds. Each digit of `timePattern` is a maximum.
    private static func micros(_ text: String) -> Int64? {
        let count: Int = text.utf8.count
        let fits: Bool = zip(text.utf8, timePattern).allSatisfy { byte, most in
            (48...57).contains(most) ? (48...most).contains(byte) : byte == most
        }
        guard fits, count == 10 || count == 19 || (21...26).contains(count),
            !text.utf8.dropFirst(11).starts(with: "24".utf8),
            case .timestamp(let micros)? = try? TemporalInput(zone: .utc).value(text, .timestamp)
        else { return nil }
        return micros
    }
}
