// DDL: changes of definitions, seen by the transaction itself at once and by others after its commit.
//
// Several transactions may change definitions at a time: each has what it changes to itself (`DefinitionLocks`), and sees what others have
// committed meanwhile as it sees their rows. A change of a table's rows or shape also needs the table alone: no other transaction may have
// written to it and still run.
public import Base
public import Catalog
public import Columnar
internal import Synchronization

extension TableTransaction {
    /// What follows is made of the definitions as they are now, and refused as `changed` where somebody changes them before it is taken.
    public func beginDefinition() { definedFrom = version.catalog.version }
    public func endDefinition() { definedFrom = nil }
    /// Whether others have committed definitions since `beginDefinition`.
    public var hasNewerDefinitions: Bool { definedFrom.map { $0 != version.catalog.version } ?? false }

    /// Takes what a change of definitions needs, for as long as the transaction lasts.
    private func hold(_ needs: DefinitionNeeds) throws(LeibrixError) -> WriteOutcome {
        try requireWritable()
        let known = version.catalog.version
        let outcome = engine.definitionLocks.take(needs, by: id, asOf: min(definedFrom ?? known, known))
        // Definitions are always the newest, whatever the level, as in PostgreSQL's catalogs.
        if outcome == .done { holdsDefinitions = true }
        if outcome != .done, isolation != .readCommitted { adopt(engine.newest().1) }
        return outcome
    }

    /// Others have committed definitions: this transaction's own are theirs with what it has changed.
    func adopt(_ newest: CatalogVersion) {
        guard newest !== version else { return }
        let old = version
        version = newest
        if isolation != .readCommitted {
            rewrittenTables.formUnion(old.stores.filter { newest.stores[$0.key] !== $0.value }.keys)
        }
        guard let own = ownVersion else { return }
        ownVersion = own.moved(from: old, onto: newest, as: engine.makeOwnVersion())
        // The names are this transaction's, so they are free.
        try? engine.overlay(self)
    }

    /// Takes a table for this transaction alone until its end: readers go on, writers wait (LOCK TABLE … IN EXCLUSIVE MODE).
    public func lockTable(_ table: TableID) throws(LeibrixError) -> WriteOutcome {
        try requireWritable()
        return try lockStore(try store(table))
    }

    func lockStore(_ store: TableStore) throws(LeibrixError) -> WriteOutcome {
        if store.isRetired.load(ordering: .acquiring) { return try changed("the table was altered") }
        let id = id
        let outcome = store.locked { state -> WriteOutcome in
            if let other = state.exclusive, other != id { return .blocked(by: other) }
            if let other = state.writers.first(where: { $0 != id }) { return .blocked(by: other) }
            if state.exclusive != id { exclusiveStores.append(store) }
            state.exclusive = id
            return .done
        }
        guard outcome == .done else { return outcome }
        // Other DDL may have committed and released the table between the first check and the lock.
        if store.isRetired.load(ordering: .acquiring) { return try changed("the table was altered") }
        guard hasStaleConstraints(store.id) else { return .done }
        if isolation != .readCommitted { adopt(engine.newest().1) }
        return .changed
    }

    /// Changes the transaction's catalog, and remembers how it was.
    func edit(
        undo: (() -> Void)? = nil, _ change: (inout TableCatalog, inout [TableID: TableStore]) throws(LeibrixError) -> Void
    ) throws(LeibrixError) {
        var catalog = current.catalog
        var stores = current.stores
        try change(&catalog, &stores)
        catalog.version = engine.makeOwnVersion()
        let before = ownVersion
        ownVersion = CatalogVersion(catalog, stores, validFrom: 0)
        do throws(LeibrixError) {
            try engine.overlay(self)
        } catch {
            ownVersion = before
            throw error
        }
        catalogEdits.append(CatalogEdit(before: before, base: version, undo: undo))
    }

    /// Makes a table. Its ids come from `TableEngine.makeID`. Throws `duplicateRelation` when a name is taken, `notSupported` for
    /// a column or index of a type that cannot be held.
    public func createTable(_ table: TableDefinition) throws(LeibrixError) -> WriteOutcome {
        let held = try hold(catalog.needs(toPut: table))
        guard held == .done else { return held }
        try requireFree(table.schema, [table.name] + table.indexes.map(\.name))
        let store = try engine.makeStore(table)
        madeStores.append(store)
        try edit { (catalog, stores) throws(LeibrixError) in
            catalog.put(table)
            stores[table.id] = store
        }
        return .done
    }

    private func requireFree(_ schema: String, _ names: [String]) throws(LeibrixError) {
        guard catalog.hasSchema(schema) else { throw LeibrixError(.undefinedSchema, "schema \"\(schema)\" does not exist") }
        for name in names where catalog.lookup(schema: schema, exactly: name) != nil {
            throw LeibrixError(.duplicateRelation, "relation \"\(name)\" already exists")
        }
    }

    /// Changes what is said of a table and not what its rows are: names, schema, defaults, checks, foreign keys, comments, owner,
    /// privileges, NOT NULL (the caller has looked), indexes, which are filled with what this transaction sees. Columns keep their
    /// places and types. Throws 23505 where the rows breach a new unique index.
    public func alterTable(_ table: TableDefinition) throws(LeibrixError) -> WriteOutcome {
        let held = try hold(catalog.needs(toPut: table))
        guard held == .done else { return held }
        let store = try store(table.id)
        if catalog.table(table.id)?.isWritten(as: table) == true {
            try edit { (catalog, _) throws(LeibrixError) in catalog.put(table) }
            return .done
        }
        precondition(table.storedTypes == store.types, "rows stay as they are")
        try refuseMirror(store, becoming: table)
        let outcome = try lockStore(store)
        guard outcome == .done else { return outcome }
        // A new index holds the latest versions only. With an older snapshot, lookups and scans would disagree.
        let known = Set(store.indexes.map(\.definition.id))
        if isolation != .readCommitted, table.indexes.contains(where: { $0.isOrdered && !known.contains($0.id) }),
            store.locked({ $0.newestCommit }) > suspendedSnapshot ?? snapshot
        {
            return try rewriteTable(table, columns: store.types.indices.map { .column($0) })
        }
        let undo = try adopt(table, store)
        try edit(undo: undo) { (catalog, _) throws(LeibrixError) in catalog.put(table) }
        return .done
    }

    /// Drops a table, view or sequence. What depends on it is the caller's to look after.
    public func drop(_ id: TableID) throws(LeibrixError) -> WriteOutcome {
        let held = try hold(catalog.needs(toDrop: id))
        guard held == .done else { return held }
        if let store = current.stores[id] {
            let outcome = try lockStore(store)
            guard outcome == .done else { return outcome }
        }
        try edit { (catalog, stores) throws(LeibrixError) in
            catalog.remove(id)
            stores[id] = nil
        }
        return .done
    }

    /// Makes a table empty. O(1): its rows stay with those who still see them.
    public func truncate(_ table: TableID) throws(LeibrixError) -> WriteOutcome {
        guard let definition = catalog.table(table) else { throw LeibrixError(.undefinedRelation, "there is no table with id \(table)") }
        // Who follows the table's changes is told of every row that goes.
        if engine.changeReaders.watch.tables.contains(table) { return try deleteAll(table) }
        return try replaceStore(definition) { (_, _) throws(LeibrixError) in .done(inserted: 0, skipped: []) }
    }

    /// Ends every row, with the table to itself.
    private func deleteAll(_ table: TableID) throws(LeibrixError) -> WriteOutcome {
        let store = try store(table)
        let outcome = try lockStore(store)
        guard outcome == .done else { return outcome }
        let (groups, newest) = store.locked { state in (state.groups.map { ($0, $0.publishedRows) }, state.newestCommit) }
        if newest > snapshot { return try changed("rows came meanwhile") }
        var rows: [RowID] = []
        for (group, count) in groups {
            for slot in 0..<count where unsafe group.access.pointee.isVisible(slot, view) { rows.append(RowID(group: group.number, slot: slot)) }
        }
        return try delete(table, rows)
    }

    /// Where a rewritten table's column comes from.
    public enum ColumnSource: Sendable {
        /// The old table's column at this place, of the same type.
        case column(Int)
        /// The same value for every row.
        case value(Value)
        /// Made from a row's old values.
        case computed(@Sendable ([Value]) throws(LeibrixError) -> Value)
    }

    /// Gives a table another shape, or other indexes: every row that this transaction sees is copied. One source a stored column.
    /// Throws what the rows breach: 23502, 23505. O(rows).
    public func rewriteTable(_ table: TableDefinition, columns: [ColumnSource]) throws(LeibrixError) -> WriteOutcome {
        precondition(columns.count == table.storedTypes.count, "a source a stored column")
        return try replaceStore(table) { (old, new) throws(LeibrixError) in
            let outcome = try copyRows(from: old, to: new, columns)
            let isWhole = columns.count >= old.types.count && old.types.indices.allSatisfy { columns[$0].isColumn($0) }
            // Streams that read a changed column of a mirror start again; for the others its rows stay the same.
            if isWhole || new.isMirror { copiedStores.append((new, old, writeCount(new))) }
            return outcome
        }
    }

    private func writeCount(_ store: TableStore) -> Int {
        guard let place = touched.firstIndex(where: { $0 === store }) else { return 0 }
        return writes.count { $0.store == UInt32(place) }
    }

    /// Whether a store that took another's place in this transaction has what that one had before it, in the same columns.
    func holdsSameRows(_ store: TableStore) -> Bool {
        if version.stores[store.id] === store { return writeCount(store) == 0 }
        guard let copied = copiedStores.first(where: { $0.store === store }), writeCount(store) == copied.writes else { return false }
        return holdsSameRows(copied.from)
    }

    private func replaceStore(
        _ table: TableDefinition, _ fill: (TableStore, TableStore) throws(LeibrixError) -> InsertOutcome
    ) throws(LeibrixError) -> WriteOutcome {
        let held = try hold(catalog.needs(toPut: table))
        guard held == .done else { return held }
        let old = try store(table.id)
        try refuseMirror(old)
        let outcome = try lockStore(old)
        guard outcome == .done else { return outcome }
        let new = try engine.makeStore(table)
        let isSameShape = catalog.table(table.id).map {
            $0.columns.map(\.attributeNumber) == table.columns.map(\.attributeNumber) && $0.derived == table.derived
        }
        if isSameShape == true, new.types == old.types {
            let bounds = old.locked { $0.bounds }
            new.locked { $0.bounds = bounds }
        }
        madeStores.append(new)
        let mark = mark()
        try edit { (catalog, stores) throws(LeibrixError) in
            catalog.put(table)
            stores[table.id] = new
        }
        do throws(LeibrixError) {
            guard case .blocked(let other) = try fill(old, new) else { return .done }
            rollBack(to: mark)
            return .blocked(by: other)
        } catch {
            rollBack(to: mark)
            throw error
        }
    }

    private func copyRows(from old: TableStore, to new: TableStore, _ columns: [ColumnSource]) throws(LeibrixError) -> InsertOutcome {
        // What this statement's predecessors and everybody before it did; the table is ours, so nothing is committed meanwhile here.
        var view = view
        view.snapshot = engine.snapshot
        view.command += 1
        _ = touch(new)
        var rows: [[Value]] = []
        var stepRows = TableEngineLimits.firstStepRows
        var outcome = InsertOutcome.done(inserted: 0, skipped: [])
        for group in old.locked({ $0.groups }) {
            for slot in 0..<group.publishedRows where unsafe group.access.pointee.isVisible(slot, view) {
                let values = old.types.indices.map { unsafe group.access.pointee.columns[$0].value(slot, old.types[$0]) }
                rows.append(try columns.map { (source) throws(LeibrixError) in try source.value(values) })
                guard rows.count >= stepRows else { continue }
                outcome = try placeChecked(new, rows)
                stepRows = new.locked { new.stepRows($0) }
                rows.removeAll(keepingCapacity: true)
                if case .blocked = outcome { return outcome }
            }
        }
        return rows.isEmpty ? outcome : try placeChecked(new, rows)
    }

    private func placeChecked(_ store: TableStore, _ rows: [[Value]]) throws(LeibrixError) -> InsertOutcome {
        try store.check(.values(rows), definition: catalog.table(store.id))
        return try place(store, .values(rows), .fail)
    }

    /// Adds an index and fills it. The definition is put into the table's. Throws 23505 where the rows breach it.
    public func createIndex(_ index: IndexDefinition, on table: TableID, key: KeyConstraint? = nil) throws(LeibrixError) -> WriteOutcome {
        guard var definition = catalog.table(table) else { throw LeibrixError(.undefinedRelation, "there is no table with id \(table)") }
        try requireFree(definition.schema, [index.name])
        definition.indexes.append(index)
        if let key { definition.keys.append(key) }
        return try alterTable(definition)
    }

    /// Takes an index away, and the key it enforces.
    public func dropIndex(_ index: TableID, of table: TableID) throws(LeibrixError) -> WriteOutcome {
        guard var definition = catalog.table(table) else { throw LeibrixError(.undefinedRelation, "there is no table with id \(table)") }
        definition.indexes.removeAll { $0.id == index }
        definition.keys.removeAll { $0.index == index }
        return try alterTable(definition)
    }

    /// Makes or changes a view.
    public func put(_ view: ViewDefinition) throws(LeibrixError) -> WriteOutcome {
        let held = try hold(catalog.needs(toPut: view))
        guard held == .done else { return held }
        try edit { (catalog, _) throws(LeibrixError) in catalog.put(view) }
        return .done
    }

    /// Makes or changes a sequence. Where it stands is left alone.
    public func put(_ sequence: SequenceDefinition) throws(LeibrixError) -> WriteOutcome {
        let held = try hold(catalog.needs(toPut: sequence))
        guard held == .done else { return held }
        try edit { (catalog, _) throws(LeibrixError) in catalog.put(sequence) }
        return .done
    }

    /// Makes or changes a type. Tables hold its labels themselves.
    public func put(_ type: TypeDefinition) throws(LeibrixError) -> WriteOutcome {
        let held = try hold(catalog.needs(toPut: type))
        guard held == .done else { return held }
        try edit { (catalog, _) throws(LeibrixError) in catalog.put(type) }
        return .done
    }

    /// Makes or changes a function.
    public func put(_ function: FunctionDefinition) throws(LeibrixError) -> WriteOutcome {
        let held = try hold(catalog.needs(toPut: function))
        guard held == .done else { return held }
        try edit { (catalog, _) throws(LeibrixError) in catalog.put(function) }
        return .done
    }

    /// Makes or changes a schema.
    public func put(_ schema: SchemaDefinition) throws(LeibrixError) -> WriteOutcome {
        let held = try hold(catalog.needs(toPut: schema))
        guard held == .done else { return held }
        try edit { (catalog, _) throws(LeibrixError) in catalog.put(schema) }
        return .done
    }

    /// Takes a schema away. What it holds is the caller's to drop first.
    public func dropSchema(_ name: String) throws(LeibrixError) -> WriteOutcome {
        let folded = TableCatalog.folded(name)
        let held = try hold(DefinitionNeeds(changed: [.schema(folded), .schemaDefinition(folded)]))
        guard held == .done else { return held }
        try edit { (catalog, _) throws(LeibrixError) in catalog.removeSchema(name) }
        return .done
    }
}

extension TableDefinition {
    /// Whether rows are written to both alike, so that nobody who writes some needs to wait for the change.
    fileprivate func isWritten(as other: TableDefinition) -> Bool {
        func rules(_ table: TableDefinition) -> TableDefinition {
            var table = table
            (table.owner, table.privileges, table.comment) = ("", [], nil)
            for place in table.columns.indices { (table.columns[place].comment, table.columns[place].defaultSQL) = (nil, nil) }
            for place in table.indexes.indices { table.indexes[place].comment = nil }
            return table
        }
        return rules(self) == rules(other)
    }
}

extension TableTransaction.ColumnSource {
    fileprivate func isColumn(_ place: Int) -> Bool { if case .column(place) = self { true } else { false } }

    func value(_ row: [Value]) throws(LeibrixError) -> Value {
        switch self {
        case .column(let place): row[place]
        case .value(let value): value
        case .computed(let make): try make(row)
        }
    }
}
