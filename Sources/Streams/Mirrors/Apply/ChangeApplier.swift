internal import Base
internal import Catalog
internal import Columnar
internal import TableEngine

/// One mirror cannot go on with the log. The open transaction is rolled back.
enum MirrorInterruption: Error {
    case needsSnapshot(TableID, reason: String)
    /// Its source has another description.
    case altered(TableID)
    case renamed(TableID, to: [String])
    /// The log does not fit its rows or columns.
    case rejected(TableID, LeibrixError)
    case failed(TableID, LeibrixError)
}

/// Applies a log to a catalog's mirrors. A commit here holds whole source transactions and the position after them.
final class ChangeApplier {
    static let invalidationReason = "the log does not tell what became of its rows"

    private let engine: TableEngine
    private let statements: BlockingStatements
    private let mark: SlotMark
    let ids: [TableID]
    private var tables: [TableChanges]
    private var mirrors: [MirroredTable]
    /// By parent.
    private var cascades: [[Cascade]]
    /// Tables whose mirrors have left the log. They keep their numbers.
    private var left: Set<Int> = []
    /// Set by `adopt`.
    var hasAdopted = false
    private var transaction: MirrorTransaction?
    private var redescribed: Set<Int> = []
    /// Tables that may lack changes, so that a change of a missing row is no surprise.
    private var doubted: Set<Int>
    /// Tables whose doubt this applier has stored.
    private var flagged: Set<Int> = []
    /// By table: the rows that cascades have deleted in this source transaction, and how many have each identity.
    /// MySQL logs those that a DELETE of several tables has removed itself after their parent.
    private var cascaded: [Int: [[Value]: Int]] = [:]
    /// Tables that cascades have changed since the last commit.
    private var cascadeTargets: Set<Int> = []
    private(set) var position: UInt64
    private(set) var isBetweenTransactions = true
    /// When the source committed the last transaction.
    private(set) var commitMicros: Int64?
    /// From what size on a table's part of the transaction is blamed when the tables' memory is full.
    var blamedBytesMin = MirrorLimits.largeTransactionBytes

    /// `transaction` is one that has loaded snapshots.
    init(
        _ mirrors: [MirroredTable], _ engine: TableEngine, _ statements: BlockingStatements, _ mark: SlotMark,
        at position: UInt64,
        continuing transaction: MirrorTransaction? = nil
    ) throws {
        (self.engine, self.mark, self.position, self.transaction) = (engine, mark, position, transaction)
        (ids, self.mirrors, cascades) = (mirrors.map(\.id), mirrors, try Cascade.all(among: mirrors))
        self.statements = statements
        tables = try mirrors.map { try Self.changes(of: $0, statements) }
        doubted = Set(mirrors.indices.filter { mirrors[$0].state.unverifiedReason != nil })
    }

    private static func changes(of mirror: MirroredTable, _ statements: BlockingStatements) throws -> TableChanges {
        try blaming(mirror.id) { try TableChanges(mirror, computing: GeneratedColumns(of: mirror, statements)) }
    }

    var hasChanges: Bool { transaction != nil }
    var followed: [MirroredTable] { mirrors.filter(\.isFollowed) }

    /// Without open changes: goes on with mirrors that were migrated or have left the log. Returns the latter's numbers.
    func adopt(_ changed: [MirroredTable]) throws -> Set<Int> {
        precondition(!hasChanges)
        for mirror in changed {
            guard let table = ids.firstIndex(of: mirror.id) else { continue }
            mirrors[table] = mirror
            if mirror.isFollowed {
                tables[table] = try Self.changes(of: mirror, statements)
            } else {
                left.insert(table)
            }
            if mirror.state.unverifiedReason != nil { doubted.insert(table) }
        }
        (cascades, hasAdopted) = (try Cascade.all(among: mirrors), true)
        return left
    }

    /// The mirrors whose descriptions have to be confirmed before the next commit.
    func takeRedescribed() -> [MirroredTable] { exchange(&redescribed, with: []).map { mirrors[$0] } }

    func apply(_ event: ChangeEvent) throws {
        isBetweenTransactions = false
        if !left.isEmpty, let table = event.table, left.contains(table) { return }
        switch event {
        case .row(let table, let old, let new, let isCascading):
            if isDeletedByCascade(table, old: old, new: new) { break }
            try change(table, old: old, new: new)
            if isCascading, let old { try cascade(from: table, old: old, new: new, depth: 0) }
        case .redescribed(let table): redescribed.insert(table)
        case .renamed(let table, let path): throw MirrorInterruption.renamed(ids[table], to: path)
        case .truncate(let table): try tables[table].truncate(try openTransaction())
        case .altered(let table, _): throw MirrorInterruption.altered(ids[table])
        case .invalidated(let table):
            throw MirrorInterruption.needsSnapshot(ids[table], reason: Self.invalidationReason)
        case .doubted(let table, let reason): try doubt(table, reason)
        case .unreadable(let table, let reason):
            throw MirrorInterruption.rejected(ids[table], LeibrixError(.incompatibleSchema, reason))
        case .commit(let end, let micros):
            (position, commitMicros, isBetweenTransactions) = (max(position, end), micros ?? commitMicros, true)
            cascaded = [:]
        }
    }

    private func isDeletedByCascade(_ table: Int, old: [Value?]?, new: [Value?]?) -> Bool {
        guard cascaded[table] != nil, let row = new ?? old else { return false }
        let identity = tables[table].identity(ofSource: row)
        guard let count = cascaded[table]?[identity] else { return false }
        // A new row of that identity is there to be deleted.
        cascaded[table]?[identity] = new == nil && count > 1 ? count - 1 : nil
        return new == nil
    }

    private func change(_ table: Int, old: [Value?]?, new: [Value?]?) throws {
        let transaction = try openTransaction()
        if try !blaming(ids[table], { try tables[table].apply(old: old, new: new, transaction) }) {
            try doubt(table, "a row may have entered the filter with values that the log omits")
        }
        if tables[table].isFull { try flush(table) }
    }

    /// Changes the rows that refer to a parent's row, and then those that refer to them.
    private func cascade(from parent: Int, old: [Value?], new: [Value?]?, depth: Int) throws {
        for link in cascades[parent] {
            let action = new == nil ? link.key.onDelete : link.key.onUpdate
            let before = link.parentColumns.map { old[$0] ?? Value.null }
            let after = new.map { new in link.parentColumns.map { new[$0] ?? Value.null } }
            guard action != .ignore, before != after, !before.contains(where: \.isNull) else { continue }
            guard depth < MirrorLimits.cascadeDepthMax else {
                throw MirrorInterruption.needsSnapshot(ids[link.child], reason: "a cascade did not end")
            }
            if !link.key.comparesBytes { try doubt(link.child, "a cascade compared texts by the source's collation") }
            try flush(link.child)
            let base = try openTransaction().base
            let rows = try tables[link.child].rows(with: before, in: link.columns, index: link.index, base)
            let values = action == .setNull ? before.map { _ in Value.null } : after
            if values != nil, !rows.isEmpty, mirrors[link.child].source.hasComputedColumns {
                try doubt(link.child, "a cascade changed rows that have computed columns")
            }
            let changes = rows.map { row -> (old: [Value?], new: [Value?]?) in
                guard let values else { return (row, nil) }
                var changed = row
                for (column, value) in zip(link.columns, values) { changed[column] = value }
                return (row, changed)
            }
            if !rows.isEmpty { cascadeTargets.insert(link.child) }
            for row in changes where cascaded[link.child]?.count ?? 0 < MirrorLimits.cascadedRowsMax {
                let identity = tables[link.child].identity(ofSource: row.new ?? row.old)
                if row.new == nil {
                    cascaded[link.child, default: [:]][identity, default: 0] += 1
                } else {
                    cascaded[link.child]?[identity] = nil
                }
            }
            // All first, or a cascade that comes back to this table would find some of them again.
            for row in changes { try change(link.child, old: row.old, new: row.new) }
            for row in changes { try cascade(from: link.child, old: row.old, new: row.new, depth: depth + 1) }
        }
    }

    func commit(readFrom source: any ChangeSource) throws {
        precondition(isBetweenTransactions)
        let transaction = try openTransaction()
        for table in tables.indices { try flush(table) }
        // A write is refused only once the memory is full, and then that of every mirror would be.
        if tables.contains(where: { $0.bytes >= blamedBytesMin }), let limit = engine.memoryMax,
            engine.countMemory() > limit
        {
            throw blame(forSize: LeibrixError(.memoryBudget, "the tables would exceed their \(limit) bytes of memory"))
        }
        try mark.advance(to: position, source.anchor, in: engine, transaction)
        try mark.setLastTransaction(source.lastTransaction, in: engine, transaction)
        self.transaction = nil
        do throws(LeibrixError) { try transaction.commit() } catch { throw blame(forSize: error) }
        for table in tables { table.bytes = 0 }
        cascadeTargets = []
    }

    private func doubt(_ table: Int, _ reason: String) throws(LeibrixError) {
        doubted.insert(table)
        guard flagged.insert(table).inserted else { return }
        try openTransaction().update(ids[table]) { $0.state.raiseDoubt(reason) }
    }

    private func flush(_ table: Int) throws {
        do throws(LeibrixError) { try tables[table].flush(try openTransaction()) } catch {
            switch error.code {
            case .constraint where doubted.contains(table) || cascadeTargets.contains(table):
                throw MirrorInterruption.needsSnapshot(ids[table], reason: "the log has omitted changes")
            case .constraint: throw MirrorInterruption.rejected(ids[table], error)
            case .incompatibleSchema: throw MirrorInterruption.needsSnapshot(ids[table], reason: error.message)
            case .limitExceeded: throw MirrorInterruption.failed(ids[table], error)
            default: throw blame(forSize: error)
            }
        }
    }

    /// A transaction that does not fit would be replayed for ever, and hold up all mirrors: its largest part stops.
    private func blame(forSize error: LeibrixError) -> any Error {
        guard error.code == .limitExceeded || error.code == .memoryBudget,
            let largest = tables.indices.max(by: { tables[$0].bytes < tables[$1].bytes }),
            tables[largest].bytes >= (error.code == .memoryBudget ? blamedBytesMin : MirrorLimits.largeTransactionBytes)
        else { return error }
        return MirrorInterruption.failed(
            ids[largest],
            LeibrixError(
                error.code, "a transaction of the source is too large: \(error.message)",
                hint: "Raise table_memory, then REFRESH MIRROR; or use a dataset."))
    }

    private func openTransaction() throws(LeibrixError) -> MirrorTransaction {
        if let transaction { return transaction }
        let new = try MirrorTransaction(engine)
        transaction = new
        return new
    }
}

/// What is wrong with one table stops that mirror alone.
func blaming<T>(_ id: TableID, _ body: () throws -> T) throws -> T {
    let lasting: [ErrorCode] = [
        .incompatibleSchema, .memoryBudget, .limitExceeded, .constraint, .notSupported, .duplicateRelation,
    ]
    do { return try body() } catch let error as LeibrixError where lasting.contains(error.code) {
        throw MirrorInterruption.failed(id, error)
    }
}
