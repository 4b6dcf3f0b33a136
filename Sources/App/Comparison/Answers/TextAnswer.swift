/// A server's answer in text form. Beyond the limits its rows are only counted.
struct TextAnswer {
    /// By the numbers of pg_type.
    static let real: UInt32 = 700
    static let floats: Set<UInt32> = [700, 701]
    static let numeric: UInt32 = 1_700

    var names: [String] = []
    var types: [UInt32] = []
    var milliseconds: Double = 0
    private(set) var rows: [[[UInt8]?]] = []
    private(set) var rowCount: Int = 0
    private var bytes: Int = 0

    var isCut: Bool { rows.count < rowCount }
    var texts: [[String?]] { rows.indices.map(text) }

    func text(row: Int) -> [String?] { rows[row].map { $0.map { String(decoding: $0, as: UTF8.self) } } }

    mutating func append(_ row: [[UInt8]?]) {
        rowCount += 1
        for cell in row { bytes += cell?.count ?? 0 }
        guard rowCount <= ComparisonLimits.answerRowsMax, rowCount * row.count <= ComparisonLimits.answerCellsMax,
            bytes <= ComparisonLimits.answerBytesMax
        else { return }
        rows.append(row)
    }

    /// Tells whether a server's answer has changed. Parallel plans vary the order of rows and the last digits of floats.
    var digest: Int {
        if isCut { return rowCount }
        return rows.reduce(0) { sum, row in
            var hasher = Hasher()
            for (cell, type) in zip(row, types) {
                if Self.floats.contains(type), let number = cell.flatMap({ Float(String(decoding: $0, as: UTF8.self)) })
                {
                    hasher.combine(number.bitPattern)
                } else {
                    hasher.combine(cell)
                }
            }
            return sum &+ hasher.finalize()
        }
    }
}
