// INSERT … VALUES with many rows of constants, as dumps and loaders send them. To the engine each value is an expression, which it parses, binds
// and plans; here the plain forms are read as they stand, and only the first row is the engine's to describe. One value of another form, and the
// whole statement goes the usual way.
internal import Base
internal import Catalog
internal import Columnar
internal import PostgresInput
internal import SQLPlanning
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

struct ConstantRows: Sendable {
    /// A value for every column; of those in `sequences` each row takes its own when it is written.
    private let rows: [[Value]]
    private let sequences: [(place: Int, id: TableID)]
    private let fields: [DataType.Field]

    /// Fewer rows are not worth it: an index's plan does without the engine, too.
    private static let rowsMin = 16
    private static let batchRows = 2_048

    init?(_ insert: InsertStatement, _ table: TableDefinition, _ text: SQLText, _ catalog: TableCatalog) {
        guard case .values(let given, _) = insert.source, given.count >= Self.rowsMin, insert.with == nil, insert.overriding == nil, insert.returning == nil,
            !table.isSource, table.triggers.isEmpty, table.checks.isEmpty, table.derived.isEmpty, !table.columns.contains(where: { $0.generatedSQL != nil })
        else { return nil }
        let places = insert.columns.isEmpty ? Array(given[0].indices) : insert.columns.compactMap { table.position(ofColumn: $0.name) }
        guard places.count == given[0].count, Set(places).count == places.count, places.allSatisfy({ $0 < table.columns.count && table.columns[$0].identity == nil })
        else { return nil }
        var sequences: [(place: Int, id: TableID)] = []
        for (place, column) in table.columns.enumerated() where !places.contains(place) {
            if let identity = column.identity {
                sequences.append((place, identity.sequence))
            } else if let sql = column.defaultSQL {
                let owner = SequenceDefinition.Ownership(table: table.id, attributeNumber: column.attributeNumber)
                guard let own = catalog.sequences.first(where: { $0.ownedBy == owner }), sql == own.nextValueSQL(in: nil) else { return nil }
                sequences.append((place, own.id))
            }
        }
        var rows: [[Value]] = []
        rows.reserveCapacity(given.count)
        for row in given {
            guard row.count == places.count else { return nil }
            var values = [Value](repeating: .null, count: table.columns.count)
            for (place, value) in zip(places, row) {
                guard case .expression(let range) = value, let constant = Self.constant(text.tokens(in: range), text, table.columns[place]) else { return nil }
                values[place] = constant
            }
            rows.append(values)
        }
        self.rows = rows
        self.sequences = sequences
        fields = table.columns.map { DataType.Field($0.name, $0.type) }
    }

    /// The rows for the transaction that writes them.
    func batches(_ tables: TableTransaction) throws(LeibrixError) -> [Batch] {
        var batches: [Batch] = []
        var next = 0
        while next < rows.count {
            var chunk = Array(rows[next..<min(next + Self.batchRows, rows.count)])
            next += chunk.count
            for row in chunk.indices { for (place, id) in sequences { chunk[row][place] = .integer(try tables.nextValue(id)) } }
            batches.append(Batch.rows(chunk, fields))
        }
        return batches
    }

    // MARK: Constants

    private static func constant(_ tokens: ArraySlice<Token>, _ text: SQLText, _ column: TableColumn) -> Value? {
        guard let last = tokens.last, tokens.count <= 2 else { return nil }
        let value: Value?
        if tokens.count == 2 {
            guard text.isSymbol(tokens[tokens.startIndex], "-") else { return nil }
            value = number(last, "-", text, column.type)
        } else if last.isString {
            value = text.stringValue(last).flatMap { read($0, column.type) }
        } else if last.kind == .word {
            if text.isWord(last, "null") { return .null }
            guard column.type == .boolean else { return nil }
            value = text.isWord(last, "true") ? .boolean(true) : text.isWord(last, "false") ? .boolean(false) : nil
        } else {
            value = number(last, "", text, column.type)
        }
        return value.flatMap { try? column.fitted($0) }
    }

    /// In PostgreSQL a number beside texts is an error, so it is none of ours.
    private static func number(_ token: Token, _ sign: String, _ text: SQLText, _ type: DataType) -> Value? {
        guard token.kind == .integer || token.kind == .number else { return nil }
        let digits = sign + text.string(token)
        if type == .numeric { return (try? NumericInput.text(digits)).map { .string($0) } }
        switch type {
        case .double: return Double(digits).map { .double($0) }
        case .real: return Float(digits).map { .real($0) }
        case .smallInt, .integer, .bigInt: return token.kind == .integer ? literalValue(digits, type) : nil
        case .decimal: return literalValue(digits, type)
        default: return nil
        }
    }

    private static func read(_ string: String, _ type: DataType) -> Value? {
        switch type {
        case .numeric: (try? NumericInput.text(string)).map { .string($0) }
        case .varchar, .jsonb: .string(string)
        case .smallInt, .integer, .bigInt, .decimal, .boolean, .date, .timestamp: literalValue(string, type)
        default: nil
        }
    }
}
