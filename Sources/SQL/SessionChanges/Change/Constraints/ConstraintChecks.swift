// What a statement leaves to be asked of other tables. Keys are collected while rows are written, and looked at once, after
// the last of them: so a statement may insert a row and what it references, or move keys around.
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

struct ForeignKeyWork: Sendable {
    /// By foreign key, and by DEFERRABLE key: values of its columns that rows have now.
    var written: [TableID: Set<[Value]>] = [:]
    /// Rows as they were, and as they are if they were updated.
    var gone: [(old: [Value], new: [Value]?)] = []

    /// Notes the values of foreign keys that a step has written. `rows` nil is all.
    mutating func note(written batch: Batch, _ step: ChangeStep, rows: [Int]?, _ table: TableDefinition) {
        for key in table.lateKeys {
            let places = key.columns.compactMap { table.position(ofAttribute: $0) }
            let columns = places.compactMap { place in step.columns.firstIndex(of: place).map { step.firstValue + $0 } }
            guard columns.count == key.columns.count else { continue }
            for row in rows ?? Array(0..<batch.rowCount) {
                let values = columns.map { batch.value(row: row, column: $0) }
                if !values.contains(.null) || key.isMatchFull && values.contains(where: { $0 != .null }) { written[key.id, default: []].insert(values) }
            }
        }
    }

    /// With the row as it was, keys that are as they were are left alone: one that still references what is gone may be next in turn.
    mutating func note(row: [Value], instead old: [Value]? = nil, _ table: TableDefinition) {
        for key in table.lateKeys {
            let places = key.columns.compactMap { table.position(ofAttribute: $0) }
            let values = places.map { row[$0] }
            if let old, places.map({ old[$0] }) == values { continue }
            if !values.contains(.null) || key.isMatchFull && values.contains(where: { $0 != .null }) { written[key.id, default: []].insert(values) }
        }
    }

    var isEmpty: Bool { written.isEmpty && gone.isEmpty }
}

struct ConstraintChecks: StatementWork {
    let context: StatementContext

    /// Checks the keys of a statement that has been applied, and does what ON DELETE and ON UPDATE say.
    func settle(
        _ work: ForeignKeyWork, _ table: TableDefinition, _ tables: TableTransaction, _ control: StatementControl, depth: Int = 0
    ) async throws(LeibrixError) -> WriteOutcome {
        guard !work.isEmpty else { return .done }
        guard depth < SessionLimits.cascadesMax else {
            throw LeibrixError(.limitExceeded, "foreign keys cascade more than \(SessionLimits.cascadesMax) times", hint: "Delete the rows step by step.")
        }
        // What the statement has done is to be seen here.
        tables.beginStatement()
        let followsKeys = !table.ignoresForeignKeys && !TriggerFiring(context).isReplica
        for key in table.foreignKeys where followsKeys {
            guard let values = work.written[key.id], !values.isEmpty else { continue }
            if isDeferred(key) {
                context.work.deferred.values[key.id, default: []].formUnion(values)
                continue
            }
            let outcome = try tables.requireReferenced(values, key, table)
            if outcome != .done { return outcome }
        }
        for key in table.keys where key.isDeferrable {
            guard let values = work.written[key.id], !values.isEmpty else { continue }
            if isDeferred(key.id, key.isDeferred) {
                context.work.deferred.values[key.id, default: []].formUnion(values)
                continue
            }
            let outcome = try requireAlone(values, key, table, tables)
            if outcome != .done { return outcome }
        }
        guard !work.gone.isEmpty, followsKeys else { return .done }
        for (child, key) in tables.catalog.foreignKeys(referencing: table.id) {
            // MERGE may have done both.
            for (action, gone) in [(key.onDelete, work.gone.filter { $0.new == nil }), (key.onUpdate, work.gone.filter { $0.new != nil })] where !gone.isEmpty {
                let outcome = try await settle(gone, context.work.movesRows ? .restrict : action, key, child: child, parent: table, tables, control, depth)
                if outcome != .done { return outcome }
            }
        }
        return .done
    }

    /// Keys of `parent` that are gone, seen from one table that references it.
    private func settle(
        _ gone: [(old: [Value], new: [Value]?)], _ action: ForeignKey.Action, _ key: ForeignKey, child: TableDefinition, parent: TableDefinition,
        _ tables: TableTransaction, _ control: StatementControl, _ depth: Int
    ) async throws(LeibrixError) -> WriteOutcome {
        let places = key.referencedColumns.compactMap { parent.position(ofAttribute: $0) }
        guard let index = parent.index(over: key.referencedColumns) else { return .done }
        let handle = try tables.index(index.id, of: parent.id)
        var changes: [[Value]: [Value]?] = [:]
        for (old, new) in gone {
            let oldKey = places.map { old[$0] }
            let newKey = new.map { row in places.map { row[$0] } }
            guard !oldKey.contains(.null), oldKey != newKey else { continue }
            // Another row may have the key now. That is enough for NO ACTION alone: the others follow the row.
            if action == .noAction,
                let lookup = try handle.index.key(parent.ordered(oldKey, of: key.referencedColumns, by: index)),
                tables.lookup(handle, lookup) != nil,
                try await tables.readingLatest({ tables.lookup(handle, lookup) }) != nil
            {
                continue
            }
            changes[oldKey] = .some(newKey)
        }
        guard !changes.isEmpty else { return .done }
        let found = try await referencing(Array(changes.keys), key, child, parent, control)
        guard !found.isEmpty else { return .done }
        return try await perform(action, found, changes, key, child: child, parent: parent, tables, control, depth)
    }

    /// The latest committed rows of the child whose foreign key has one of the values.
    func referencing(
        _ values: [[Value]], _ key: ForeignKey, _ child: TableDefinition, _ parent: TableDefinition, _ control: StatementControl
    ) async throws(LeibrixError) -> [(id: RowID, key: [Value])] {
        let columns = key.columns.compactMap { number in child.columns.first { $0.attributeNumber == number } }
        // The referenced key may be a wider integer.
        let fields = columns.enumerated().map { DataType.Field("k\($0)", [.tinyInt, .smallInt, .integer].contains($1.type) ? .bigInt : $1.type) }
        let list = columns.map { "c.\(sqlIdentifier($0.name))" }.joined(separator: ", ")
        let condition = columns.enumerated().map { "c.\(sqlIdentifier($0.element.name)) = k.k\($0.offset)" }.joined(separator: " AND ")
        let type = DataType.list(.structure(fields))
        let sql = """
            SELECT c.rowid, \(list) FROM \(sqlIdentifier(child.schema)).\(sqlIdentifier(child.name)) AS c \
            JOIN (SELECT unnest(CAST($1 AS \(type)), max_depth := 2)) AS k ON \(condition)
            """
        let plan = try await context.planner.reading(.integrity([child.id]))
            .enginePlan(try context.server.parsed.parse(sql), [type], tag: "SELECT")
        let parameter = Value.list(values.map { value in .structure(zip(fields, value).map { .init($0.name, $1) }) })
        var found: [(id: RowID, key: [Value])] = []
        let tables = try context.tableTransaction()
        let batches = try await tables.readingLatest(of: [child.id]) { () async throws(LeibrixError) in
            try await context.rows(of: plan, [parameter], control, exempt: [child.id])
        }
        for batch in batches {
            for row in 0..<batch.rowCount {
                guard case .integer(let number) = batch.value(row: row, column: 0) else { continue }
                let values = columns.indices.map { batch.value(row: row, column: $0 + 1) }
                found.append((RowID(rawValue: UInt64(bitPattern: number)), values))
            }
        }
        return found
    }

    private func perform(
        _ action: ForeignKey.Action, _ found: [(id: RowID, key: [Value])], _ changes: [[Value]: [Value]?], _ key: ForeignKey,
        child: TableDefinition, parent: TableDefinition, _ tables: TableTransaction, _ control: StatementControl, _ depth: Int
    ) async throws(LeibrixError) -> WriteOutcome {
        switch action {
        case .noAction where isDeferred(key):
            context.work.deferred.values[key.id, default: []].formUnion(found.map(\.key))
            return .done
        case .noAction, .restrict: throw .stillReferenced(key, parent, from: child, values: found[0].key)
        case .cascade, .setNull, .setDefault: try tables.requireInSnapshot(child.id, found.map(\.id))
        }
        let defaults =
            action == .setDefault
            ? try await defaultValues(of: TableRules(context).withRules(child), key.columns, control) : [:]
        let places = key.columns.compactMap { child.position(ofAttribute: $0) }
        var rows: [(id: RowID, change: ChangedRow)] = []
        for (id, old) in found {
            guard let row = try tables.values(child.id, id) else { continue }
            let moved = changes[old] ?? nil
            var new = action == .cascade && moved == nil ? nil : row
            for (index, place) in places.enumerated() where moved != nil || key.setColumns.isEmpty || key.setColumns.contains(key.columns[index]) {
                new?[place] = action == .cascade ? try child.columns[place].fitted(moved?[index] ?? .null) : defaults[place] ?? .null
            }
            rows.append((id, ChangedRow(old: row, new: new)))
        }
        // A default may be the very key that is gone.
        for value in action == .setDefault && !isDeferred(key) ? Set(rows.compactMap { $0.change.new.map { new in places.map { new[$0] } } }) : []
        where changes[value] != nil && (try? tables.requireReferenced([value], key, child)) == nil {
            throw .stillReferenced(key, parent, from: child, values: value)
        }
        return try await follow(rows, key, TableRules(context).withRules(child), tables, control, depth)
    }

    /// Defaults of some columns, computed now, by their places.
    private func defaultValues(of table: TableDefinition, _ wanted: [Int16], _ control: StatementControl) async throws(LeibrixError) -> [Int: Value] {
        let facts = context.describing()
        var items: [String] = []
        for column in table.columns {
            items.append(wanted.contains(column.attributeNumber) ? column.opensCast + (try ChangeHandler.defaultSQL(column, facts)) + column.closesCast : "NULL")
        }
        let plan = try await context.planner.enginePlan(try context.server.parsed.parse("SELECT " + items.joined(separator: ", ")), [], tag: "SELECT")
        guard let batch = try await context.rows(of: plan, [], control).first else { return [:] }
        return Dictionary(uniqueKeysWithValues: table.columns.indices.map { ($0, batch.value(row: 0, column: $0)) })
    }
}

extension TableDefinition {
    /// What is looked at when all rows of a statement are written, or later: foreign keys, and keys that are DEFERRABLE.
    var lateKeys: [(id: TableID, columns: [Int16], isMatchFull: Bool)] {
        foreignKeys.map { ($0.id, $0.columns, $0.isMatchFull) } + keys.filter(\.isDeferrable).map { ($0.id, $0.columns, false) }
    }
}
