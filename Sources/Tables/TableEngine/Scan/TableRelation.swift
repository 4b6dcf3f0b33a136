// A table as DuckDB sees it: facts for the planner, and for each statement the rows that its transaction sees.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Synchronization

final class TableRelation: AcceleratedRelation, IndexedRelation {
    private static let made: Atomic<UInt64> = Atomic(0)

    /// Unique in the process. A changed definition has another relation, since signatures name columns.
    let accelerationID: String = "table-\(TableRelation.made.add(1, ordering: .relaxed).newValue)"
    private let store: TableStore
    private unowned let engine: TableEngine
    /// For the accelerator, which asks outside of any statement.
    private weak let openEngine: TableEngine?
    /// Rows hold more behind these, which indexes alone use.
    private let columnCount: Int
    private let definition: TableDefinition
    let derivedSQL: [String]

    init(
        _ store: TableStore, _ table: TableDefinition, columnCount: Int, _ engine: TableEngine,
        engineText: (String) -> String?
    ) {
        definition = table
        derivedSQL = table.derived.map { column in
            let isKey: Bool = table.isWanted(column) && IndexDefinition.expression(ofTerms: column.sql) == nil
            return isKey ? engineText(column.sql) ?? "" : ""
        }
        self.store = store
        self.columnCount = columnCount
        self.engine = engine
        openEngine = engine
    }

    func facts() -> RelationFacts {
        var facts = store.locked { state in
            state.distinct.sampleHotRows(of: state.groups)
            return RelationFacts(
                rows: max(state.liveRows, 0),
                columns: (0..<columnCount).map { place in
                    var statistics = state.bounds.statistics(place, store.types[place])
                    statistics.distinct = state.distinct.estimate(place, rows: state.liveRows)
                    return statistics
                },
                version: state.bounds.version)
        }
        facts.accelerationID = accelerationID
        return facts
    }

    var sourceIndexes: [String] {
        let leading: [IndexDefinition.Part] = definition.indexes.compactMap { $0.keys.first?.part }
        return (definition.mirror?.sourceIndexes ?? []).filter { name in
            definition.columns.contains { $0.name == name && !leading.contains(.column($0.attributeNumber)) }
        }
    }

    func latest() -> (snapshot: RelationSnapshot, bytes: Int)? {
        guard let engine = openEngine, !store.isRetired.load(ordering: .acquiring),
            let snapshot = withExtendedLifetime(engine, { try? snapshot(token: 0) })
        else { return nil }
        return (snapshot, store.locked { $0.groups.reduce(0) { $0 + ($1.frozen?.unpackedBytes ?? 0) } })
    }

    var unpackedBytes: Int {
        store.locked { state in
            state.groups.reduce(0) { $0 + ($1.frozen?.unpackedBytes ?? $1.publishedRows * state.rowBytes.known) }
        }
    }

    /// A SERIALIZABLE transaction has none, since it must note what it reads.
    func snapshotVersion(token: UInt64) -> UInt64? {
        guard let engine = openEngine, !store.isDamaged.load(ordering: .acquiring) else { return nil }
        var snapshot = engine.snapshot
        if token != 0 {
            guard let transaction = engine.transaction(token), !transaction.hasWritten, transaction.reads == nil,
                transaction.current.stores[store.id] === store, !transaction.wasRewrittenBehindScan(store.id)
            else { return nil }
            snapshot = transaction.scannedView.snapshot
        } else if store.isRetired.load(ordering: .acquiring) {
            return nil
        }
        return snapshot + 1
    }

    func contentVersion(token: UInt64) -> UInt64? {
        guard let snapshot = snapshotVersion(token: token) else { return nil }
        // A commit is counted before it is published, so none up to the snapshot is missing.
        let newest = store.locked { $0.newestCommit }
        return newest < snapshot ? newest + 1 : nil
    }

    func withSnapshotToken(_ body: (UInt64) -> Bool) -> Bool {
        guard let transaction = try? openEngine?.begin(.repeatableRead, readOnly: true) else { return false }
        defer { transaction.rollback() }
        return transaction.current.stores[store.id] === store && body(transaction.scanToken)
    }

    /// Token 0 is whatever is committed now: a transaction for the time of looking, because versions are collected as soon as no
    /// transaction may see them.
    func snapshot(token: UInt64) throws(LeibrixError) -> RelationSnapshot {
        if let transaction = engine.transaction(token) { return try snapshot(transaction) }
        guard token == 0 else { throw LeibrixError(.internal, "a statement reads for a transaction that has ended") }
        let transaction = try engine.begin(.repeatableRead, readOnly: true)
        defer { transaction.rollback() }
        return try snapshot(transaction)
    }

    /// The transaction's own idea of the table: one that was altered since is another store, which it must not see.
    private func snapshot(_ transaction: TableTransaction) throws(LeibrixError) -> RelationSnapshot {
        guard let seen = transaction.current.stores[store.id], let table = transaction.catalog.table(store.id) else {
            guard transaction.keepsOlderCatalog else {
                throw LeibrixError(.undefinedRelation, "a table of the statement was dropped while it was planned")
            }
            throw LeibrixError(
                .serializationFailure, "a table of the statement is newer than the transaction's snapshot",
                hint: "Run the transaction again.")
        }
        // Newer bounds make the engine plan again, which cannot help a transaction that keeps its catalog.
        let isStuck =
            seen !== store && transaction.isolation != .readCommitted
            && seen.locked({ $0.bounds.version }) > store.locked({ $0.bounds.version })
        guard seen.locked({ $0.bounds.lineage }) == store.locked({ $0.bounds.lineage }), !isStuck,
            !transaction.wasRewrittenBehindScan(store.id)
        else {
            throw LeibrixError(
                .serializationFailure, "could not serialize access due to concurrent update", detail: "Table \"\(table.name)\" was altered.")
        }
        try seen.requireIntact()
        transaction.reads?.add(seen)
        return try seen.snapshot(
            transaction.scannedView, columns: TableRelation.columns(table, transaction.catalog.twins),
            horizon: engine.snapshots.horizon(newest: engine.snapshot),
            accelerationID: seen === store ? accelerationID : nil)
    }

    func hasUniqueIndex(within columns: Set<Int>) -> Bool {
        store.indexes.contains { $0.isUnique && $0.prefixLength(within: columns) == $0.columns.count }
    }

    /// An older snapshot may precede the key. Beside its own writes it may also see a row that others have deleted since.
    func hasKey(within columns: Set<Int>, token: UInt64) -> Bool {
        guard definition.hasKey(within: columns) else { return false }
        guard let transaction = openEngine?.transaction(token) else { return token == 0 }
        return (transaction.isolation == .readCommitted || !transaction.hasWritten)
            && transaction.current.stores[store.id] === store
            && transaction.catalog.table(store.id)?.hasKey(within: columns) == true
            && transaction.scannedVersion.catalog.table(store.id)?.hasKey(within: columns) == true
    }

    func snapshot(token: UInt64, keys: [Int: KeyValues]) throws(LeibrixError) -> RelationSnapshot? {
        guard !keys.isEmpty, let transaction = engine.transaction(token),
            transaction.current.stores[store.id] === store,
            !transaction.wasRewrittenBehindScan(store.id), let table = transaction.catalog.table(store.id),
            table.derived == definition.derived
        else { return nil }
        try store.requireIntact()
        guard let rows = try transaction.scannedRows(of: store, keys: keys) else { return nil }
        transaction.reads?.add(store)
        return try store.snapshot(of: rows, columns: TableRelation.columns(table, transaction.catalog.twins))
    }

    /// Where a GIN index has terms, what is derived follows as hidden columns, named as the scan shim's `Snapshot::HIDDEN` says.
    static func columns(_ table: TableDefinition, _ twins: TwinNames, engineText: (String) -> String? = { _ in nil }) -> [RelationColumn] {
        let shown = table.columns.map { RelationColumn(twins.engineName($0.name), $0.engineType, notNull: $0.isNotNull) }
        let indexed = table.derived.map { IndexDefinition.expression(ofTerms: $0.sql) }
        guard indexed.contains(where: { $0 != nil }) else { return shown }
        return shown + zip(table.derived, indexed).map { RelationColumn("lbx_terms of " + ((table.isWanted($0) ? $1.flatMap(engineText) : nil) ?? "NULL"), $0.type) }
    }
}

extension TableDefinition {
    /// The index of a deferrable constraint is not unique, and a mirror gets its index with its rows.
    fileprivate func hasKey(within places: Set<Int>) -> Bool {
        let parts: [IndexDefinition.Part] = places.filter { $0 < columns.count && columns[$0].isNotNull }
            .map { .column(columns[$0].attributeNumber) }
        return indexes.contains { $0.isUnique && $0.condition == nil && $0.keys.allSatisfy { parts.contains($0.part) } }
    }
}

extension TableBounds {
    /// What a plan may rely on.
    func statistics(_ place: Int, _ type: DataType) -> ColumnStatistics {
        let known = columns[place]
        var result = ColumnStatistics(nullCount: !known.hasNulls ? 0 : ColumnStatistics.nullsUnknown)
        if !known.isOpen, let range = known.integer, let kind = type.integerKind {
            result.min = .integer(Int128(range.lowerBound.clamped(to: kind)))
            result.max = .integer(Int128(range.upperBound.clamped(to: kind)))
        }
        if !known.isOpen, let range = known.double {
            result.min = .double(range.lowerBound)
            result.max = .double(range.upperBound)
        }
        if type.base == .varchar || type.base == .blob { result.lengthMax = known.lengthMax }
        return result
    }
}

extension TableColumn {
    /// character(n) is compared without the blanks at its end: the engine knows such a column by the name of its type.
    fileprivate var engineType: DataType {
        if case .fixedLength(let length)? = modifier, type == .varchar { return .alias("bpchar(\(length))", .varchar) }
        return type
    }
}
