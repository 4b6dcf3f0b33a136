// Numbers as spreadsheets and ledgers print them: `$1,234.50`, `1,50 €`, `(12.00)`, `12.00-`, `12%`. Inference keeps such
// values as text. In a column that is declared a number they are rewritten, before anything else looks at them.
internal import Base
internal import Catalog
internal import Columnar

/// A number with a currency or percent sign, or with another mark for negatives than a leading minus.
struct AmountText {
    /// The number itself, without any sign.
    let digits: Range<Int>
    let isNegative: Bool
    /// The percent sign counts as one, since a column cannot have both.
    let currency: Unicode.Scalar?

    var isPercentage: Bool { currency == "%" }

    init?(_ bytes: [UInt8], _ range: Range<Int>) {
        let isBare = { (index: Int) in bytes[index].isDigit || bytes[index] == Byte.point }
        guard let first = range.first(where: isBare), let last = range.last(where: isBare),
            last + 1 - first < range.count, NumberText(bytes, first..<last + 1, isNative: false) != nil
        else { return nil }
        digits = first..<last + 1
        let around = String(
            decoding: bytes[range.lowerBound..<first] + [Byte.zero] + bytes[last + 1..<range.upperBound], as: UTF8.self)
        let currencies = around.unicodeScalars.filter { $0.properties.generalCategory == .currencySymbol || $0 == "%" }
        let signs = around.filter { !$0.isWhitespace && !$0.isCurrencySymbol && $0 != "%" }
        (isNegative, currency) = (signs != "0" && signs != "+0", currencies.first)
        guard currencies.count <= 1,
            signs == "(0)" || signs == "0-" || currency != nil && ["0", "-0", "+0", "\u{2212}0"].contains(signs),
            currency != "%" || !bytes[digits].contains(where: \.isLetter)
        else { return nil }
    }

    init?(_ text: String) {
        let bytes = Array(text.utf8)
        self.init(bytes, bytes.indices)
    }
}

/// Rewrites the amounts in the declared number columns of a CSV file or sheet.
struct Amounts {
    private let columns: [Int]
    private let nulls: [[UInt8]]
    /// By column, the first value with each currency sign.
    private(set) var currencies: [Int: [Unicode.Scalar: ColumnProfile.Example]] = [:]

    init(_ names: [String], _ options: FileOptions) {
        nulls = options.nullValues.map { Array($0.utf8) }
        let numbers = Set(options.types.filter { Self.isNumber($0.type) }.map(\.foldedName))
        columns = numbers.isEmpty ? [] : names.indices.filter { numbers.contains(ColumnDefinition.folded(names[$0])) }
    }

    private static func isNumber(_ type: DataType) -> Bool {
        switch type {
        case .smallInt, .integer, .bigInt, .hugeInt, .decimal, .double: true
        default: false
        }
    }

    /// Returns whether the record had any.
    @discardableResult mutating func rewrite(_ record: inout Record) -> Bool {
        var hasAmounts = false
        for column in columns where column < record.cells.count {
            let range = record.bytes.trimmed(record.cells[column])
            // Nearly all values are plain, and need no closer look.
            guard let last = range.last,
                !record.bytes[last].isDigit || NumberText(record.bytes, range, isNative: false) == nil,
                let amount = AmountText(record.bytes, range),
                !nulls.contains(where: { record.bytes.spells($0, in: range) })
            else { continue }
            if let currency = amount.currency, currencies[column]?[currency] == nil {
                let example = ColumnProfile.Example(value: record.text(record.cells[column]), line: record.line)
                currencies[column, default: [:]][currency] = example
            }
            // The signs have taken at least one byte, so the minus fits.
            let plain = (amount.isNegative ? [Byte.minus] : []) + record.bytes[amount.digits]
            let end = range.lowerBound + plain.count
            record.bytes.replaceSubrange(range.lowerBound..<end, with: plain)
            (record.cells[column].start, record.cells[column].end, hasAmounts) = (range.lowerBound, end, true)
            if amount.isPercentage { record.cells[column].kind = .percentage }
        }
        return hasAmounts
    }

    /// Throws for a column with two currencies, whose sum would mean nothing.
    static func checkCurrencies(_ profiles: [FileProfile]) throws(LeibrixError) {
        var first: [String: (currency: Unicode.Scalar, value: String)] = [:]
        for profile in profiles {
            for (column, found) in profile.currencies {
                let name = profile.names[column]
                for (currency, example) in found.sorted(by: { $0.value.line < $1.value.line }) {
                    let known = first[ColumnDefinition.folded(name)] ?? (currency, example.value)
                    first[ColumnDefinition.folded(name)] = known
                    guard known.currency != currency else { continue }
                    throw LeibrixError.malformed(
                        line: example.line,
                        "'\(example.value)' in column \"\(name)\" has another currency than '\(known.value)'",
                        hint:
                            "Keep the values as text with types = \(sqlString(sqlIdentifierIfNeeded(name) + " text"))."
                    ).located(in: profile.file.path)
                }
            }
        }
    }
}
