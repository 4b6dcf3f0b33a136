// `retain`: the maintenance deletes expired rows in ordinary transactions, a bounded batch each, so that the log, readers
// of changes and standbys see them as any DELETE. A pass goes through a table's groups in order, over several rounds if
// need be, and leaves out groups whose statistics show no expired row. Rows that are locked wait for the next pass.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import Platform
internal import Synchronization

/// The tables that have `retain`, as of a version of the catalog.
struct RetainedTables {
    var version: UInt64?
    var tables: [TableID: RetentionProgress] = [:]
}

struct RetentionProgress {
    /// Since the server started.
    var deletedRows = 0
    /// When the last whole pass ended.
    var checkedMicros: Int64?
    var failure: String?
    fileprivate var notBefore: UInt64 = 0
    /// Where the pass goes on, in which store.
    fileprivate var next = RowID(rawValue: 0)
    fileprivate var generation: UInt64 = 0
    fileprivate var scanNanos: UInt64 = 0
    fileprivate var batchRows = TableEngineLimits.expiredRowsPerCommit
}

/// A table's time column, with the stored value below which a row counts as old.
struct TimeBound {
    let place: Int
    let below: Int64

    /// `aheadBy` is a share of the duration: with it, rows that expire within that time count too.
    init?(_ table: TableDefinition, nowMicros: Int64, aheadBy share: Double = 0) {
        guard let retention = table.retention, let place = table.position(ofAttribute: retention.column) else {
            return nil
        }
        let now = nowMicros / 1_000
        let cutoff = retention.duration.before(now)
        let instant = cutoff + Int64(Double(now - cutoff) * share)
        guard let below = TableRetention.bound(of: table.columns[place].type, beforeMS: instant) else { return nil }
        (self.place, self.below) = (place, below)
    }

    /// Under the table's lock, as the next.
    func mayHaveOld(_ group: RowGroupStore) -> Bool {
        let statistics = statistics(of: group)
        if case .integer(let low)? = statistics.min { return low < Int128(below) }
        return statistics.nullCount != UInt64(group.rows)
    }

    func hasOnlyOld(_ group: RowGroupStore) -> Bool {
        let statistics = statistics(of: group)
        guard statistics.nullCount == 0, case .integer(let high)? = statistics.max else { return false }
        return high < Int128(below)
    }

    private func statistics(of group: RowGroupStore) -> ColumnStatistics {
        group.frozen?.layouts[place].statistics ?? group.columns[place].statistics
    }
}

extension TableEngine {
    /// One round of the maintenance. Returns the tables that have `retain`.
    func expireRows() -> Set<TableID> {
        let catalog = catalog
        let tables = retained.withLock { retained in
            if retained.version != catalog.version {
                let ids = catalog.tables.filter { $0.retention != nil }.map(\.id)
                let known = ids.map { ($0, retained.tables[$0] ?? RetentionProgress()) }
                retained = RetainedTables(version: catalog.version, tables: Dictionary(uniqueKeysWithValues: known))
            }
            return retained.tables
        }
        for (id, var progress) in tables where progress.notBefore <= configuration.clock.monotonicNanos() {
            continuePass(id, &progress)
            retained.withLock { [progress] in $0.tables[id] = progress }
        }
        return Set(tables.keys)
    }

    /// nil if no table has `retain`.
    var nextExpiryNanos: UInt64? { retained.withLock { $0.tables.values.map(\.notBefore).min() } }

    private func continuePass(_ id: TableID, _ progress: inout RetentionProgress) {
        do throws(LeibrixError) {
            for _ in 0..<TableEngineLimits.expiryBatchesPerRound {
                if try expireBatch(id, &progress) { continue }
                (progress.checkedMicros, progress.failure) = (configuration.clock.wallMicros(), nil)
                progress.batchRows = min(progress.batchRows * 2, TableEngineLimits.expiredRowsPerCommit)
                return endPass(&progress)
            }
        } catch {
            // The record has whole rows where changes are read, and they may be wide.
            if [.limitExceeded, .memoryBudget].contains(error.code) {
                progress.batchRows = max(progress.batchRows / 8, 1)
            }
            // A conflict with another writer passes by itself.
            if error.code != .serializationFailure, progress.failure != error.message {
                progress.failure = error.message
                Log.warning("table.retain", .number("table", Int(id.rawValue)), .text("error", error.description))
            }
            endPass(&progress)
        }
    }

    /// Searching takes at most a twentieth of a thread.
    private func endPass(_ progress: inout RetentionProgress) {
        let rest = max(TableEngineLimits.expiryRestNanos, progress.scanNanos * 20)
        progress.notBefore = configuration.clock.monotonicNanos() + rest
        (progress.next, progress.scanNanos) = (RowID(rawValue: 0), 0)
    }

    /// False at the end of the table.
    private func expireBatch(_ id: TableID, _ progress: inout RetentionProgress) throws(LeibrixError) -> Bool {
        let clock = configuration.clock
        let transaction = try begin(.repeatableRead)
        defer { transaction.rollback() }
        transaction.beginStatement()
        guard let table = transaction.catalog.table(id), let store = transaction.current.stores[id] else {
            return false
        }
        try transaction.catalog.requireRetainable(table)
        guard let bound = TimeBound(table, nowMicros: clock.wallMicros()) else { return false }
        if progress.generation != store.generation {
            (progress.generation, progress.next) = (store.generation, RowID(rawValue: 0))
        }
        let start = clock.monotonicNanos()
        let (found, next) = store.oldRows(bound, from: progress.next, most: progress.batchRows, transaction.view)
        if found.count < progress.batchRows { progress.scanNanos += clock.monotonicNanos() - start }
        let rows = found.isEmpty ? [] : store.unlocked(found, for: transaction.id)
        if !rows.isEmpty {
            // A writer holds off ALTER TABLE, so the definition that is checked here holds until the commit.
            guard try transaction.delete(id, rows) == .done, catalog.table(id)?.retention == table.retention else {
                throw TableTransaction.concurrentUpdate("the table is locked or was altered")
            }
            if durability == nil { try transaction.commitInMemory() } else { try transaction.commitBlocking() }
            progress.deletedRows += rows.count
        }
        progress.next = next ?? progress.next
        return next != nil
    }
}

extension TableStore {
    /// Visible rows below the bound, and where to go on; nil at the end of the table.
    fileprivate func oldRows(_ bound: TimeBound, from first: RowID, most: Int, _ view: ReadView) -> (
        rows: [RowID], next: RowID?
    ) {
        let groups = locked { state in
            state.groups.filter { $0.number >= first.group && $0.ended < $0.publishedRows && bound.mayHaveOld($0) }
        }
        let isDate = types[bound.place].physicalWidth == 4
        var rows: [RowID] = []
        for (scanned, group) in groups.enumerated() {
            if scanned == TableEngineLimits.expiryGroupsPerBatch { return (rows, RowID(group: group.number, slot: 0)) }
            let start = group.number == first.group ? first.slot : 0
            for slot in start..<max(start, group.publishedRows) where unsafe group.access.pointee.isVisible(slot, view)
            {
                let cell = unsafe group.access.pointee.columns[bound.place]
                if cell.isNull(slot) { continue }
                let time = isDate ? Int64(cell.load(slot, as: Int32.self)) : cell.load(slot, as: Int64.self)
                guard time < bound.below else { continue }
                let row = RowID(group: group.number, slot: slot)
                if rows.count == most { return (rows, row) }
                rows.append(row)
            }
        }
        return (rows, nil)
    }

    /// Those that no other transaction has locked or changed.
    fileprivate func unlocked(_ rows: [RowID], for transaction: TransactionID) -> [RowID] {
        locked { state in
            rows.filter { row in
                unsafe reader(row)?.pointee.deleted[row.slot].load(ordering: .acquiring) == 0
                    && state.locks.blocker(of: row, .update, by: transaction) == nil
            }
        }
    }
}
