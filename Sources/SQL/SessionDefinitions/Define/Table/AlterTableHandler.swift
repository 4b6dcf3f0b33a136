// ALTER TABLE. The actions change a copy of the definition one after the other; what that asks of the rows is done once, at
// the end: nothing where only names and rules change, a copy where indexes or columns go, and where values must be
// computed a query over the table whose rows replace its own.
internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import ControlStore
internal import SQLSyntax
internal import SessionChanges
internal import SessionCore
internal import StreamHost
internal import TableEngine

/// An ALTER TABLE on its way.
struct Alteration {
    var builder: TableBuilder
    let original: TableDefinition
    /// Where the engine must compute a column: by attribute number, SQL over the old table.
    var computed: [Int16: [TextPart]] = [:]
    /// Queries that must give no row, with the error if one does.
    var checks: [(parts: [TextPart], error: LeibrixError)] = []
    /// Checks and foreign keys that the rows must meet once they are rewritten.
    var unproven: Set<TableID> = []
    var sequences: [SequenceDefinition] = []
    /// Views as they are to be afterwards.
    var views: [ViewDefinition] = []
    var droppedSequences: [TableID] = []
    var restarts: [(TableID, Int64)] = []
    /// Whether what indexes derive from the rows must be computed.
    var derives = false
    var notices: [LeibrixError] = []

    var table: TableDefinition {
        get { builder.table }
        set { builder.table = newValue }
    }

    func place(_ name: Identifier) throws(LeibrixError) -> Int {
        if let place = table.position(ofColumn: name.name) { return place }
        throw LeibrixError(
            .undefinedColumn, "column \"\(name.name)\" of relation \"\(table.name)\" does not exist",
            hint: suggestion(for: name.name, among: table.columns.map(\.name), what: "columns") ?? "Name a column of the table.",
            position: name.position)
    }

    /// The rows as they will be: old columns, and those that the engine computes.
    var rowParts: [TextPart] {
        var parts: [TextPart] = [.text("SELECT ")]
        for (index, column) in table.columns.enumerated() {
            if index > 0 { parts.append(.text(", ")) }
            if let computed = computed[column.attributeNumber] {
                parts += computed
            } else if let place = original.position(ofAttribute: column.attributeNumber) {
                parts.append(.text(sqlIdentifier(original.columns[place].name)))
            }
            parts.append(.text(" AS \(sqlIdentifier(column.name))"))
        }
        return parts + [.text(" FROM \(sqlIdentifier(original.schema)).\(sqlIdentifier(original.name)) AS \(sqlIdentifier(original.name))")]
    }

    /// Whether rows must be copied: another shape or other indexes.
    var needsCopy: Bool {
        table.columns.map(\.attributeNumber) != original.columns.map(\.attributeNumber)
            || table.derived.map(\.id) != original.derived.map(\.id) || table.indexes.map(\.id) != original.indexes.map(\.id) || table.columns.map(\.isNotNull) != original.columns.map(\.isNotNull)
    }

    /// Whether keys are added and nothing else asks for a copy. Their indexes are then filled in place, as by CREATE
    /// INDEX; `checks` has looked for NULLs.
    var onlyAddsKeys: Bool {
        table.mirror == nil && table.indexes.count > original.indexes.count
            && table.indexes.starts(with: original.indexes) && table.derived == original.derived
            && table.columns.elementsEqual(original.columns) { new, old in
                new.attributeNumber == old.attributeNumber && new.type == old.type && (new.isNotNull || !old.isNotNull)
            }
    }
}

/// ALTER of tables, views, sequences and indexes.
struct AlterTableHandler: StatementWork {
    let context: StatementContext

    func alterRelation(_ alter: AlterTable, _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        guard let relation = try context.names.lookup(alter.name) else {
            if let kept = context.names.streamObject(alter.name), kept.kind == .view || alter.onlySetsOwner {
                return try await alterKept(kept, alter)
            }
            guard alter.ifExists else { throw try context.names.missing(alter.name, wanted: alter.kind.rawValue.lowercased()) }
            return Defined(notices: [LeibrixError(.undefinedRelation, "relation \"\(alter.name.text)\" does not exist, skipping", sqlState: "00000")])
        }
        if case .setSecurity? = alter.actions.first {
            guard let view = context.tableCatalog.view(relation.id), view.partition == nil, !view.isMaterialized else {
                throw try context.names.missing(alter.name, wanted: "view")
            }
        }
        if case .table(let id) = relation, let table = context.tableCatalog.table(id) { return try await self.alterTable(table, alter, parsed, control) }
        guard alter.actions.count == 1, alter.actions[0].isOfAnyRelation else {
            if let view = context.tableCatalog.view(relation.id), let table = view.partition.flatMap({ context.tableCatalog.table($0.table) }) {
                return try await PartitionHandler(context).alter(view, of: table, alter, parsed, control)
            }
            throw try context.names.missing(alter.name, wanted: "table")
        }
        try await pinReaders(of: relation.id, alter, control)
        try await context.defining(control) { (tables) async throws(LeibrixError) in try alterNamed(relation, alter, tables) }
        return Defined()
    }

    private func pinReaders(of id: TableID, _ alter: AlterTable, _ control: StatementControl) async throws(LeibrixError) {
        if case .renameColumn(_, let new)? = alter.actions.first { try await ViewHandler(context).pinReaders(of: id, against: [new.name], grows: false, control) }
        let known = context.tableCatalog.table(id)?.columns.map(\.name) ?? []
        try await ViewHandler(context).pinReaders(of: id, against: Set(alter.addedColumns.map(\.name.name)).subtracting(known), control)
    }

    /// Of a source, stream, sink or materialized view that a stream keeps, only the owner changes.
    private func alterKept(_ view: StreamObject, _ alter: AlterTable) async throws(LeibrixError) -> Defined {
        try context.privileges.requireOwner(view.owner, view.kind.rawValue.lowercased(), view.name)
        guard alter.actions.count == 1, case .owner(let name) = alter.actions[0] else {
            throw LeibrixError(
                .notSupported, "only the owner of materialized view \"\(view.name)\" can be changed", detail: "A stream keeps it.",
                hint: "DROP it, and CREATE it as it should be.", position: alter.name.position)
        }
        let (owner, host) = (try context.privileges.newOwner(name), try context.requireStreams())
        guard owner != view.owner else { return Defined() }
        try context.privileges.requireNoBlock(forGrantsOn: [view], "ALTER MATERIALIZED VIEW", alter.name.position)
        try await context.users.reserveNewRoles()
        try await host.pool.run { () throws(LeibrixError) in try host.setOwner(owner, of: view.name) }
        try await TablePolicyHandler(context).reconcileHostViews(changed: view.name)
        return Defined()
    }

    /// RENAME, SET SCHEMA and OWNER of what is no table.
    private func alterNamed(_ relation: NamedRelation, _ alter: AlterTable, _ tables: TableTransaction) throws(LeibrixError) -> WriteOutcome {
        let catalog = tables.catalog
        switch relation {
        case .table: return .done
        case .index(let id, let owner):
            guard var table = catalog.table(owner), let place = table.indexes.firstIndex(where: { $0.id == id }) else { return .done }
            try context.privileges.requireOwner(table.owner, "index", table.indexes[place].name)
            guard case .rename(let name)? = alter.actions.first else { return .done }
            try requireFree(name, table.schema)
            table.indexes[place].name = name.name
            for key in table.keys.indices where table.keys[key].index == id { table.keys[key].name = name.name }
            return try tables.alterTable(table)
        case .view(let id):
            guard var view = catalog.view(id) else { return .done }
            try context.privileges.requireOwner(view.owner, "view", view.name)
            if case .renameColumn(let old, let new)? = alter.actions.first { return try renameColumn(old, new, of: view, tables) }
            if case .setSecurity(let isInvoker, let isBarrier)? = alter.actions.first {
                (view.isInvoker, view.isBarrier) = (isInvoker ?? view.isInvoker, isBarrier ?? view.isBarrier)
            }
            let old = (view.schema, view.name)
            try change(&view.schema, &view.name, &view.owner, alter)
            let outcome = try tables.put(view)
            return outcome == .done && (view.schema, view.name) != old ? try renameInViews(id, old, (view.schema, view.name), tables) : outcome
        case .sequence(let id):
            guard var sequence = catalog.sequence(id) else { return .done }
            try context.privileges.requireOwner(sequence.owner, "sequence", sequence.name)
            if sequence.ownedBy != nil, case .setSchema? = alter.actions.first {
                throw LeibrixError(
                    .notSupported, "cannot move a sequence that a column owns", hint: "ALTER SEQUENCE … OWNED BY NONE first.", position: alter.name.position)
            }
            try change(&sequence.schema, &sequence.name, &sequence.owner, alter)
            return try tables.move(sequence)
        }
    }

    private func change(_ schema: inout String, _ name: inout String, _ owner: inout String, _ alter: AlterTable) throws(LeibrixError) {
        switch alter.actions.first {
        case .rename(let new)?:
            try requireFree(new, schema)
            name = new.name
        case .setSchema(let new)? where new.name != schema:
            try requireMove(from: schema, to: new)
            try requireFree(Identifier(name, position: new.position), new.name)
            schema = new.name
        case .owner(let new)?: owner = try context.privileges.newOwner(new)
        default: break
        }
    }

    func requireFree(_ name: Identifier, _ schema: String) throws(LeibrixError) {
        if let error = context.names.streamInTheWay(schema, name) { throw error }
        let isDataset = context.names.isDataset(schema: schema, name: name.name)
        guard isDataset || context.tableCatalog.lookup(schema: schema, exactly: name.name) != nil else { return }
        throw LeibrixError(.duplicateRelation, "relation \"\(name.name)\" already exists", hint: "Choose another name.", position: name.position)
    }

    func requireMove(from old: String, to new: Identifier) throws(LeibrixError) {
        guard !old.hasPrefix("pg_temp"), !new.name.hasPrefix("pg_temp") else {
            throw LeibrixError(.notSupported, "cannot move objects into or out of temporary schemas", hint: "CREATE TABLE … AS copies rows.", position: new.position)
        }
        guard context.tableCatalog.hasSchema(new.name) else {
            throw LeibrixError(.undefinedSchema, "schema \"\(new.name)\" does not exist", hint: "CREATE SCHEMA makes one.", position: new.position)
        }
        try context.privileges.require(.create, onSchema: new.name)
    }

    // MARK: Tables

    private func alterTable(
        _ table: TableDefinition, _ alter: AlterTable, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> Defined {
        try context.privileges.requireOwner(table.owner, "table", table.name)
        try StreamDependents(context).refuseStreams(on: table, alter)
        try await pinReaders(of: table.id, alter, control)
        var alteration = Alteration(builder: try await CreateTableHandler(context).builder(of: table, alter.addedColumns, parsed), original: table)
        for action in alter.actions { try await apply(action, &alteration, alter, parsed) }
        try context.tableCatalog.requireRetainable(alteration.table)
        if alteration.needsCopy || !alteration.computed.isEmpty { alteration.table.dropUnwanted() }
        try await IndexHandler(context).retype(&alteration, parsed)
        try await checkRetyped(&alteration, control)
        let ready = alteration
        try await context.defining(control) { (tables) async throws(LeibrixError) in try await carryOut(ready, parsed, tables, control) }
        try await FunctionHandler(context).renewFunctions(over: .structure(table.fields), control)
        return Defined(notices: ready.notices)
    }

    func carryOut(
        _ alteration: Alteration, _ parsed: ParsedQuery, _ tables: TableTransaction, _ control: StatementControl
    ) async throws(LeibrixError) -> WriteOutcome {
        let table = alteration.table
        let original = alteration.original
        let locked = try tables.lockTable(original.id)
        if locked != .done { return locked }
        let parents = try CreateTableHandler(context).lockReferenced(by: table, instead: original, tables)
        if parents != .done { return parents }
        // What was committed before the locks were taken is looked at, too.
        tables.beginStatement()
        return try await tables.readingLatest(of: [original.id]) { () async throws(LeibrixError) in
            try await alterLocked(alteration, parsed, tables, control)
        }
    }

    private func alterLocked(
        _ alteration: Alteration, _ parsed: ParsedQuery, _ tables: TableTransaction, _ control: StatementControl
    ) async throws(LeibrixError) -> WriteOutcome {
        let (table, original) = (alteration.table, alteration.original)
        for check in alteration.checks {
            let plan = try await context.planner.reading(.integrity([original.id]))
                .enginePlan(parsed, [], composed: try parsed.text.forEngine(check.parts), tag: "SELECT")
            if try await context.rows(of: plan, [], control).contains(where: { $0.rowCount > 0 }) { throw check.error }
        }
        for var sequence in alteration.sequences + alteration.builder.sequences {
            if tables.catalog.sequence(sequence.id) == nil { sequence.privileges = tables.catalog.defaultGrants(.sequence, in: sequence.schema, of: sequence.owner) }
            let outcome = try tables.move(sequence, besides: table.id)
            if outcome != .done { return outcome }
        }
        let outcome: WriteOutcome
        if !alteration.computed.isEmpty || alteration.derives {
            do throws(LeibrixError) {
                outcome = try await recompute(alteration, parsed, tables, control)
            } catch where error.sqlState == "23502" && error.subject?.column != nil {
                var failed = error
                failed.message = "column \"\(error.subject?.column ?? "")\" of relation \"\(table.name)\" contains null values"
                failed.hint = "Give the column a default."
                throw failed
            }
        } else if alteration.onlyAddsKeys {
            outcome = try await IndexHandler(context).rewriting(control) { () throws(LeibrixError) in
                try tables.alterTable(table)
            }
        } else if alteration.needsCopy {
            let sources = original.sources(for: table)
            outcome = try await IndexHandler(context).rewriting(control) { () throws(LeibrixError) in
                try tables.rewriteTable(table, columns: sources)
            }
        } else {
            outcome = try tables.alterTable(table)
        }
        if outcome != .done { return outcome }
        for id in alteration.droppedSequences {
            let outcome = try tables.drop(id)
            if outcome != .done { return outcome }
        }
        for view in alteration.views {
            let outcome = try tables.put(view)
            if outcome != .done { return outcome }
        }
        for (id, value) in alteration.restarts { try tables.restart(id, at: value) }
        if (original.schema, original.name) != (table.schema, table.name) {
            let renamed = try renameInViews(table.id, (original.schema, original.name), (table.schema, table.name), tables)
            if renamed != .done { return renamed }
        }
        let renewed = try PartitionHandler(context).renewPartitions(of: table.id, tables)
        if renewed == .done { try await prove(alteration.unproven, tables, control) }
        return renewed
    }

    /// The rows as the engine computes them from the old ones take their place.
    private func recompute(
        _ alteration: Alteration, _ parsed: ParsedQuery, _ tables: TableTransaction, _ control: StatementControl
    ) async throws(LeibrixError) -> WriteOutcome {
        let table = alteration.table
        let original = alteration.original
        let writer = ChangeHandler(context).changeText(table, ChangeTarget(name: SQLSyntax.ObjectName([Identifier(table.name, position: 1)]), range: 0..<0), parsed)
        let composed = try parsed.text.forEngine(try writer.withGenerated(alteration.rowParts, hasRowID: false))
        let plan: EnginePlan
        do throws(LeibrixError) {
            plan = try await context.planner.reading(.integrity([original.id]))
                .enginePlan(parsed, [], composed: composed, tag: "SELECT")
        } catch {
            throw error.inAssignment()
        }
        let attempt = try await RowPortions.read(plan, [], context, control) { (portions) async throws(LeibrixError) in
            Attempt(try await replaceRows(of: original.id, with: portions, as: table, tables, control), true)
        }
        return switch attempt {
        case .done: .done
        case .blocked(let other): .blocked(by: other)
        case .changed: .changed
        }
    }

    /// The query has started, so it goes on reading the old rows.
    private func replaceRows(
        of id: TableID, with portions: RowPortions, as table: TableDefinition, _ tables: TableTransaction,
        _ control: StatementControl
    ) async throws(LeibrixError) -> WriteOutcome {
        func next() async throws(LeibrixError) -> [Batch]? {
            do throws(LeibrixError) { return try await portions.next() } catch { throw error.inAssignment() }
        }
        var portion = try await next()
        var outcome = try await IndexHandler(context).rewriting(control) { () throws(LeibrixError) in
            let outcome = try tables.truncate(id)
            guard outcome == .done else { return outcome }
            // Over no rows: the shape alone.
            return try tables.rewriteTable(table, columns: table.storedTypes.map { _ in .value(.null) })
        }
        while outcome == .done, let batches = portion {
            outcome = try await IndexHandler(context).rewriting(control) { () throws(LeibrixError) in
                for batch in batches where batch.rowCount > 0 {
                    switch try tables.insert(table.id, batch) {
                    case .done: continue
                    case .blocked(let other): return .blocked(by: other)
                    case .changed: return .changed
                    case .duplicate: throw LeibrixError(.internal, "a duplicate was reported that nobody asked for")
                    }
                }
                return .done
            }
            if outcome == .done { portion = try await next() }
        }
        return outcome
    }
}

extension AlterTable {
    fileprivate var onlySetsOwner: Bool { if case .owner? = actions.first { actions.count == 1 } else { false } }
    fileprivate var addedColumns: [ColumnSyntax] { actions.compactMap { if case .addColumn(let column, _) = $0 { column } else { nil } } }
}

extension AlterTableAction {
    fileprivate var isOfAnyRelation: Bool {
        switch self {
        case .rename, .renameColumn, .setSchema, .owner, .storage, .setSecurity: true
        default: false
        }
    }
}
