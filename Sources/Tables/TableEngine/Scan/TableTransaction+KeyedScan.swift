// Chooses the index for a scan whose conditions give the values of some columns, and finds the rows in it.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Synchronization

extension TableTransaction {
    /// The visible rows that may have these values. nil if no index narrows them down to `KeyValues.rowsMax`.
    func scannedRows(of store: TableStore, keys: [Int: KeyValues]) throws(LeibrixError) -> [RowID]? {
        let columns: Set<Int> = Set(keys.filter { $1.type.base == store.types[$0].base }.keys)
        // An index lacks the versions that had ended when it was built, so it must be older than the view.
        let isNewest: Bool = isolation == .readCommitted && statementSnapshots.isEmpty
        let known: [IndexDefinition] = (isNewest ? current : scannedVersion).catalog.table(store.id)?.indexes ?? []
        let usable: [TableIndex] = store.indexes.filter { index in
            index.prefixLength(within: columns) > 0 && !index.isLoading.load(ordering: .acquiring)
                && known.contains { $0.id == index.definition.id }
                && index.condition.map { keys[$0]?.values == [.boolean(true)] } ?? true
        }
        for index in usable.sorted(by: { $0.rank(columns) > $1.rank(columns) }) {
            let lists: [[Value]] = index.columns.prefix(while: columns.contains).compactMap { keys[$0]?.values }
            if let rows = try scannedRows(IndexHandle(store: store, index: index), lists) { return rows }
        }
        return nil
    }

    /// Looks up each combination of the values of the index's first columns.
    private func scannedRows(_ handle: IndexHandle, _ lists: [[Value]]) throws(LeibrixError) -> [RowID]? {
        var prefixes: [[Value]] = [[]]
        for values in lists {
            guard prefixes.count * values.count <= KeyValues.rowsMax else { return nil }
            prefixes = prefixes.flatMap { prefix in values.map { prefix + [$0] } }
        }
        var rows: [RowID] = []
        for prefix in prefixes {
            guard let key = try handle.index.key(prefix) else { continue }
            walk(handle, from: .inclusive(key), to: .inclusive(key), reverse: false, at: scannedView) { row in
                rows.append(row)
                return rows.count <= KeyValues.rowsMax
            }
            guard rows.count <= KeyValues.rowsMax else { return nil }
        }
        return rows
    }
}

extension TableIndex {
    /// How many of its first columns are among these; 0 for a partial index whose condition is not.
    func prefixLength(within known: Set<Int>) -> Int {
        condition.map(known.contains) == false ? 0 : columns.prefix(while: known.contains).count
    }

    /// A whole unique key comes first, and then the longest prefix.
    fileprivate func rank(_ known: Set<Int>) -> Int {
        let length: Int = prefixLength(within: known)
        return isUnique && length == columns.count ? .max : length
    }
}
