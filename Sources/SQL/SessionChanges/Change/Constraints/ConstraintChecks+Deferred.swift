// DEFERRABLE foreign keys and keys: what a statement leaves to be checked is kept as values of the key. At the transaction's end, or when SET
// CONSTRAINTS … IMMEDIATE asks, rows that still have one of them must reference a row that is there, or be its only one. Keeping too many values (of a statement
// that was rolled back) costs a look and changes nothing.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension ConstraintChecks {
    /// Outside a block too: a trigger, or the next statement before the Sync, may bring the missing row.
    func isDeferred(_ key: ForeignKey) -> Bool { key.isDeferrable && isDeferred(key.id, key.isDeferred) }

    /// The same of any constraint that is DEFERRABLE.
    func isDeferred(_ id: TableID, _ isInitially: Bool) -> Bool {
        context.work.deferred.chosen.single[id] ?? context.work.deferred.chosen.all ?? isInitially
    }

    /// No two rows may have one of these values of a DEFERRABLE key.
    func requireAlone(
        _ values: Set<[Value]>, _ key: KeyConstraint, _ table: TableDefinition, _ tables: TableTransaction
    ) throws(LeibrixError) -> WriteOutcome {
        let handle = try tables.index(key.index, of: table.id)
        for value in values {
            guard let whole = try handle.index.key(value) else { continue }
            switch try tables.holders(handle, whole) {
            case .atMostOne: continue
            case .blocked(let other): return .blocked(by: other)
            case .several:
                var row = [Value](repeating: .null, count: table.columns.count)
                for (number, value) in zip(key.columns, value) { if let place = table.position(ofAttribute: number) { row[place] = value } }
                guard let index = table.index(key.index) else { throw LeibrixError(.internal, "key \(key.name) has no index") }
                throw .duplicateKey(index, table, row: row)
            }
        }
        return .done
    }

    /// Checks what was deferred. As the last of a transaction, or in the middle of it.
    func checkDeferred(_ wanted: Set<TableID>? = nil) async throws(LeibrixError) {
        let open = context.work.deferred.values.filter { wanted?.contains($0.key) ?? true }
        guard !open.isEmpty else { return }
        func check(_ tables: TableTransaction, _ control: StatementControl) async throws(LeibrixError) -> WriteOutcome {
            tables.beginStatement()
            for child in tables.catalog.tables {
                for key in child.foreignKeys {
                    guard let values = open[key.id], let parent = tables.catalog.table(key.referencedTable) else { continue }
                    let found = try await referencing(Array(values), key, child, parent, control)
                    let outcome = try tables.requireReferenced(Set(found.map(\.key)), key, child)
                    if outcome != .done { return outcome }
                }
                for key in child.keys {
                    guard let values = open[key.id] else { continue }
                    let outcome = try requireAlone(values, key, child, tables)
                    if outcome != .done { return outcome }
                }
            }
            return .done
        }
        try await context.tracked { (control) async throws(LeibrixError) in
            try await context.defining(control) { (tables) async throws(LeibrixError) in
                try await check(tables, control)
            }
        }
        for id in open.keys { context.work.deferred.values[id] = nil }
    }

    /// Those of the first schema that has any of this name.
    private func constraints(named name: SQLSyntax.ObjectName) -> [(id: TableID, isDeferrable: Bool)] {
        let wanted = name.last.name
        for schema in name.parts.dropLast().last.map({ [$0.name] }) ?? context.searchSchemas {
            let found = context.tableCatalog.tables.filter { $0.schema == schema }.flatMap { table -> [(TableID, Bool)] in
                let references = table.foreignKeys.filter { $0.name == wanted }.map { ($0.id, $0.isDeferrable) }
                let keys = table.keys.filter { $0.name == wanted }.map { ($0.id, $0.isDeferrable) }
                return references + keys + table.checks.filter { $0.name == wanted }.map { ($0.id, false) }
            }
            if !found.isEmpty { return found }
        }
        return []
    }

    func setConstraints(_ names: [SQLSyntax.ObjectName], isDeferred: Bool) async throws(LeibrixError) -> SQLExecution {
        var chosen: Set<TableID> = []
        for name in names {
            let keys = constraints(named: name)
            guard !keys.isEmpty else {
                throw LeibrixError(
                    .undefinedObject, "constraint \"\(name.text)\" does not exist", hint: "Name a constraint that is DEFERRABLE.", position: name.position)
            }
            guard !isDeferred || keys.allSatisfy(\.isDeferrable) else {
                throw LeibrixError(
                    .readOnlyRelation, "constraint \"\(name.text)\" is not deferrable", hint: "Define it as DEFERRABLE.", position: name.position, sqlState: "42809")
            }
            for (id, _) in keys {
                context.work.deferred.chosen.single[id] = isDeferred
                chosen.insert(id)
            }
        }
        if names.isEmpty {
            context.work.deferred.chosen = DeferredKeys.Chosen(all: isDeferred)
        }
        if !isDeferred { try await checkDeferred(names.isEmpty ? nil : chosen) }
        let tag: String = "SET CONSTRAINTS"
        return SQLExecution(tag: .fixed(tag), notices: context.transaction.warnings(for: tag))
    }
}
