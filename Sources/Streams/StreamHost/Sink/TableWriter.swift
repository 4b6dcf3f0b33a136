// A sink into a table. Rows and the sink's position are one transaction of the table's own log: after a crash both are there or
// neither. With a primary key a row takes the place of the one with its key, and a row that is taken back goes; without one
// rows are added. Rows go straight into a table that asks nothing of them, and through statements into any other.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import TableEngine

final class TableWriter: SinkWriter, @unchecked Sendable {
    private let engine: TableEngine
    private let name: [String]
    private let columns: [DataType.Field]
    private let mark: String
    /// Set before the first write.
    var input: SinkInput?
    private let statements: SinkStatementsLink
    private let fault: @Sendable (String) -> Void
    /// Whether the table has rules, as of a version of the catalog.
    private var rules: (version: UInt64, areThere: Bool)?

    /// `mark` names the sink in the table's log.
    init(
        _ engine: TableEngine, table name: [String], columns: [DataType.Field], mark: String, statements: SinkStatementsLink,
        fault: @escaping @Sendable (String) -> Void
    ) {
        self.engine = engine
        self.name = name
        self.columns = columns
        self.mark = mark
        self.statements = statements
        self.fault = fault
    }

    /// Throws what makes a table no target for these columns.
    func check(retracts: Bool) throws(LeibrixError) {
        let table = try table(engine.catalog)
        let places = try places(table)
        if table.keys.contains(where: { $0.kind == .primary && $0.isDeferrable }) {
            throw refusal("it has a DEFERRABLE primary key", "Define the key without it.")
        }
        for (place, column) in table.columns.enumerated() {
            if column.generatedSQL != nil, places.contains(place) {
                throw refusal("its column \"\(column.name)\" is generated", "Leave it out of the stream.")
            }
            let isNeeded = column.isNotNull || table.primaryKey?.columns.contains(column.attributeNumber) == true
            if isNeeded, !places.contains(place), !Self.fillsItself(column) {
                throw refusal("its column \"\(column.name)\" is NOT NULL and no column of the stream", "Select it in the stream, under that name.")
            }
        }
        if retracts && key(table, places).isEmpty {
            throw refusal(
                "the stream takes rows back, and the table has no primary key among its columns", "Give the table a PRIMARY KEY, or the stream EMIT ON WINDOW CLOSE.")
        }
    }

    /// The stream's columns that are the table's primary key now.
    var currentKey: [Int] {
        guard let table = try? table(engine.catalog), let places = try? places(table) else { return [] }
        return key(table, places)
    }

    private func refusal(_ what: String, _ hint: String) -> LeibrixError {
        LeibrixError(.streamNotSupported, "a sink cannot write into table \"\(name[1])\": \(what)", hint: hint)
    }

    private func table(_ catalog: TableCatalog) throws(LeibrixError) -> TableDefinition {
        if case .table(let id)? = catalog.lookup(schema: name[0], engineName: name[1]), let table = catalog.table(id) { return table }
        throw LeibrixError(.undefinedRelation, "relation \"\(name.joined(separator: "."))\" does not exist", hint: "CREATE TABLE it first.")
    }

    /// The table's column for each of the stream's.
    private func places(_ table: TableDefinition) throws(LeibrixError) -> [Int] {
        try columns.map { (column) throws(LeibrixError) in
            guard let place = table.position(ofColumn: column.name) ?? table.position(ofColumn: column.name.lowercased()) else {
                throw LeibrixError(
                    .streamSchema, "table \"\(table.name)\" has no column \"\(column.name)\"", hint: "Name the stream's columns as the table's: SELECT x AS \"…\".")
            }
            let wanted = table.columns[place].type
            guard SinkValues.fits(column.type, wanted) else {
                let (here, there) = (column.type == .numeric ? "NUMERIC" : "\(column.type)", wanted == .numeric ? "NUMERIC" : "\(wanted)")
                throw LeibrixError(
                    .streamSchema, "column \"\(column.name)\" of table \"\(table.name)\" is \(there), the stream's is \(here)", hint: "CAST it in the stream.")
            }
            return place
        }
    }

    /// The stream's columns that are the primary key; none unless it has all of them.
    private func key(_ table: TableDefinition, _ places: [Int]) -> [Int] {
        let parts = (table.primaryKey?.columns ?? []).map { table.position(ofAttribute: $0).flatMap(places.firstIndex) }
        return parts.contains(nil) ? [] : parts.compactMap { $0 }
    }

    private static func fillsItself(_ column: TableColumn) -> Bool { column.defaultSQL != nil || column.generatedSQL != nil || column.identity != nil }

    /// Whether the table asks more of a row than its engine sees to, which is keys and NOT NULL.
    private func hasRules(_ table: TableDefinition, _ places: [Int], _ catalog: TableCatalog) -> Bool {
        guard table.checks.isEmpty, table.foreignKeys.isEmpty, table.derived.isEmpty, table.triggers.isEmpty, table.partitioning == nil,
            !table.keys.contains(where: \.isDeferrable)
        else { return true }
        for (place, column) in table.columns.enumerated() {
            if column.namedType != nil { return true }
            if let own = places.firstIndex(of: place), column.generatedSQL == nil {
                if !SinkValues.isStoredPlainly(columns[own].type, in: column) { return true }
            } else if Self.fillsItself(column) {
                return true
            }
        }
        return catalog.tables.contains { $0.foreignKeys.contains { $0.referencedTable == table.id } }
    }

    func open() throws(LeibrixError) -> Int64? { engine.sinkEpoch(mark).map { Int64(bitPattern: $0) } }

    func write(_ entries: [OutputEntry], through position: Int64) throws(LeibrixError) {
        var attempts = 0
        while true {
            do throws(LeibrixError) {
                if try attempt(entries, UInt64(bitPattern: position)) { return fault("table-committed") }
            } catch {
                attempts += 1
                // Somebody else changed the rows meanwhile: once more, on what there is now.
                guard error.code == .serializationFailure || error.code == .deadlock, attempts < 100 else { throw error }
            }
            // Another transaction has a row: it will end.
            Pause.milliseconds(5)
        }
    }

    /// False where another transaction is in the way.
    private func attempt(_ entries: [OutputEntry], _ position: UInt64) throws(LeibrixError) -> Bool {
        let transaction = try engine.begin()
        var isEnded = false
        defer { if !isEnded { transaction.rollback() } }
        transaction.beginStatement()
        let table = try table(transaction.catalog)
        let places = try places(table)
        if rules?.version != transaction.catalogVersion { rules = (transaction.catalogVersion, hasRules(table, places, transaction.catalog)) }
        let isShort = entries.allSatisfy { zip($0.batch.columns, places).allSatisfy { SinkValues.isShort($0, for: table.columns[$1]) } }
        guard rules?.areThere == false, isShort else {
            transaction.rollback()
            isEnded = true
            try run(
                try SinkChange(entries, to: table, places: places, key: key(table, places), input: input) { value, _ in
                    value
                }, position)
            return true
        }
        guard
            try apply(
                try SinkChange(
                    entries, to: table, places: places, key: key(table, places), input: input, SinkValues.stored),
                transaction)
        else { return false }
        try transaction.setSinkEpoch(mark, position)
        fault("table-written")
        try commit(transaction)
        isEnded = true
        return true
    }

    private func run(_ change: SinkChange, _ position: UInt64) throws(LeibrixError) {
        guard let target = statements.target else { throw refusal("it has rules, and this host runs no statements", "Write into a table of plain columns and keys.") }
        let (types, mark) = (columns.map(\.type), mark)
        try Self.wait { () async throws(LeibrixError) in try await target.commit(change, types: types, mark: mark, position: position) }
    }

    /// False where another transaction is in the way. Columns that the stream lacks are NULL in a new row, and stay in one that is there.
    private func apply(_ change: SinkChange, _ transaction: TableTransaction) throws(LeibrixError) -> Bool {
        let table = change.table
        let sources = table.columns.indices.map(change.places.firstIndex)
        var added = change.rows
        if !change.key.isEmpty, let key = table.primaryKey, let index = table.index(of: key) {
            let handle = try transaction.index(index.id, of: table.id)
            func find(_ key: [Value]) throws(LeibrixError) -> RowID? { try handle.index.key(key).flatMap { transaction.lookup(handle, $0) } }
            let gone = try change.removed.map(find).compactMap { $0 }
            var replaced: [RowID] = []
            var replacements: [[Value]] = []
            added = []
            for row in change.rows {
                guard let found = try find(change.key.map { row[$0] }) else {
                    added.append(row)
                    continue
                }
                replaced.append(found)
                replacements.append(sources.compactMap { $0.map { row[$0] } })
            }
            if !gone.isEmpty, try transaction.delete(table.id, gone) != .done { return false }
            let given = sources.indices.filter { sources[$0] != nil }
            if !replaced.isEmpty, try transaction.update(table.id, replaced, columns: given, values: replacements) != .done { return false }
        }
        if added.isEmpty { return true }
        guard case .done = try transaction.insert(table.id, rows: added.map { row in sources.map { $0.map { row[$0] } ?? .null } }) else { return false }
        return true
    }

    private func commit(_ transaction: TableTransaction) throws(LeibrixError) {
        let boxed = SendableBox(transaction)
        try Self.wait { () async throws(LeibrixError) in try await boxed.value.commit() }
    }

    /// Blocks this thread, which may wait.
    private static func wait(for work: @escaping @Sendable () async throws(LeibrixError) -> Void) throws(LeibrixError) {
        let bell = Doorbell()
        let failure = Lock<LeibrixError?>(nil)
        Task {
            do throws(LeibrixError) { try await work() } catch { failure.withLock { $0 = error } }
            bell.ring()
        }
        bell.wait()
        if let error = failure.withLock({ $0 }) { throw error }
    }

    func interrupt() { statements.target?.interrupt(sink: mark) }

    func close() {}

    func forget() {
        guard let transaction = try? engine.begin() else { return }
        guard (try? transaction.dropSinkEpoch(mark)) != nil else { return transaction.rollback() }
        try? commit(transaction)
    }
}

/// A value that one thread hands to another and waits.
private struct SendableBox<T>: @unchecked Sendable {
    let value: T
    init(_ value: T) { self.value = value }
}
