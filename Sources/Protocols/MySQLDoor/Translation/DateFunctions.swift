// Date arithmetic, week numbers and format strings.
internal import Base

enum DateFunctions {
    static let signs = ["+": "+", "-": "-", "DATE_ADD": "+", "ADDDATE": "+", "DATE_SUB": "-", "SUBDATE": "-"]
    private static let months = ["MONTH": 1, "QUARTER": 3, "YEAR": 12]
    private static let micros = [
        "MICROSECOND": 1, "SECOND": 1_000_000, "MINUTE": 60_000_000, "HOUR": 3_600_000_000, "DAY": 86_400_000_000,
        "WEEK": 604_800_000_000,
    ]
    /// MySQL's format letters as strftime's.
    private static let dateLetters: [Unicode.Scalar: String] = [
        "a": "%a", "b": "%b", "c": "%-m", "d": "%d", "e": "%-d", "j": "%j", "M": "%B", "m": "%m", "U": "%U", "v": "%V",
        "W": "%A", "w": "%w", "x": "%G", "Y": "%Y", "y": "%y", "%": "%%",
    ]
    private static let timeLetters: [Unicode.Scalar: String] = [
        "f": "%f", "H": "%H", "h": "%I", "I": "%I", "i": "%M", "k": "%-H", "l": "%-I", "p": "%p", "r": "%I:%M:%S %p",
        "S": "%S", "s": "%S", "T": "%H:%M:%S",
    ]

    static func call(_ name: String, _ arguments: [Term]) throws(LeibrixError) -> Term? {
        func constant(_ index: Int) throws(LeibrixError) -> String {
            try Functions.constant(arguments[index], of: name)
        }
        switch (name, arguments.count) {
        case ("TIMESTAMPADD", 3): return try add(arguments[2], "+", arguments[1], constant(0))
        case ("TIMESTAMPDIFF", 3):
            return try difference(arguments[1].asTimestamp, arguments[2].asTimestamp, constant(0))
        case ("DATE_FORMAT", 2): return try format(arguments[0], pieces(constant(1)))
        case ("FROM_UNIXTIME", 2): return try format(Functions.call(name, [arguments[0]]), pieces(constant(1)))
        case ("STR_TO_DATE", 2): return try DateParser(pieces(constant(1))).parse(arguments[0].asText)
        case ("WEEK", 1...2), ("YEARWEEK", 1...2):
            let mode = arguments.count == 2 ? try Functions.constant(arguments[1], of: name, in: 0...7) : 0
            let week = week(arguments[0].asDate, mode: name == "WEEK" ? mode : mode | 2)
            return Term(name == "WEEK" ? week.number : "(\(week.year) * 100 + \(week.number))", .integer)
        case ("CONVERT_TZ", 3):
            func zone(_ value: Term) -> (name: String, minutes: Int) {
                if let minutes = value.literal.flatMap(offsetMinutes) { return ("'UTC'", minutes) }
                return (value.literal == "SYSTEM" ? "'UTC'" : value.asText, 0)
            }
            let (from, to) = (zone(arguments[1]), zone(arguments[2]))
            let instant = "timezone(\(from.name), \(arguments[0].asTimestamp) - to_minutes(\(from.minutes)))"
            return Term("(timezone(\(to.name), \(instant)) + to_minutes(\(to.minutes)))", .datetime)
        default: return nil
        }
    }

    /// Of a time zone like `+05:30`.
    static func offsetMinutes(_ zone: String) -> Int? {
        let parts = zone.dropFirst().split(separator: ":").map { UInt8($0) ?? .max }
        guard zone.first == "+" || zone.first == "-", parts.count == 2, parts[0] <= 14, parts[1] < 60 else {
            return nil
        }
        return (Int(parts[0]) * 60 + Int(parts[1])) * (zone.first == "-" ? -1 : 1)
    }

    /// A date stays a date under units of whole days.
    static func add(_ value: Term, _ sign: String, _ count: Term, _ unit: String) throws(LeibrixError) -> Term {
        let interval: String
        if let months = months[unit] {
            interval = "to_months(CAST(\(count.asInteger) * \(months) AS INTEGER))"
        } else if let micros = micros[unit] {
            interval =
                unit == "SECOND"
                ? "to_seconds(\(count.asDouble))" : "to_microseconds(\(count.asInteger) * CAST(\(micros) AS BIGINT))"
        } else {
            throw .unsupported("the unit \(unit)")
        }
        guard !value.type.isTime else { throw .unsupported("adding an interval to a TIME") }
        let sum = Term("(\(value.asTimestamp) \(sign) \(interval))", .datetime)
        return value.asMoment.type == .date && (months[unit] != nil || unit == "DAY" || unit == "WEEK")
            ? Term(sum.asDate, .date) : sum
    }

    private static func difference(_ start: String, _ end: String, _ unit: String) throws(LeibrixError) -> Term {
        if let micros = micros[unit] {
            return Term("divide(epoch_us(\(end)) - epoch_us(\(start)), \(micros))", .integer)
        }
        guard let months = months[unit] else { throw .unsupported("the unit \(unit)") }
        // On a scale where every month has 32 days, a month is complete when its day and time are reached.
        let month = 32 * 86_400_000_000
        func place(_ at: String) -> String {
            "((year(\(at)) * 12 + month(\(at))) * \(month) + epoch_us(\(at)) - epoch_us(date_trunc('month', \(at))))"
        }
        return Term("divide(\(place(end)) - \(place(start)), \(month * months))", .integer)
    }

    /// A week belongs to the year of its first day, or in modes 1, 3, 4 and 6 of its fourth. Odd modes begin weeks on
    /// Monday. Modes without bit 2 count in the date's own year, from 0.
    private static func week(_ date: String, mode: Int) -> (year: String, number: String) {
        let weekday = mode & 1 == 1 ? "(isodow(\(date)) - 1)" : "dayofweek(\(date))"
        let shift = "CAST(\([1, 3, 4, 6].contains(mode) ? 3 : 0) - \(weekday) AS INTEGER)"
        let day = mode & 2 == 0 ? "dayofyear(\(date)) + \(shift)" : "dayofyear(\(date) + \(shift))"
        return ("year(\(date) + \(shift))", "divide(\(day) + 6, 7)")
    }

    typealias Piece = (letter: Unicode.Scalar?, pattern: String)

    static func pieces(_ format: String) throws(LeibrixError) -> [Piece] {
        guard format.utf8.count <= 256 else { throw .unsupported("a date format of over 256 bytes") }
        var (rest, pieces) = (format.unicodeScalars[...], [Piece]())
        while let next = rest.popFirst() {
            let letter = next == "%" ? rest.popFirst() ?? "%" : nil
            pieces.append((letter, letter.flatMap { dateLetters[$0] ?? timeLetters[$0] } ?? String(letter ?? next)))
        }
        return pieces
    }

    private static func format(_ value: Term, _ pieces: [Piece]) throws(LeibrixError) -> Term {
        guard value.sql.utf8.count * pieces.count <= MySQLLimits.packetBytesMax else { throw .tooComplex }
        var (parts, pattern) = ([String](), "")
        func endPattern() {
            if !pattern.isEmpty { parts.append("strftime(\(value.asTimestamp), \(sqlString(pattern)))") }
            pattern = ""
        }
        for piece in pieces {
            guard let computed = computed(piece.letter, value.asDate) else {
                pattern += piece.pattern
                continue
            }
            endPattern()
            parts.append(computed)
        }
        endPattern()
        return Term(parts.isEmpty ? Term.null.asText : "(\(parts.joined(separator: " || ")))", .text)
    }

    /// The letters that strftime lacks.
    private static func computed(_ letter: Unicode.Scalar?, _ date: String) -> String? {
        switch letter {
        case "u", "V": "lpad(CAST(\(week(date, mode: letter == "u" ? 1 : 2).number) AS VARCHAR), 2, '0')"
        case "X": "CAST(\(week(date, mode: 2).year) AS VARCHAR)"
        case "D":
            """
            CAST(day(\(date)) AS VARCHAR) ||
            CASE day(\(date)) % 30 % 20 WHEN 1 THEN 'st' WHEN 2 THEN 'nd' WHEN 3 THEN 'rd' ELSE 'th' END
            """
        default: nil
        }
    }
}
