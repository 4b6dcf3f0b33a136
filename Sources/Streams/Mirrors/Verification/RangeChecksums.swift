internal import Base
internal import Catalog
internal import Columnar
internal import TableEngine

/// Compares two sets of rows in constant memory. Keys are hashed into ranges, so that neither side needs an order or a
/// collation. Each range sums the hashes of the source's rows, less those of the mirror's: zero means equal.
struct RangeChecksums {
    private let mapping: RowMapping
    private var sums = [Int](repeating: 0, count: MirrorLimits.verifyRanges)
    private(set) var sourceRows = 0
    private(set) var mirrorRows = 0

    init(_ mapping: RowMapping) { self.mapping = mapping }

    var differentRanges: Int { sums.count { $0 != 0 } }

    func differs(at row: [Value]) -> Bool { sums[range(of: row)] != 0 }

    mutating func add(source row: [Value]) {
        sums[range(of: row)] &+= row.map(RowMapping.hashable).hashValue
        sourceRows += 1
    }

    mutating func add(mirror row: [Value]) {
        sums[range(of: row)] &-= row.map(RowMapping.hashable).hashValue
        mirrorRows += 1
    }

    private func range(of row: [Value]) -> Int { Int(mapping.identity(row).hashValue.magnitude % UInt(sums.count)) }
}

extension TableTransaction {
    func forEachRow(of table: TableID, check: CancellationCheck, _ body: (RowID, [Value]) -> Void) throws(LeibrixError)
    {
        for (number, row) in (try rows(of: table, versionsMax: .max) ?? []).enumerated() {
            if number % MirrorLimits.pendingRowsMax == 0 { try check() }
            if let values = try values(table, row) { body(row, values) }
        }
    }
}
