internal import Base
internal import Catalog
internal import Columnar

/// What all the values of a text column look like.
struct ColumnProfile: Sendable {
    struct Example: Sendable {
        var value: String
        var path: String
    }

    var examples: [Spelling: Example] = [:]
    var hasTimeOfDay = false
    var exceedsBigInt = false
    /// Some number has more digits than DOUBLE keeps.
    var exceedsDouble = false

    func has(_ spelling: Spelling) -> Bool { examples[spelling] != nil }

    func merged(with other: ColumnProfile) -> ColumnProfile {
        ColumnProfile(
            examples: examples.merging(other.examples) { first, _ in first },
            hasTimeOfDay: hasTimeOfDay || other.hasTimeOfDay, exceedsBigInt: exceedsBigInt || other.exceedsBigInt,
            exceedsDouble: exceedsDouble || other.exceedsDouble)
    }

    /// The type that holds every value without loss; nil without values.
    func type(hasDecimalComma: Bool) -> DataType? {
        let spellings = Set(examples.keys).subtracting([.missing])
        switch spellings {
        case []: return nil
        case [.boolean]: return .boolean
        case [.integer]: return exceedsBigInt ? .hugeInt : .bigInt
        case [.zonedTimestamp]: return .timestampTZ
        case [.time]: return .time
        case [.notFinite]: return .varchar
        case _ where spellings.isSubset(of: Spelling.dates): return hasTimeOfDay ? .timestamp : .date
        case _ where has(.dottedThousands) && (!hasDecimalComma || spellings.count == 1): return .varchar
        default: return spellings.isSubset(of: Spelling.numbers) && !exceedsDouble ? .double : .varchar
        }
    }

    /// true or false where the values have only one of two spellings.
    func evidence(for yes: Spelling, against no: Spelling) -> Bool? { has(yes) == has(no) ? nil : has(yes) }
}

/// Turns the text of one column into its type. A doubtful value is settled by the other values of its column, then by
/// an option, then by the other columns, and never by a guess.
struct ColumnConversion {
    struct Ambiguity: Error {
        var example: ColumnProfile.Example
        var cause: String
        var hint: String
    }

    let column: ColumnProfile
    let allColumns: ColumnProfile
    let delimiter: Unicode.Scalar?
    let options: FileOptions

    func sql(_ cell: String, as type: DataType) throws(Ambiguity) -> String {
        guard type != .varchar else { return cell }
        var value = "trim(\(cell))"
        if type == .double, try hasDecimalComma() {
            value = #"replace(regexp_replace(\#(value), '[. \x{a0}\x{202f}]', '', 'g'), ',', '.')"#
        } else if type == .double {
            value = "replace(\(value), ',', '')"
        } else if Spelling.dates.subtracting([.isoDate]).contains(where: column.has) {
            let patterns = Spelling.orders(isDayFirst: try isDayFirst()) + Spelling.unambiguousPatterns
            value = "coalesce(\(Spelling.parsed(value, patterns)), CAST(\(value) AS TIMESTAMP))"
        }
        return "CASE WHEN trim(\(cell)) NOT IN \(Spelling.missingValues) THEN CAST(\(value) AS \(type)) END"
    }

    private func hasDecimalComma() throws(Ambiguity) -> Bool {
        let comma: Spelling = column.has(.dottedThousands) ? .dottedThousands : .decimalComma
        if let known = try settled(comma, .decimalPoint, by: options.hasDecimalComma, "decimal separator") {
            return known
        }
        // Spreadsheets separate by semicolons where the comma is the decimal separator.
        let isUsual = delimiter == ";"
        guard let example = column.examples[isUsual ? .pointOrThousands : .commaOrThousands] else { return isUsual }
        throw Ambiguity(
            example: example, cause: "may have decimals or a thousands separator",
            hint: "Say which with decimal_separator = '.' or ','.")
    }

    private func isDayFirst() throws(Ambiguity) -> Bool {
        if let known = try settled(.dayFirst, .monthFirst, by: options.isDayFirst, "order of day and month") {
            return known
        }
        guard let example = column.examples[.eitherOrder] else { return true }
        throw Ambiguity(
            example: example, cause: "may begin with the day or the month",
            hint: "Say which with date_order = 'dmy' or 'mdy'.")
    }

    private func settled(_ yes: Spelling, _ no: Spelling, by option: Bool?, _ what: String) throws(Ambiguity) -> Bool? {
        if let one = column.examples[yes], let other = column.examples[no] {
            throw Ambiguity(
                example: one, cause: "has another \(what) than '\(other.value)'", hint: "Write all values the same way."
            )
        }
        return column.evidence(for: yes, against: no) ?? option ?? allColumns.evidence(for: yes, against: no)
    }
}
