// Flight SQL sends a numeric without a precision as decimal128(38, 18), which data frames can compute with. Division
// gives as many places as it likes, so further places are rounded. Any other value that does not fit is an error.
// A numeric(p, s) of more than 38 digits is sent alike, but with its own scale where that is larger, and never rounded.
internal import Base
internal import Columnar
package import Doorway

enum ArrowNumeric {
    private static let precision: Int = 38
    private static let scale: Int = 18
    static let type: DataType = .decimal(width: UInt8(precision), scale: UInt8(scale))

    /// The type with this decimal in the place of each such numeric.
    static func replacing(in type: DataType) -> DataType {
        switch type {
        case .list(let element): .list(replacing(in: element))
        case .array(let element, let size): .array(replacing(in: element), size: size)
        case .structure(let fields): .structure(fields.map { DataType.Field($0.name, replacing(in: $0.type)) })
        case .map(let key, let value): .map(key: replacing(in: key), value: replacing(in: value))
        default: type == .numeric ? Self.type : type
        }
    }

    /// For a column of a result.
    static func sentType(of column: ResultColumn) -> DataType {
        guard column.type == .numeric, let modifier = column.declared?.modifier, modifier >= 4,
            case let own = Int(modifier - 4) & 0x7FF, (scale + 1...1_000).contains(own)
        else { return replacing(in: column.type) }
        return .decimal(width: UInt8(precision), scale: UInt8(min(own, precision)))
    }

    /// The decimal's unscaled value, for a numeric's text. Halves are rounded away from zero.
    static func unscaled(_ text: [UInt8], scale: Int) throws(LeibrixError) -> Int128 {
        let (zero, isNegative): (UInt8, Bool) = (UInt8(ascii: "0"), text.first == UInt8(ascii: "-"))
        let digits: ArraySlice<UInt8> = text.dropFirst(isNegative ? 1 : 0).drop { $0 == zero }
        let whole: ArraySlice<UInt8> = digits.prefix { $0 != UInt8(ascii: ".") }
        let fraction: ArraySlice<UInt8> = digits.dropFirst(whole.count + 1)
        guard whole.count <= precision - scale, whole.allSatisfy({ $0 &- zero < 10 }),
            fraction.allSatisfy({ $0 &- zero < 10 }),
            scale == Self.scale || fraction.dropFirst(scale).allSatisfy({ $0 == zero })
        else { throw misfit(text, scale: scale) }
        var value: Int128 = 0
        for digit in whole { value = value * 10 + Int128(digit - zero) }
        for digit in fraction.prefix(scale) { value = value * 10 + Int128(digit - zero) }
        for _ in min(fraction.count, scale)..<scale { value *= 10 }
        if let next = fraction.dropFirst(scale).first, next - zero >= 5 { value += 1 }
        guard value < limit, value != 0 || fraction.allSatisfy({ $0 == zero }) else { throw misfit(text, scale: scale) }
        return isNegative ? -value : value
    }

    /// A hugeint is sent as a decimal, and may have one digit more.
    static func requireFit(hugeInt value: Int128) throws(LeibrixError) {
        guard value.magnitude >= limit.magnitude else { return }
        throw LeibrixError(
            .outOfRange, "the hugeint \(value) does not fit decimal(\(precision), 0)",
            hint: "Cast it to double precision or text.")
    }

    private static let limit: Int128 = 100_000_000_000_000_000_000_000_000_000_000_000_000

    private static func misfit(_ text: [UInt8], scale: Int) -> LeibrixError {
        let shown: String = String(decoding: text.prefix(60), as: UTF8.self) + (text.count > 60 ? "…" : "")
        return LeibrixError(
            .outOfRange,
            "the numeric \(shown) does not fit decimal(\(precision), \(scale)), and flight_numeric is not text",
            hint: "Cast it to double precision or numeric(p, s), or change that setting.")
    }
}

extension FormatContext {
    /// The columns as Flight SQL sends them.
    package func flightColumns(_ columns: [ResultColumn]) -> [ResultColumn] {
        isFlightNumericText ? columns : columns.map { ResultColumn($0.name, ArrowNumeric.sentType(of: $0)) }
    }
}
