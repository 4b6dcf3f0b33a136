package import Analyzer
package import SQLSyntax

/// One query's analysis and its text for the engine, for the others with its `ComparedLiterals.shape`.
package struct AnalyzedShape: Sendable {
    private let ranges: [Range<Int>]
    private let analysis: Analysis
    private let pieces: [RewrittenSQL.Piece]
    /// By the index of each piece that has a literal: which one, and the text around it.
    private let holes: [Int: (literal: Int, before: String, after: String)]

    private static let cast: String = "CAST("

    /// nil unless the engine's text has each literal as it was written. A long list, for one, becomes a single constant.
    package init?(_ text: SQLText, _ literals: ComparedLiterals, _ analysis: Analysis, _ rewritten: RewrittenSQL) {
        let indexes: [Int: Int] = Dictionary(
            uniqueKeysWithValues: literals.ranges.enumerated().map { ($0.element.lowerBound, $0.offset) })
        var holes: [Int: (literal: Int, before: String, after: String)] = [:]
        for (place, piece) in rewritten.pieces.enumerated() {
            if case .verbatim = piece { return nil }
            guard case .replacement(let written, let origin) = piece, let index = indexes[origin], written != Self.cast
            else { continue }
            let before: String = written.utf8.starts(with: Self.cast.utf8) ? Self.cast : ""
            let rest: [UInt8] = Array(written.utf8.dropFirst(before.utf8.count))
            let literal: ArraySlice<UInt8> = text.bytes[literals.ranges[index]]
            guard rest.starts(with: literal) else { return nil }
            holes[place] = (index, before, String(decoding: rest.dropFirst(literal.count), as: UTF8.self))
        }
        guard Set(holes.values.map { $0.literal }).count == literals.ranges.count else { return nil }
        (ranges, self.analysis, pieces, self.holes) = (literals.ranges, analysis, rewritten.pieces, holes)
    }

    /// What analyzing and writing would make of another query of the shape.
    package func applied(to parsed: ParsedQuery, _ literals: ComparedLiterals) -> (
        parsed: ParsedQuery, rewritten: RewrittenSQL
    ) {
        func moved(_ position: Int) -> Int { self.position(position, among: literals.ranges) }
        func moved(keysOf meanings: [Int: TokenMeaning]) -> [Int: TokenMeaning] {
            Dictionary(meanings.map { (moved($0.key), $0.value) }) { first, _ in first }
        }
        var (text, own): (SQLText, Analysis) = (parsed.text, analysis)
        own.meanings = moved(keysOf: analysis.meanings)
        own.elementFields = moved(keysOf: analysis.elementFields)
        own.required = Set(analysis.required.map { moved($0) })
        own.numericCondition = analysis.numericCondition.map { (type: $0.type, position: moved($0.position)) }
        (text.notes.meanings, text.notes.labelsItems) = (own.meanings, true)
        var written: [RewrittenSQL.Piece] = pieces
        for (place, piece) in pieces.enumerated() {
            switch piece {
            case .replacement(let words, let origin):
                let filled: String? = holes[place].map { hole in
                    hole.before + text.string(literals.ranges[hole.literal]) + hole.after
                }
                written[place] = .replacement(filled ?? words, origin: moved(origin))
            case .session(let reference, let alias, let origin):
                written[place] = .session(reference, alias: alias, origin: moved(origin))
            case .parameter(let number, let origin): written[place] = .parameter(number, origin: moved(origin))
            case .verbatim: break
            }
        }
        return (ParsedQuery(parsed, text, analysis: own), RewrittenSQL(bytes: text.bytes, pieces: written))
    }

    /// Where a byte of the kept text is in one with these literals.
    private func position(_ position: Int, among others: [Range<Int>]) -> Int {
        var (low, high): (Int, Int) = (0, ranges.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if ranges[middle].upperBound <= position { low = middle + 1 } else { high = middle }
        }
        return low == 0 ? position : position - ranges[low - 1].upperBound + others[low - 1].upperBound
    }
}
