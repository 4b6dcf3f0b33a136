// Floating numbers as DuckDB prints them, and the calendar.
internal import Base

enum Printing {
    static func double(_ value: Double) -> String {
        if value.isNaN { return "nan" }
        if value.isInfinite { return value < 0 ? "-inf" : "inf" }
        let magnitude = abs(value)
        if magnitude != 0 && (magnitude >= 1e16 || magnitude < 1e-4) { return scientific(value) }
        return "\(value)"
    }

    /// `1e+20`, `1.5e-07`: two digits of exponent at least, no fraction where there is none.
    private static func scientific(_ value: Double) -> String {
        let parts = "\(value)".split(separator: "e")
        guard parts.count == 2, let exponent = Int(parts[1]) else { return "\(value)" }
        let mantissa = parts[0].hasSuffix(".0") ? parts[0].dropLast(2) : parts[0]
        let digits = abs(exponent) < 10 ? "0\(abs(exponent))" : "\(abs(exponent))"
        return "\(mantissa)e\(exponent < 0 ? "-" : "+")\(digits)"
    }
}

@inline(__always)
func floorDivide(_ value: Int64, _ divisor: Int64) -> Int64 {
    let quotient = value / divisor
    return value % divisor < 0 ? quotient - 1 : quotient
}

/// `CivilDate` for the columns of streams, which hold days in 64 bits.
enum Civil {
    static func date(_ days: Int64) -> (year: Int, month: Int, day: Int) {
        let date = CivilDate(daysSinceEpoch: Int(days))
        return (date.year, date.month, date.day)
    }

    static func days(_ year: Int, _ month: Int, _ day: Int) -> Int64 { Int64(CivilDate(year: year, month: month, day: day).daysSinceEpoch) }

    static func daysInMonth(_ year: Int, _ month: Int) -> Int {
        Int(days(month == 12 ? year + 1 : year, month == 12 ? 1 : month + 1, 1) - days(year, month, 1))
    }
}
