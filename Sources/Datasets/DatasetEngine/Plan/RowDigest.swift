// A digest of a multiset of rows. Each row is encoded so that no two different rows have the same bytes, and is hashed
// to 128 bits under a random key. The hashes are added, so order does not count and duplicates do.
//
// A row is DuckDB's sort key of its columns, which costs far less than formatting them. Values that sort as equal but
// differ, as '1 day' and '24 hours' do, have one key. So all but the plainest types enter it as a text:
//
//   number, time, …    its text and ";"                         NULL is ";"
//   text, binary, …    its length, ":" and its text             NULL is ":"
//   list, map          its length, "[" and each element         NULL is "["
//   structure          "(" and each field                       NULL is "N"
//
// DuckDB's `hash` will not do: it is made for hash tables, and ordinary values collide.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

struct RowDigest {
    struct Sum: Sendable {
        /// The rows, and the bounds of their times.
        var counted: Survey.Epoch = Survey.Epoch(rows: 0)
        var hashes: SipHash.Result = .zero

        mutating func add(_ other: Sum) {
            counted.add(other.counted)
            hashes &+= other.hashes
        }

        func hasSameRows(as other: Sum?) -> Bool { counted.rows == other?.counted.rows && hashes == other?.hashes }
    }

    let columns: [ColumnDefinition]
    /// Nobody can make rows collide without knowing it, so only sums under one key can be compared.
    private let hash: SipHash

    init(
        _ columns: [ColumnDefinition],
        key: (UInt64, UInt64) = (Random.integer(UInt64.self), Random.integer(UInt64.self))
    ) { (self.columns, hash) = (columns, SipHash(key: key)) }

    /// The digests of a FROM item's rows, by the values of `group`. With `groups`, rows of other values are skipped.
    /// `group` and `micros`, a row's time, are BIGINT expressions.
    func sums(
        of relation: String, by group: String, among groups: Set<Int64>? = nil, micros: String = "NULL::BIGINT",
        _ connection: Connection, isConfined: Bool
    ) throws(LeibrixError) -> [Int64: Sum] {
        // DuckDB gives a key that fits eight bytes as a BIGINT. The empty text makes every key a BLOB.
        let cells: [String] = columns.flatMap { Self.keys(sqlIdentifier($0.name), $0.type) } + ["''"]
        let row: String = "create_sort_key(\(cells.map { "\($0), 'ASC NULLS LAST'" }.joined(separator: ", ")))"
        let sink: DigestSink = DigestSink(hash, groups: groups)
        let query: String = "SELECT \(row) AS r, (\(group))::BIGINT AS g, (\(micros))::BIGINT AS t FROM \(relation)"
        try connection.copy(query, into: sink, isConfined: isConfined)
        return sink.sums.withLock { $0 }
    }

    private static func keys(_ cell: String, _ type: DataType) -> [String] {
        switch type.base {
        case .boolean, .tinyInt, .smallInt, .integer, .bigInt, .decimal, .date, .timestamp, .timestampTZ, .uuid,
            .varchar:
            [cell]
        // The key of -0 is that of 0.
        case .real, .double: [cell, "signbit(\(cell))"]
        default: ["concat(\(encoded(cell, type, depth: 0)))"]
        }
    }

    /// A cheap aggregate that can show that rows differ, but never that they are equal.
    static func weakSum(_ columns: [ColumnDefinition]) -> String {
        "sum(hash(\(columns.map { sqlIdentifier($0.name) }.joined(separator: ", "))))"
    }

    /// An aggregate without a key, for metadata. The expression gives each row as an unambiguous text or blob.
    static func sum(of text: String) -> String {
        let hash: String = "md5_number(\(text))"
        return "concat(sum((\(hash) >> 64)::UBIGINT), '/', sum((\(hash) & \(UInt64.max)::UHUGEINT)::UBIGINT))"
    }

    /// Returns arguments of `concat`, which skips NULLs.
    private static func encoded(_ cell: String, _ type: DataType, depth: Int) -> String {
        let text: String = "CAST(\(cell) AS VARCHAR)"
        switch type.base {
        case .list(let element), .array(let element, _):
            let item: String = "__lbx_item\(depth)"
            let each: String = "lambda \(item): concat(\(encoded(item, element, depth: depth + 1)))"
            return "len(\(cell)), '[', list_aggregate(list_transform(\(cell), \(each)), 'string_agg', '')"
        case .map(let key, let value):
            let entry: DataType = .structure([DataType.Field("key", key), DataType.Field("value", value)])
            return encoded("map_entries(\(cell))", .list(entry), depth: depth)
        case .structure(let fields):
            let members: [String] = fields.map { encoded(SQLText.field([$0.name], of: cell), $0.type, depth: depth) }
            return "CASE WHEN \(cell) IS NULL THEN 'N' ELSE concat('(', \(members.joined(separator: ", "))) END"
        case .union(let fields):
            let members: [String] = fields.map {
                encoded("union_extract(\(cell), \(sqlString($0.name)))", $0.type, depth: depth)
            }
            return ([encoded("union_tag(\(cell))", .varchar, depth: depth)] + members).joined(separator: ", ")
        // Formatting in a time zone is slow, so only the infinities, which have no number, are formatted.
        case .timestampTZ: return "coalesce(epoch_us(\(cell))::VARCHAR, \(text)), ';'"
        case .varchar, .blob, .bit, .enumeration, .other: return "strlen(\(text)), ':', \(text)"
        default: return "\(text), ';'"
        }
    }
}

/// Takes encoded rows, each with its group and time.
private final class DigestSink: RowSink {
    let hash: SipHash
    let groups: Set<Int64>?
    let sums: Lock<[Int64: RowDigest.Sum]> = Lock([:])

    init(_ hash: SipHash, groups: Set<Int64>?) { (self.hash, self.groups) = (hash, groups) }

    func makeLane() -> DigestLane { DigestLane(self) }
}

private final class DigestLane: RowSinkLane {
    private let sink: DigestSink
    private var sums: [Int64: RowDigest.Sum] = [:]

    init(_ sink: DigestSink) { self.sink = sink }

    func consume(_ batch: Batch) throws(LeibrixError) {
        // The cells are read as raw memory.
        guard batch.columns.map(\.type) == [.blob, .bigInt, .bigInt] else {
            throw LeibrixError(.internal, "the rows to compare came in unexpected types")
        }
        let groups: Column = batch.columns[1]
        var start: Int = 0
        // Neighbours are mostly of one group, which is looked up once for them.
        while start < batch.rowCount {
            let group: Int64 = groups.load(start, as: Int64.self)
            var end: Int = start + 1
            defer { start = end }
            guard groups.isValid(start) else { continue }
            while end < batch.rowCount, groups.isValid(end), groups.load(end, as: Int64.self) == group { end += 1 }
            guard sink.groups?.contains(group) ?? true else { continue }
            sums[group, default: RowDigest.Sum()].add(sum(of: start..<end, in: batch))
        }
    }

    private func sum(of range: Range<Int>, in batch: Batch) -> RowDigest.Sum {
        let (rows, times, hash): (Column, Column, SipHash) = (batch.columns[0], batch.columns[2], sink.hash)
        var (hashes, low, high): (SipHash.Result, Int64, Int64) = (.zero, .max, .min)
        for row in range {
            hashes &+= hash.of(rows.bytes(at: row))
            guard times.isValid(row) else { continue }
            let time: Int64 = times.load(row, as: Int64.self)
            (low, high) = (min(low, time), max(high, time))
        }
        var counted: Survey.Epoch = Survey.Epoch(rows: Int64(range.count))
        if low <= high { (counted.minMicros, counted.maxMicros) = (low, high) }
        return RowDigest.Sum(counted: counted, hashes: hashes)
    }

    func finish() {
        sink.sums.withLock { all in for (group, sum) in sums { all[group, default: RowDigest.Sum()].add(sum) } }
    }

    func abandon() {}
}
