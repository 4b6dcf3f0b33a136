internal import Base

/// How one value is written. The spellings that a column has decide its type.
enum Spelling: Int64, Sendable {
    /// NA, NULL and the like: no value in a typed column, themselves in a text column.
    case missing
    case text, boolean, integer
    /// NaN and infinities.
    case notFinite
    /// 1,234.5 and 1.234,5
    case decimalPoint, decimalComma
    /// 1.234 and 1,234: three decimals, or a thousand.
    case pointOrThousands, commaOrThousands
    /// 1.234.567, which may as well be an address.
    case dottedThousands
    case isoDate, zonedTimestamp, time
    /// 31 Jan 2024, 2024/01/31
    case unambiguousDate
    /// 31/01/2024, 01/31/2024, 01/02/2024 and 01/01/2024
    case dayFirst, monthFirst, eitherOrder, bothOrders

    static let missingValues = #"('', 'NA', 'N/A', 'n/a', '#N/A', 'NULL', 'null', 'None', '\N', '-')"#
    static let numbers: Set<Spelling> = [
        .integer, .notFinite, .decimalPoint, .decimalComma, .pointOrThousands, .commaOrThousands, .dottedThousands,
    ]
    static let dates: Set<Spelling> = [.isoDate, .unambiguousDate, .dayFirst, .monthFirst, .eitherOrder, .bothOrders]

    /// SQL for the spelling of the text `v`. The common and cheap tests come first.
    static let classifier: String = {
        func matches(_ pattern: String) -> String { "regexp_full_match(v, '\(pattern)')" }
        func choice(_ rules: [(String, Spelling)], else other: String = "\(text.rawValue)") -> String {
            "CASE " + rules.map { "WHEN \($0) THEN \($1.rawValue) " }.joined() + "ELSE \(other) END"
        }
        // Leading zeros and plus signs are those of codes and phone numbers.
        let (whole, head, exponent) = (#"(0|[1-9]\d*)"#, #"[1-9]\d{0,2}"#, #"([eE][+-]?\d\d?)?"#)
        let (day, clock) = (#"\d{4}-\d\d-\d\d"#, #"\d\d:\d\d(:\d\d(\.\d+)?)?"#)
        let (dmy, mdy) = (parsed("v", orders(isDayFirst: true)), parsed("v", orders(isDayFirst: false)))
        let zoned = matches(#"\#(day)[ T]\#(clock)(Z| UTC|[+-]\d\d(:?\d\d)?)"#)
        let named = matches(#"(\d{4}[-/.]\d\d?[-/.]|\d\d?[-. ]+[A-Za-z]+[-., ]+|[A-Za-z]+\.? \d\d?,? )\d+( .*)?"#)
        return choice(
            [
                ("v IS NULL OR v IN \(missingValues)", missing), (matches(#"-?(0|[1-9]\d{0,37})"#), integer),
                (matches(#"-?\#(whole)\.(\d\d?|\d{4,20})"#), decimalPoint),
                (matches("\(day)([ T]\(clock))?") + " AND TRY_CAST(v AS TIMESTAMP) IS NOT NULL", isoDate),
                (matches("(?i)true|false"), boolean), (matches("(?i)nan|-?inf(inity)?"), notFinite),
                (#"strlen(v) > 40 OR NOT regexp_matches(v, '\d')"#, text),
                (matches(#"-?\#(head)\.\d{3}"#), pointOrThousands), (matches(#"-?\#(head),\d{3}"#), commaOrThousands),
                (matches(#"-?(\#(whole)?\.\d+\#(exponent)|\d[eE][+-]\d\d?|\#(head)(,\d{3})+(\.\d+)?)"#), decimalPoint),
                (matches(#"-?(\#(whole)|\#(head)([. \x{a0}\x{202f}]\d{3})+),\d+\#(exponent)"#), decimalComma),
                (matches(#"-?\#(head)(\.\d{3})+"#), dottedThousands),
                (zoned + " AND TRY_CAST(v AS TIMESTAMPTZ) IS NOT NULL", zonedTimestamp),
                (matches(#"([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d{1,6})?"#), time),
                (named + " AND \(parsed("v", unambiguousPatterns)) IS NOT NULL", unambiguousDate),
                ("NOT " + matches(#"(\d\d?[-/.]\d\d?[-/.]\d{4}|\d\d?/\d\d?/\d\d|\d\d\.\d\d\.\d\d)(,? .*)?"#), text),
            ],
            else: choice(
                [
                    ("coalesce(\(dmy), \(mdy)) IS NULL", text), ("\(dmy) IS NULL", monthFirst),
                    // Dots are used only where the day comes first.
                    ("\(mdy) IS NULL OR contains(v[:3], '.')", dayFirst), ("\(dmy) = \(mdy)", bothOrders),
                ], else: "\(eitherOrder.rawValue)"))
    }()

    /// Years of two digits come first: %Y would read 24 as the year 24.
    static let unambiguousPatterns = ["%Y %m %d"] + ["%d %b", "%d %B", "%b %d", "%B %d"].flatMap(withYears)
    static func orders(isDayFirst: Bool) -> [String] { withYears(isDayFirst ? "%d %m" : "%m %d") }
    private static func withYears(_ pattern: String) -> [String] { [pattern + " %y", pattern + " %Y"] }

    /// SQL for the timestamp by the first pattern that fits, whatever the separators; NULL if none does.
    static func parsed(_ value: String, _ patterns: [String]) -> String {
        let times = ["", " %H:%M", " %H:%M:%S", " %I:%M %p", " %I:%M:%S %p"]
        let all = patterns.flatMap { date in times.map { sqlString(date + $0) } }.joined(separator: ", ")
        return "try_strptime(regexp_replace(\(value), '[-/., ]+', ' ', 'g'), [\(all)])"
    }
}
