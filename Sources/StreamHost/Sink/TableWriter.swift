// A sink into a table. Rows and the sink's position are one transaction of the table's own log: after a crash both are there or
// neither. With a primary key a row takes the place of the one with its key, and a row that is taken back goes; without one
// rows are added.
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
    private let fault: @Sendable (String) -> Void

    /// `mark` names the sink in the table's log.
    init(
        _ engine: TableEngine, table name: [String], columns: [DataType.Field], mark: String, fault: @escaping @Sendable (String) -> Void
    ) {
        self.engine = engine
        self.name = name
        self.columns = columns
        self.mark = mark
        self.fault = fault
    }

    /// Throws what makes a table no target for these columns.
    func check(retracts: Bool) throws(LeibrixError) {
        let table = try table(engine.catalog)
        _ = try places(table)
        func refuse(_ what: String, _ hint: String) -> LeibrixError {
            LeibrixError(.streamNotSupported, "a sink cannot write into table \"\(table.name)\": \(what)", hint: hint)
        }
        if !table.checks.isEmpty || !table.foreignKeys.isEmpty {
            throw refuse("it has CHECK or FOREIGN KEY constraints", "Write into a table without them, or filter in the stream.")
        }
        if table.columns.contains(where: { $0.generatedSQL != nil }) { throw refuse("it has generated columns", "Compute them in the stream.") }
        if table.keys.contains(where: \.isDeferrable) { throw refuse("it has a DEFERRABLE key", "Define the key without it.") }
        if !table.derived.isEmpty { throw refuse("it has indexes over expressions or with a WHERE", "Drop them, or index columns.") }
        if retracts && table.primaryKey == nil {
            throw refuse("the stream takes rows back, and the table has no primary key", "Give the table a PRIMARY KEY, or the stream EMIT ON WINDOW CLOSE.")
        }
        for column in table.columns where column.isNotNull || table.primaryKey?.columns.contains(column.attributeNumber) == true {
            guard columns.contains(where: { $0.name.lowercased() == column.name.lowercased() }) else {
                throw refuse("its column \"\(column.name)\" is NOT NULL and no column of the stream", "Select it in the stream, under that name.")
            }
        }
    }

    private func table(_ catalog: TableCatalog) throws(LeibrixError) -> TableDefinition {
        if case .table(let id)? = catalog.lookup(schema: name[0], engineName: name[1]), let table = catalog.table(id) { return table }
        throw LeibrixError(.undefinedRelation, "relation \"\(name.joined(separator: "."))\" does not exist", hint: "CREATE TABLE it first.")
    }

    /// The column of the stream for each of the table's; nil for NULL.
    private func places(_ table: TableDefinition) throws(LeibrixError) -> [Int?] {
        for column in columns {
            guard let place = table.position(ofColumn: column.name) ?? table.position(ofColumn: column.name.lowercased()) else {
                throw LeibrixError(
                    .streamSchema, "table \"\(table.name)\" has no column \"\(column.name)\"", hint: "Name the stream's columns as the table's: SELECT x AS \"…\".")
            }
            let wanted = table.columns[place].type.base
            guard Self.fits(column.type, table.columns[place].type) else {
                throw LeibrixError(
                    .streamSchema, "column \"\(column.name)\" of table \"\(table.name)\" is \(wanted), the stream's is \(column.type)",
                    hint: "CAST it in the stream.")
            }
        }
        return table.columns.map { column in columns.firstIndex { $0.name.lowercased() == column.name.lowercased() } }
    }

    private static func fits(_ from: DataType, _ to: DataType) -> Bool {
        if from == .numeric, case .decimal = to.base { return true }
        if from == .numeric { return to.base == .varchar || to.base == .double }
        return to == .numeric ? isExact(from) : from.base == to.base || widens(from.base, to.base)
    }

    private static func isExact(_ type: DataType) -> Bool { if case .decimal = type.base { true } else { wholeRange(type.base) != nil } }

    /// Whether a column's values go into another type as they are, or are refused one by one.
    private static func widens(_ from: DataType, _ to: DataType) -> Bool {
        if case .decimal(_, let scale) = to {
            if case .decimal(_, let own) = from { return own <= scale }
            return wholeRange(from) != nil
        }
        if to == .double { return from == .real || wholeRange(from) != nil }
        return wholeRange(from) != nil && wholeRange(to) != nil
    }

    /// The values of a type of whole numbers.
    private static func wholeRange(_ type: DataType) -> ClosedRange<Int128>? {
        func range<T: FixedWidthInteger>(_: T.Type) -> ClosedRange<Int128> { Int128(T.min)...Int128(T.max) }
        return switch type {
        case .tinyInt: range(Int8.self)
        case .smallInt: range(Int16.self)
        case .integer: range(Int32.self)
        case .bigInt: range(Int64.self)
        case .hugeInt: range(Int128.self)
        default: nil
        }
    }

    /// A value as the table's column holds it. Throws `outOfRange`: the sink says so, and waits for a table that can.
    private static func stored(_ value: Value, _ column: TableColumn) throws(LeibrixError) -> Value {
        if column.type == .numeric { return value.numericText.map { Value.string($0) } ?? value }
        let number: Int128
        var scale: UInt8 = 0
        switch value {
        case .real(let real): return column.type.base == .double ? .double(Double(real)) : value
        case .string(let text): return try stored(numeric: text, column)
        case .integer(let whole): number = Int128(whole)
        case .hugeInt(let whole): number = whole
        case .decimal(let digits, _, let own): (number, scale) = (digits, own)
        default: return value
        }
        switch column.type.base {
        case .double where scale == 0: return .double(Double(number))
        case .decimal(let width, let wanted) where wanted >= scale:
            let (digits, overflows) = number.multipliedReportingOverflow(by: scaled(1, wanted - scale))
            guard !overflows, digits.magnitude < UInt128(scaled(1, min(width, 38))) else { throw outOfRange(number, column) }
            return .decimal(digits, width: width, scale: wanted)
        case let type:
            guard let range = wholeRange(type) else { return value }
            guard range.contains(number) else { throw outOfRange(number, column) }
            return type == .hugeInt ? .hugeInt(number) : .integer(Int64(number))
        }
    }

    /// A text as it is, unless the column is of numbers: then it is a numeric, which is rounded as an INSERT would.
    private static func stored(numeric text: String, _ column: TableColumn) throws(LeibrixError) -> Value {
        if column.type.base == .double { return .double(Double(text) ?? .nan) }
        guard case .decimal(let width, let scale) = column.type.base else { return .string(text) }
        guard let digits = OpenNumeric(text).decimal(width: Int(width), scale: Int(scale)) else { throw outOfRange(text, column) }
        return .decimal(digits, width: width, scale: scale)
    }

    private static func outOfRange(_ number: some CustomStringConvertible, _ column: TableColumn) -> LeibrixError {
        LeibrixError(
            .outOfRange, "\(number) is out of range for column \"\(column.name)\" of type \(column.type)",
            hint: "DROP the sink, and write into a table with a wider column.")
    }

    private static func scaled(_ number: Int128, _ scale: UInt8) -> Int128 { (0..<scale).reduce(number) { value, _ in value &* 10 } }

    func open() throws(LeibrixError) -> Int64? { engine.sinkEpoch(mark).map { Int64(bitPattern: $0) } }

    func write(_ entries: [OutputEntry], through position: Int64) throws(LeibrixError) {
        var attempts = 0
        while true {
            let transaction = try engine.begin()
            transaction.beginStatement()
            do throws(LeibrixError) {
                if try apply(entries, transaction) {
                    try transaction.setSinkEpoch(mark, UInt64(bitPattern: position))
                    fault("table-written")
                    try commit(transaction)
                    fault("table-committed")
                    return
                }
                transaction.rollback()
            } catch {
                transaction.rollback()
                attempts += 1
                // Somebody else changed the rows meanwhile: once more, on what there is now.
                guard error.code == .serializationFailure || error.code == .deadlock, attempts < 100 else { throw error }
            }
            // Another transaction has a row: it will end.
            Pause.milliseconds(5)
        }
    }

    /// False where another transaction is in the way.
    private func apply(_ entries: [OutputEntry], _ transaction: TableTransaction) throws(LeibrixError) -> Bool {
        let table = try table(transaction.catalog)
        let places = try places(table)
        func row(_ entry: OutputEntry, _ number: Int) throws(LeibrixError) -> [Value] {
            var values: [Value] = []
            values.reserveCapacity(places.count)
            for (place, column) in zip(places, table.columns) {
                values.append(try place.map { (place) throws(LeibrixError) in try Self.stored(entry.batch.columns[place].value(at: number), column) } ?? .null)
            }
            return values
        }
        guard let key = table.primaryKey, let index = table.index(of: key) else {
            var rows: [[Value]] = []
            for entry in entries { for number in 0..<entry.batch.rowCount { rows.append(try row(entry, number)) } }
            guard case .done = try transaction.insert(table.id, rows: rows) else { return false }
            return true
        }
        // The last word on each key counts.
        let handle = try transaction.index(index.id, of: table.id)
        let keyPlaces = handle.index.columns
        var last: [[Value]: [Value]?] = [:]
        var order: [[Value]] = []
        for entry in entries {
            for number in 0..<entry.batch.rowCount {
                let values = try row(entry, number)
                let keyValues = keyPlaces.map { values[$0] }
                if last[keyValues] == nil { order.append(keyValues) }
                last[keyValues] = .some(entry.weight(number) > 0 ? values : nil)
            }
        }
        var gone: [RowID] = []
        var replaced: [RowID] = []
        var replacements: [[Value]] = []
        var added: [[Value]] = []
        for keyValues in order {
            let found = try handle.index.key(keyValues).flatMap { transaction.lookup(handle, $0) }
            switch (found, last[keyValues] ?? nil) {
            case (let found?, let values?):
                replaced.append(found)
                replacements.append(values)
            case (let found?, nil): gone.append(found)
            case (nil, let values?): added.append(values)
            case (nil, nil): break
            }
        }
        if !gone.isEmpty, try transaction.delete(table.id, gone) != .done { return false }
        if !replaced.isEmpty,
            try transaction.update(table.id, replaced, columns: Array(table.columns.indices), values: replacements) != .done
        {
            return false
        }
        if !added.isEmpty { guard case .done = try transaction.insert(table.id, rows: added) else { return false } }
        return true
    }

    /// Commits on this thread, which may wait.
    private func commit(_ transaction: TableTransaction) throws(LeibrixError) {
        let bell = Doorbell()
        let failure = Lock<LeibrixError?>(nil)
        let boxed = SendableBox(transaction)
        Task {
            do throws(LeibrixError) { try await boxed.value.commit() } catch { failure.withLock { $0 = error } }
            bell.ring()
        }
        bell.wait()
        if let error = failure.withLock({ $0 }) { throw error }
    }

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
