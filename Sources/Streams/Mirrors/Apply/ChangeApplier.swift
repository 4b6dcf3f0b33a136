internal import Base
internal import Catalog
internal import Columnar
internal import TableEngine

/// One mirror cannot go on with the log. The open transaction is rolled back.
enum MirrorInterruption: Error {
    case needsSnapshot(TableID)
    case failed(TableID, LeibrixError)
}

/// Applies a log to a catalog's mirrors. A commit here holds whole source transactions and the position after them.
final class ChangeApplier {
    private let engine: TableEngine
    private let mark: SlotMark
    private let ids: [TableID]
    private let tables: [TableChanges]
    private var transaction: MirrorTransaction?
    private(set) var position: UInt64
    private(set) var isBetweenTransactions = true
    /// When the source committed the last transaction.
    private(set) var commitMicros: Int64?

    /// `transaction` is one that has loaded snapshots.
    init(
        _ mirrors: [MirroredTable], _ engine: TableEngine, _ mark: SlotMark, at position: UInt64,
        continuing transaction: MirrorTransaction? = nil
    ) {
        (self.engine, self.mark, self.position, self.transaction) = (engine, mark, position, transaction)
        ids = mirrors.map(\.id)
        tables = mirrors.map(TableChanges.init)
    }

    var hasChanges: Bool { transaction != nil }

    func apply(_ event: ChangeEvent) throws {
        isBetweenTransactions = false
        switch event {
        case .row(let table, let old, let new):
            try tables[table].apply(old: old, new: new, try openTransaction())
            if tables[table].isFull { try flush(table) }
        case .truncate(let table): try tables[table].truncate(try openTransaction())
        case .invalidated(let table): throw MirrorInterruption.needsSnapshot(ids[table])
        case .unreadable(let table, let reason):
            throw MirrorInterruption.failed(ids[table], LeibrixError(.incompatibleSchema, reason))
        case .commit(let end, let micros):
            (position, commitMicros, isBetweenTransactions) = (max(position, end), micros ?? commitMicros, true)
        }
    }

    func commit() throws {
        precondition(isBetweenTransactions)
        let transaction = try openTransaction()
        for table in tables.indices { try flush(table) }
        if position > engine.sinkEpoch(mark.name) ?? 0 { try transaction.base.setSinkEpoch(mark.name, position) }
        self.transaction = nil
        try transaction.commit()
    }

    private func flush(_ table: Int) throws {
        do throws(LeibrixError) { try tables[table].flush(try openTransaction()) } catch {
            throw error.code == .constraint ? MirrorInterruption.failed(ids[table], error) : error
        }
    }

    private func openTransaction() throws(LeibrixError) -> MirrorTransaction {
        if let transaction { return transaction }
        let new = try MirrorTransaction(engine)
        transaction = new
        return new
    }
}
