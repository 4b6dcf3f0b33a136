// Two answers to one query. The server's own checker (QueryChecks) compares them, first strictly, and then with each
// freedom that SQL gives this query. The first comparison that holds names the outcome.
internal import Columnar
internal import DuckDBKit
internal import QueryChecks

struct AnswerPair {
    /// Relative errors of sums of floats: what counts as equal, and what the order of additions can still explain.
    private static let lastDigits: Double = 1e-13
    private static let doubleError: Double = 1e-11
    private static let realError: Double = 1e-4

    let postgres: TextAnswer
    let leibrix: TextAnswer
    let outline: QueryOutline

    /// `askPostgres` runs another query with the same settings.
    func finding(askPostgres: (String) throws -> TextAnswer?) rethrows -> Finding {
        guard postgres.names == leibrix.names else {
            let lists: [String] = [postgres, leibrix].map { $0.names.joined(separator: ", ") }
            return Finding(.different, "PostgreSQL has the columns (\(lists[0])), and Leibrix (\(lists[1]))")
        }
        guard postgres.rowCount == leibrix.rowCount else { return difference() }
        guard !postgres.isCut, !leibrix.isCut else {
            return Finding(
                .incomplete, "both have \(postgres.rowCount) rows, but the answer is too large to compare",
                cure: "Compare a part of it, or an aggregate.")
        }
        if postgres.rows == leibrix.rows { return Finding(.equal) }
        let (expected, actual): ([[Value]], [[Value]]) = (values(postgres), values(leibrix))
        func agree(_ certainty: Certainty, error: Double = Self.lastDigits) -> Bool {
            Answer.compare(expected, actual, certainty, relativeError: error) != .mismatch
        }
        let columns: [Certainty.Column] = postgres.types.map { isRounded($0) ? .rounded(slack: 0) : .exact }
        if agree(Certainty(columns: columns, order: Array(columns.indices))) {
            return Finding(.equal, "some numbers differ in trailing zeros, or in the last digits of a sum of floats")
        }
        let hasSameKeys: Bool = agree(Certainty(columns: columns, order: outline.order))
        if agree(Certainty(columns: columns)) { return reordering(hasSameKeys: hasSameKeys) }
        var loose = Certainty(columns: columns)
        for place in columns.indices where outline.addsNumbers && postgres.types[place] == TextAnswer.real {
            let sizes: [Double] = expected.compactMap {
                if case .double(let size) = $0[place] { abs(size) } else { nil }
            }
            loose.columns[place] = .rounded(slack: Self.realError * (sizes.filter(\.isFinite).max() ?? 0))
        }
        if agree(loose, error: Self.doubleError) { return open("a sum of floats depends on the order of its terms") }
        if let name = outline.unorderedAggregate,
            Answer.compare(unordered(expected), unordered(actual), loose, relativeError: Self.doubleError) != .mismatch
        {
            return open("\(name)() has no ORDER BY")
        }
        for place in outline.openColumns { loose.columns[place] = .open }
        if let reason = outline.openReason, agree(loose) { return open(reason) }
        let limited = Certainty(columns: columns, order: outline.order, limit: 0, hasOffset: outline.hasOffset)
        guard let query = outline.candidates, agree(limited) else { return difference() }
        return choice(among: try askPostgres(query))
    }

    private func open(_ reason: String) -> Finding { Finding(.open, reason, row: firstDifference()) }

    private func reordering(hasSameKeys: Bool) -> Finding {
        guard outline.isOrdered else { return Finding(.reordered, "it has no ORDER BY") }
        if hasSameKeys, outline.showsAllKeys { return Finding(.reordered, "rows tie in its ORDER BY") }
        // Booleans, integers, dates, times and numerics, which no collation sorts.
        let uncollated: Set<UInt32> = [16, 20, 21, 23, 1_082, 1_083, 1_114, 1_184, TextAnswer.numeric]
        if outline.showsAllKeys, outline.order.allSatisfy({ uncollated.contains(postgres.types[$0]) }) {
            return Finding(.different, "the rows are the same, but its ORDER BY sorts them differently")
        }
        return Finding(
            .reordered, (hasSameKeys ? "rows tie, or " : "") + "its ORDER BY sorts them differently",
            cure: "Leibrix sorts text by its bytes, unless --drop-in or keep_collations has imported the collations.")
    }

    /// A LIMIT may take any of the rows that tie, but each must be a row that PostgreSQL could have taken.
    private func choice(among candidates: TextAnswer?) -> Finding {
        let reason: String = outline.isOrdered ? "its LIMIT cuts through rows that tie" : "its LIMIT has no ORDER BY"
        if let candidates, unmatched(leibrix, in: candidates, isCoarse: true).isEmpty {
            // With no row to spare, nothing was left to choose.
            return candidates.rowCount > leibrix.rowCount ? Finding(.open, reason) : difference()
        }
        if candidates?.isCut == false { return difference() }
        return Finding(
            outline.isOrdered ? .incomplete : .open, "its LIMIT took other rows, which could not be checked",
            cure: "End its ORDER BY with a unique key.", row: firstDifference())
    }

    private func difference() -> Finding {
        let counts: String = "rows: \(postgres.rowCount) at PostgreSQL, \(leibrix.rowCount) at Leibrix"
        return Finding(
            .different, postgres.rowCount == leibrix.rowCount ? "values differ" : counts,
            cure: outline.tieBreaker.map { "It uses \($0), so both answers can be right if rows tie there." },
            row: firstDifference())
    }

    private func firstDifference() -> RowDifference? {
        guard !postgres.isCut, !leibrix.isCut else { return nil }
        // The last digits of floats must not distract from a larger difference.
        for isCoarse in [true, false] {
            let missing: Int? = unmatched(postgres, in: leibrix, isCoarse: isCoarse).first
            let extra: [Int] = unmatched(leibrix, in: postgres, isCoarse: isCoarse)
            guard let number = missing ?? extra.first else { continue }
            func likeness(_ row: Int) -> Int {
                missing.map { zip(postgres.rows[$0], leibrix.rows[row]).count(where: ==) } ?? 0
            }
            return RowDifference(
                number: number + 1, names: postgres.names, postgres: missing.map(postgres.text),
                leibrix: extra.max { likeness($0) < likeness($1) }.map(leibrix.text))
        }
        return nil
    }

    /// The rows of one answer that the other lacks, or has less often.
    private func unmatched(_ answer: TextAnswer, in other: TextAnswer, isCoarse: Bool) -> [Int] {
        func keys(_ answer: TextAnswer) -> [[Value]] {
            values(answer).map { row in
                row.map {
                    if isCoarse, outline.addsNumbers, case .double(let number) = $0 { .real(Float(number)) } else { $0 }
                }
            }
        }
        var counts: [[Value]: Int] = Dictionary(keys(other).map { ($0, 1) }, uniquingKeysWith: +)
        return keys(answer).enumerated().compactMap { place, key in
            counts[key, default: 0] -= 1
            return counts[key, default: 0] < 0 ? place : nil
        }
    }

    private func isRounded(_ type: UInt32) -> Bool { outline.addsNumbers && TextAnswer.floats.contains(type) }

    /// By PostgreSQL's types. Text stays bytes, since Swift's strings are equal across Unicode's normal forms.
    private func values(_ answer: TextAnswer) -> [[Value]] {
        answer.rows.map { row in
            zip(row, postgres.types).map { cell, type -> Value in
                guard let cell else { return .null }
                guard type == TextAnswer.numeric || TextAnswer.floats.contains(type) else { return .blob(cell) }
                let text = String(decoding: cell, as: UTF8.self)
                if type == TextAnswer.numeric {
                    return .string(text.contains("e") ? text : Answer.withoutLastZeros(text))
                }
                return Double(text).flatMap { $0.isFinite ? .double($0) : nil } ?? .string(text)
            }
        }
    }

    /// Each text, array or JSON value as its words and signs, sorted.
    private func unordered(_ rows: [[Value]]) -> [[Value]] {
        let datesAndTimes: Set<UInt32> = [1_082, 1_083, 1_114, 1_184, 1_186, 1_266]
        func isSign(_ byte: UInt8) -> Bool { " ,;|/\n{}[]\"".utf8.contains(byte) }
        return rows.map { row in
            zip(row, postgres.types).map { value, type -> Value in
                guard case .blob(let bytes) = value, !datesAndTimes.contains(type) else { return value }
                let words = bytes.split(whereSeparator: isSign).sorted { $0.lexicographicallyPrecedes($1) }
                return .blob(Array(words.joined(separator: [0])) + bytes.filter(isSign).sorted())
            }
        }
    }
}
