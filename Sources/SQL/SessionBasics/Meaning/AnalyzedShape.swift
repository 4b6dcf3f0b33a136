package import Analyzer
package import SQLSyntax

/// One query's analysis and its text for the engine, for the others with its `TextShape.compared`.
package struct AnalyzedShape: Sendable {
    /// A piece of the engine's text that has a literal: which one, and the text around it.
    private typealias Hole = (literal: Int, before: String, after: String)

    private let values: [TextShape.Value]
    private let analysis: Analysis
    private let pieces: [RewrittenSQL.Piece]
    /// By the index of the piece.
    private let holes: [Int: Hole]

    private static let cast: String = "CAST("

    /// nil unless the engine's text has each literal as it was written, and treats all items of a list alike.
    package init?(_ text: SQLText, _ shape: TextShape, _ analysis: Analysis, _ rewritten: RewrittenSQL) {
        let indexes: [Int: Int] = Dictionary(
            uniqueKeysWithValues: shape.values.enumerated().map { ($0.element.token.start, $0.offset) })
        var holes: [Int: Hole] = [:]
        for (place, piece) in rewritten.pieces.enumerated() {
            if case .verbatim = piece { return nil }
            guard case .replacement(let written, let origin) = piece, let index = indexes[origin] else { continue }
            guard written != Self.cast else { if shape.values[index].role == .alone { continue } else { return nil } }
            let before: String = written.utf8.starts(with: Self.cast.utf8) ? Self.cast : ""
            let rest: [UInt8] = Array(written.utf8.dropFirst(before.utf8.count))
            let literal: ArraySlice<UInt8> = text.bytes[shape.values[index].token.range]
            guard rest.starts(with: literal) else { return nil }
            holes[place] = (index, before, String(decoding: rest.dropFirst(literal.count), as: UTF8.self))
        }
        guard Set(holes.values.map { $0.literal }).count == shape.values.count else { return nil }
        (values, self.analysis, pieces, self.holes) = (shape.values, analysis, rewritten.pieces, holes)
        guard !shape.hasLists || areItemsAlike else { return nil }
    }

    private var areItemsAlike: Bool {
        // This one counts operands.
        guard !analysis.meanings.values.contains(where: { if case .trimmed = $0 { true } else { false } }) else {
            return false
        }
        return holes.allSatisfy { place, hole in
            guard isFollowed(hole.literal) else {
                return values[hole.literal].role == .alone || holes[place - 1]?.literal == hole.literal - 1
            }
            let (own, next): (Int, Int) = (values[hole.literal].token.start, values[hole.literal + 1].token.start)
            guard let following = holes[place + 1], following.literal == hole.literal + 1 else { return false }
            // The last item's piece goes on beyond the list.
            return hole.before == following.before && hole.after.hasSuffix(", ")
                && (isFollowed(following.literal)
                    ? following.after == hole.after : following.after.hasPrefix(hole.after.dropLast(2) + ")"))
                && analysis.meanings[own] == analysis.meanings[next]
                && analysis.required.contains(own) == analysis.required.contains(next)
        }
    }

    /// Whether it is an item of a list, and not the last.
    private func isFollowed(_ literal: Int) -> Bool {
        literal + 1 < values.count && values[literal + 1].role == .nextItem
    }

    /// For each of its values those that stand for it in the other query. A list's first item stands for all but the
    /// last.
    private func counterparts(in others: [TextShape.Value]) -> [ArraySlice<TextShape.Value>] {
        var next: Int = 0
        return values.indices.map { literal in
            let start: Int = next
            if !isFollowed(literal) {
                next += 1
            } else {
                while next + 1 < others.count, others[next + 1].role == .nextItem { next += 1 }
            }
            return others[start..<next]
        }
    }

    /// What analyzing and writing would make of another query of the shape.
    package func applied(to parsed: ParsedQuery, _ shape: TextShape) -> (parsed: ParsedQuery, rewritten: RewrittenSQL) {
        let others: [ArraySlice<TextShape.Value>] = counterparts(in: shape.values)
        func moved(_ position: Int) -> Int { positions(of: position, others).first ?? position }
        func moved(keysOf meanings: [Int: TokenMeaning]) -> [Int: TokenMeaning] {
            let all: [(Int, TokenMeaning)] = meanings.flatMap { own in
                positions(of: own.key, others).map { ($0, own.value) }
            }
            return Dictionary(all) { first, _ in first }
        }
        var (text, own): (SQLText, Analysis) = (parsed.text, analysis)
        own.meanings = moved(keysOf: analysis.meanings)
        own.elementFields = moved(keysOf: analysis.elementFields)
        own.required = Set(analysis.required.flatMap { positions(of: $0, others) })
        own.numericCondition = analysis.numericCondition.map { (type: $0.type, position: moved($0.position)) }
        (text.notes.meanings, text.notes.labelsItems) = (own.meanings, true)
        var written: [RewrittenSQL.Piece] = []
        written.reserveCapacity(pieces.count)
        for (place, piece) in pieces.enumerated() {
            if let hole = holes[place] {
                written += others[hole.literal].map {
                    .replacement(hole.before + text.string($0.token) + hole.after, origin: $0.token.start)
                }
                continue
            }
            switch piece {
            case .replacement(let words, let origin): written.append(.replacement(words, origin: moved(origin)))
            case .session(let reference, let alias, let origin):
                written.append(.session(reference, alias: alias, origin: moved(origin)))
            case .parameter(let number, let origin): written.append(.parameter(number, origin: moved(origin)))
            case .verbatim: written.append(piece)
            }
        }
        return (ParsedQuery(parsed, text, analysis: own), RewrittenSQL(bytes: text.bytes, pieces: written))
    }

    /// Where a byte of the kept text is in the other. Only an item of a list can be in none, or in several places.
    private func positions(of position: Int, _ others: [ArraySlice<TextShape.Value>]) -> [Int] {
        var (low, high): (Int, Int) = (0, values.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if values[middle].token.end <= position { low = middle + 1 } else { high = middle }
        }
        if low < values.count, values[low].token.start == position { return others[low].map(\.token.start) }
        guard low > 0 else { return [position] }
        return others[low - 1].suffix(1).map { position - values[low - 1].token.end + $0.token.end }
    }
}
