// Decimal separators, the order of day and month, and centuries. Each is settled by the column's own values in the file,
// then by an option, then by the column in the table's other files. Another column never makes a thousand of `1.250`.
internal import Base
internal import Catalog

/// How one file's values of a column are read.
struct CellRule: Sendable, Hashable {
    var hasDecimalComma = false
    var order = DateOrder.dmy
    var firstYear = DateText.defaultFirstYear
}

/// One file's values of a column.
struct ColumnPart {
    let path: String
    let delimiter: UInt8?
    let isJSON: Bool
    let profile: ColumnProfile
    /// The traits of the file's columns of numbers and dates.
    let neighbours: Traits
}

/// A value, and where it stands.
struct Finding {
    let path: String
    let example: ColumnProfile.Example

    init?(_ part: ColumnPart, _ example: ColumnProfile.Example?) {
        guard let example else { return nil }
        (path, self.example) = (part.path, example)
    }

    /// Of a partition folder, 0.
    private var line: Int? { example.line > 0 ? example.line : nil }

    func error(_ column: String, _ cause: String, hint: String, code: ErrorCode = .invalidValue) -> LeibrixError {
        let place = path + (line.map { ": line \($0)" } ?? "")
        return LeibrixError(code, "\(place): '\(example.value)' in column \"\(column)\" \(cause)", hint: hint)
    }

    func note(_ kind: FileNote.Kind, _ column: String, _ message: String, option: String?) -> FileNote {
        FileNote(kind, message, file: path, line: line, column: column, value: example.value, option: option)
    }
}

struct ColumnEvidence {
    let name: String
    let parts: [ColumnPart]
    let options: FileOptions
    /// Of a dataset from an earlier release, whose dates are read as they always were.
    let isEarlier: Bool
    let traits: Traits
    /// All values are names of folders, where `month=01` is padded only so that it sorts.
    var isOfFolders: Bool = false
    /// Files with another delimiter come from another program or country.
    private var traitsByDelimiter: [UInt8?: Traits] = [:]

    init(name: String, parts: [ColumnPart], options: FileOptions, isEarlier: Bool) {
        (self.name, self.parts, self.options, self.isEarlier) = (name, parts, options, isEarlier)
        traits = parts.reduce([]) { $0.union($1.profile.traits) }
        for part in parts { traitsByDelimiter[part.delimiter, default: []].add(part.profile.traits) }
    }

    /// The first value with one of these traits.
    func first(_ wanted: Traits, in only: ColumnPart? = nil) -> Finding? {
        guard let part = only ?? parts.first(where: { $0.profile.traits.has(wanted) }) else { return nil }
        return Finding(part, wanted.each.compactMap { part.profile.examples[$0] }.min { $0.line < $1.line })
    }

    /// The option that gives the column a type.
    func declaration(_ type: String) -> String { "types = " + sqlString("\(sqlIdentifierIfNeeded(name)) \(type)") }

    func numberRules(isDeclared: Bool, _ notes: inout [FileNote]) throws(LeibrixError) -> [CellRule] {
        let rules = try parts.map { part throws(LeibrixError) in
            CellRule(hasDecimalComma: try hasDecimalComma(part, isDeclared: isDeclared))
        }
        guard options.hasDecimalComma == nil else { return rules }
        for isComma in [true, false] {
            let doubtful: Traits =
                isComma
                ? [.pointOrThousands, .commaOrThousands, .decimalComma] : [.pointOrThousands, .commaOrThousands]
            guard
                let (part, _) = zip(parts, rules).first(where: {
                    $1.hasDecimalComma == isComma && $0.profile.traits.has(doubtful)
                }),
                let found = first(doubtful, in: part)
            else { continue }
            let message = "the decimal separator is the \(isComma ? "comma" : "point")"
            notes.append(found.note(.guess, name, message, option: "decimal_separator = '\(isComma ? "," : ".")'"))
        }
        return rules
    }

    private static func hasDecimalComma(by traits: Traits) -> Bool? {
        traits.has(.decimalComma) == traits.has(.decimalPoint) ? nil : traits.has(.decimalComma)
    }

    private func hasDecimalComma(_ part: ColumnPart, isDeclared: Bool) throws(LeibrixError) -> Bool {
        let (own, shared) = (part.profile.traits, traitsByDelimiter[part.delimiter] ?? [])
        if let comma = first(.decimalComma, in: part), let point = first(.decimalPoint, in: part) {
            throw comma.error(
                name, "has another decimal separator than '\(point.example.value)'",
                hint: "Write all values the same way, or keep them as text with \(declaration("text")).")
        }
        // Who separates cells with commas rarely writes decimals with them.
        if part.delimiter == Byte.comma, !shared.has(.certainComma), options.hasDecimalComma != true, !isDeclared,
            !isEarlier,
            let comma = first(.decimalComma, in: part)
        {
            throw comma.error(
                name, "may be a number with a decimal comma, or a list",
                hint: "Say which with decimal_separator = ',' or \(declaration("text")).")
        }
        if let known = Self.hasDecimalComma(by: own) ?? options.hasDecimalComma ?? Self.hasDecimalComma(by: shared) {
            return known
        }
        // Spreadsheets separate by semicolons where the comma is the decimal separator.
        let (usual, nearby) = (part.delimiter == UInt8(ascii: ";"), Self.hasDecimalComma(by: part.neighbours))
        let isComma = nearby ?? usual
        let (decimal, thousands): (Traits, Traits) =
            isComma ? (.commaOrThousands, .pointOrThousands) : (.pointOrThousands, .commaOrThousands)
        // A thousand needs the delimiter and the other columns to agree.
        let isContradicted = nearby == nil && part.neighbours.has(.decimalComma)
        guard let doubtful = first(isContradicted ? [thousands, decimal] : nearby == usual ? [] : thousands, in: part)
        else { return isComma }
        throw doubtful.error(
            name, "may have decimals or a thousands separator",
            hint: "Say which with decimal_separator = '.' or decimal_separator = ','.")
    }

    func dateRules(_ notes: inout [FileNote]) throws(LeibrixError) -> [CellRule] {
        let firstYear = options.firstYear ?? DateText.defaultFirstYear
        var (rules, shown): ([CellRule], Set<DateOrder>) = ([], [])
        for part in parts {
            let order = try order(part)
            rules.append(CellRule(order: order, firstYear: firstYear))
            if part.profile.traits.has(.needsOrder), order.rawValue != options.dateOrder, shown.insert(order).inserted,
                let found = first(.needsOrder, in: part)
            {
                let message = "dates begin with the \(order == .dmy ? "day" : order == .mdy ? "month" : "year")"
                notes.append(found.note(.guess, name, message, option: "date_order = '\(order.rawValue)'"))
            }
            let century: Traits = order == .ymd ? .ambiguousLeadingCentury : .ambiguousCentury
            guard options.firstYear == nil, !isEarlier, let found = first(century, in: part) else { continue }
            throw found.error(
                name, "has a year that may be in the last century or in this one",
                hint: "Name the first of the hundred years that two digits can mean: first_year = 1930 reads 55 as "
                    + "1955, and first_year = 2000 as 2055.")
        }
        if options.firstYear == nil, let found = first(.shortYear) {
            let message = "years of two digits are from \(firstYear) to \(firstYear + 99)"
            notes.append(found.note(.guess, name, message, option: "first_year = \(firstYear)"))
        }
        return rules
    }

    private func orders(_ traits: Traits) -> [DateOrder] {
        let possible = DateOrder.allCases.filter { !traits.has($0.exclusion) }
        return possible.count > 1 && (isEarlier || traits.has(.unlikelyYMD)) ? possible.filter { $0 != .ymd } : possible
    }

    private func order(_ part: ColumnPart) throws(LeibrixError) -> DateOrder {
        let own = part.profile.traits
        guard own.has(.needsOrder) else { return .dmy }
        if let given = options.dateOrder.flatMap({ DateOrder(rawValue: $0) }), !own.has(given.exclusion) {
            return given
        }
        let possible = orders(own)
        if possible.isEmpty, let day = first(.notMDY, in: part), let month = first(.notDMY, in: part) {
            throw day.error(
                name, "has another order of day and month than '\(month.example.value)'",
                hint: "Write all values the same way, or keep them as text with \(declaration("text")).")
        }
        guard possible.count > 1, let doubtful = first(.ambiguousOrder, in: part) else { return possible.first ?? .dmy }
        for evidence in [traitsByDelimiter[part.delimiter] ?? []] + (isEarlier ? [part.neighbours] : []) {
            if case let left = orders(own.union(evidence)), left.count == 1 { return left[0] }
        }
        let words = possible.map { $0 == .dmy ? "the day" : $0 == .mdy ? "the month" : "the year" }
        throw doubtful.error(
            name, "may begin with " + words.joined(separator: " or "),
            hint: "Say which with " + possible.map { "date_order = '\($0.rawValue)'" }.joined(separator: " or ") + ".")
    }
}
