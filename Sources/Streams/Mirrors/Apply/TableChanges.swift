internal import Base
internal import Catalog
internal import Columnar
internal import TableEngine

/// Folds one table's changes to their net effect, so that a hot row gets one new version per flush.
final class TableChanges {
    private let table: TableID
    private let index: TableID?
    /// The source's column for each of the table's.
    private let sources: [Int?]
    /// The table's columns that identify a row.
    private let key: [Int]
    /// Stored rows to delete: their key, and how many have it.
    private var removed: [[Value]: (key: [Value], count: Int)] = [:]
    /// Rows to insert, in the source's order; nil where one was deleted again.
    private var added: [[Value]?] = []
    private var addedByKey: [[Value]: [Int]] = [:]

    init(_ mirror: MirroredTable) {
        let definition = mirror.table
        table = definition.id
        index = definition.primaryKey?.index
        sources = definition.columns.map { column in mirror.source.columns.firstIndex { $0.name == column.name } }
        key = definition.primaryKey?.columns.compactMap(definition.position(ofAttribute:)) ?? Array(sources.indices)
    }

    var isFull: Bool { added.count + removed.count >= MirrorLimits.pendingRowsMax }

    /// A row of the snapshot, which no change refers to before the next flush.
    func load(_ row: [Value]) { added.append(sources.map { $0.map { row[$0] } ?? .null }) }

    func apply(old: [Value?]?, new: [Value?]?, _ transaction: MirrorTransaction) throws(LeibrixError) {
        var previous: [Value]?
        if let old {
            let row = sources.map { $0.flatMap { old[$0] } ?? Value.null }
            let identity = identity(row)
            if let position = addedByKey[identity]?.popLast() {
                previous = added[position].take()
            } else {
                let values = key.map { row[$0] }
                removed[identity, default: (values, 0)].count += 1
                if index == nil {
                    previous = row
                } else if new?.contains(.none) == true, let found = try find([values], transaction.base).first {
                    previous = try transaction.base.values(table, found)
                }
            }
        }
        guard let new else { return }
        let row = sources.indices.map { column -> Value in
            sources[column].flatMap { new[$0] } ?? previous?[column] ?? Value.null
        }
        addedByKey[identity(row), default: []].append(added.count)
        added.append(row)
    }

    func truncate(_ transaction: MirrorTransaction) throws(LeibrixError) {
        clear()
        try transaction.statement { (base) throws(LeibrixError) in try base.truncate(table) }
    }

    /// Throws `constraint` where the changes do not fit the stored rows.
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
        try transaction.insert(added.compactMap(\.self), into: table)
        clear()
    }

    private func clear() { (removed, added, addedByKey) = ([:], [], [:]) }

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

    private func identity(_ row: [Value]) -> [Value] { key.map { Self.hashable(row[$0]) } }

    /// NaN has to equal itself, and a decimal's width does not matter.
    private static func hashable(_ value: Value) -> Value {
        switch value {
        case .real, .double, .decimal: .optional(value.plainText)
        case .list(let items): .list(items.map(hashable))
        default: value
        }
    }
}
