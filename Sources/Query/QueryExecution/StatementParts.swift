internal import Base
internal import DuckDBKit
internal import SQLSyntax

/// A query's text as its two parts (`PlanPart`), cut at its last WHERE clause. This reads tokens alone: whether the
/// parts mean together what the whole does is decided on their bound plans.
struct StatementParts: Equatable {
    /// DuckDB allows no gap between the numbers of parameters, so each part has its own.
    struct Part: Equatable {
        private(set) var sql: String = ""
        /// By the statement's numbers.
        private(set) var ownNumbers: [Int: Int] = [:]

        /// Of the statement's text, from the start of a token on.
        fileprivate mutating func append(_ bytes: Range<Int>, of text: SQLText) {
            var copied = bytes.lowerBound
            for token in text.tokens where token.kind == .parameter && bytes.contains(token.start) {
                guard let number = text.parameterNumber(token) else { continue }
                let own = ownNumbers[number] ?? ownNumbers.count + 1
                ownNumbers[number] = own
                sql += text.string(copied..<token.start) + "$\(own)"
                copied = token.end
            }
            sql += text.string(copied..<bytes.upperBound)
        }

        fileprivate mutating func append(_ words: String) { sql += words }
    }

    private(set) var template: Part = Part()
    private(set) var filter: Part = Part()

    private static let clauseEnds: [String] = [
        "group", "having", "window", "qualify", "order", "limit", "offset", "fetch", "union", "intersect", "except",
    ]

    /// nil without such a clause, and with a subquery in it.
    init?(_ sql: String) {
        guard let text = try? SQLText(sql), case let tokens = text.tokens,
            text.isWord(tokens[0], "select") || text.isWord(tokens[0], "with"), let clauses = Self.lastClauses(text)
        else { return nil }
        let end = Self.end(ofClause: clauses.condition, text)
        let condition = clauses.condition + 1..<end
        let isPlain = condition.allSatisfy { !text.isWord(tokens[$0], "select") && tokens[$0].kind != .semicolon }
        guard isPlain, !condition.isEmpty else { return nil }
        guard clauses.isOutermost || !tokens.contains(where: { text.isWord($0, "with") && !Self.isOfType($0, text) })
        else { return nil }
        template.append(0..<tokens[clauses.condition].end, of: text)
        template.append(" \(PlanPart.filterMarker) ")
        template.append(tokens[end].start..<text.bytes.count, of: text)
        // The items of WITH are in scope for the outermost SELECT alone.
        if clauses.isOutermost { filter.append(0..<tokens[clauses.select].start, of: text) }
        filter.append("SELECT count(*) ")
        filter.append(text.span(clauses.from, end), of: text)
    }

    /// As in TIMESTAMP WITH TIME ZONE.
    private static func isOfType(_ with: Token, _ text: SQLText) -> Bool {
        let rest = text.bytes[with.end...].prefix(" time zone".utf8.count)
        return String(decoding: rest, as: UTF8.self).lowercased() == " time zone"
    }

    /// The places of the words SELECT, FROM and WHERE of the last query that has all three.
    private static func lastClauses(_ text: SQLText) -> (select: Int, from: Int, condition: Int, isOutermost: Bool)? {
        var levels: [(select: Int?, from: Int?)] = [(nil, nil)]
        var last: (Int, Int, Int, Bool)?
        for (index, token) in text.tokens.enumerated() {
            let level = levels.count - 1
            if token.kind == .leftParen {
                levels.append((nil, nil))
            } else if token.kind == .rightParen {
                guard level > 0 else { return nil }
                levels.removeLast()
            } else if token.kind != .word || text.token(at: index - 1).kind == .dot {
                continue
            } else if text.isWord(token, "select") {
                // The text before a set operation's second query is no WITH clause.
                guard levels[level].select == nil else { return nil }
                levels[level].select = index
            } else if text.isWord(token, "from"), levels[level].from == nil,
                !text.isWord(text.token(at: index - 1), "distinct")
            {
                levels[level].from = index
            } else if text.isWord(token, "where"), let select = levels[level].select, let from = levels[level].from {
                last = (select, from, index, level == 0)
            }
        }
        return last
    }

    private static func end(ofClause start: Int, _ text: SQLText) -> Int {
        var depth = 0
        for index in start + 1..<text.tokens.count {
            let token = text.tokens[index]
            depth += token.kind == .leftParen ? 1 : token.kind == .rightParen ? -1 : 0
            let isEnd = token.kind == .semicolon || clauseEnds.contains { text.isWord(token, $0) }
            if depth < 0 || depth == 0 && isEnd && text.token(at: index - 1).kind != .dot { return index }
        }
        return text.tokens.count - 1
    }
}
