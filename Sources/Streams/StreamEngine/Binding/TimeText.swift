// Times and intervals as they are written.

enum TimeText {
    /// Microseconds of `2026-01-31`, `2026-01-31 12:30`, `2026-01-31T12:30:00.5Z`, `0044-03-15 BC`, `infinity`.
    static func timestamp(_ text: String) -> Int64? {
        if let sign = infinities[text] { return sign * Int64.max }
        let isBefore = text.hasSuffix(" BC")
        let halves = text.dropLast(isBefore ? 3 : text.hasSuffix("Z") ? 1 : 0).split(maxSplits: 1) { $0 == " " || $0 == "T" }
        guard let first = halves.first else { return nil }
        let parts = first.split(separator: "-", omittingEmptySubsequences: false).map { Int($0) }
        guard parts.count == 3, let written = parts[0], written <= yearMax, case let year = isBefore ? 1 - written : written, let month = parts[1], let day = parts[2],
            (1...12).contains(month), day >= 1, day <= Civil.daysInMonth(year, month)
        else { return nil }
        let micros = halves.count == 2 ? clock(halves[1]) : 0
        guard let micros else { return nil }
        return Civil.days(year, month, day) * 86_400_000_000 + micros
    }

    /// Days of the same texts.
    static func date(_ text: String) -> Int64? {
        infinities[text].map { $0 * Int64(Int32.max) } ?? timestamp(text).map { floorDivide($0, 86_400_000_000) }
    }

    private static let infinities: [String: Int64] = ["infinity": 1, "-infinity": -1]
    /// 64 bits hold the microseconds of so many years, before and after.
    private static let yearMax = 290_000

    /// As DuckDB reads a BOOLEAN.
    static func flag(_ text: String) -> Bool? {
        switch text.lowercased() {
        case "true", "t", "1", "yes", "y": true
        case "false", "f", "0", "no", "n": false
        default: nil
        }
    }

    /// `12:30`, `12:30:15.25`.
    private static func clock(_ text: Substring) -> Int64? {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard (2...3).contains(parts.count), let hours = Int64(parts[0]), let minutes = Int64(parts[1]), (0..<24).contains(hours), (0..<60).contains(minutes)
        else { return nil }
        var micros = (hours * 60 + minutes) * 60_000_000
        if parts.count == 3 {
            guard let seconds = Double(parts[2]), (0..<60).contains(seconds) else { return nil }
            micros += Int64((seconds * 1_000_000).rounded())
        }
        return micros
    }

    /// `10 seconds`, `1 hour 30 minutes`, `00:00:10`: months and microseconds.
    static func interval(_ text: String) -> (months: Int64, micros: Int64)? {
        let words = text.split { $0 == " " || $0 == "," }
        if words.count == 1, let micros = clockInterval(words[0]) { return (0, micros) }
        guard !words.isEmpty, words.count % 2 == 0 else { return nil }
        var sum: (months: Int64, micros: Int64) = (0, 0)
        for index in stride(from: 0, to: words.count, by: 2) {
            guard let number = Double(words[index]), let unit = unit(String(words[index + 1])), let more = adding(number, unit, to: sum) else { return nil }
            sum = more
        }
        return sum
    }

    /// nil beyond some 30,000 years, so that sizes, lags and latenesses can be added up unchecked.
    static func adding(_ number: Double, _ unit: (months: Int64, micros: Int64), to sum: (months: Int64, micros: Int64)) -> (months: Int64, micros: Int64)? {
        guard (Double(sum.months) + number * Double(unit.months)).magnitude < 2e9, (Double(sum.micros) + number * Double(unit.micros)).magnitude < 1e18,
            sum.micros.magnitude < 1_000_000_000_000_000_000
        else { return nil }
        return (sum.months + Int64(number) * unit.months, sum.micros + Int64((number * Double(unit.micros)).rounded()))
    }

    private static func clockInterval(_ text: Substring) -> Int64? {
        let parts = text.split(separator: ":")
        guard parts.count == 3, let hours = Int64(parts[0]), let minutes = Int64(parts[1]), let seconds = Double(parts[2]),
            [Double(hours), Double(minutes), seconds].allSatisfy({ $0.magnitude < 2e8 })
        else { return nil }
        return (hours * 60 + minutes) * 60_000_000 + Int64((seconds * 1_000_000).rounded())
    }

    static func unit(_ name: String) -> (months: Int64, micros: Int64)? {
        let singular = name.lowercased().hasSuffix("s") && name.count > 2 ? String(name.lowercased().dropLast()) : name.lowercased()
        return switch singular {
        case "microsecond", "us", "usec": (0, 1)
        case "millisecond", "ms", "msec": (0, 1_000)
        case "second", "sec", "s": (0, 1_000_000)
        case "minute", "min", "m": (0, 60_000_000)
        case "hour", "hr", "h": (0, 3_600_000_000)
        case "day", "d": (0, 86_400_000_000)
        case "week", "w": (0, 604_800_000_000)
        case "month", "mon": (1, 0)
        case "quarter": (3, 0)
        case "year", "y": (12, 0)
        default: nil
        }
    }
}
