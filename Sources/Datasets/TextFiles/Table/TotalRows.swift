// Recognises the rows of totals that spreadsheets put among a table's rows. A label alone proves little, since
// "Colgate Total" is a product. So a row is a total if its label is nothing but a word for one, if it has the sum of
// the rows above, or if the label names the group beside it and the row is emptier than that group's.
//
//   East         Ann   5
//   East         Bob   6
//   East Total        11      names the group, and has its sum
//   Grand Total       11      nothing but the word
internal import Base

struct TotalRows {
    enum Verdict {
        case data
        /// It has a label, and no other evidence.
        case doubtful
        /// `isProven`: it has both a clear label and the sum of rows above.
        case total(isProven: Bool)
    }

    private struct Label {
        let column: Int
        /// What stands beside the word; empty where the word is alone.
        let group: Range<Int>
        /// Of a count or an average, which are also the last words of ordinary names.
        let isWeak: Bool
        let isLeading: Bool
    }

    /// The longer first, where one ends or begins with another.
    private static let strongWords = [
        "grand total", "grand count", "grand average", "sub total", "sub-total", "subtotal", "subtotals",
        "total general", "total général", "total geral", "total result", "totale complessivo", "sous-total", "total",
        "totals", "totale", "totaal", "eindtotaal", "subtotaal", "sum", "summe", "zwischensumme", "gesamtsumme",
        "gesamt", "gesamtergebnis", "Итого", "Общий итог", "Итог", "総計", "集計", "总计", "汇总",
    ]
    private static let weakWords = ["count", "average", "result", "ergebnis"]
    private static let marksMax = 32

    private let words = (strongWords + weakWords).map { Array($0.utf8) }
    /// By `pair`: whether a word begins, or ends, with these two bytes. Most cells need no closer look.
    private var isHead = [Bool](repeating: false, count: 1_024)
    private var isTail = [Bool](repeating: false, count: 1_024)
    /// By column, a fingerprint of the last value of a row of data.
    private var lastValues: [UInt64]
    /// The sums of the rows of data after earlier totals, and at the beginning. All have the layout of `sums(of:)`.
    private var marks: [[Double]]
    /// What totals that were read as data have added to the columns' sums.
    private var surplus: [Double]
    private var dataRows = 0
    private var dataRowsAtMark = 0
    private var hasBlankFirstCell = false
    private var lastFilledCount = 0
    private(set) var count = 0

    init(width: Int) {
        lastValues = Array(repeating: 0, count: width)
        surplus = Array(repeating: 0, count: 2 * width)
        marks = [surplus]
        for word in words {
            isHead[Self.pair(word[0], word[1])] = true
            isTail[Self.pair(word[word.count - 2], word[word.count - 1])] = true
        }
    }

    @inline(__always) private static func pair(_ first: UInt8, _ second: UInt8) -> Int {
        Int(first & 0x1F) << 5 | Int(second & 0x1F)
    }

    /// Whether `judge` could find anything but data.
    func isCandidate(_ record: Record) -> Bool {
        label(of: record) != nil || !hasBlankFirstCell && dataRows > 1 && record.isBlank(record.cells[0])
    }

    /// `columns` have all rows above it. `next` is the row of data below it, since totals may stand above their rows.
    func judge(_ record: Record, _ columns: [ColumnProfile], next: Record?) -> Verdict {
        guard let label = label(of: record) else {
            let isTotal = !hasBlankFirstCell && hasSum(record, columns, rowsMin: 2)
            return isTotal ? .total(isProven: false) : .data
        }
        let filled = record.cells.filter { !record.isBlank($0) }
        let isFirst = filled[0].column == label.column
        let hasFigure = filled.contains { cell in
            cell.column != label.column && record.bytes[cell.start..<cell.end].contains(where: \.isDigit)
        }
        let isAlone = label.group.isEmpty && isFirst && !label.isWeak
        let group = Self.fingerprint(record.bytes, label.group)
        let below = next.flatMap { next in
            next.cells.dropFirst(label.column).first.map { Self.fingerprint(next.bytes, next.bytes.trimmed($0)) }
        }
        let namesGroup = !label.group.isEmpty && (lastValues[label.column] == group || below == group)
        // One row's value is as likely to be repeated as to be totalled.
        let isSum = hasSum(record, columns, rowsMin: namesGroup ? 1 : 2)
        let isEmptier = filled.count < max(lastFilledCount, next.map(Self.filledCount) ?? 0)
        // In `3, Colgate Total` the number is likelier an id than the sum of 1 and 2.
        if isSum && (isFirst || namesGroup || isEmptier)
            || hasFigure && (isAlone || namesGroup && (isEmptier || count > 0))
        {
            return .total(isProven: isSum && !label.isWeak && (isFirst && label.isLeading || isAlone || namesGroup))
        }
        let isSuspect = isFirst && label.isLeading && dataRows > 1 || isEmptier && hasFigure || count > 0
        return isSuspect && !label.isWeak ? .doubtful : .data
    }

    mutating func addData(_ record: Record) {
        (dataRows, lastFilledCount) = (dataRows + 1, 0)
        for column in 0..<min(lastValues.count, record.cells.count) {
            let range = record.bytes.trimmed(record.cells[column])
            if range.isEmpty {
                if column == 0 { hasBlankFirstCell = true }
            } else {
                lastValues[column] = Self.fingerprint(record.bytes, range)
                lastFilledCount += 1
            }
        }
    }

    /// The columns without the total, and with it; they are the same where it is skipped.
    mutating func addTotal(before: [ColumnProfile], after: [ColumnProfile]) {
        let (old, new) = (Self.sums(of: before), Self.sums(of: after))
        if marks.count == Self.marksMax { marks.remove(at: 1) }
        marks.append(zip(old, surplus).map { $0 - $1 })
        for index in surplus.indices { surplus[index] += new[index] - old[index] }
        (count, dataRowsAtMark) = (count + 1, dataRows)
    }

    /// For each column, its sum with a decimal comma and with a decimal point.
    private static func sums(of columns: [ColumnProfile]) -> [Double] {
        columns.flatMap { [$0.digits(hasDecimalComma: true).sum, $0.digits(hasDecimalComma: false).sum] }
    }

    /// Whether a cell has the sum of the rows of data since the beginning, or since an earlier total.
    private func hasSum(_ record: Record, _ columns: [ColumnProfile], rowsMin: Int) -> Bool {
        for (column, cell) in zip(columns.indices, record.cells) where columns[column].count >= rowsMin {
            let range = record.bytes.trimmed(cell)
            guard !range.isEmpty, let number = NumberText(record.bytes, range, isNative: cell.kind == .number) else {
                continue
            }
            let isTwofold = number.traits.has([.pointOrThousands, .commaOrThousands])
            let readings = [number.value] + (isTwofold ? [number.decimal.value] : [])
            for (index, running) in zip((2 * column)..., Self.sums(of: [columns[column]])) {
                for mark in marks.dropLast(dataRows - dataRowsAtMark < rowsMin ? 1 : 0) {
                    let sum = running - surplus[index] - mark[index]
                    let tolerance = max(0.011, abs(sum) * 1e-9)
                    if abs(sum) > tolerance, readings.contains(where: { abs($0 - sum) <= tolerance }) { return true }
                }
            }
        }
        return false
    }

    private func label(of record: Record) -> Label? {
        for column in 0..<min(lastValues.count, record.cells.count) {
            var range = record.bytes.trimmed(record.cells[column])
            if range.count > 3, record.bytes[range.upperBound - 1] == Byte.colon { range = range.dropLast() }
            guard range.count >= 3 else { continue }
            let (start, end) = (range.lowerBound, range.upperBound)
            let mayLead = record.bytes[start] >= 0x41 && isHead[Self.pair(record.bytes[start], record.bytes[start + 1])]
            let last = record.bytes[end - 1]
            guard mayLead || last >= 0x41 && isTail[Self.pair(record.bytes[end - 2], last)] else { continue }
            if let label = label(record.bytes, range, column: column) { return label }
        }
        return nil
    }

    private func label(_ bytes: [UInt8], _ range: Range<Int>, column: Int) -> Label? {
        for (index, word) in words.enumerated() where word.count <= range.count {
            let isWeak = index >= Self.strongWords.count
            let (after, before) = (range.dropFirst(word.count), range.dropLast(word.count))
            let isLeading =
                (after.isEmpty || bytes[after.lowerBound] == Byte.space || bytes[after.lowerBound] == Byte.colon)
                && bytes.spells(word, in: range.prefix(word.count), ignoringCase: true)
            let isTrailing =
                !before.isEmpty && bytes[before.upperBound - 1] == Byte.space
                && bytes.spells(word, in: range.suffix(word.count), ignoringCase: true)
            guard isLeading || isTrailing else { continue }
            let rest = isLeading ? after.dropFirst() : before
            let group = bytes.trimmed(Cell(start: rest.lowerBound, end: rest.upperBound, column: column))
            return Label(column: column, group: group, isWeak: isWeak, isLeading: isLeading)
        }
        return nil
    }

    private static func filledCount(_ record: Record) -> Int { record.cells.count { !record.isBlank($0) } }

    /// Of the length and the bytes at both ends, so that long texts cost no more than short ones.
    @inline(__always) private static func fingerprint(_ bytes: [UInt8], _ range: Range<Int>) -> UInt64 {
        var hash = UInt64(range.count)
        for offset in 0..<min(range.count, 4) {
            let ends = UInt64(bytes[range.lowerBound + offset]) << 8 | UInt64(bytes[range.upperBound - 1 - offset])
            hash = hash &* 65_599 &+ ends
        }
        return hash
    }
}
