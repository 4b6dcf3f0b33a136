/// What `interval day to second(3)` keeps of a value, as PostgreSQL's modifier says it: a bit a field in the high half, digits of a second in the low one.
public struct IntervalFields: Sendable, Hashable {
    public let modifier: Int32

    /// From the largest to the smallest.
    private static let fields: [(name: String, bit: Int32)] = [("year", 4), ("month", 2), ("day", 8), ("hour", 1_024), ("minute", 2_048), ("second", 4_096)]
    private static let everyField: Int32 = 0x7FFF
    private static let everyDigit: Int32 = 0xFFFF

    public init(modifier: Int32) { self.modifier = modifier }

    /// `words` are none, one field, or the first and the last. nil where SQL has no such interval.
    public init?(_ words: [String], digits: Int?) {
        let places = words.compactMap { word in Self.fields.firstIndex { $0.name == word } }
        guard places.count == words.count, places.count < 2 || places[0] < places[1] && (places[0] < 2) == (places[1] < 2),
            digits == nil || (words.last ?? "second") == "second" && digits ?? 0 >= 0
        else { return nil }
        let bits = places.first.map { first in Self.fields[first...(places.last ?? first)].reduce(0) { $0 | $1.bit } } ?? Self.everyField
        modifier = bits << 16 | (digits.map { Int32(min($0, 6)) } ?? Self.everyDigit)
    }

    public static func isField(_ word: String) -> Bool { fields.contains { $0.name == word } }

    private var names: [String] { modifier >> 16 == Self.everyField ? [] : Self.fields.filter { modifier >> 16 & $0.bit != 0 }.map(\.name) }
    private var digits: Int? { modifier & 0xFFFF == Self.everyDigit ? nil : Int(modifier & 0xFFFF) }

    /// The type as SQL writes it.
    public var sql: String {
        let range = names.count > 1 ? " \(names[0]) to \(names[names.count - 1])" : names.first.map { " " + $0 } ?? ""
        return "interval" + range + (digits.map { "(\($0))" } ?? "")
    }

    /// Without what is smaller than the last field; seconds are rounded.
    public func fitted(months: Int32, days: Int32, micros: Int64) -> (months: Int32, days: Int32, micros: Int64) {
        switch names.last {
        case "year": return (months / 12 * 12, 0, 0)
        case "month": return (months, 0, 0)
        case "day": return (months, days, 0)
        case "hour": return (months, days, micros / 3_600_000_000 * 3_600_000_000)
        case "minute": return (months, days, micros / 60_000_000 * 60_000_000)
        default:
            let unit = (min(digits ?? 6, 6)..<6).reduce(Int128(1)) { unit, _ in unit * 10 }
            return (months, days, Int64(clamping: (Int128(micros) + Int128(micros.signum()) * (unit / 2)) / unit * unit))
        }
    }
}
