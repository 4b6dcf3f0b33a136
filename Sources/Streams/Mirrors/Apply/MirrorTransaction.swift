internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import TableEngine

/// A transaction of the table engine for a thread that may block. It rolls back unless it is committed.
final class MirrorTransaction {
    let base: TableTransaction
    private let engine: TableEngine

    init(_ engine: TableEngine) throws(LeibrixError) {
        (base, self.engine) = (try engine.begin(), engine)
        base.writesMirrors = true
    }

    deinit { base.rollback() }

    /// Runs one statement, again while compaction or somebody's DDL is in its way.
    func statement(_ body: (TableTransaction) throws(LeibrixError) -> WriteOutcome) throws(LeibrixError) {
        for _ in 0..<MirrorLimits.lockWaitMS / 5 {
            base.beginStatement()
            if try body(base) == .done { return base.beginStatement() }
            Pause.milliseconds(5)
        }
        throw LeibrixError(
            .lockNotAvailable, "another transaction holds a lock on a mirror", hint: "End that transaction.")
    }

    func insert(_ rows: [[Value]], into table: TableID) throws(LeibrixError) {
        if rows.isEmpty { return }
        try statement { (base) throws(LeibrixError) in
            if case .done = try base.insert(table, rows: rows) { .done } else { .changed }
        }
    }

    func definition(_ id: TableID) throws(LeibrixError) -> TableDefinition {
        guard let table = base.catalog.table(id) else {
            throw LeibrixError(.undefinedRelation, "the mirror was dropped")
        }
        return table
    }

    func storeOrigin(of mirror: MirroredTable) throws(LeibrixError) {
        try statement { (base) throws(LeibrixError) in
            var table = try definition(mirror.id)
            table.mirror = mirror.origin
            table.mirror?.layout = mirror.layout
            return try base.alterTable(table)
        }
    }

    /// Changes what is stored about a mirror, if it still exists.
    func update(_ id: TableID, _ change: (inout MirroredTable) -> Void) throws(LeibrixError) {
        guard let old = base.catalog.table(id).flatMap({ MirroredTable($0) }) else { return }
        var new = old
        change(&new)
        if new.origin != old.origin || new.layout != old.layout { try storeOrigin(of: new) }
    }

    /// Gives a mirror its source's new columns. Added ones are NULL.
    func reshape(_ id: TableID, _ migration: Migration, addsKey: Bool) throws(LeibrixError) {
        try statement { (base) throws(LeibrixError) in
            let shape = migration.reshape(try definition(id), addsKey: addsKey, engine)
            if shape.new == shape.old { return .done }
            return shape.keepsRows
                ? try base.alterTable(shape.new) : try base.rewriteTable(shape.new, columns: shape.sources)
        }
    }

    /// Gives views the types that their columns have after a change, and suspends imported ones that no longer fit.
    /// Functions that were not bound to the mirror's columns are bound to the former ones.
    func adaptViews(_ change: MirrorChange, from catalog: TableCatalog) throws(LeibrixError) {
        for function in change.catalog.functions where catalog.function(function.id) != function {
            try statement { (base) throws(LeibrixError) in
                guard var stored = base.catalog.function(function.id), stored.body == function.body,
                    stored.columnMark == catalog.function(function.id)?.columnMark
                else { return .done }
                stored.columnMark = function.columnMark
                return try base.put(stored)
            }
        }
        for view in change.catalog.views where catalog.view(view.id) != view {
            try statement { (base) throws(LeibrixError) in
                guard var stored = base.catalog.view(view.id), stored.sql == catalog.view(view.id)?.sql else {
                    return .done
                }
                (stored.columns, stored.sql, stored.definition) = (view.columns, view.sql, view.definition)
                (stored.reads, stored.mirror) = (view.reads, view.mirror)
                return try base.put(stored)
            }
        }
    }

    func commit() throws(LeibrixError) {
        let (base, done) = (base, Doorbell())
        let failure = Lock<LeibrixError?>(nil)
        Task {
            do throws(LeibrixError) { try await base.commit() } catch { failure.withLock { $0 = error } }
            done.ring()
        }
        done.wait()
        if let error = failure.withLock({ $0 }) { throw error }
    }
}
