// Dates, times, timestamps and intervals in text. Taken: ISO 8601 and PostgreSQL's own output (with BC, zones by offset or
// name, infinity, epoch), and dates with their month in words; intervals in PostgreSQL's, verbose and ISO form. What may be read in two ways is refused
// rather than guessed.
package import Base
package import Columnar

package struct TemporalInput {
    static let dayMicros: Int64 = 86_400_000_000

    private let zone: TimeZone
    private let nowMicros: Int64?

    package init(zone: TimeZone, nowMicros: Int64? = nil) { (self.zone, self.nowMicros) = (zone, nowMicros) }

    package func value(_ text: String, _ type: DataType) throws(LeibrixError) -> Value {
        if let nowMicros, let value = try value(ofWord: text, type, nowMicros) { return value }
        switch type {
        case .date: return .date(try date(text))
        case .time, .timeNS: return .time(try time(text, "time").micros)
        case .timeTZ:
            let (micros, offset) = try time(text, "time with time zone")
            return .timeTZ(micros, offset: offset ?? zone.offset(atMicros: 0))
        case .timestampTZ: return .timestampTZ(try timestamp(text, "timestamp with time zone", isZoned: true).micros)
        case .timestampNanos:
            let (micros, excessNanos) = try timestamp(text, "timestamp", isZoned: false)
            guard let value = try? Self.nanoseconds(micros: micros, plus: excessNanos) else {
                throw .outOfRange("timestamp_ns", text)
            }
            return value
        case .interval: return try IntervalInput.value(text)
        default: return .timestamp(try timestamp(text, "timestamp", isZoned: false).micros)
        }
    }

    /// A timestamp as one of nanoseconds, which reach from 1677 to 2262.
    package static func nanoseconds(micros: Int64, plus excess: Int64 = 0) throws(LeibrixError) -> Value {
        if micros.magnitude == Int64.max.magnitude { return .timestampNanos(micros) }
        guard let nanos = Int64(exactly: Int128(micros) * 1_000 + Int128(excess)), nanos.magnitude < Int64.max.magnitude
        else {
            throw LeibrixError(
                .outOfRange, "timestamp out of range for type timestamp_ns", hint: "It reaches from 1677 to 2262.",
                sqlState: "22008")
        }
        return .timestampNanos(nanos)
    }

    /// `now`, and the midnights of `today`, `tomorrow` and `yesterday`; nil for any other text.
    private func value(ofWord text: String, _ type: DataType, _ now: Int64) throws(LeibrixError) -> Value? {
        let words: [Substring] = text.lowercased().split(separator: " ")
        let daysAhead: [Substring: Int64] = ["now": 0, "today": 0, "tomorrow": 1, "yesterday": -1]
        guard words.count == 1, let days = daysAhead[words[0]] else { return nil }
        let isNow: Bool = words[0] == "now"
        let offset: Int32 = zone.offset(atMicros: now)
        let (today, clock) = (now + Int64(offset) * 1_000_000).quotientAndRemainder(dividingBy: Self.dayMicros)
        let local: Int64 = (today + days) * Self.dayMicros + (isNow ? clock : 0)
        switch type {
        case .date: return .date(Int32(clamping: today + days))
        case .time, .timeNS: return isNow ? .time(clock) : nil
        case .timeTZ: return isNow ? .timeTZ(clock, offset: offset) : nil
        case .timestampTZ: return .timestampTZ(isNow ? now : zone.instant(localMicros: local))
        case .timestampNanos: return try Self.nanoseconds(micros: local)
        case .interval: return nil
        default: return .timestamp(local)
        }
    }

    private func date(_ text: String) throws(LeibrixError) -> Int32 {
        switch text.lowercased() {
        case "infinity": return .max
        case "-infinity": return -Int32.max
        case "epoch": return 0
        default: break
        }
        var scanner = TimeScanner(text)
        guard let fields = scanner.anyDate(text) else { throw .invalidText("date", text, sqlState: "22007") }
        if !scanner.isAtEnd, scanner.separator() {
            guard scanner.clock() != nil else { throw .invalidText("date", text, sqlState: "22007") }
        }
        if !scanner.isAtEnd { _ = scanner.zone() }
        let isBC = scanner.beforeChrist()
        guard scanner.isAtEnd else { throw .invalidText("date", text, sqlState: "22007") }
        return Int32(clamping: try days(fields, isBC, "date", text))
    }

    private func days(_ fields: (Int, Int, Int), _ isBC: Bool, _ type: String, _ text: String) throws(LeibrixError) -> Int {
        let (year, month, day) = fields
        let civil = CivilDate(year: isBC ? 1 - year : year, month: month, day: day)
        guard year >= 1, year <= 5_874_897, (1...12).contains(month), (1...31).contains(day) else { throw outOfRange(type, text) }
        let days = civil.daysSinceEpoch
        guard CivilDate(daysSinceEpoch: days) == civil else { throw outOfRange(type, text) }
        return days
    }

    private func outOfRange(_ type: String, _ text: String) -> LeibrixError {
        LeibrixError(.outOfRange, "date/time field value out of range: \"\(text.prefix(200))\"", sqlState: "22008")
    }

    private func time(_ text: String, _ type: String) throws(LeibrixError) -> (micros: Int64, offset: Int32?) {
        var scanner = TimeScanner(text)
        // A date may stand before it, and is ignored.
        var dated: TimeScanner = scanner
        if dated.date() != nil, dated.separator() { scanner = dated }
        guard let micros = scanner.clock() else { throw .invalidText(type, text, sqlState: "22007") }
        let offset = zoneOffset(&scanner, atMicros: 0)
        guard scanner.isAtEnd else { throw .invalidText(type, text, sqlState: "22007") }
        guard micros <= Self.dayMicros else { throw outOfRange(type, text) }
        return (micros, offset)
    }

    private func zoneOffset(_ scanner: inout TimeScanner, atMicros micros: Int64) -> Int32? {
        switch scanner.zone() {
        case .offset(let offset): offset
        case .zone(let zone): zone.offset(atMicros: micros)
        case nil: nil
        }
    }

    private func timestamp(_ text: String, _ type: String, isZoned: Bool) throws(LeibrixError) -> (
        micros: Int64, excessNanos: Int64
    ) {
        switch text.lowercased() {
        case "infinity": return (.max, 0)
        case "-infinity": return (-Int64.max, 0)
        case "epoch": return (0, 0)
        default: break
        }
        var scanner = TimeScanner(text)
        guard let fields = scanner.anyDate(text) else { throw .invalidText(type, text, sqlState: "22007") }
        var micros: Int64 = 0
        var named: TimeScanner.Zone?
        if !scanner.isAtEnd, scanner.separator(), let clock = scanner.clock() { micros = clock }
        // Also without a time: JDBC writes a date as 2024-01-02 +00.
        if !scanner.isAtEnd { named = scanner.zone() }
        let isBC = scanner.beforeChrist()
        guard scanner.isAtEnd else { throw .invalidText(type, text, sqlState: "22007") }
        let (whole, overflow) = Int64(try days(fields, isBC, type, text)).multipliedReportingOverflow(by: Self.dayMicros)
        guard !overflow, whole.magnitude < 9_200_000_000_000_000_000, micros <= Self.dayMicros else { throw outOfRange(type, text) }
        let local = whole + micros
        guard isZoned else { return (local, scanner.excessNanos) }
        switch named {
        case .offset(let offset): return (local - Int64(offset) * 1_000_000, scanner.excessNanos)
        case .zone(let zone): return (zone.instant(localMicros: local), scanner.excessNanos)
        case nil: return (zone.instant(localMicros: local), scanner.excessNanos)
        }
    }
}

/// The pieces of a date and time, left to right.
struct TimeScanner {
    enum Zone { case offset(Int32), zone(TimeZone) }

    private let bytes: [UInt8]
    private var position = 0
    /// What the last fraction of a second has lost by its rounding to microseconds: from -500 to 499.
    private(set) var excessNanos: Int64 = 0

    init(_ text: String) {
        var bytes = Array(text.utf8)
        while let last = bytes.last, last == 32 { bytes.removeLast() }
        self.bytes = Array(bytes.drop { $0 == 32 })
    }

    var isAtEnd: Bool { position == bytes.count }
    private var current: UInt8 { position < bytes.count ? bytes[position] : 0 }

    private mutating func digits(_ range: ClosedRange<Int>) -> Int? {
        var value = 0
        var count = 0
        while (48...57).contains(current), count < range.upperBound {
            value = value * 10 + Int(current - 48)
            count += 1
            position += 1
        }
        return range.contains(count) ? value : nil
    }

    private mutating func skip(_ byte: UInt8) -> Bool {
        guard current == byte else { return false }
        position += 1
        return true
    }

    /// The date that `text` begins with, in whatever spelling is read in one way only.
    mutating func anyDate(_ text: String) -> (Int, Int, Int)? {
        if let fields = date() { return fields }
        guard let iso = DateSpelling.iso(text) else { return nil }
        self = TimeScanner(iso)
        return date()
    }

    /// `2026-01-31`, or `20260131`.
    mutating func date() -> (Int, Int, Int)? {
        let start = position
        guard let year = digits(4...7) else { return nil }
        if skip(UInt8(ascii: "-")) || skip(UInt8(ascii: "/")) {
            guard let month = digits(1...2), skip(UInt8(ascii: "-")) || skip(UInt8(ascii: "/")), let day = digits(1...2) else { return nil }
            return (year, month, day)
        }
        position = start
        guard let all = digits(8...8), !(48...57).contains(current) else { return nil }
        return (all / 10_000, all / 100 % 100, all % 100)
    }

    /// What stands between a date and a time.
    mutating func separator() -> Bool {
        if skip(UInt8(ascii: "T")) || skip(UInt8(ascii: "t")) { return true }
        guard current == 32 else { return false }
        let start = position
        while skip(32) {}
        if (48...57).contains(current) { return true }
        position = start
        return false
    }

    /// Microseconds of `12:30`, `12:30:15.5` or `24:00:00`.
    mutating func clock() -> Int64? {
        guard let hours = digits(1...2), skip(UInt8(ascii: ":")), let minutes = digits(2...2) else { return nil }
        var seconds = 0
        var micros: Int64 = 0
        if skip(UInt8(ascii: ":")) {
            guard let value = digits(2...2) else { return nil }
            seconds = value
            if skip(UInt8(ascii: ".")) {
                guard let fraction = fraction() else { return nil }
                micros = fraction
            }
        }
        guard hours <= 24, minutes < 60, seconds <= 60 else { return nil }
        return (Int64(hours) * 3_600 + Int64(minutes) * 60 + Int64(seconds)) * 1_000_000 + micros
    }

    /// Digits after a point as microseconds, rounded.
    private mutating func fraction() -> Int64? {
        var value: Int64 = 0
        var count = 0
        while (48...57).contains(current) {
            if count < 9 { value = value * 10 + Int64(current - 48) }
            count += 1
            position += 1
        }
        while count < 9 && count > 0 {
            value *= 10
            count += 1
        }
        let micros: Int64 = (value + 500) / 1_000
        excessNanos = value - micros * 1_000
        return count == 0 ? nil : micros
    }

    mutating func zone() -> Zone? {
        let start = position
        while skip(32) {}
        if skip(UInt8(ascii: "Z")) || skip(UInt8(ascii: "z")) { return .offset(0) }
        let word = bytes[position...].prefix { $0 != 32 }
        let text = String(decoding: word, as: UTF8.self)
        if let offset = TimeZone.offset(Self.expanded(text)) {
            position += word.count
            return .offset(offset)
        }
        if let first = word.first, first >= 65, text.uppercased() != "BC", text.uppercased() != "AD", let zone = TimeZone(named: text) {
            position += word.count
            return .zone(zone)
        }
        position = start
        return nil
    }

    /// `+0530` as `+05:30`.
    private static func expanded(_ text: String) -> String {
        guard text.utf8.count == 5, !text.contains(":") else { return text }
        return "\(text.prefix(3)):\(text.suffix(2))"
    }

    mutating func beforeChrist() -> Bool {
        let start = position
        while skip(32) {}
        let word = String(decoding: bytes[position...], as: UTF8.self).uppercased()
        guard word == "BC" || word == "AD" else {
            position = start
            return false
        }
        position = bytes.count
        return word == "BC"
    }
}
