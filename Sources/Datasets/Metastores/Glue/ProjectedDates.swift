internal import Base

/// The dates of a projected partition key, in UTC. Formats are Java's, with the numeric fields from the year on.
struct ProjectedDates: Sendable, Equatable {
    private enum Piece: Sendable, Equatable {
        case literal(Character)
        /// `place` is among `letters`.
        case field(place: Int, width: Int)
    }

    private enum Bound: Sendable, Equatable {
        case fixed(seconds: Int64)
        case now(Span)
    }

    private struct Span: Sendable, Equatable {
        var months: Int64 = 0
        var seconds: Int64 = 0

        func times(_ count: Int64) -> Span { Span(months: months * count, seconds: seconds * count) }
    }

    private static let letters: [Character] = ["y", "M", "d", "H", "m", "s"]
    private static let leastFields: [Int] = [0, 1, 1, 0, 0, 0]
    private static let units: [String: Span] = [
        "YEAR": Span(months: 12), "MONTH": Span(months: 1), "WEEK": Span(seconds: 604_800),
        "DAY": Span(seconds: 86_400),
        "HOUR": Span(seconds: 3_600), "MINUTE": Span(seconds: 60), "SECOND": Span(seconds: 1),
    ]

    private var pieces: [Piece] = []
    /// How many of `letters` the format has.
    private var precision: Int = 0
    private var bounds: [Bound] = []
    private var step: Span = Span()

    /// Returns nil for a definition that is malformed, or has more of Java's formats.
    init?(format: String, _ range: [String], step count: Int, unit: String?) {
        guard read(format), let name = unit ?? [1: "YEAR", 2: "MONTH", 3: "DAY"][precision], let unit = Self.unit(name)
        else { return nil }
        (step, bounds) = (unit.times(Int64(count)), range.compactMap { bound($0) })
        guard range.count == 2, bounds.count == 2 else { return nil }
        if case .fixed(let first) = bounds[0], case .fixed(let last) = bounds[1], first > last { return nil }
    }

    /// Each in the format, and as an ISO timestamp.
    func values(nowMS: Int64, countMax: Int) -> [(text: String, iso: String)] {
        let ends: [Int64] = bounds.map { bound in
            switch bound {
            case .fixed(let seconds): seconds
            case .now(let offset): Self.seconds(of: truncated(Self.adding(offset, to: nowMS / 1_000)))
            }
        }
        var values: [(text: String, iso: String)] = []
        while values.count < countMax, case let time = Self.adding(step.times(Int64(values.count)), to: ends[0]),
            time <= ends[1]
        {
            let fields: [Int] = truncated(time)
            let clock: String = fields[3...].map { padded($0, 2) }.joined(separator: ":")
            values.append(
                (text(fields), "\(CivilDate(year: fields[0], month: fields[1], day: fields[2]).iso) \(clock)"))
        }
        return values
    }

    private mutating func read(_ format: String) -> Bool {
        var (rest, isQuoted, places): (Substring, Bool, Set<Int>) = (format[...], false, [])
        while let sign = rest.popFirst() {
            if sign == "'" {
                isQuoted.toggle()
            } else if isQuoted || !sign.isLetter && !"[]{}#".contains(sign) {
                pieces.append(.literal(sign))
            } else {
                let width: Int = 1 + rest.prefix { $0 == sign }.count
                guard let place = Self.letters.firstIndex(of: sign), place == 0 ? width == 4 : width <= 2 else {
                    return false
                }
                rest = rest.dropFirst(width - 1)
                pieces.append(.field(place: place, width: width))
                places.insert(place)
            }
        }
        precision = places.count
        return !isQuoted && !format.contains("''") && places.max() == precision - 1
    }

    /// Reads a date in the format, NOW, or a form such as NOW - 3 YEARS.
    private func bound(_ written: String) -> Bound? {
        if case let compact = written.uppercased().filter({ !$0.isWhitespace }), compact.hasPrefix("NOW") {
            let count: Substring = compact.dropFirst(3).prefix { !$0.isLetter }
            if compact == "NOW" { return .now(Span()) }
            guard let number = Int32(count), let unit = Self.unit(String(compact[count.endIndex...])) else {
                return nil
            }
            return .now(unit.times(Int64(number)))
        }
        var (rest, fields): (Substring, [Int]) = (written[...], Self.leastFields)
        for piece in pieces {
            guard case .field(let place, let width) = piece else {
                rest = rest.dropFirst()
                continue
            }
            let digits: Substring = rest.prefix(max(width, 2)).prefix(while: \.isNumber)
            (fields[place], rest) = (Int(digits) ?? 0, rest[digits.endIndex...])
        }
        // Only a real date in this format is spelled the same again.
        let seconds: Int64 = Self.seconds(of: fields)
        return text(Self.fields(of: seconds)) == written ? .fixed(seconds: seconds) : nil
    }

    private func text(_ fields: [Int]) -> String {
        pieces.map { piece in
            switch piece {
            case .literal(let sign): String(sign)
            case .field(let place, let width): padded(fields[place], width)
            }
        }.joined()
    }

    private func truncated(_ seconds: Int64) -> [Int] {
        Array(Self.fields(of: seconds)[..<precision] + Self.leastFields[precision...])
    }

    private static func unit(_ name: String) -> Span? {
        let name: String = name.uppercased()
        return units[name.hasSuffix("S") ? String(name.dropLast()) : name]
    }

    private static func fields(of seconds: Int64) -> [Int] {
        let (days, rest): (Int64, Int64) = seconds.flooredDivision(by: 86_400)
        let date: CivilDate = CivilDate(daysSinceEpoch: Int(days))
        return [date.year, date.month, date.day, Int(rest / 3_600), Int(rest / 60 % 60), Int(rest % 60)]
    }

    private static func seconds(of fields: [Int]) -> Int64 {
        let hours: Int = CivilDate(year: fields[0], month: fields[1], day: fields[2]).daysSinceEpoch * 24 + fields[3]
        let minutes: Int = hours * 60 + fields[4]
        return Int64(minutes * 60 + fields[5])
    }

    /// A day that the new month lacks becomes its last.
    private static func adding(_ span: Span, to time: Int64) -> Int64 {
        guard span.months != 0 else { return time + span.seconds }
        var fields: [Int] = fields(of: time)
        let months: Int64 = Int64(fields[0] * 12 + fields[1] - 1) + span.months
        let (year, month): (Int64, Int64) = months.flooredDivision(by: 12)
        (fields[0], fields[1]) = (Int(year), Int(month) + 1)
        while fields[2] > 28, Self.fields(of: seconds(of: fields))[1] != fields[1] { fields[2] -= 1 }
        return seconds(of: fields)
    }
}
