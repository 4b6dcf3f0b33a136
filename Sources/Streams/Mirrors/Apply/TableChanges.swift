internal import Base
internal import Catalog
internal import Columnar
internal import TableEngine

/// Folds one table's changes to their net effect, so that a hot row gets one new version per flush.
final class TableChanges {
    private let table: TableID
    private let index: TableID?
    let mapping: RowMapping
    private let sourceWidth: Int
    /// nil where rows arrive with all their values.
    private let generated: GeneratedColumns?
    /// Stored rows to delete: their key, and how many have it.
    private var removed: [[Value]: (key: [Value], count: Int)] = [:]
    /// Rows to insert, in the source's order; nil where one was deleted again.
    private var added: [[Value]?] = []
    private var addedByKey: [[Value]: [Int]] = [:]
    /// About how much was added to the open transaction.
    var bytes = 0
    private var pendingBytes = 0

    init(_ mirror: MirroredTable, computing generated: GeneratedColumns?) throws(LeibrixError) {
        self.generated = generated
        (table, index, mapping) = (mirror.id, mirror.table.primaryKey?.index, try RowMapping(mirror))
        sourceWidth = mirror.source.columns.count
    }

    var isFull: Bool {
        added.count + removed.count >= MirrorLimits.pendingRowsMax || pendingBytes >= MirrorLimits.pendingBytesMax
    }

    /// A row of the snapshot, which no change refers to before the next flush.
    func load(_ row: [Value]) {
        let size = row.reduce(0) { $0 + Self.size(of: $1) }
        (bytes, pendingBytes) = (bytes + size, pendingBytes + size)
        added.append(row)
    }

    /// False where the log lacks values of a row that the filter may admit: the row is left out.
    func apply(old: [Value?]?, new: [Value?]?, _ transaction: MirrorTransaction) throws(LeibrixError) -> Bool {
        var previous: [Value]?
        if let old {
            previous = try remove(mirrorRow(old), needsValues: new?.contains(.none) == true, transaction.base)
        }
        guard let new else { return true }
        let known = mapping.sources.enumerated().map { column, source -> Value? in
            guard let source else { return Value.null }
            return new[source] ?? previous?[column]
        }
        let row = known.map { $0 ?? Value.null }
        if let filter = mapping.filter {
            if filter.columns.contains(where: { known[$0] == .none }) { return false }
            guard try filter.admits(row) else { return true }
            if known.contains(.none) { return false }
        }
        addedByKey[identity(row), default: []].append(added.count)
        load(row)
        return true
    }

    private func mirrorRow(_ source: [Value?]) -> [Value] { mapping.sources.map { $0.flatMap { source[$0] } ?? .null } }

    func identity(ofSource row: [Value?]) -> [Value] { identity(mirrorRow(row)) }

    /// For a table with a key: whether a transaction sees a row of this one's.
    func hasKey(of row: [Value], _ base: TableTransaction) throws(LeibrixError) -> Bool {
        try !find([mapping.key.map { row[$0] }], base).isEmpty
    }

    /// Returns the row as it was, if that is known or needed.
    private func remove(_ row: [Value], needsValues: Bool, _ base: TableTransaction) throws(LeibrixError) -> [Value]? {
        let identity = identity(row)
        if let position = addedByKey[identity]?.popLast() { return added[position].take() }
        let key = mapping.key.map { row[$0] }
        guard index != nil else {
            if try mapping.filter?.admits(row) != false { removed[identity, default: (key, 0)].count += 1 }
            return row
        }
        let stored = needsValues || mapping.filter != nil ? try find([key], base).first : nil
        // The old row has only its key, so only the table tells whether the filter had admitted it.
        if mapping.filter != nil, stored == nil || removed[identity] != nil { return nil }
        removed[identity, default: (key, 0)].count += 1
        guard needsValues, let stored else { return nil }
        return try base.values(table, stored)
    }

    static func size(of value: Value) -> Int {
        switch value {
        case .string(let text): 8 + text.utf8.count
        case .blob(let bytes): 8 + bytes.count
        case .list(let items): items.reduce(8) { $0 + size(of: $1) }
        default: 8
        }
    }

    func truncate(_ transaction: MirrorTransaction) throws(LeibrixError) {
        clear()
        try transaction.statement { (base) throws(LeibrixError) in try base.truncate(table) }
    }

    /// Throws `constraint` where the changes do not fit the stored rows, and `incompatibleSchema` where a generated
    /// column cannot be computed.
    func flush(_ transaction: MirrorTransaction) throws(LeibrixError) {
        if !removed.isEmpty {
            try transaction.statement { (base) throws(LeibrixError) in
                let rows = index == nil ? try scanForRemoved(base) : try find(removed.values.map(\.key), base)
                guard rows.count == removed.values.reduce(0, { $0 + $1.count }) else {
                    throw LeibrixError(.constraint, "the source changed a row that the mirror does not have")
                }
                return try base.delete(table, rows)
            }
        }
        let rows = added.compactMap(\.self)
        try transaction.insert(try generated?.completing(rows) ?? rows, into: table)
        clear()
    }

    /// The stored rows that have these values in these columns of the source, laid out as the source's. After a flush.
    func rows(with values: [Value], in columns: [Int], index: TableID?, _ base: TableTransaction) throws(LeibrixError)
        -> [[Value?]]
    {
        var candidates: [RowID] = []
        if let index {
            let handle = try base.index(index, of: table)
            guard let key = try handle.index.key(values) else { return [] }
            base.range(handle, from: .inclusive(key), to: .inclusive(key)) { row in
                candidates.append(row)
                return true
            }
        } else {
            candidates = try base.rows(of: table, versionsMax: .max) ?? []
        }
        let wanted = values.map(RowMapping.hashable)
        var found: [[Value?]] = []
        for candidate in candidates {
            guard let stored = try base.values(table, candidate) else { continue }
            var row = [Value](repeating: Value.null, count: sourceWidth)
            for case (let source?, let value) in zip(mapping.sources, stored) { row[source] = value }
            if columns.map({ RowMapping.hashable(row[$0]) }) == wanted { found.append(row) }
        }
        return found
    }

    private func clear() { (removed, added, addedByKey, pendingBytes) = ([:], [], [:], 0) }

    private func find(_ keys: [[Value]], _ base: TableTransaction) throws(LeibrixError) -> [RowID] {
        guard let index else { return [] }
        let handle = try base.index(index, of: table)
        return try keys.map { (key) throws(LeibrixError) in
            try handle.index.key(key).flatMap { base.lookup(handle, $0) }
        }.compactMap(\.self)
    }

    /// Without a key: one pass over the table finds all of them.
    private func scanForRemoved(_ base: TableTransaction) throws(LeibrixError) -> [RowID] {
        var wanted = removed.mapValues(\.count)
        var found: [RowID] = []
        for row in try base.rows(of: table, versionsMax: .max) ?? [] where !wanted.isEmpty {
            guard let identity = try base.values(table, row).map(identity), let count = wanted[identity] else {
                continue
            }
            wanted[identity] = count > 1 ? count - 1 : nil
            found.append(row)
        }
        return found
    }

    private func identity(_ row: [Value]) -> [Value] { mapping.identity(row) }
}
