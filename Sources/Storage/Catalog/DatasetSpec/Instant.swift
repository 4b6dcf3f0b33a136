internal import Base

/// Instants as options spell them.
public enum Instant {
    /// "2024-01-31", "2024-01-31 12:30", "2024-01-31T12:30:15.250Z", "2024-01-31T12:30:15+02:00" in milliseconds since 1970 UTC; nil
    /// for anything else, and for what milliseconds do not hold.
    public static func parse(_ text: String) -> Int64? {
        guard let (millis, rest) = parseMicros(text)?.quotientAndRemainder(dividingBy: 1_000), rest == 0 else { return nil }
        return millis
    }

    /// As `parse`, in microseconds; digits beyond them are dropped.
    public static func parseMicros(_ text: String) -> Int64? {
        let halves = text.split(maxSplits: 1, omittingEmptySubsequences: false) { $0 == " " || $0 == "T" }
        let numbers = halves[0].split(separator: "-", omittingEmptySubsequences: false).map(digits)
        guard numbers.count == 3, let year = numbers[0], let month = numbers[1], let day = numbers[2],
            (1...9_999).contains(year), (1...12).contains(month), day >= 1, day <= CivilDate.daysInMonth(year: year, month: month)
        else { return nil }
        let date = Int64(CivilDate(year: year, month: month, day: day).daysSinceEpoch) * 86_400_000_000
        guard halves.count == 2 else { return date }
        let zone = halves[1].firstIndex { "Z+-".contains($0) } ?? halves[1].endIndex
        guard let time = timeOfDay(halves[1][..<zone]), let offset = offset(halves[1][zone...]) else { return nil }
        return date + time - offset
    }

    /// The instant as a timestamp literal's text: "2024-01-31 12:30:15.250".
    public static func spelled(_ instant: Int64) -> String {
        let (days, time) = instant.flooredDivision(by: 86_400_000)
        let seconds = Int(time / 1_000)
        let clock = [seconds / 3_600, seconds / 60 % 60, seconds % 60].map { padded($0, 2) }.joined(separator: ":")
        let fraction = time % 1_000 == 0 ? "" : "." + padded(Int(time % 1_000), 3)
        return "\(CivilDate(daysSinceEpoch: Int(days)).iso) \(clock)\(fraction)"
    }

    /// Of "", "Z", "+02", "-08:00" and "+0530", in microseconds east of UTC.
    private static func offset(_ text: Substring) -> Int64? {
        guard let sign = text.first, text != "Z" else { return 0 }
        let numbers = text.dropFirst().filter { $0 != ":" }
        guard sign != "Z", numbers.count == 2 || numbers.count == 4, let number = digits(numbers[...]) else { return nil }
        let minutes = numbers.count == 2 ? number * 60 : number / 100 * 60 + number % 100
        return Int64(minutes) * (sign == "-" ? -60_000_000 : 60_000_000)
    }

    private static func timeOfDay(_ text: Substring) -> Int64? {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard (2...3).contains(parts.count), let hour = digits(parts[0]), let minute = digits(parts[1]), hour < 24, minute < 60
        else { return nil }
        var micros = Int64(hour * 3_600 + minute * 60) * 1_000_000
        guard parts.count == 3 else { return micros }
        let pieces = parts[2].split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        guard let second = digits(pieces[0]), second < 60 else { return nil }
        micros += Int64(second) * 1_000_000
        guard pieces.count == 2 else { return micros }
        guard (1...9).contains(pieces[1].count), pieces[1].allSatisfy({ $0.isASCII && $0.isNumber }) else { return nil }
        let fraction = pieces[1].prefix(6)
        return micros + Int64(fraction + String(repeating: "0", count: 6 - fraction.count))!
    }

    private static func digits(_ text: Substring) -> Int? {
        guard !text.isEmpty, text.count <= 4, text.allSatisfy({ $0.isASCII && $0.isNumber }) else { return nil }
        return Int(text)
    }
}
