// Compares two answers in what SQL determines of them.
//
// 1. The numbers of rows are equal.
// 2. So are the keys of the order, row by row.
// 3. Rows that tie in those keys form a run, and each run is compared as a multiset. Without an order all rows are one.
// 4. A run at which a LIMIT or OFFSET may have cut is left out.
package import Columnar
package import DuckDBKit

package enum Verdict: String, Sendable, CaseIterable {
    case equal
    /// Some of it is open, or it is too large.
    case equalInPart = "equal in part"
    /// SQL determines nothing of it.
    case open
    case mismatch
}

/// Which of two answers that differ agrees with that of the reference mode.
package enum Ruling: String, Sendable {
    case accelerated
    case plain
    case neither

    /// nil if both do, as rounded values can that lie on either side of it.
    package init?(accelerated: Answer, plain: Answer, reference: Answer, _ certainty: Certainty) {
        func agrees(_ answer: Answer) -> Bool { answer.compared(with: reference, certainty) != .mismatch }
        switch (agrees(accelerated), agrees(plain)) {
        case (true, true): return nil
        case (true, false): self = .accelerated
        case (false, true): self = .plain
        case (false, false): self = .neither
        }
    }
}

/// The rows of a query, as long as they are few.
package struct Answer: Sendable {
    package private(set) var rowCount: Int = 0
    private var batches: [Batch]? = []
    private var bytes: Int = 0

    package init() {}

    package mutating func append(_ batch: Batch) {
        rowCount += batch.rowCount
        guard batches != nil else { return }
        bytes += batch.compactBytes
        if bytes > CheckLimits.answerBytesMax || rowCount * batch.columns.count > CheckLimits.answerCellsMax {
            batches = nil
        }
        batches?.append(batch.compacted().batch)
    }

    package func compared(with other: Answer, _ certainty: Certainty) -> Verdict {
        guard !certainty.columns.isEmpty else { return .open }
        guard rowCount == other.rowCount else { return .mismatch }
        guard let own = rows(certainty), let others = other.rows(certainty) else { return .equalInPart }
        return Self.compare(own, others, RowComparison(certainty: certainty))
    }

    /// The same of rows from elsewhere, whose rounded columns may differ by `relativeError`.
    package static func compare(_ own: [[Value]], _ others: [[Value]], _ certainty: Certainty, relativeError: Double)
        -> Verdict
    {
        guard own.count == others.count else { return .mismatch }
        func compared(_ row: [Value]) -> ComparedRow { ComparedRow(certainty) { (row[$0], false) } }
        let comparison = RowComparison(certainty: certainty, relativeError: relativeError, absoluteError: relativeError)
        return compare(own.map(compared), others.map(compared), comparison)
    }

    private static func compare(_ own: [ComparedRow], _ others: [ComparedRow], _ comparison: RowComparison) -> Verdict {
        let (certainty, rowCount): (Certainty, Int) = (comparison.certainty, own.count)
        guard zip(own, others).allSatisfy({ comparison.tie($0, $1) }) else { return .mismatch }
        var runs: [Range<Int>] = []
        for end in own.indices.map({ $0 + 1 }) {
            let goesOn =
                end < rowCount
                && (comparison.tie(own[end - 1], own[end]) || comparison.tie(others[end - 1], others[end]))
            if !goesOn { runs.append((runs.last?.upperBound ?? 0)..<end) }
        }
        let isCut = certainty.limit.map { rowCount >= $0 } ?? false
        let whole = runs.dropFirst(certainty.hasOffset ? 1 : 0).dropLast(isCut ? 1 : 0)
        guard whole.allSatisfy({ comparison.areSameRows(own[$0], others[$0]) }) else { return .mismatch }
        return whole.count == runs.count && !certainty.columns.contains(.open) ? .equal : .equalInPart
    }

    private func rows(_ certainty: Certainty) -> [ComparedRow]? {
        guard let batches, batches.allSatisfy({ $0.columns.count == certainty.columns.count }) else { return nil }
        return batches.flatMap { batch in
            (0..<batch.rowCount).map { row in
                ComparedRow(certainty) { (batch.columns[$0].value(at: row), batch.columns[$0].type == .numeric) }
            }
        }
    }

    package static func withoutLastZeros(_ number: String) -> String {
        guard number.contains(".") else { return number }
        var text = number[...]
        while text.last == "0" { text.removeLast() }
        return String(text.last == "." ? text.dropLast() : text)
    }
}

/// One entry in each array for each column.
private struct ComparedRow {
    /// Equal values are identical here. NULL for what is open.
    var exact: [Value] = []
    /// The finite values of rounded columns, otherwise 0.
    var rounded: [Double] = []

    init(_ certainty: Certainty, cell: (_ column: Int) -> (value: Value, isNumeric: Bool)) {
        for (column, known) in certainty.columns.enumerated() {
            let (value, isNumeric): (Value, Bool) = known == .open ? (.null, false) : cell(column)
            if case .rounded = known, case .double(let number) = value, number.isFinite {
                exact.append(.boolean(true))
                rounded.append(number)
            } else {
                exact.append(Self.canonical(value, isNumeric: isNumeric))
                rounded.append(0)
            }
        }
    }

    private static func canonical(_ value: Value, isNumeric: Bool = false) -> Value {
        switch value {
        case .real(let number): canonical(.double(Double(number)))
        case .double(let number): number.isNaN ? .string("NaN") : .double(number == 0 ? 0 : number)
        case .decimal(let digits, _, let scale):
            .string(Answer.withoutLastZeros(Value.decimalText(digits, scale: scale)))
        case .string(let text) where isNumeric: .string(Answer.withoutLastZeros(text))
        case .list(let items): .list(items.map { canonical($0) })
        case .structure(let fields): .list(fields.map { canonical($0.value) })
        case .map(let entries): .list(entries.flatMap { [canonical($0.key), canonical($0.value)] })
        default: value
        }
    }
}

private struct RowComparison {
    let certainty: Certainty
    var relativeError: Double = 1e-6
    var absoluteError: Double = 1e-9

    private func areClose(_ a: Double, _ b: Double, column: Int, errors: Double = 1) -> Bool {
        guard case .rounded(let slack) = certainty.columns[column] else { return true }
        return abs(a - b) <= errors * (relativeError * max(abs(a), abs(b)) + absoluteError + slack)
    }

    /// Whether either row could come first. Both keys may be off, in both answers.
    func tie(_ a: ComparedRow, _ b: ComparedRow) -> Bool {
        certainty.order.allSatisfy {
            a.exact[$0] == b.exact[$0] && areClose(a.rounded[$0], b.rounded[$0], column: $0, errors: 4)
        }
    }

    /// Among rows with the same exact values, the rounded ones of each column are paired by their size.
    func areSameRows(_ own: ArraySlice<ComparedRow>, _ others: ArraySlice<ComparedRow>) -> Bool {
        let groups = Dictionary(grouping: others) { $0.exact }
        return Dictionary(grouping: own) { $0.exact }.allSatisfy { exact, rows in
            guard let partners = groups[exact], partners.count == rows.count else { return false }
            return certainty.columns.indices.allSatisfy { column in
                guard case .rounded = certainty.columns[column] else { return true }
                let pairs = zip(rows.map { $0.rounded[column] }.sorted(), partners.map { $0.rounded[column] }.sorted())
                return pairs.allSatisfy { areClose($0, $1, column: column) }
            }
        }
    }
}
