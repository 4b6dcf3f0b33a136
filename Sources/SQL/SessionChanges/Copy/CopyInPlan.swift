internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLPlanning
internal import SQLSyntax
internal import Platform
internal import SessionCore
internal import TableEngine

/// COPY … FROM STDIN, planned: where the client's rows go.
final class CopyInPlan: Sendable {
    let parsed: ParsedQuery
    let table: TableDefinition
    /// Places of the columns that the client gives, in its order.
    let places: [Int]
    let format: CopyFormat
    /// What the door makes of the client's texts, a type each: those that only the engine reads stay texts.
    let given: [DataType]
    /// WHERE, over the columns that are given.
    let condition: Range<Int>?

    init(parsed: ParsedQuery, table: TableDefinition, places: [Int], format: CopyFormat, given: [DataType], condition: Range<Int>?) {
        self.given = given
        self.condition = condition
        self.parsed = parsed
        self.table = table
        self.places = places
        self.format = format
    }

    /// Whether rows can be stored as they come: every column is given, and nothing is computed from them.
    var isPlain: Bool {
        places.count == table.columns.count && zip(places, given).allSatisfy { table.columns[$0].type == $1 && !$1.isSpelledByEngine } && table.checks.isEmpty
            && table.derived.isEmpty && condition == nil
            && table.triggers.isEmpty && !table.columns.contains { $0.generatedSQL != nil }
    }

    /// Whether a batch can be stored as it comes: no column would change or refuse one of its values.
    func storesPlainly(_ rows: Batch) -> Bool {
        guard isPlain, !table.isSource, table.foreignKeys.isEmpty, places == Array(table.columns.indices) else { return false }
        return zip(table.columns, rows.columns).allSatisfy { $0.takesPlainly($1) }
    }
}

extension CopyHandler {
    func copyInPlan(_ parsed: ParsedQuery, _ text: StatementText, _ copy: CopyFromStatement) async throws(LeibrixError) -> PreparedStatement {
        let source = try SourceInsertHandler(context).changedSource(copy.name, "INSERT")
        if let condition = copy.condition, source != nil {
            throw LeibrixError(
                .notSupported, "COPY into a source takes no WHERE", hint: "A stream over the source can leave rows out.",
                position: parsed.text.characters(before: condition.lowerBound) + 1)
        }
        var table = if let source { source } else { try TableRules(context).writtenTable(copy.name, "INSERT") }
        if let policies = try ChangePolicies(nil, of: table, parsed.text, context) {
            table = policies.applied(to: table, .insert)
        }
        let target = ChangeTarget(name: copy.name, range: 0..<0)
        let writer = ChangeHandler(context).changeText(table, target, parsed)
        let places = copy.columns.isEmpty ? table.columns.indices.filter { table.columns[$0].generatedSQL == nil } : try writer.places(copy.columns)
        for place in places where table.columns[place].generatedSQL != nil {
            var error = writer.generatedAlways(table.columns[place], verb: "copy into")
            error.position = copy.name.position
            throw error
        }
        var format = try CopyFormat(copy.options, isInput: true)
        if format.encoding == nil, format.kind != .binary, let own = context.settings.value("client_encoding"), !["UTF8", "SQL_ASCII"].contains(own) {
            format.encoding = own
        }
        let names = places.map { table.columns[$0].name }
        format.relation = table.name
        format.forceNull = try CopyFormat.columns("force_null", copy.options, names)
        format.forceNotNull = try CopyFormat.columns("force_not_null", copy.options, names)
        // Dates are read as ISO has them, unless DateStyle says that they come otherwise.
        let readsDates = format.kind != .binary && context.derived.profile.dayOrder != .monthFirst && !table.isSource
        let given = places.map { place in
            let type = table.columns[place].type
            // The binary form of an address or a range needs its type; what the door makes of it is a text all the same.
            return type.isSpelledByEngine && format.kind != .binary || readsDates && [.date, .timestamp, .timestampTZ].contains(type) ? DataType.varchar : type
        }
        let plan = CopyInPlan(parsed: parsed, table: table, places: places, format: format, given: given, condition: copy.condition)
        let columns = zip(places, given).map { ResultColumn(table.columns[$0].name, $1) }
        return PreparedStatement(text: text, parameterTypes: [], outcome: .copyIn(format, columns), plan: StatementPlan.copyIn(plan))
    }
}

/// A COPY on its way. One call at a time, as the door makes them.
final class CopyIn: CopyTarget, @unchecked Sendable {
    private let session: SQLSession
    private let plan: CopyInPlan
    private let tables: TableTransaction
    private let mark: TableTransaction.Mark
    /// Rows for sources that statements before this one keep for the commit.
    private let pendingCount: Int
    private let control = StatementControl()
    private let finish: @Sendable (SQLExecution.End) -> Void
    private var rows = 0
    private var keys = ForeignKeyWork()
    private var change: ChangePlan?
    /// For triggers that come after all rows.
    private var changed: [ChangedRow] = []
    private var hasEnded = false
    private var omitted: OmittedValues?
    /// The client's columns that have a default which some row needs. Each adds a flag to the engine's rows.
    private var defaultedColumns: [Int] = []
    private var rowsComputed: Int = 0
    /// The piece that is being stored while the door reads the next.
    private var pending: Task<LeibrixError?, Never>?

    init(_ session: SQLSession, _ plan: CopyInPlan, _ tables: TableTransaction, mark: TableTransaction.Mark) {
        self.session = session
        self.plan = plan
        self.tables = tables
        self.mark = mark
        pendingCount = session.work.pendingRows.count
        let record = session.begin(plan.parsed)
        finish = session.ending(record, session.arm(control), control)
        session.status.withLock { $0.control = control }
    }

    var count: Int { rows }

    func useDefaults(for omitted: OmittedValues) {
        self.omitted = omitted
        defaultedColumns = omitted.columns.filter { index in
            let column: TableColumn = plan.table.columns[plan.places[index]]
            return column.defaultSQL != nil || column.identity != nil
        }
    }

    func take(_ values: [[Value]]) async throws(LeibrixError) {
        guard !values.isEmpty else { return }
        try await settled { () async throws(LeibrixError) in if plan.table.isSource { try await store(values) } }
        if plan.table.isSource { return }
        storeBehind { (copy) async throws(LeibrixError) in try await copy.store(values) }
    }

    func take(_ batch: Batch) async throws(LeibrixError) {
        guard defaultedColumns.isEmpty, plan.storesPlainly(batch) else {
            return try await take((0..<batch.rowCount).map { batch.row($0) })
        }
        try await settled {}
        storeBehind { (copy) async throws(LeibrixError) in try await copy.store(batch) }
    }

    /// Once the last piece is stored.
    private func settled(_ body: () async throws(LeibrixError) -> Void) async throws(LeibrixError) {
        do throws(LeibrixError) {
            try await settlePending()
            try control.check()
            try await body()
        } catch {
            fail(error)
            throw error
        }
    }

    private func storeBehind(_ body: @escaping @Sendable (CopyIn) async throws(LeibrixError) -> Void) {
        pending = Task {
            do throws(LeibrixError) {
                try await body(self)
                return nil
            } catch { return error }
        }
    }

    private func store(_ batch: Batch) async throws(LeibrixError) {
        let (table, tables) = (plan.table.id, tables)
        try await again { (_) async throws(LeibrixError) in
            try await self.session.context.placed(rows: batch.rowCount, self.control) { () throws(LeibrixError) in
                try tables.insert(table, batch)
            }
        }
        rows += batch.rowCount
    }

    private func settlePending() async throws(LeibrixError) {
        guard let task = pending else { return }
        pending = nil
        if let error = await task.value { throw error }
    }

    private func store(_ values: [[Value]]) async throws(LeibrixError) {
        let table = plan.table
        if table.isSource {
            try keepRows(values)
        } else if plan.isPlain, defaultedColumns.isEmpty {
            let tables = tables
            let fitted = try fitted(values)
            if !table.lateKeys.isEmpty { for row in fitted { keys.note(row: row, table) } }
            try await again { (_) throws(LeibrixError) in
                try await self.session.context.placed(rows: fitted.count, self.control) { () throws(LeibrixError) in
                    try tables.insert(table.id, rows: fitted)
                }
            }
        } else {
            rows += try await storeComputed(values)
            return
        }
        rows += values.count
    }

    /// Rows for a source wait for the commit; columns that are not copied are NULL.
    private func keepRows(_ values: [[Value]]) throws(LeibrixError) {
        let columns = plan.table.columns
        let fields = columns.map { DataType.Field($0.name, $0.type) }
        let places = plan.places
        let ordered = try values.map { (row) throws(LeibrixError) in
            var whole = [Value](repeating: .null, count: fields.count)
            for (index, place) in places.enumerated() { whole[place] = try columns[place].fitted(row[index]) }
            return whole
        }
        try SourceInsertHandler(session.context).keep([Batch.rows(ordered, fields)], for: plan.table.name)
    }

    /// The rows in the table's order, as its columns hold them.
    private func fitted(_ values: [[Value]]) throws(LeibrixError) -> [[Value]] {
        let columns = plan.table.columns
        let isOrdered = plan.places == Array(columns.indices)
        let modified = columns.indices.filter { columns[$0].changesValues }
        let required = columns.indices.filter { columns[$0].isNotNull }
        let first = rows + (plan.format.header ? 2 : 1)
        var ordered = values
        for index in ordered.indices {
            do throws(LeibrixError) {
                if !isOrdered { for (from, place) in plan.places.enumerated() { ordered[index][place] = values[index][from] } }
                for place in modified { ordered[index][place] = try columns[place].fitted(ordered[index][place]) }
                for place in required {
                    if case .null = ordered[index][place] { throw .nullValue(columns[place], plan.table, row: ordered[index]) }
                }
            } catch {
                throw error.within("COPY \(plan.table.name), line \(first + index)")
            }
        }
        return ordered
    }

    /// Defaults, generated columns and checks are the engine's: the rows go to it as one parameter. Says how many triggers have left.
    private func storeComputed(_ values: [[Value]]) async throws(LeibrixError) -> Int {
        let (table, fields, change) = (plan.table, fields, try await computing())
        if change.dependence != nil, values.count > 1 {
            var count = 0
            for row in values { count += try await storeComputed([row]) }
            return count
        }
        var fitted: [[Value]] = try values.map { (row) throws(LeibrixError) in
            try zip(plan.places, row).map { (place, value) throws(LeibrixError) in try table.columns[place].fitted(value) }
        }
        if let omitted {
            for row in fitted.indices {
                fitted[row] += defaultedColumns.map { .boolean(omitted.contains(row: rowsComputed + row, column: $0)) }
            }
        }
        rowsComputed += values.count
        let parameter = Value.list(fitted.map { row in .structure(zip(fields, row).map { .init($0.name, $1) }) })
        let computed = try await session.rows(of: change.steps[0].plan, [parameter], control)
        let (firing, run) = (TriggerFiring(session.context), ChangeRun(table: table, tables: tables, isReferenced: false, hasTriggers: table.watchesRows))
        var count = 0
        for portion in firing.portions(change.steps[0], computed, change.table) {
            let (step, batches) = try await firing.firingBefore(change.steps[0], portion, change, [], tables, control)
            try await again { (result) throws(LeibrixError) in
                var skipped: [PlacedRow] = []
                switch try run.insert(step, batches, .fail, &result, skipped: &skipped) {
                case .done: return .done(inserted: result.rows, skipped: [])
                case .blocked(let other): return .blocked(by: other)
                case .changed: return .changed
                }
            }
            count += batches.reduce(0) { $0 + $1.rowCount }
        }
        return count
    }

    private var fields: [DataType.Field] {
        plan.given.enumerated().map {
            DataType.Field("c\($0)", $1.isSpelledByEngine && $1.base == .varchar ? .varchar : $1)
        }
            + defaultedColumns.map { DataType.Field("omits\($0)", .boolean) }
    }

    /// The COPY as an INSERT. Triggers that come before the statement run when this is first asked for.
    private func computing() async throws(LeibrixError) -> ChangePlan {
        if let change { return change }
        let (table, parsed) = (plan.table, plan.parsed)
        let type = DataType.list(.structure(fields))
        let writer = ChangeHandler(session.context).changeText(
            table, ChangeTarget(name: SQLSyntax.ObjectName([Identifier(table.name, position: 1)]), range: 0..<0), parsed)
        var source: [TextPart] = [.text("SELECT * FROM ")] + ChangeText.rows(1, type)
        if let condition = plan.condition {
            let list = plan.places.enumerated().map { "CAST(c\($0) AS \(table.columns[$1].type)) AS \(writer.quoted(table.columns[$1].name))" }.joined(separator: ", ")
            source = [.text("SELECT * FROM (SELECT \(list) FROM (")] + source + [.text(")) AS \(writer.quoted(table.name)) WHERE "), .source(condition)]
        }
        let parts = try writer.withChecks(
            writer.withGenerated(
                writer.select(from: source, plan.places, nil, flagged: defaultedColumns), hasRowID: false))
        let given: Set<Int> = Set(plan.places).subtracting(defaultedColumns.map { plan.places[$0] })
        let defaulted: [TableColumn] = table.columns.indices.filter { !given.contains($0) }.map { table.columns[$0] }
        let dependence = RowDependence(defaulted: defaulted, table, session.tableCatalog)
        var composed = try parsed.text.forEngine(parts)
        if let dependence { composed = dependence.callingSession(composed, of: parsed.text) }
        let engine = try await session.context.planner.enginePlan(parsed, [type], composed: composed, tag: "COPY")
        let step = ChangeStep(kind: .insert, plan: engine, columns: Array(table.storedTypes.indices), checks: table.checks, returning: 0)
        let refit = try await ChangePlanner(context: session.context, parsed: parsed, types: [], writer: writer).refit(.insert, returning: nil)
        let made = ChangePlan(
            parsed: parsed, text: StatementText(sql: parsed.sql), clientTypes: [], statement: .insert(InsertStatement(target: writer.target, source: .defaults)),
            table: table,
            version: session.planVersion, steps: [step], refits: refit.map { [.insert: $0] } ?? [:],
            dependence: dependence, returned: nil)
        change = made
        try await TriggerFiring(session.context).fireStatement("BEFORE", made.cause, control)
        return made
    }

    /// Inserts a piece; waits while another transaction has one of its keys. What was copied before stays.
    private func again(_ body: (inout ChangeResult) async throws(LeibrixError) -> InsertOutcome) async throws(LeibrixError) {
        while true {
            var result = ChangeResult()
            switch try await body(&result) {
            case .done:
                for (key, values) in result.keys.written { keys.written[key, default: []].formUnion(values) }
                changed += result.changed
                guard changed.count <= ProcedureAnswer.rowsMax else {
                    throw LeibrixError(.limitExceeded, "triggers wait for more than \(ProcedureAnswer.rowsMax) rows of a COPY", hint: "Copy them in several statements.")
                }
                return
            case .blocked(let other): try await session.wait(for: other, tables, control)
            case .changed: throw .cannotSerialize
            case .duplicate: throw LeibrixError(.internal, "a duplicate was reported that nobody asked for")
            }
            try control.check()
        }
    }

    func end() async throws(LeibrixError) {
        do throws(LeibrixError) {
            try await settlePending()
            try control.check()
            while true {
                switch try await ConstraintChecks(session.context).settle(keys, plan.table, tables, control) {
                case .done:
                    if !plan.table.triggers.isEmpty { try await TriggerFiring(session.context).fireAfter(changed, try await computing().cause, control) }
                    hasEnded = true
                    return finish(SQLExecution.End(rows: 0, bytes: 0, error: nil, isPartial: false))
                case .blocked(let other): try await session.wait(for: other, tables, control)
                case .changed: throw .cannotSerialize
                }
            }
        } catch {
            fail(error)
            throw error
        }
    }

    /// Nothing of a COPY that fails is left.
    func fail(_ error: LeibrixError) {
        guard !hasEnded else { return }
        hasEnded = true
        if session.tables === tables { tables.rollBack(to: mark) }
        if plan.table.isSource, session.work.pendingRows.count > pendingCount { session.work.pendingRows.removeSubrange(pendingCount...) }
        finish(SQLExecution.End(rows: 0, bytes: 0, error: session.context.planner.explained(error), isPartial: true))
    }

    func close() async {
        if let task = pending { _ = await task.value }
        pending = nil
        fail(LeibrixError(.cancelled, "COPY was closed by the client"))
    }
}

extension SQLSession {
    /// Begins a COPY: rows come through the execution.
    func copyIn(_ plan: CopyInPlan) throws(LeibrixError) -> SQLExecution {
        try refuseReadOnly("COPY FROM")
        try context.privileges.require(.insert, on: plan.table)
        let tables = try tableTransaction()
        transaction.hasRead = true
        tables.beginStatement()
        return SQLExecution(copyingInto: CopyIn(self, plan, tables, mark: tables.mark()))
    }
}
