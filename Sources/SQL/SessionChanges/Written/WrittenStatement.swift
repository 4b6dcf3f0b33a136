package import Analyzer
internal import Base
package import Catalog
internal import Columnar
internal import PostgresInput
internal import SQLSyntax
package import SessionCore
internal import TableEngine

/// A change that the analyzer has understood whole: the table does it, and the engine is not asked.
package final class WrittenStatement: Sendable {
    package enum Change: Sendable {
        case insert(WrittenRows)
        case update(WrittenUpdate)
        case delete(WrittenKey)
    }

    package let parsed: ParsedQuery
    let text: StatementText
    package let table: TableDefinition
    /// Other definitions analyze it again.
    let version: PlanVersion
    package let change: Change
    /// RETURNING's; empty without one.
    let columns: [ResultColumn]

    init(parsed: ParsedQuery, text: StatementText, table: TableDefinition, version: PlanVersion, change: Change, columns: [ResultColumn]) {
        self.parsed = parsed
        self.text = text
        self.table = table
        self.version = version
        self.change = change
        self.columns = columns
    }

    package var command: String {
        switch change {
        case .insert: "INSERT"
        case .update: "UPDATE"
        case .delete: "DELETE"
        }
    }

    package var privileges: [TablePrivilege] {
        switch change {
        case .insert: columns.isEmpty ? [.insert] : [.insert, .select]
        case .update: [.update, .select]
        case .delete: [.delete, .select]
        }
    }

    var prepared: PreparedStatement {
        PreparedStatement(text: text, parameterTypes: [], outcome: columns.isEmpty ? .command : .rows(columns), plan: StatementPlan.written(self))
    }

    /// `rows` are the table's whole rows: as they are now, or as they were when deleted.
    func answer(_ rows: [[Value]]) throws(LeibrixError) -> SQLExecution {
        let tag = SQLExecution.Tag.fixed(command == "INSERT" ? "INSERT 0 \(rows.count)" : "\(command) \(rows.count)")
        guard !columns.isEmpty else { return SQLExecution(tag: tag) }
        let batch = PointBatch(PointLayout(columns.map(\.type)), capacity: rows.count)
        for row in rows {
            for (column, item) in change.returned.enumerated() { try batch.append(column, row[item.place], columns[column].type) }
            batch.endRow()
        }
        return SQLExecution(columns: columns, batches: [batch.finish()], tag: tag)
    }
}

extension WrittenStatement.Change {
    var returned: [(label: String, place: Int)] {
        switch self {
        case .insert(let rows): rows.returned
        case .update(let update): update.key.returned
        case .delete(let key): key.returned
        }
    }
}

extension TableDefinition {
    /// Whether a row's values are all that is stored, and nothing is asked of them but NOT NULL and keys.
    var storesAsWritten: Bool {
        // The fields of an interval say what a number without a unit is.
        triggers.isEmpty && checks.isEmpty && derived.isEmpty && !columns.contains { $0.generatedSQL != nil || $0.type == .interval && $0.modifier != nil }
    }
}

/// What values that are made when a statement runs depend on.
struct WritingContext: Sendable {
    let tables: TableTransaction
    /// Microseconds since 1970 UTC.
    let now: Int64
    let zone: TimeZone

    func stored(_ written: WrittenValue, in column: TableColumn) throws(LeibrixError) -> Value {
        switch written {
        case .value(let value): return column.changesValues ? try column.fitted(value) : value
        case .next(let sequence): return .integer(try tables.nextValue(sequence))
        case .now:
            let local = now + Int64(zone.offset(atMicros: now)) * 1_000_000
            switch column.type {
            case .timestamp: return try column.fitted(.timestamp(local))
            case .date: return .date(Int32(clamping: (local - (local % 86_400_000_000 + 86_400_000_000) % 86_400_000_000) / 86_400_000_000))
            default: return try column.fitted(.timestampTZ(now))
            }
        }
    }

    /// A row as the table has it; NOT NULL holds.
    func row(_ written: [WrittenValue], _ table: TableDefinition) throws(LeibrixError) -> [Value] {
        var row: [Value] = []
        row.reserveCapacity(written.count)
        for (value, column) in zip(written, table.columns) { row.append(try stored(value, in: column)) }
        try requireValues(row, table)
        return row
    }

    func requireValues(_ row: [Value], _ table: TableDefinition) throws(LeibrixError) {
        for (value, column) in zip(row, table.columns) where column.isNotNull {
            if case .null = value { throw .nullValue(column, table, row: row) }
        }
    }
}
