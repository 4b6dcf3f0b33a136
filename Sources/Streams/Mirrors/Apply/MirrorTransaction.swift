internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import TableEngine

/// A transaction of the table engine for a thread that may block. It rolls back unless it is committed.
final class MirrorTransaction {
    let base: TableTransaction

    init(_ engine: TableEngine) throws(LeibrixError) {
        base = try engine.begin()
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
            return try base.alterTable(table)
        }
    }

    /// Adds the columns that the source has gained, as NULL.
    func widen(_ mirror: MirroredTable) throws(LeibrixError) {
        try statement { (base) throws(LeibrixError) in
            let old = try definition(mirror.id)
            let new = mirror.widened(old)
            if new == old { return .done }
            return try base.rewriteTable(
                new, columns: new.columns.indices.map { $0 < old.columns.count ? .column($0) : .value(.null) })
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
