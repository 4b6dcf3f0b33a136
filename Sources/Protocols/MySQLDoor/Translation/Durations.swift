// MySQL's TIME is a duration from -838:59:59 to 838:59:59, and the engine's is a time of day. So the functions of
// times compute with signed microseconds.
internal import Base

enum Durations {
    private static let microsMax: Int = 3_020_399_000_000
    /// A sign, days, hours, and the rest.
    private static let spelling: String = #"'^ *(-?)(?:([0-9]{1,2}) +)?([0-9]{1,9})((?::[0-9]+){1,2}(?:\.[0-9]*)?) *$'"#
    /// The microseconds of each part, and where it starts again.
    static let parts: [String: (micros: Int, modulus: Int)] = [
        "HOUR": (3_600_000_000, 839), "MINUTE": (60_000_000, 60), "SECOND": (1_000_000, 60),
        "MICROSECOND": (1, 1_000_000),
    ]

    static func call(_ name: String, _ arguments: [Term]) -> Term? {
        switch (name, arguments.count) {
        case ("TIMEDIFF", 2): return difference(arguments[0], arguments[1])
        case ("TIME", 1): return time(arguments[0])
        case ("TIME_TO_SEC", 1): return Term("divide(\(micros(arguments[0])), 1000000)", .integer)
        case (_, 1):
            let (unit, value) = (String(name.trimmingPrefix("EXTRACT ")), arguments[0])
            guard let (size, modulus) = parts[unit] else { return nil }
            if unit != "MICROSECOND", value.type.isMoment || value.type == .time {
                return Term("\(unit.lowercased())(\(value.asTime))", .integer)
            }
            // Only EXTRACT keeps the sign.
            return Term("\(unit == name ? "abs" : "")(divide(\(micros(value)), \(size)) % \(modulus))", .integer)
        default: return nil
        }
    }

    /// Clients get a TIME, unless the value is known not to be a time of day.
    static func time(_ value: Term) -> Term {
        let lead: Substring = value.literal?.contains(":") == true ? value.literal?.prefix { $0 != ":" } ?? "" : ""
        let isDuration: Bool = value.type == .duration || lead.hasPrefix("-") || Int(lead) ?? 0 >= 24
        return isDuration ? interval(value) : Term(value.asTime, .time)
    }

    static func interval(_ value: Term) -> Term {
        value.type == .duration ? value : Term("to_microseconds(\(micros(value)))", .duration)
    }

    /// 30:15:00 is 301500.
    static func number(_ value: Term) -> Term {
        Term("CAST(replace(split_part(\(value.asText), '.', 1), ':', '') AS BIGINT)", .integer)
    }

    private static func micros(_ value: Term) -> String {
        switch value.type {
        case .duration: "epoch_us(\(value.sql))"
        case .text: "coalesce(\(clamped(parsed(value))), epoch_us(\(value.asTime)))"
        default: "epoch_us(\(value.asTime))"
        }
    }

    /// NULL for a text that is not written as a duration, such as one with a date.
    private static func parsed(_ text: Term) -> String {
        func group(_ number: Int) -> String { "regexp_extract(\(text.sql), \(spelling), \(number))" }
        let hours: String = "(TRY_CAST('0' || \(group(2)) AS BIGINT) * 24 + TRY_CAST(\(group(3)) AS BIGINT))"
        let rest: String = "epoch_us(TRY_CAST('00' || \(group(4)) AS TIME))"
        return "((1 - 2 * length(\(group(1)))) * (\(hours) * 3600000000 + \(rest)))"
    }

    private static func clamped(_ micros: String) -> String {
        // `least` alone would skip a NULL.
        "(sign(\(micros)) * least(abs(\(micros)), \(microsMax)))"
    }

    /// Both values must have a date, or neither.
    private static func difference(_ end: Term, _ start: Term) -> Term {
        var ways: [String] = []
        if !end.type.isTime, !start.type.isTime {
            ways.append("epoch_us(\(end.asTimestamp)) - epoch_us(\(start.asTimestamp))")
        }
        if !end.type.isMoment, !start.type.isMoment {
            ways.append([end, start].map { $0.type == .text ? parsed($0) : micros($0) }.joined(separator: " - "))
        }
        let exact: String = ways.isEmpty ? "CAST(NULL AS BIGINT)" : "coalesce(\(ways.joined(separator: ", ")))"
        return Term("to_microseconds(\(clamped(exact)))", .duration)
    }
}
