/// A statement as its values and the rest. It is the only code that turns literals into parameters (ADR 0052).
///
/// A value is a plain number with its sign, a plain string, a parameter, or a list of those. What decides names or types
/// stays in the text, as in `ORDER BY 1`, `x[1]` and `INTERVAL '1' DAY`.
package struct TextShape: Sendable {
    package enum Literal: Sendable, Hashable {
        case integer(Int64)
        /// Digits without the point, and how many are behind it: 1.50 is 150 and 2.
        case decimal(Int64, digits: UInt8, scale: UInt8)
        case string(String)
        /// The client's $n.
        case parameter(Int)
    }

    /// One value's place in the text.
    package struct Slot: Sendable {
        /// Its indexes in `literals`. Only a list has several.
        package var items: Range<Int>
        /// The items of IN, or of an array under ANY or ALL. Repeating one changes nothing.
        package var isList: Bool = false
        /// It is a whole operand of a comparison, a limit, or a typed string, and in no select list. Elsewhere DuckDB's
        /// dialect may choose a type, a function or a column's name by a literal's value.
        package var isCompared: Bool = false
        /// It is the text of an interval, which each dialect reads by its own rules.
        package var isInterval: Bool = false
        /// It is in GROUP BY, ORDER BY, PARTITION BY or DISTINCT ON, where an expression may have to repeat another.
        package var isKey: Bool = false
        var bytes: Range<Int>
        /// The bytes of the type before a string, as in DATE '…'.
        var typePrefix: Range<Int>?
        /// The bytes of the cast behind each item of a list.
        var itemCast: Range<Int>?
    }

    /// For each slot, how many parameters take its place: 0 leaves it in the text, and a list is padded to that many.
    package typealias Widths = [Int]

    /// The text with parameters in the place of values.
    package struct Parameterized: Sendable {
        package let sql: String
        /// For each parameter: its value, and the index of its slot.
        package let sources: [(literal: Literal, slot: Int)]
    }

    /// From this length on a list is a single constant to the engine (Analyzer/Engine/EngineWriter+Lists.swift).
    package static let longListMin: Int = 128

    /// Equal for statements that differ only in their values, and in the lengths of their lists.
    package let key: String
    package let literals: [Literal]
    package let slots: [Slot]
    private let bytes: [UInt8]
    private let span: Range<Int>

    /// Of the query or change in these tokens. nil if it has no value, or too many. Linear in the text's length.
    package init?(_ text: SQLText, tokens: Range<Int>) {
        var scanner = ValueScanner(text: text, tokens: tokens)
        guard scanner.scan() else { return nil }
        (literals, slots, bytes) = (scanner.literals, scanner.slots, text.bytes)
        span = text.span(tokens.lowerBound, tokens.upperBound)
        var (key, copied): ([UInt8], Int) = ([], span.lowerBound)
        key.reserveCapacity(span.count + 8)
        for slot in slots {
            key += bytes[copied..<slot.bytes.lowerBound]
            // No text has a zero byte.
            key.append(0)
            if let type = slot.typePrefix ?? slot.itemCast { key += bytes[type] }
            key.append(literals[slot.items.lowerBound].kind)
            copied = slot.bytes.upperBound
        }
        key += bytes[copied..<span.upperBound]
        self.key = String(decoding: key, as: UTF8.self)
    }

    /// `castsDecimals` keeps the engine from giving a decimal the digits of what stands beside it.
    package func parameterized(_ widths: Widths, castsDecimals: Bool) -> Parameterized {
        var (sql, copied): ([UInt8], Int) = ([], span.lowerBound)
        sql.reserveCapacity(span.count + 32)
        let sources: [(Literal, Int)] = replace(widths, castsDecimals: castsDecimals) { range, replacement in
            sql += bytes[copied..<range.lowerBound]
            sql += replacement
            copied = range.upperBound
        }
        sql += bytes[copied..<span.upperBound]
        return Parameterized(sql: String(decoding: sql, as: UTF8.self), sources: sources)
    }

    /// Where a byte of the parameterized text stands in the statement. One of a parameter is at its value's start.
    package func offset(ofParameterized offset: Int, _ widths: Widths, castsDecimals: Bool) -> Int {
        var (shift, found): (Int, Int?) = (span.lowerBound, nil)
        _ = replace(widths, castsDecimals: castsDecimals) { range, replacement in
            guard found == nil, offset + shift >= range.lowerBound else { return }
            if offset + shift < range.lowerBound + replacement.count { found = range.lowerBound }
            shift += range.count - replacement.count
        }
        return (found ?? offset + shift) - span.lowerBound
    }

    private func replace(_ widths: Widths, castsDecimals: Bool, _ write: (Range<Int>, [UInt8]) -> Void)
        -> [(Literal, Int)]
    {
        var (sources, shared): ([(Literal, Int)], [Literal: Int]) = ([], [:])
        // The binder knows two expressions for the same only if they have the same parameters. Equal strings may have
        // different types, so they cannot share one, and stay in the text.
        let keys = Set<Literal>(slots.filter(\.isKey).flatMap { literals[$0.items] })
        for (index, slot) in slots.enumerated() where widths[index] > 0 {
            guard !literals[slot.items].contains(where: { $0.isString && keys.contains($0) }) else { continue }
            var words: [UInt8] = []
            for item in 0..<widths[index] {
                let literal: Literal = literals[min(slot.items.lowerBound + item, slot.items.upperBound - 1)]
                let isShared: Bool = literal.isParameter && !slot.isList || keys.contains(literal)
                let number: Int = (isShared ? shared[literal] : nil) ?? sources.count + 1
                if number > sources.count { sources.append((literal, index)) }
                if isShared { shared[literal] = number }
                var name: String = "$\(number)"
                if castsDecimals, case .decimal(_, let digits, let scale) = literal {
                    name = "CAST(\(name) AS decimal(\(digits), \(scale)))"
                }
                words += (item == 0 ? " " : ", ").utf8
                if let type = slot.typePrefix {
                    words += Array("CAST(\(name) AS ".utf8) + bytes[type] + ")".utf8
                } else {
                    words += name.utf8
                }
                if let cast = slot.itemCast { words += bytes[cast] }
            }
            write(slot.bytes, words + " ".utf8)
        }
        return sources
    }
}

extension TextShape.Literal {
    package var isParameter: Bool { if case .parameter = self { true } else { false } }

    fileprivate var isString: Bool { if case .string = self { true } else { false } }

    fileprivate var kind: UInt8 {
        switch self {
        case .integer: UInt8(ascii: "i")
        case .decimal: UInt8(ascii: "d")
        case .string: UInt8(ascii: "s")
        case .parameter: UInt8(ascii: "p")
        }
    }
}
