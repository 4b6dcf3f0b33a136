// Changes that PostgreSQL's grammar and typing rules decide alone (docs/contributing/internals/SQL/Analyzer.md). Whether a statement is one is decided once, when
// it is planned; EXPLAIN shows it.
internal import Analyzer
package import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import PostgresInput
package import SQLSyntax
package import SessionCore
internal import TableEngine

package struct WrittenHandler: StatementWork {
    package let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    /// nil where the general way plans it.
    package func written(_ parsed: ParsedQuery, _ text: StatementText, _ change: ChangeStatement) throws(LeibrixError)
        -> WrittenStatement?
    {
        guard context.server.tables != nil, context.derived.profile.dialect != .duckDB, change.mayBeWritten,
            case .table(let id)? = try context.names.lookup(change.target.name), context.rowRules(on: id) == nil,
            let table = context.tableCatalog.table(id).map({ TableRules(context).withRules($0) }),
            table.storesAsWritten,
            let zone = TimeZone(named: context.derived.profile.timeZone),
            let syntax = StatementSyntax(parsed.sql)
        else { return nil }
        let analyzer = Analyzer(parsed.sql, table: table, catalog: context.tableCatalog, searchPath: context.searchSchemas, zone: zone)
        let known: WrittenStatement.Change? =
            switch syntax {
            case .insert(let insert): try analyzer.insert(insert).map { .insert($0) }
            case .update(let update): try analyzer.update(update).map { .update($0) }
            case .delete(let delete): try analyzer.delete(delete).map { .delete($0) }
            case .query, .merge: nil
            }
        guard let known, let columns = columns(of: known.returned, table) else { return nil }
        return WrittenStatement(parsed: parsed, text: text, table: table, version: context.planVersion, change: known, columns: columns)
    }

    /// nil for values that a batch of rows cannot hold.
    private func columns(of returned: [(label: String, place: Int)], _ table: TableDefinition) -> [ResultColumn]? {
        guard !returned.isEmpty else { return [] }
        guard returned.allSatisfy({ PointLayout.holds(table.columns[$0.place].type) }) else { return nil }
        let origin = context.planner.namespace.relation(schema: table.schema, name: table.name)?.columns
        return returned.map { label, place in
            ResultColumn(label, table.columns[place].type).withOrigin(origin?.dropFirst(place).first)
        }
    }

    package func write(_ statement: WrittenStatement) async throws(LeibrixError) -> SQLExecution {
        try context.refuseReadOnly(statement.command)
        for privilege in statement.privileges { try context.privileges.require(privilege, on: statement.table) }
        try requireSequences(statement)
        let rows = try await context.recorded(statement.parsed, route: "point") { (control) async throws(LeibrixError) -> [[Value]]? in
            try await context.atomically(control) { (tables) async throws(LeibrixError) -> Attempt<[[Value]]?> in
                // Who was waited for may have altered the table.
                guard statement.version == context.planVersion, context.rowRules(on: statement.table.id) == nil else {
                    return .done(nil)
                }
                let made: Attempt<[[Value]]?> = try await attempt(statement, tables, control)
                return try context.limitResult(of: made) { statement.columns.isEmpty ? 0 : $0?.count ?? 0 }
            }
        }
        return if let rows { try statement.answer(rows) } else { try await again(statement) }
    }

    /// Over definitions that are others now.
    private func again(_ statement: WrittenStatement) async throws(LeibrixError) -> SQLExecution {
        let prepared = try await context.plan(statement.parsed, statement.text)
        guard let plan = prepared.sessionPlan else { throw LeibrixError(.internal, "the statement was prepared by another server") }
        return try await context.run(plan, [])
    }

    /// Defaults that count are the caller's to use; an identity's sequence is the table's own.
    private func requireSequences(_ statement: WrittenStatement) throws(LeibrixError) {
        guard !context.user.isAdministrator, case .insert(let insert) = statement.change else { return }
        var checked: Set<TableID> = []
        for row in insert.rows {
            for (value, column) in zip(row, statement.table.columns) where column.identity == nil {
                guard case .next(let id) = value, checked.insert(id).inserted, let sequence = context.tableCatalog.sequence(id) else { continue }
                try context.privileges.require(oneOf: [.usage, .update], on: sequence)
            }
        }
    }

    private func attempt(_ statement: WrittenStatement, _ tables: TableTransaction, _ control: StatementControl) async throws(LeibrixError) -> Attempt<[[Value]]?> {
        let writing = WritingContext(tables: tables, now: context.moment(), zone: TimeZone(named: context.derived.profile.timeZone) ?? .utc)
        switch statement.change {
        case .insert(let rows): return try await insert(rows.rows, statement.table, writing, control)
        case .update(let update): return try writing.update(update, statement.table)
        case .delete(let key): return try writing.delete(key, statement.table)
        }
    }

    private func insert(
        _ written: [[WrittenValue]], _ table: TableDefinition, _ writing: WritingContext, _ control: StatementControl
    ) async throws(LeibrixError) -> Attempt<[[Value]]?> {
        let (outcome, rows, keys) = try await context.placed(rows: written.count, control) {
            () throws(LeibrixError) -> (InsertOutcome, [[Value]], ForeignKeyWork) in
            var keys = ForeignKeyWork()
            var rows: [[Value]] = []
            rows.reserveCapacity(written.count)
            for row in written { rows.append(try writing.row(row, table)) }
            if !table.lateKeys.isEmpty { for row in rows { keys.note(row: row, table) } }
            return (try writing.tables.insert(table.id, rows: rows), rows, keys)
        }
        switch outcome {
        case .done: return Attempt(try await ConstraintChecks(context).settle(keys, table, writing.tables, control), rows)
        case .blocked(let other): return .blocked(by: other)
        case .changed: return .changed
        case .duplicate: throw LeibrixError(.internal, "a duplicate was reported that nobody asked for")
        }
    }

    // MARK: EXPLAIN
}

extension WritingContext {
    /// The row that has the key, and its values.
    private func found(_ key: WrittenKey, _ table: TableDefinition) throws(LeibrixError) -> (id: RowID, row: [Value])? {
        guard let values = key.values else { return nil }
        let handle = try tables.index(key.index, of: table.id)
        guard let lookup = try handle.index.key(values), let id = tables.lookup(handle, lookup), let row = try tables.values(table.id, id) else { return nil }
        return (id, row)
    }

    func update(_ update: WrittenUpdate, _ table: TableDefinition) throws(LeibrixError) -> Attempt<[[Value]]?> {
        guard let found = try found(update.key, table) else { return .done([]) }
        var row = found.row
        for (place, value) in update.assignments { row[place] = try stored(value, in: table.columns[place]) }
        try requireValues(row, table)
        let places = update.assignments.map(\.place)
        return Attempt(try tables.update(table.id, [found.id], columns: places, values: [places.map { row[$0] }]), [row])
    }

    func delete(_ key: WrittenKey, _ table: TableDefinition) throws(LeibrixError) -> Attempt<[[Value]]?> {
        guard let found = try found(key, table) else { return .done([]) }
        return Attempt(try tables.delete(table.id, [found.id]), [found.row])
    }
}

extension ChangeStatement {
    /// Whether it has no part that the analyzer is known not to take.
    fileprivate var mayBeWritten: Bool {
        switch self {
        case .insert(let insert):
            guard case .values = insert.source else { return false }
            return insert.with == nil && insert.overriding == nil && insert.conflict == nil
        case .update(let update): return update.with == nil && update.from == nil
        case .delete(let delete): return delete.with == nil && delete.using == nil
        case .merge: return false
        }
    }
}
