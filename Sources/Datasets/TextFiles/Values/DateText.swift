internal import Base

enum DateOrder: String, Sendable, CaseIterable {
    case dmy, mdy, ymd

    /// Of a value that is no date in this order.
    var exclusion: Traits { self == .dmy ? .notDMY : self == .mdy ? .notMDY : .notYMD }
}

/// A date as it is written, with or without a time and zone: `2024-01-31T10:00:00Z`, `1/31/24 1:02 PM`, `31 Jan 2024`.
struct DateText {
    /// Without an option, years of two digits are read as POSIX reads them.
    static let defaultFirstYear = 1969
    private static let months = [
        "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november",
        "december",
    ].map { Array($0.utf8) }

    /// A month's name has no digits.
    private typealias Field = (value: Int, digits: Int)

    private(set) var traits = Traits.date
    private let fields: (Field, Field, Field)
    /// Where the spelling leaves no choice.
    private var fixedOrder: DateOrder?
    private var clock: ClockText?

    /// Years of two digits up to `nearYear` are of this century.
    init?(_ bytes: [UInt8], _ range: Range<Int>, nearYear: Int) {
        var at = range.lowerBound
        let end = range.upperBound
        guard range.count >= 6, range.count <= 48, let first = Self.field(bytes, &at, end),
            let separator = Self.separator(bytes, &at, end), let second = Self.field(bytes, &at, end),
            let again = Self.separator(bytes, &at, end), let third = Self.field(bytes, &at, end),
            second.digits <= 2, third.digits > 0
        else { return nil }
        fields = (first, second, third)
        let hasName = first.digits == 0 || second.digits == 0
        guard hasName || separator == again && separator != Byte.space && separator != Byte.comma else { return nil }
        if first.digits == 4, third.digits <= 2 {
            fixedOrder = .ymd
        } else if first.digits > 2 || third.digits != 2 && third.digits != 4 || first.digits + second.digits == 0 {
            return nil
        } else if hasName {
            fixedOrder = first.digits == 0 ? .mdy : .dmy
        }
        if let fixedOrder {
            guard civil(fixedOrder, firstYear: Self.defaultFirstYear) != nil else { return nil }
        } else {
            guard findOrders(separator: separator, nearYear: nearYear) else { return nil }
        }
        if first.digits != 4, third.digits == 2 {
            traits.add(.shortYear)
            traits.add(.ambiguousCentury, if: Self.isAmbiguous(year: third.value, nearYear))
        }
        let isISO = first.digits == 4 && separator == Byte.minus && second.digits == 2 && third.digits == 2
        traits.add(.needsRewrite, if: !isISO)
        guard at < end else { return }
        if bytes[at] == Byte.comma, at + 1 < end { (at, traits) = (at + 1, traits.union(.needsRewrite)) }
        while at + 2 < end, bytes[at] == Byte.space, bytes[at + 1] == Byte.space {
            (at, traits) = (at + 1, traits.union(.needsRewrite))
        }
        guard bytes[at] == Byte.space || bytes[at] == UInt8(ascii: "T"), let clock = ClockText(bytes, at + 1..<end)
        else { return nil }
        self.clock = clock
        traits.add(clock.traits)
        if clock.traits.has(.zonedTimestamp) { traits.rawValue &= ~Traits.date.rawValue }
    }

    private static func isAmbiguous(year: Int, _ nearYear: Int) -> Bool {
        year > nearYear && year < defaultFirstYear % 100
    }

    private mutating func findOrders(separator: UInt8, nearYear: Int) -> Bool {
        let (first, second, third) = fields
        let isPairs = first.digits == 2 && second.digits == 2 && third.digits == 2
        let dmy = civil(.dmy, firstYear: Self.defaultFirstYear)
        // Dots are used only where the day comes first.
        let mdy = separator == Byte.point && dmy != nil ? nil : civil(.mdy, firstYear: Self.defaultFirstYear)
        let ymd = isPairs ? civil(.ymd, firstYear: Self.defaultFirstYear) : nil
        let isFarYear = Self.isAmbiguous(year: first.value, nearYear)
        let likelyYMD = separator == Byte.point || isFarYear ? nil : ymd
        guard let date = dmy ?? mdy ?? ymd else { return false }
        traits.add(.needsOrder)
        traits.add(.notDMY, if: dmy == nil)
        traits.add(.notMDY, if: mdy == nil)
        traits.add(.notYMD, if: ymd == nil)
        traits.add(.unlikelyYMD, if: likelyYMD == nil)
        traits.add(.ambiguousOrder, if: (mdy ?? date) != date || (likelyYMD ?? date) != date)
        traits.add(.ambiguousLeadingCentury, if: isFarYear)
        guard third.digits == 2, separator != Byte.slash else { return true }
        let isDotted = separator == Byte.point && isPairs && dmy ?? mdy != nil
        traits.add(isDotted ? .dottedPairs : .code)
        traits.add(.paddedPairs, if: isDotted && min(first.value, second.value, third.value) < 10)
        return true
    }

    private static func field(_ bytes: [UInt8], _ at: inout Int, _ end: Int) -> Field? {
        let start = at
        var value = 0
        while at < end, at - start < 5, bytes[at] &- 0x30 < 10 {
            (value, at) = (value * 10 + Int(bytes[at] &- 0x30), at + 1)
        }
        if at > start { return (value, at - start) }
        while at < end, bytes[at].isLetter { at += 1 }
        let count = at - start
        guard count >= 3, count <= 9 else { return nil }
        for (index, month) in months.enumerated() where count == 3 || count == month.count || count == 4 && index == 8 {
            if (0..<count).allSatisfy({ bytes[start + $0] | 0x20 == month[$0] }) { return (index + 1, 0) }
        }
        return nil
    }

    /// One sign, which may be followed by a space.
    private static func separator(_ bytes: [UInt8], _ at: inout Int, _ end: Int) -> UInt8? {
        guard at + 1 < end, bytes[at] == Byte.space || bytes[at] >= Byte.comma && bytes[at] <= Byte.slash else {
            return nil
        }
        defer { at += bytes[at + 1] == Byte.space ? 2 : 1 }
        return bytes[at]
    }

    /// nil where there is no such day.
    private func civil(_ order: DateOrder, firstYear: Int) -> CivilDate? {
        let (first, second, third) = fields
        let (written, month, day) =
            switch order {
            case .dmy: (third, second.value, first.value)
            case .mdy: (third, first.value, second.value)
            case .ymd: (first, second.value, third.value)
            }
        let year = written.digits == 4 ? written.value : firstYear + (written.value + 100 - firstYear % 100) % 100
        let isLeap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
        let days = month == 2 ? (isLeap ? 29 : 28) : 30 + (month + month / 8) % 2
        guard year > 0, month >= 1, month <= 12, day >= 1, day <= days else { return nil }
        return CivilDate(year: year, month: month, day: day)
    }

    /// Appends it as ISO 8601. False where there is no such day.
    func write(_ bytes: [UInt8], _ rule: CellRule, withClock: Bool, to output: inout [UInt8]) -> Bool {
        guard let date = civil(fixedOrder ?? rule.order, firstYear: rule.firstYear) else { return false }
        output.append(pair: date.year / 100)
        output.append(pair: date.year % 100, then: Byte.minus)
        output.append(pair: date.month, then: Byte.minus)
        output.append(pair: date.day)
        guard withClock else { return true }
        output.append(Byte.space)
        (clock ?? ClockText()).write(bytes, to: &output)
        return true
    }
}

/// A time of day: `10:00:01.5`, `1:02 PM`, `10:00:00+02:00`.
struct ClockText {
    private static let am = Array("am".utf8)
    private static let pm = Array("pm".utf8)
    private static let utc = Array("UTC".utf8)

    private(set) var traits = Traits.clock
    private var hour = 0
    private var minute = 0
    private var second = 0
    /// With its point.
    private var fraction = 0..<0
    private var zoneMinutes: Int?

    init() {}

    init?(_ bytes: [UInt8], _ range: Range<Int>) {
        var at = range.lowerBound
        var end = range.upperBound
        func pair(after separator: UInt8?) -> Int? {
            let from = at + (separator == nil ? 0 : 1)
            guard from + 2 <= end, separator ?? bytes[at] == bytes[at], bytes[from].isDigit, bytes[from + 1].isDigit
            else { return nil }
            at = from + 2
            return Int(bytes[from] - 0x30) * 10 + Int(bytes[from + 1] - 0x30)
        }
        guard range.count >= 4, bytes[at].isDigit else { return nil }
        let padded = pair(after: nil)
        hour = padded ?? Int(bytes[at] - 0x30)
        if padded == nil { at += 1 }
        guard let minutes = pair(after: Byte.colon) else { return nil }
        let seconds = pair(after: Byte.colon)
        (minute, second) = (minutes, seconds ?? 0)
        traits.add(.needsRewrite, if: padded == nil || seconds == nil)
        if seconds != nil, at + 1 < end, bytes[at] == Byte.point, bytes[at + 1].isDigit {
            let start = at
            repeat {
                traits.add(.notMidnight, if: bytes[at] > Byte.zero)
                traits.add(.nanoseconds, if: bytes[at] > Byte.zero && at - start > 6)
                at += 1
            } while at < end && bytes[at].isDigit
            fraction = start..<at
            guard fraction.count <= 10 else { return nil }
        }
        while at + 1 < end, bytes[at] == Byte.space { (at, traits) = (at + 1, traits.union(.needsRewrite)) }
        // Newer systems write a narrow no-break space before AM and PM.
        if at + 5 == end, bytes[at..<end].starts(with: "\u{202F}".utf8) { at += 3 }
        let isAfternoon = bytes.spells(Self.pm, in: at..<end, ignoringCase: true)
        if isAfternoon || bytes.spells(Self.am, in: at..<end, ignoringCase: true) {
            guard (1...12).contains(hour) else { return nil }
            (hour, end, traits) = (hour % 12 + (isAfternoon ? 12 : 0), at, traits.union(.needsRewrite))
        } else if at + 1 == end && bytes[at] == UInt8(ascii: "Z") || bytes.spells(Self.utc, in: at..<end) {
            traits.add(.needsRewrite, if: at + 1 < end)
            (zoneMinutes, end) = (0, at)
        } else if at < end, bytes[at] == Byte.plus || bytes[at] == Byte.minus {
            let sign = bytes[at]
            guard let hours = pair(after: sign), hours < 16,
                let rest = at == end ? 0 : pair(after: Byte.colon) ?? pair(after: nil), rest < 60
            else { return nil }
            zoneMinutes = (hours * 60 + rest) * (sign == Byte.minus ? -1 : 1)
        }
        guard at == end, hour < 24, minute < 60, second < 60 else { return nil }
        traits.add(.zonedTimestamp, if: zoneMinutes != nil)
        traits.add(.notMidnight, if: hour + minute + second > 0)
    }

    func write(_ bytes: [UInt8], to output: inout [UInt8]) {
        output.append(pair: hour, then: Byte.colon)
        output.append(pair: minute, then: Byte.colon)
        output.append(pair: second)
        output += bytes[fraction]
        guard let zoneMinutes else { return }
        output.append(zoneMinutes < 0 ? Byte.minus : Byte.plus)
        output.append(pair: abs(zoneMinutes) / 60, then: Byte.colon)
        output.append(pair: abs(zoneMinutes) % 60)
    }
}

extension [UInt8] {
    fileprivate mutating func append(pair: Int, then separator: UInt8? = nil) {
        append(0x30 + UInt8(pair / 10))
        append(0x30 + UInt8(pair % 10))
        if let separator { append(separator) }
    }
}
