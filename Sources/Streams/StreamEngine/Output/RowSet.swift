// The rows of a view: a multiset. Each different row is a record of a key table, all its columns being keys, with the number of its copies behind them;
// below zero where it was taken back before it was there.
//
// Records lie in segments of fixed places, so that whoever lays rows out again does so for the segments that have changed alone.
internal import Base
public import Columnar

/// Used by one thread at a time.
public final class RowSet: @unchecked Sendable {
    /// Records in a segment.
    public static let segmentRecords = 8_192

    /// As `DataType.carried`.
    public let types: [DataType]
    private let table: KeyTable
    private let reader: ChunkReader
    private let found: Lane<Memory>
    private let all: Lane<Int32>
    private let probe: KeyRow
    private let limit: Int
    /// How many rows there are for each value of some columns, once `rows(matching:in:)` has asked.
    private var keyCounts: [[Int]: RowSet] = [:]
    /// Segments whose pages have changed, until `takeChange` and `takeUnsavedChange` have said so.
    private var notLaidOut: Set<Int> = []
    private var unsaved: Set<Int> = []
    private let arena = Arena()
    /// All rows, copies counted.
    public private(set) var count = 0
    /// There was a row more than there may be: the set is no longer what it should be.
    public private(set) var isFull = false

    public init(_ types: [DataType], limit: Int) {
        self.types = types.map(\.carried)
        self.limit = limit
        let kinds = types.map { $0.laneKind ?? .int }
        table = KeyTable(kinds: kinds, stateBytes: 8, limit: limit)
        reader = ChunkReader(self.types)
        probe = KeyRow(kinds)
        found = arena.lane(Memory.self, count: StreamLimits.chunkRowsMax)
        all = arena.lane(Int32.self, count: StreamLimits.chunkRowsMax)
        for row in 0..<StreamLimits.chunkRowsMax { all[row] = Int32(row) }
    }

    public var byteCount: Int { keyCounts.values.reduce(table.byteCount) { $0 + $1.byteCount } }
    public var distinctCount: Int { table.count }

    /// Makes room for so many different rows at once.
    public func reserve(_ rows: Int) { table.reserve(rows) }

    /// Adds a batch's rows (+1), or takes them back (-1). O(rows).
    public func change(_ batch: Batch, weight: (Int) -> Int) {
        table.heap.settle()
        if !keyCounts.isEmpty { for (key, counts) in keyCounts { counts.change(batch.selecting(key), weight: weight) } }
        for start in stride(from: 0, to: batch.rowCount, by: StreamLimits.chunkRowsMax) {
            let rows = min(StreamLimits.chunkRowsMax, batch.rowCount - start)
            reader.read(batch, start..<start + rows)
            if !table.locate(reader.columns, all, rows, into: found) || count > limit { isFull = true }
            for row in 0..<rows where found[row].address != table.trash.address {
                let old = copies(found[row])
                let new = old + weight(start + row)
                found[row].store(Int64(new), at: table.stateOffset)
                count += max(new, 0) - max(old, 0)
            }
            for row in 0..<rows where found[row].address != table.trash.address && table.isLive(found[row]) && copies(found[row]) == 0 {
                table.remove(found[row], number: table.number(of: found[row]))
            }
        }
    }

    private func copies(_ record: Memory) -> Int { Int(record.load(table.stateOffset, as: Int64.self)) }

    // MARK: reading

    public var segmentCount: Int { (table.used + Self.segmentRecords - 1) / Self.segmentRecords }

    /// Whether a segment has changed since this was asked last.
    public func takeChange(segment: Int) -> Bool {
        noteChange(segment)
        return notLaidOut.remove(segment) != nil
    }

    /// The same for checkpoints, which ask at other times.
    package func takeUnsavedChange(segment: Int) -> Bool {
        noteChange(segment)
        return unsaved.remove(segment) != nil
    }

    private func noteChange(_ segment: Int) {
        let pages = Self.segmentRecords / KeyTable.pageRows
        let end = min((segment + 1) * pages, (table.used + KeyTable.pageRows - 1) / KeyTable.pageRows)
        var isChanged = false
        for page in segment * pages..<max(end, segment * pages) where table.takeChange(page) { isChanged = true }
        guard isChanged else { return }
        notLaidOut.insert(segment)
        unsaved.insert(segment)
    }

    /// A segment's rows, in batches of at most `rowGroupRowsMax`. `counts` are other numbers of copies for some records; with `isOwed` the rows that were
    /// taken back before they were there. Valid until the next change.
    public func batches(segment: Int, counts: [Int: Int] = [:], isOwed: Bool = false) -> [Batch] {
        var made: [Batch] = []
        var rows: [Memory] = []
        for number in segment * Self.segmentRecords..<min((segment + 1) * Self.segmentRecords, table.used) {
            let record = table.record(number)
            if !table.isLive(record) { continue }
            let copies = counts[number] ?? copies(record)
            for _ in 0..<max(isOwed ? -copies : copies, 0) {
                rows.append(record)
                if rows.count < rowGroupRowsMax { continue }
                made.append(batch(rows))
                rows.removeAll(keepingCapacity: true)
            }
        }
        if !rows.isEmpty { made.append(batch(rows)) }
        return made
    }

    private func batch(_ records: [Memory]) -> Batch {
        let (memory, scratch) = (Arena(), Arena())
        var columns: [Column] = []
        for (index, type) in types.enumerated() {
            let layout = PageLayout(type)
            let vector = scratch.vector(table.kinds[index], count: records.count)
            for (row, record) in records.enumerated() { table.readKey(record, index, into: vector, row) }
            let words = memory.lane(UInt64.self, count: (records.count + 63) / 64)
            var hasNulls = false
            for row in records.indices {
                if vector.nulls[row] == 0 { words[row >> 6] |= 1 << UInt64(row & 63) } else { hasNulls = true }
            }
            let column = PageColumn(data: memory.take(bytes: layout.width * records.count), nulls: vector.nulls, layout: layout, hasNulls: hasNulls)
            column.store(vector, 0, records.count, at: 0)
            columns.append(
                unsafe Column(type: type, count: records.count, validity: hasNulls ? UnsafePointer(words.base) : nil, data: UnsafeRawPointer(column.data.base)))
        }
        return Batch(rowCount: records.count, columns: columns, owner: memory)
    }

    /// The rows whose columns `key` equal a row of `keys`. O(keys) if there is none, which is the usual answer, and
    /// O(rows) otherwise. Valid until the next change.
    package func rows(matching keys: Batch, in key: [Int]) -> Batch? {
        let counts = keyCounts[key] ?? countRows(by: key)
        let wanted = RowSet(counts.types, limit: limit)
        wanted.change(keys) { _ in 1 }
        if counts.with(wanted).counts.isEmpty { return nil }
        let probe = wanted.probe.vectors
        var records: [Memory] = []
        for number in 0..<table.used {
            let record = table.record(number)
            guard table.isLive(record), copies(record) > 0 else { continue }
            for (index, column) in key.enumerated() { table.readKey(record, column, into: probe[index], 0) }
            if wanted.table.find(probe, 0) != nil { records.append(record) }
        }
        return batch(records)
    }

    private func countRows(by key: [Int]) -> RowSet {
        let counts = RowSet(key.map { types[$0] }, limit: limit)
        for segment in 0..<segmentCount {
            for batch in batches(segment: segment) { counts.change(batch.selecting(key)) { _ in 1 } }
        }
        keyCounts[key] = counts
        return counts
    }

    /// What these rows would be with others besides: numbers of copies that differ, by record, and the others that are not here at all.
    public func with(_ others: RowSet) -> (counts: [Int: Int], missing: [Batch]) {
        var counts: [Int: Int] = [:]
        var known: [Int: Int] = [:]
        for number in 0..<others.table.used {
            let record = others.table.record(number)
            guard others.table.isLive(record), others.copies(record) != 0 else { continue }
            for index in types.indices { others.table.readKey(record, index, into: probe.vectors[index], 0) }
            guard let own = table.find(probe.vectors, 0) else { continue }
            counts[table.number(of: own)] = copies(own) + others.copies(record)
            known[number] = 0
        }
        return (counts, (0..<others.segmentCount).flatMap { others.batches(segment: $0, counts: known) })
    }
}

extension Batch {
    fileprivate func selecting(_ places: [Int]) -> Batch {
        Batch(rowCount: rowCount, columns: places.map { columns[$0] }, owner: self)
    }
}
