internal import Base
internal import Catalog
internal import Columnar

/// A column's type: the one that is declared; else the one that is served, while all values fit it; else the narrowest
/// that changes no value.
struct ColumnType {
    /// More decimals are those of a measurement, and would leave a product of DECIMALs no whole digits.
    private static let exactScaleMax = 9

    private let evidence: ColumnEvidence
    private(set) var type = DataType.varchar
    /// For each of the evidence's parts; empty where values are neither numbers nor dates.
    private(set) var rules: [CellRule] = []
    private(set) var notes: [FileNote] = []

    private var traits: Traits { evidence.traits }
    private var kinds: Traits { traits.intersection(.kinds) }

    init(_ evidence: ColumnEvidence, declared: DataType?, served: DataType?) throws(LeibrixError) {
        self.evidence = evidence
        try choose(declared: declared, served: served)
        guard type != .varchar, type != .json, let found = evidence.first(.formulaError) else { return }
        notes.append(found.note(.warning, evidence.name, "errors of formulas are NULL", option: nil))
    }

    private mutating func choose(declared: DataType?, served: DataType?) throws(LeibrixError) {
        if let declared {
            guard let misfit = try adopt(declared, isDeclared: true) else { return }
            throw misfit.error(
                evidence.name, "is no \(declared)",
                hint:
                    "Correct the value, name it in null_values = \(sqlString(misfit.example.value)), or declare another "
                    + "type: \(evidence.declaration("text")).")
        }
        guard let served else {
            try infer(served: nil)
            return
        }
        guard let misfit = try adopt(served, isDeclared: false) else {
            noteText()
            return
        }
        guard !evidence.isEarlier else {
            throw misfit.error(
                evidence.name, "is no \(served), the dataset's type",
                hint:
                    "Correct the value, or use CREATE OR REPLACE DATASET: its columns then widen when they need to, and "
                    + "null_values = \(sqlString(misfit.example.value)) reads this value as NULL.",
                code: .incompatibleSchema)
        }
        try infer(served: served)
        let message = "the column was widened from \(served) to \(type) for this value"
        notes.append(misfit.note(.warning, evidence.name, message, option: nil))
    }

    /// Takes the type, unless a value does not fit it: that is returned.
    private mutating func adopt(_ wanted: DataType, isDeclared: Bool) throws(LeibrixError) -> Finding? {
        (type, rules, notes) = (wanted, [], [])
        func other(than allowed: Traits, or unwanted: Traits = []) -> Finding? {
            let readsCodes: Bool = isDeclared || evidence.isOfFolders && wanted == .bigInt
            return evidence.first(Traits.kinds.subtracting(allowed).union(unwanted).union(readsCodes ? [] : .code))
        }
        // What an earlier release has cut off stays cut off.
        let nanoseconds: Traits = isDeclared || evidence.isEarlier ? [] : .nanoseconds
        var misfit: Finding?
        switch wanted {
        case .varchar, .json: return nil
        // Copying the rows reads `yes` and `0`, and names the line of anything else.
        case .boolean: return isDeclared ? nil : other(than: .boolean)
        case .time: return other(than: .time, or: nanoseconds.union(.exceedsDay))
        case .interval: return other(than: .time, or: nanoseconds)
        case .list, .structure, .map:
            if let scalar = other(than: .nested) { return scalar }
            type = shape.type(served: wanted)
            return shape.losesDigits && !evidence.isEarlier ? evidence.first(.nested) : nil
        case .date: misfit = other(than: .date, or: .notMidnight)
        case .timestamp: misfit = other(than: .date, or: nanoseconds)
        case .timestampNanos: misfit = other(than: .date)
        case .timestampTZ:
            misfit = other(than: isDeclared ? [.date, .zonedTimestamp] : .zonedTimestamp, or: nanoseconds)
        default:
            if let found = other(than: wanted == .double ? [.number, .notFinite] : .number) { return found }
            rules = try evidence.numberRules(isDeclared: isDeclared, &notes)
            return numberMisfit(isDeclared: isDeclared)
        }
        if misfit == nil { rules = try evidence.dateRules(&notes) }
        return misfit
    }

    private var shape: JSONShape { evidence.parts.reduce(into: JSONShape()) { $0.merge($1.profile.shape) } }

    private var digits: Digits {
        zip(evidence.parts, rules).reduce(Digits()) {
            $0.merged(with: $1.0.profile.digits(hasDecimalComma: $1.1.hasDecimalComma))
        }
    }

    private mutating func numberMisfit(isDeclared: Bool) -> Finding? {
        var (whole, scale, range): (Int, Int, Traits) = (38, 0, [])
        switch type {
        case .double: return isDeclared || evidence.isEarlier ? nil : evidence.first(.exceedsDouble)
        case .decimal(let width, let decimals): (whole, scale) = (Int(width - decimals), Int(decimals))
        case .smallInt: range = .exceedsSmallInt
        case .integer: range = .exceedsInteger
        case .bigInt: range = .exceedsBigInt
        default: break
        }
        if let found = evidence.first(isDeclared ? range : range.union(.scientific)) { return found }
        for (part, rule) in zip(evidence.parts, rules) {
            let digits = part.profile.digits(hasDecimalComma: rule.hasDecimalComma)
            let twofold = evidence.first([.pointOrThousands, .commaOrThousands], in: part)
            if digits.whole > whole { return Finding(part, part.profile.widest) ?? twofold }
            guard digits.neededScale > scale, let found = Finding(part, part.profile.finest) ?? twofold else {
                continue
            }
            guard isDeclared, scale > 0 else { return found }
            notes.append(found.note(.warning, evidence.name, "values are rounded to \(type)", option: nil))
        }
        return nil
    }

    private mutating func infer(served: DataType?) throws(LeibrixError) {
        (type, rules, notes) = (.varchar, [], [])
        let hasNanoseconds = traits.has(.nanoseconds)
        switch kinds {
        case _ where traits.has(.code): break
        case .boolean: type = .boolean
        case .nested: type = shape.losesDigits ? .json : shape.type(served: nil)
        case .time where !hasNanoseconds: type = traits.has(.duration) ? .interval : .time
        case .number, [.number, .notFinite]: if served != nil || !isIdentifier { try inferNumber(served: served) }
        case .date where !isVersion, .zonedTimestamp where !hasNanoseconds:
            rules = try evidence.dateRules(&notes)
            let hasClock = traits.has(.clock) || served == .timestamp
            type = kinds != .date ? .timestampTZ : hasNanoseconds ? .timestampNanos : hasClock ? .timestamp : .date
        default: break
        }
        noteText()
    }

    /// Versions, addresses and phone numbers.
    private var isIdentifier: Bool {
        if traits.has(.looseGroups), evidence.options.hasDecimalComma == nil {
            let hasDecimals = evidence.parts.contains { $0.profile.digits(hasDecimalComma: true).scale > 0 }
            let isSpreadsheet =
                evidence.parts.contains { $0.neighbours.has(.decimalComma) } && traits.has(.pointOrThousands)
            return traits.contains([.decimalPoint, .decimalComma]) || !isSpreadsheet && !hasDecimals
        }
        let words = evidence.name.lowercased().split { !$0.isLetter }
        let isNamedSo = words.contains { $0.hasSuffix("version") || $0 == "ver" || $0 == "release" }
        guard traits.has(.decimalPoint), traits.has(.trailingZero) else { return false }
        return isNamedSo || evidence.parts.contains(where: \.profile.hasVersionPair)
    }

    /// `10.11.12`, where nothing says that it is a date.
    private var isVersion: Bool {
        traits.has(.dottedPairs) && !traits.has([.paddedPairs, .clock]) && evidence.options.dateOrder == nil
    }

    private mutating func inferNumber(served: DataType?) throws(LeibrixError) {
        rules = try evidence.numberRules(isDeclared: false, &notes)
        var digits = digits
        if case .decimal(_, let scale)? = served { digits.scale = max(digits.scale, Int(scale)) }
        let (isInexact, width) = (traits.has([.scientific, .notFinite]), digits.whole + digits.scale)
        let isExact = !evidence.isEarlier && digits.scale <= (traits.has(.exceedsDouble) ? 18 : Self.exactScaleMax)
        if !isInexact, digits.scale == 0, width <= 38, served != .double {
            type = traits.has(.exceedsBigInt) ? .hugeInt : .bigInt
        } else if !isInexact, isExact, width <= 38 {
            type = .decimal(width: width <= 18 ? 18 : 38, scale: UInt8(digits.scale))
        } else if !traits.has(.exceedsDouble) {
            type = .double
        }
        if type == .varchar { (rules, notes) = ([], []) }
        guard type != .varchar, traits.has(.oneDecimal), digits.whole <= 2, digits.scale == 2,
            let padded = evidence.first(.trailingZero)
        else { return }
        let message = "the values are read as numbers, though they could be versions"
        notes.append(padded.note(.guess, evidence.name, message, option: evidence.declaration("text")))
    }

    /// Only one word that recurs stands for "no value". Among postcodes, `WA1 1DP` is as right as `10115`.
    private func isPlaceholder(_ text: String) -> Bool {
        !text.contains { $0.isNumber || $0 == "," } && text.utf8.count < 40
            && evidence.parts.allSatisfy { part in
                !part.profile.hasVariedText && part.profile.examples[.text]?.value ?? text == text
            }
    }

    /// Says why a column that is mostly numbers or dates is text.
    private mutating func noteText() {
        let (count, texts) = evidence.parts.reduce((0, 0)) { ($0.0 + $1.profile.count, $0.1 + $1.profile.textCount) }
        if type == .varchar, let found = evidence.first(.text), let amount = AmountText(found.example.value) {
            let declaration = evidence.declaration(amount.isPercentage ? "numeric(18,6)" : "numeric(18,2)")
            let cause =
                amount.isPercentage
                ? "its numbers have a percent sign" : "of a currency sign or the way that it writes negatives"
            let option = evidence.parts.contains(where: \.isJSON) ? nil : declaration
            return notes.append(
                found.note(.warning, evidence.name, "the column is text because \(cause)", option: option))
        }
        guard type == .varchar, count > 0, texts * 2 <= count else { return }
        if let found = evidence.first(.text) {
            let value = found.example.value
            let option = isPlaceholder(value) ? "null_values = \(sqlString(value))" : evidence.declaration("text")
            return notes.append(
                found.note(.warning, evidence.name, "the column is text because of this value", option: option))
        }
        let telling: [Traits] = [.code, .exceedsDouble, .nanoseconds, .looseGroups, .dottedPairs, .trailingZero]
        let typeName =
            kinds.has(.number) ? "double" : kinds.has(.date) ? "timestamp" : kinds.has(.time) ? "time" : "timestamptz"
        if kinds.each.count > 1, let found = evidence.first(kinds.each[1]) {
            notes.append(
                found.note(
                    .warning, evidence.name, "the column is text because its values are of several kinds", option: nil))
        } else if let found = telling.first(where: traits.has).flatMap({ evidence.first($0) }) {
            let option = evidence.declaration(kinds == .boolean ? "boolean" : typeName)
            notes.append(
                found.note(
                    .guess, evidence.name, "the column is text, which keeps this value as it is written", option: option
                ))
        }
    }
}
