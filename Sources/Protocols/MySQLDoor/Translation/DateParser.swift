// STR_TO_DATE. MySQL skips blanks, ignores what follows the format, and lets a text end before its time. The engine's
// strptime does none of that, so a regular expression first brings the fields into a fixed form:
//
//   STR_TO_DATE('2/3/26 and more', '%d/%m/%Y %H')   is NULL, since `and` is no hour
//   STR_TO_DATE('2/3/26', '%d/%m/%Y %H')            '26|3|2||', read as '%y|%m|%d||'
//
// The last field is what the format could not read, and must be empty.
internal import Base

struct DateParser {
    /// In the order of the fixed form, which has all but the last two.
    private enum Field: Comparable { case year, month, day, hour, minute, second, fraction, half, week, weekday }

    private struct Item {
        var field: Field?
        let expression: String
        /// For strptime.
        var formats: [String] = []
    }

    private static let weekdays: String = "['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']"

    private let letters: Set<Unicode.Scalar>
    private let items: [Item]
    /// The format as strptime's.
    private let strictFormat: String

    init(_ written: [DateFunctions.Piece]) throws(LeibrixError) {
        var pieces: [DateFunctions.Piece] = []
        for piece in written {
            let parts: String? = piece.letter == "T" ? "%H:%i:%s" : piece.letter == "r" ? "%h:%i:%s %p" : nil
            if let parts { pieces += try DateFunctions.pieces(parts) } else { pieces.append(piece) }
        }
        letters = Set(pieces.compactMap(\.letter))
        guard letters.isDisjoint(with: ["D", "u"]) else { throw .unsupported("STR_TO_DATE with %D or %u") }
        var items: [Item] = pieces.filter { !$0.pattern.allSatisfy(\.isWhitespace) }.map(Self.item)
        // Of two values for a field the later one counts.
        for place in items.indices where items[(place + 1)...].contains(where: { $0.field == items[place].field }) {
            items[place].field = nil
        }
        (self.items, strictFormat) = (items, pieces.map(\.pattern).joined())
    }

    private static func item(_ piece: DateFunctions.Piece) -> Item {
        func number(_ field: Field, digits: Int = 2, _ formats: String...) -> Item {
            Item(field: field, expression: "[0-9]{1,\(digits)}", formats: formats)
        }
        switch piece.letter {
        case "Y", "X", "x": return number(.year, digits: 4, "%y", "%Y")
        case "y": return number(.year, "%y", "%Y")
        case "m", "c": return number(.month, "%m")
        case "M": return Item(field: .month, expression: "[A-Za-z]+", formats: ["%B", "%b"])
        case "b": return Item(field: .month, expression: "[A-Za-z]+", formats: ["%b"])
        case "d", "e": return number(.day, "%d")
        case "j": return number(.day, digits: 3, "%j")
        case "H", "k": return number(.hour, "%H")
        case "h", "I", "l": return number(.hour, "%I")
        case "i": return number(.minute, "%M")
        case "S", "s": return number(.second, "%S")
        case "f": return number(.fraction, digits: 6, "%f")
        case "p": return Item(field: .half, expression: "[AaPp][Mm]", formats: ["%p"])
        case "U", "V", "v": return number(.week)
        case "w": return Item(field: .weekday, expression: "[0-6]")
        case "W", "a": return Item(field: .weekday, expression: "(?i:(?:sun|mon|tue|wed|thu|fri|sat)[a-z]*)")
        default: return Item(expression: "\\x{\(String(piece.pattern.unicodeScalars.first?.value ?? 0, radix: 16))}")
        }
    }

    func parse(_ text: String) -> Term {
        let fields: [Field] = items.compactMap(\.field)
        var sql: String
        if fields.contains(.week), fields.contains(.weekday) {
            sql = weekDate(text)
        } else {
            sql = moment(text, fields.filter { $0 < .week })
        }
        if isContradictory {
            sql = "CAST(NULL AS TIMESTAMP)"
        } else if letters.contains("Y"), letters.isSubset(of: "YmcdeHkisS".unicodeScalars) {
            // Most texts fit their format exactly, and need no regular expression.
            let strict: String = "try_strptime(\(text), \(sqlString(strictFormat)))"
            sql = "CASE WHEN year(\(strict)) > 1970 THEN \(strict) ELSE \(sql) END"
        }
        let (parsed, timeCount) = (Term(sql, .datetime), fields.count(where: Self.isOfTime))
        if timeCount == 0 { return Term(parsed.asDate, .date) }
        return timeCount == fields.count ? Term(parsed.asTime, .time) : parsed
    }

    private static func isOfTime(_ field: Field) -> Bool { (Field.hour...Field.half).contains(field) }

    private var hasTwelveHours: Bool { !letters.isDisjoint(with: ["h", "I", "l"]) }

    /// A week needs a day and its own kind of year, and AM or PM needs hours up to 12.
    private var isContradictory: Bool {
        let fields: [Field] = items.compactMap(\.field)
        return letters.contains("X") != letters.contains("V") || letters.contains("x") != letters.contains("v")
            || letters.contains("p") && !hasTwelveHours || fields.isEmpty
            || fields.contains(.week) && !fields.contains(.weekday) && !fields.contains(.day)
    }

    /// Has a group for each of these fields, and one for the unread rest. Every item is optional, so that the first
    /// attempt matches and no number gives up digits to a later one.
    private func expression(capturing fields: [Field]) -> String {
        let nested: String = items.reversed().reduce(".*") { rest, item in
            let isCaptured: Bool = item.field.map(fields.contains) ?? false
            return "(?:\\s*\(isCaptured ? "(\(item.expression))" : item.expression)\(rest))?"
        }
        return sqlString("(?s)^\(nested)\\s*(.*)$")
    }

    /// `fields` are in the order of the format.
    private func moment(_ text: String, _ fields: [Field]) -> String {
        let places: [Int] = fields.indices.sorted { fields[$0] < fields[$1] }
        // Without AM or PM, 12 o'clock is midnight.
        let (morning, half) = hasTwelveHours ? ("AM|", "%p|") : ("", "")
        let form: String = places.map { "\\\($0 + 1)|" }.joined() + morning + "\\\(fields.count + 1)"
        var fixed: String = "regexp_replace(\(text), \(expression(capturing: fields)), \(sqlString(form)))"
        // The engine takes 69 for 1969.
        if fields.contains(.year) { fixed = #"regexp_replace(\#(fixed), '^69\|', '2069|')"# }
        let required: Int = min(fields.count, (fields.lastIndex { !Self.isOfTime($0) } ?? 0) + 1)
        let formats: [String] = (required...fields.count).reversed().flatMap { count in
            let given: ArraySlice<Field> = fields.prefix(count)
            let end: String = given.contains(.half) || !given.contains(.hour) ? morning : half
            return places.reversed().reduce([end]) { rests, place in
                let own: [String] = place < count ? items.first { $0.field == fields[place] }?.formats ?? [] : [""]
                return own.flatMap { format in rests.map { format + "|" + $0 } }
            }
        }
        return "try_strptime(\(fixed), [\(formats.map(sqlString).joined(separator: ", "))])"
    }

    /// Week 1 begins on the year's first Sunday, or with %v on the Monday of the week of January 4.
    private func weekDate(_ text: String) -> String {
        func value(_ field: Field) -> String { "regexp_extract(\(text), \(expression(capturing: [field])), 1)" }
        let newYear: String = moment(text, items.compactMap(\.field).filter { $0 == .year || Self.isOfTime($0) })
        let week: String = "TRY_CAST(\(value(.week)) AS INTEGER)"
        let weekday: String =
            letters.contains("w")
            ? "TRY_CAST(\(value(.weekday)) AS INTEGER)"
            : "(list_position(\(Self.weekdays), lower(left(\(value(.weekday)), 3))) - 1)"
        let days: String =
            letters.contains("v")
            ? "(11 - isodow(\(newYear))) % 7 - 3 + (\(weekday) + 6) % 7" : "7 - isodow(\(newYear)) + \(weekday)"
        return """
            CASE WHEN \(week) BETWEEN \(letters.contains("U") ? 0 : 1) AND 53
            THEN \(newYear) + to_days(CAST(7 * \(week) - 7 + \(days) AS INTEGER)) END
            """
    }
}
