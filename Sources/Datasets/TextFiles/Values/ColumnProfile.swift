internal import Base
internal import Catalog

/// What the spelling of a value depends on besides itself.
struct ValueContext: Sendable {
    private static let usualNulls = ["NA", "N/A", "n/a", "n.a.", "N.A.", "#N/A", "NULL", "null", "None", "\\N", "-"]
    private static let notFinite = ["nan", "inf", "-inf", "infinity", "-infinity"].map { Array($0.utf8) }
    private static let truths = ["true", "false"].map { Array($0.utf8) }
    private static let formulaErrors = [
        "#DIV/0!", "#VALUE!", "#REF!", "#NAME?", "#NUM!", "#NULL!", "#SPILL!", "#CALC!",
    ]
    .map { Array($0.utf8) }
    static let plain = ValueContext(FileOptions(), year: 2000)

    /// The last year of two digits that is of this century without a doubt.
    let nearYear: Int
    private let ownNulls: [[UInt8]]
    private let otherNulls = usualNulls.map { Array($0.utf8) }

    init(_ options: FileOptions, year: Int) {
        nearYear = (year + 1) % 100
        ownNulls = options.nullValues.map { Array($0.utf8) }
    }

    /// No value in a typed column, but itself in a text column.
    @inline(__always) func isMissing(_ bytes: [UInt8], _ range: Range<Int>) -> Bool {
        if range.isEmpty { return true }
        for word in ownNulls where bytes.spells(word, in: range) { return true }
        if Self.isFormulaError(bytes, range) { return true }
        guard range.count <= 4, !bytes[range.upperBound - 1].isDigit else { return false }
        return otherNulls.contains { bytes.spells($0, in: range) }
    }

    @inline(__always) static func isFormulaError(_ bytes: [UInt8], _ range: Range<Int>) -> Bool {
        range.count > 4 && bytes[range.lowerBound] == UInt8(ascii: "#")
            && formulaErrors.contains { bytes.spells($0, in: range) }
    }

    static func word(_ bytes: [UInt8], _ range: Range<Int>) -> Traits {
        for word in truths where bytes.spells(word, in: range, ignoringCase: true) { return .boolean }
        for word in notFinite where bytes.spells(word, in: range, ignoringCase: true) { return .notFinite }
        return .text
    }
}

/// What all the values of one column of one file look like.
struct ColumnProfile: Sendable {
    struct Example: Sendable {
        var value: String
        var line: Int
    }

    private(set) var traits: Traits = []
    /// The first value with each trait.
    private(set) var examples: [Traits: Example] = [:]
    /// Values that are not missing, and those of them that are text.
    private(set) var count = 0
    private(set) var textCount = 0
    /// Whether those texts differ from each other.
    private(set) var hasVariedText = false
    /// The values with the most digits before and after the separator.
    private(set) var widest: Example?
    private(set) var finest: Example?
    private(set) var shape = JSONShape()
    private var certain = Digits()
    /// Of the numbers with two readings, where the decimal separator is a point and where it is a comma.
    private var withPoint = Digits()
    private var withComma = Digits()
    /// A bit for each of 0.0 to 12.7 that is written with one decimal, and with two.
    private var tenths: UInt128 = 0
    private var paddedTenths: UInt128 = 0
    /// `3.05`, `-3.1`
    private var hasUnlikelyVersion = false

    static func traits(of text: String) -> Traits {
        var (record, profile) = (Record(), ColumnProfile())
        record.append(text)
        profile.add(record.cells[0], in: record.bytes, line: 0, .plain)
        return profile.traits
    }

    func digits(hasDecimalComma: Bool) -> Digits { certain.merged(with: hasDecimalComma ? withComma : withPoint) }

    /// It has 3.10 beside 3.9 or 3.1, as no program writes numbers, and nothing that could not be a version.
    var hasVersionPair: Bool {
        guard !hasUnlikelyVersion, certain.whole <= 2, certain.scale == 2 else { return false }
        return (0..<12).contains { (major: Int) in
            let minors: UInt128 = 0x3FF << (10 * major)
            return tenths & minors != 0 && paddedTenths & minors != 0
        }
    }

    mutating func add(_ cell: Cell, in bytes: [UInt8], line: Int, _ context: ValueContext) {
        let range = bytes.trimmed(cell)
        guard cell.kind != .nested else {
            count += 1
            shape.add(bytes, range)
            return note(Traits.nested.union(.needsRewrite), bytes, range, line)
        }
        guard !context.isMissing(bytes, range) else {
            if ValueContext.isFormulaError(bytes, range) { note(.formulaError, bytes, range, line) }
            return traits.add(.needsRewrite, if: cell.end > cell.start)
        }
        count += 1
        // Nothing can change the type of a column that is mostly text.
        if textCount > 100, textCount * 2 > count {
            textCount += 1
            return
        }
        var found: Traits
        if cell.kind == .duration {
            found = Traits.time.union(.duration)
            found.add(.exceedsDay, if: ClockText(bytes, range) == nil)
        } else if let number = NumberText(bytes, range, isNative: cell.kind == .number) {
            found = number.traits
            add(number, isPercentage: cell.kind == .percentage, bytes, range, line)
        } else if let date = DateText(bytes, range, nearYear: context.nearYear) {
            found = date.traits
        } else if let clock = ClockText(bytes, range), !clock.traits.has(.zonedTimestamp) {
            found = clock.traits.union(.time)
            // `10:05` may be a duration or a score.
            found.add(.code, if: found.has(.needsRewrite))
        } else {
            found = ValueContext.word(bytes, range)
            if found == .text { textCount += 1 }
            if found == .text, !hasVariedText, let first = examples[.text] {
                hasVariedText = !bytes[range].elementsEqual(first.value.utf8)
            }
        }
        found.add(.code, if: cell.kind == .string && found.has(Traits.number.union(.boolean).union(.notFinite)))
        found.add(.needsRewrite, if: range.count < cell.end - cell.start)
        note(found, bytes, range, line)
    }

    private mutating func add(
        _ written: NumberText, isPercentage: Bool, _ bytes: [UInt8], _ range: Range<Int>, _ line: Int
    ) {
        let number = isPercentage ? written.hundredth : written
        if number.traits.has(Traits.pointOrThousands.union(.commaOrThousands)) {
            let isPoint = number.traits.has(.pointOrThousands)
            let decimal = isPercentage ? written.decimal.hundredth : written.decimal
            withPoint.add(isPoint ? decimal : number)
            withComma.add(isPoint ? number : decimal)
            return
        }
        if number.wholeDigits > certain.whole { widest = Self.example(bytes, range, line) }
        if number.scale - number.trailingZeros > certain.neededScale { finest = Self.example(bytes, range, line) }
        certain.add(number)
        guard !hasUnlikelyVersion, !isPercentage, number.traits.has(.decimalPoint) else { return }
        hasUnlikelyVersion = number.value < 0 || number.scale == 2 && bytes[range.upperBound - 2] == Byte.zero
        guard number.mantissa < 1_280 else { return }
        if number.scale == 1, number.mantissa < 128 { tenths |= 1 << UInt128(number.mantissa) }
        if number.traits.has(.trailingZero) { paddedTenths |= 1 << UInt128(number.mantissa / 10) }
    }

    @inline(__always) private mutating func note(_ found: Traits, _ bytes: [UInt8], _ range: Range<Int>, _ line: Int) {
        guard found.rawValue & ~traits.rawValue != 0 else { return }
        let example = Self.example(bytes, range, line)
        for trait in found.subtracting(traits).each { examples[trait] = example }
        traits.add(found)
    }

    private static func example(_ bytes: [UInt8], _ range: Range<Int>, _ line: Int) -> Example {
        Example(value: String(decoding: bytes[range].prefix(60), as: UTF8.self), line: line)
    }
}
