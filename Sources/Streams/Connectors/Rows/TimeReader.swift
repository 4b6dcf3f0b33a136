internal import Base
internal import PostgresInput

/// Dates and times: `2026-01-31`, `12:30[:15[.25]]`, both with a space or `T` between, `Z` or `+02[:30]` after. Whatever a sink writes is read:
/// also `infinity`, `24:00:00` and years before 1, with a sign or with `BC` at the end.
struct TimeReader {
    private static let day: Int64 = 86_400_000_000

    private let bytes: [UInt8]
    private let start: Int
    private var at: Int
    private let end: Int
    private let isBeforeChrist: Bool

    init(_ bytes: [UInt8], _ range: Range<Int>) {
        self.bytes = bytes
        start = range.lowerBound
        at = start
        isBeforeChrist = range.count > 3 && bytes[range.upperBound - 1] == UInt8(ascii: "C") && bytes[range].suffix(3).elementsEqual(" BC".utf8)
        end = range.upperBound - (isBeforeChrist ? 3 : 0)
    }

    private mutating func number(_ digits: ClosedRange<Int>) -> Int? {
        var value = 0
        var count = 0
        while at < end, count < digits.upperBound, bytes[at] &- 48 < 10 {
            value = value * 10 + Int(bytes[at] - 48)
            at += 1
            count += 1
        }
        return count >= digits.lowerBound ? value : nil
    }

    private mutating func take(_ byte: UInt8) -> Bool {
        guard at < end, bytes[at] == byte else { return false }
        at += 1
        return true
    }

    /// Days since 1970-01-01.
    private mutating func days() -> Int? {
        let sign = !isBeforeChrist && take(45) ? -1 : 1
        guard let year = number(1...7), year > 0 || !isBeforeChrist, take(45), let month = number(1...2), take(45), let day = number(1...2),
            (1...12).contains(month), day >= 1
        else { return nil }
        let date = CivilDate(year: isBeforeChrist ? 1 - year : sign * year, month: month, day: day)
        let count = date.daysSinceEpoch
        return CivilDate(daysSinceEpoch: count) == date ? count : nil
    }

    /// Microseconds since midnight.
    private mutating func clock() -> Int64? {
        guard let hours = number(1...2), hours <= 24, take(58), let minutes = number(2...2), minutes < 60 else { return nil }
        var micros = Int64(hours * 60 + minutes) * 60_000_000
        guard take(58) else { return micros }
        guard let seconds = number(2...2), seconds < 60 else { return nil }
        micros += Int64(seconds) * 1_000_000
        guard take(46) else { return micros }
        let start = at
        guard let fraction = number(1...6) else { return nil }
        var scaled = Int64(fraction)
        for _ in (at - start)..<6 { scaled *= 10 }
        while at < end, bytes[at] &- 48 < 10 { at += 1 }
        return micros + scaled
    }

    /// Microseconds east of UTC; 0 for `Z` and for nothing.
    private mutating func zone() -> Int64? {
        if take(90) || take(122) || at == end { return 0 }
        let isWest = at < end && bytes[at] == 45
        guard isWest || (at < end && bytes[at] == 43) else { return nil }
        at += 1
        guard let hours = number(2...2), hours <= 15 else { return nil }
        _ = take(58)
        let minutes = at < end ? number(2...2) : 0
        guard let minutes, minutes < 60 else { return nil }
        let micros = Int64(hours * 60 + minutes) * 60_000_000
        return isWest ? -micros : micros
    }

    mutating func date() throws(Misfit) -> Int32 {
        guard let days = days(), at == end else { return try infinite(Int32.self) }
        guard days.magnitude < Int32.max else { throw .range }
        return Int32(days)
    }

    mutating func time() throws(Misfit) -> Int64 {
        guard !isBeforeChrist, let micros = clock(), micros <= Self.day, at == end else { throw .type }
        return micros
    }

    /// Microseconds since 1970-01-01 00:00:00 UTC. A text without an offset is in `localZone`, or else in UTC.
    mutating func timestamp(in localZone: TimeZone? = nil) throws(Misfit) -> Int64 {
        guard let days = days() else { return try infinite(Int64.self) }
        var micros = Int128(days) * Int128(Self.day)
        var hasOffset: Bool = false
        if at < end {
            guard take(32) || take(84) || take(116), let clock = clock(), clock <= Self.day else { throw .type }
            _ = take(32)
            hasOffset = at < end
            guard let zone = zone(), at == end else { throw .type }
            micros += Int128(clock - zone)
        }
        guard micros.magnitude < Int64.max else { throw .range }
        guard let localZone, !hasOffset else { return Int64(micros) }
        guard micros.magnitude < Int64.max - Self.day else { throw .range }
        return localZone.instant(localMicros: Int64(micros))
    }

    /// What a text that is no date may still be.
    private func infinite<T: FixedWidthInteger & SignedInteger>(_: T.Type) throws(Misfit) -> T {
        switch isBeforeChrist ? "" : String(decoding: bytes[start..<end], as: UTF8.self).lowercased() {
        case "infinity": return .max
        case "-infinity": return -.max
        default: throw .type
        }
    }
}
