internal import Analyzer
package import Base
package import Catalog
package import Columnar
internal import DuckDBKit
package import SQLSyntax
package import SessionCore

extension ChangeHandler {
    /// Plans INSERT, UPDATE, DELETE and MERGE.
    func changePlan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], _ change: ChangeStatement, viewChecks: [CheckConstraint] = []
    ) async throws(LeibrixError) -> PreparedStatement {
        let plan = try await makeChangePlan(parsed, text, types, change, viewChecks: viewChecks)
        let isGeneral = plan.table.isSource || !plan.table.triggers.isEmpty || plan.steps.first?.constants != nil || !viewChecks.isEmpty
        let point = isGeneral ? nil : PointPlanning(context).pointChange(parsed, text, types, plan.general)
        return PreparedStatement(
            text: text, parameterTypes: plan.parameterTypes, outcome: plan.returned.map { .rows($0) } ?? .command,
            plan: point.map { StatementPlan.point($0) } ?? .change(plan), declaredParameters: plan.parsed.analysis?.declaredParameters(plan.parameterTypes) ?? [:])
    }

    package func makeChangePlan(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], _ change: ChangeStatement, viewChecks: [CheckConstraint] = []
    ) async throws(LeibrixError) -> ChangePlan {
        try parsed.text.refuseWindowsOfChange()
        return try await context.planner.analyzing(parsed, nil, types) { (parsed) async throws(LeibrixError) in
            try await planned(change, parsed, text, types, viewChecks)
        }
    }

    private func planned(
        _ change: ChangeStatement, _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], _ viewChecks: [CheckConstraint]
    ) async throws(LeibrixError) -> ChangePlan {
        let version = context.planVersion
        let source = try SourceInsertHandler(context).changedSource(change.target.name, change.command)
        if source != nil { try SourceInsertHandler(context).checkSourceInsert(change) }
        let view = try insteadOf(change)
        var table =
            if let own = source ?? view { own } else {
                try TableRules(context).writtenTable(change.target.name, change.command)
            }
        table.checks += viewChecks
        let policies = try ChangePolicies(change, of: table, parsed.text, context)
        if let policies { table = policies.applied(to: table, change.firstKind) }
        let isInstead = table.isInstead(change.command)
        var writer = changeText(table, change.target, parsed)
        writer.isOfView = isInstead
        if !isInstead { writer.nameOthers(of: change, context.planner.namespace) }
        let planner = ChangePlanner(context: context, parsed: parsed, types: types, writer: writer, policies: policies)
        var steps: [ChangeStep] = []
        var conflict: ConflictPlan?
        var drawn: DrawnSource?
        if case .insert(let insert) = change { conflict = try await planner.conflict(insert) }
        // Of DO UPDATE and INSTEAD OF the rows are known only when they are applied.
        let isLate = conflict?.update != nil || isInstead
        switch change {
        case .insert(let insert): steps = [try await planner.insert(insert, returning: isLate ? nil : insert.returning)]
        case .update(var update):
            if isLate { update.returning = nil }
            steps = [try await planner.update(update)]
        case .delete(var delete):
            if isLate { delete.returning = nil }
            steps = [try await planner.delete(delete)]
        case .merge(let merge):
            drawn = try await planner.drawnSource(merge)
            steps = try await planner.merge(merge, drawn: drawn)
        }
        var returningPlan: ReturningPlan?
        if let returning = change.returning, isLate { returningPlan = try await planner.returning(returning) }
        var refits: [ChangeStep.Kind: RefitPlan] = [:]
        if !table.triggers.isEmpty {
            for kind in Set(steps.map(\.kind) + (conflict?.update == nil ? [] : [.update])) {
                refits[kind] = try await planner.refit(kind, returning: conflict?.update == nil ? change.returning : nil, after: steps.first)
            }
        }
        let returned = change.returning.map { returning in
            // The engine has seen rows, and no table.
            let columns = returningPlan?.plan.columns ?? steps.first.map { refits[$0.kind]?.step ?? $0 }.map { Array($0.plan.columns.suffix($0.returning)) } ?? []
            return ResultColumn.all(
                columns.map { DataType.Field($0.name, $0.type) }, parsed.analysis?.columns ?? analyzed(returning, parsed, table, change), context.tableCatalog.types)
        }
        return ChangePlan(
            parsed: parsed, text: text, clientTypes: types, statement: change, table: table, version: version, steps: steps, conflict: conflict,
            returningPlan: returningPlan, refits: refits, drawn: drawn,
            dependence: RowDependence(change, parsed.text, table, context.tableCatalog), returned: returned,
            policies: policies)
    }

    /// Of a change that could not be analyzed as a whole.
    private func analyzed(_ returning: Returning, _ parsed: ParsedQuery, _ table: TableDefinition, _ change: ChangeStatement) -> [AnalyzedColumn]? {
        let relation = "\(sqlIdentifier(table.schema)).\(sqlIdentifier(table.name)) AS \(sqlIdentifier(change.target.reference.name))"
        return StatementSyntax("SELECT \(parsed.text.string(returning.range))\nFROM \(relation)").flatMap {
            QueryAnalyzer.analyze($0, in: context.planner.namespace).columns
        }
    }

    package func changeText(_ table: TableDefinition, _ target: ChangeTarget, _ parsed: ParsedQuery) -> ChangeText {
        var writer = ChangeText(
            table: table, target: target, text: parsed.text, narrowing: TableRules(context).narrowing(target.name)
        ) { (column) throws(LeibrixError) in
            try Self.defaultSQL(column, \.mark)
        }
        writer.hasCollations = context.mayCollate(parsed)
        return writer
    }

    /// A default for the engine: the session's own functions filled in, sequences by their number.
    package static func defaultSQL(_ column: TableColumn, _ facts: (SessionReference) -> String) throws(LeibrixError)
        -> String
    {
        if let identity = column.identity { return facts(.sequence("nextval")) + "CAST(\(identity.sequence) AS BIGINT))" }
        guard let sql = column.defaultSQL else { return "NULL" }
        return try SQLText(sql).forEngine().assemble(session: facts).sql
    }
}

/// Makes the queries of one change and lets the engine describe them.
struct ChangePlanner {
    let context: StatementContext
    let parsed: ParsedQuery
    let types: [DataType?]
    let writer: ChangeText
    /// Needed for rows of another kind than those whose policies the table has among its checks.
    var policies: ChangePolicies?

    var table: TableDefinition { writer.table }

    func described(_ parts: [TextPart], tag: String, scope: RowScope? = nil) async throws(LeibrixError) -> EnginePlan {
        let composed = try parsed.text.forEngine(parts, database: context.server.configuration.database)
        do throws(LeibrixError) {
            return try await context.planner.reading(scope ?? .reader).enginePlan(
                parsed, types, composed: composed, tag: tag)
        } catch {
            throw error.inAssignment()
        }
    }

    private func returned(_ plan: EnginePlan, before: Int) -> Int { plan.description.columns.count - before }

    // MARK: INSERT

    func insert(_ insert: InsertStatement, returning: Returning?) async throws(LeibrixError) -> ChangeStep {
        var sourceColumns = 0
        if case .query(let range) = insert.source {
            let parts: [TextPart] = writer.withClause(insert.with) + [.source(range)]
            sourceColumns = try await described(parts, tag: "INSERT").description.columns.count
        }
        var described = insert
        let constants = ConstantRows(insert, table, parsed.text, context.tableCatalog)
        if constants != nil, case .values(let rows, let range) = insert.source { described.source = .values([rows[0]], range) }
        let rows = try writer.insert(described, sourceColumns: sourceColumns)
        let plan = try await self.described(writer.withReturning(rows, returning), tag: "INSERT")
        let width = table.storedTypes.count + table.checks.count
        var step = ChangeStep(
            kind: .insert, plan: plan, columns: Array(table.storedTypes.indices), checks: table.checks, returning: returned(plan, before: width))
        step.constants = constants
        return step
    }

    /// The indexes that ON CONFLICT names, and the query of DO UPDATE.
    func conflict(_ insert: InsertStatement) async throws(LeibrixError) -> ConflictPlan? {
        guard let conflict = insert.conflict else { return nil }
        var plan = ConflictPlan(indexes: try arbiters(conflict))
        guard case .update(let assignments, let condition) = conflict.action else { return plan }
        let (first, writer) = (highestParameter + 1, checking(.update))
        let row = table.columns.map { DataType.Field($0.name, $0.type) }
        plan.existingParameter = first
        plan.excludedParameter = first + 1
        plan.existingType = .list(.structure([DataType.Field("rowid", .bigInt)] + row))
        plan.excludedType = .list(.structure(row))
        let from: [TextPart] =
            writer.tableRows(first, plan.existingType) + [.text(" AS \(writer.alias) POSITIONAL JOIN ")]
            + writer.tableRows(first + 1, plan.excludedType) + [.text(" AS excluded")]
        // The row as it will be is wanted whole, for RETURNING.
        let (parts, columns) = try writer.update(
            assignments, with: insert.with, from: from, condition: condition.map { [.text(" WHERE "), .source($0)] } ?? [], returning: nil)
        let described = try await described(parts, tag: "INSERT")
        let checks = writer.needsWholeRow(nil) ? writer.table.checks : []
        plan.update = ChangeStep(kind: .update, plan: described, columns: columns, checks: checks, returning: 0)
        return plan
    }

    private func arbiters(_ conflict: OnConflict) throws(LeibrixError) -> [TableID]? {
        switch conflict.arbiter {
        case .any: return nil
        case .constraint(let name):
            guard let key = table.keys.first(where: { $0.name == name.name }) else {
                throw LeibrixError(
                    .undefinedObject, "constraint \"\(name.name)\" for table \"\(table.name)\" does not exist",
                    hint: suggestion(for: name.name, among: table.keys.map(\.name), what: "constraints") ?? "Name a PRIMARY KEY or UNIQUE constraint.",
                    position: name.position)
            }
            return [key.index]
        case .columns(let names):
            var wanted: Set<Int16> = []
            for name in names { wanted.insert(table.columns[try writer.place(name)].attributeNumber) }
            return try found(table.indexes.filter { index in index.isWholeKey && index.columns.map(Set.init) == wanted }, conflict)
        case .inferred(let names, let ranges, let condition):
            var wanted: Set<Int16> = []
            for name in names { wanted.insert(table.columns[try writer.place(name)].attributeNumber) }
            let expressions = Set(ranges.map { parsed.text.canonical($0) })
            let conjuncts = condition.map { parsed.text.conjuncts($0) } ?? []
            return try found(table.indexes.filter { $0.isUnique && $0.isOver(wanted, expressions) && $0.holds(where: conjuncts) }, conflict)
        }
    }

    private func found(_ indexes: [IndexDefinition], _ conflict: OnConflict) throws(LeibrixError) -> [TableID] {
        guard !indexes.isEmpty else {
            throw LeibrixError(
                .syntax, "there is no unique or exclusion constraint matching the ON CONFLICT specification",
                hint: "Name the columns of a PRIMARY KEY, UNIQUE constraint or unique index, and the WHERE of a partial one.",
                position: conflict.position, sqlState: "42P10")
        }
        return indexes.map(\.id)
    }

    var highestParameter: Int { max(types.count, parsed.text.tokens.compactMap(parsed.text.parameterNumber).max() ?? 0) }

    /// RETURNING over rows that the server gives as a parameter.
    func returning(_ returning: Returning) async throws(LeibrixError) -> ReturningPlan {
        let number = highestParameter + 1
        let hasXmax = table.position(ofColumn: "xmax") == nil && parsed.text.tokens(in: returning.range).contains { parsed.text.isWord($0, "xmax") }
        let fields = table.columns.map { DataType.Field($0.name, $0.type) } + (hasXmax ? [DataType.Field("xmax", .bigInt)] : [])
        let type = DataType.list(.structure(fields))
        let parts: [TextPart] =
            [.text("SELECT ")] + (try writer.items(returning)) + [.text(" FROM ")] + writer.tableRows(number, type)
            + [.text(" AS \(writer.alias)")]
        return ReturningPlan(plan: try await described(parts, tag: "INSERT"), parameter: number, rowsType: type, hasXmax: hasXmax)
    }

    // MARK: UPDATE and DELETE

    func update(_ update: UpdateStatement) async throws(LeibrixError) -> ChangeStep {
        var writer = writer
        writer.carriesOthers = !writer.others.isEmpty && !table.triggers("BEFORE", "UPDATE", isOfRows: true).isEmpty
        let (parts, columns) = try writer.update(
            update.assignments, with: update.with, from: writer.sources(update.from), condition: writer.filter(update.condition),
            returning: update.returning)
        let plan = try await described(parts, tag: "UPDATE", scope: policies?.scope(.update))
        let checks = writer.needsWholeRow(update.returning) ? table.checks : []
        return ChangeStep(
            kind: .update, plan: plan, columns: columns, checks: checks, returning: returned(plan, before: 1 + columns.count + checks.count))
    }

    func delete(_ delete: DeleteStatement) async throws(LeibrixError) -> ChangeStep {
        let parts = try writer.delete(
            with: delete.with, from: writer.sources(delete.using), condition: writer.filter(delete.condition), returning: delete.returning)
        let plan = try await described(parts, tag: "DELETE", scope: policies?.scope(.delete))
        return ChangeStep(kind: .delete, plan: plan, columns: [], checks: [], returning: returned(plan, before: 1))
    }
}

extension IndexDefinition {
    /// Whether its keys are these columns and expressions, in any order.
    fileprivate func isOver(_ columns: Set<Int16>, _ expressions: Set<[String]>) -> Bool {
        var (own, texts): (Set<Int16>, Set<[String]>) = ([], [])
        for key in keys {
            switch key.part {
            case .column(let number): own.insert(number)
            case .expression(let sql): texts.insert((try? SQLText(sql))?.canonical() ?? [sql])
            }
        }
        return own == columns && texts == expressions
    }

    /// Whether all rows for which the conjuncts are true are in it.
    fileprivate func holds(where conjuncts: Set<[String]>) -> Bool {
        guard let condition else { return true }
        return (try? SQLText(condition))?.conjuncts().isSubset(of: conjuncts) ?? false
    }
}

extension ChangeText {
    /// Finds the relations beside the table that RETURNING reads; * is the columns of all.
    fileprivate mutating func nameOthers(of change: ChangeStatement, _ namespace: Namespace) {
        let range: Range<Int>? = if case .update(let update) = change { update.from } else if case .delete(let delete) = change { delete.using } else { nil }
        guard let returning = change.returning, let names = range.flatMap(text.fromNames) else { return }
        let bare = ColumnUses.of(text.string(0..<text.bytes.count), in: namespace)?.references.filter { returning.range.contains($0.key) && $0.value.names.count == 1 }
        let owners = Set(bare?.values.compactMap { $0.column.path?.dropLast().last } ?? []).intersection(names)
        let named = owners.union(text.tokens(in: returning.range).compactMap(text.name))
        others = names.filter { (returning.items.contains(.all(of: nil)) || named.contains($0)) && table.position(ofColumn: $0) == nil }
        opensOthers = !owners.isEmpty
    }

    /// Rows given as a parameter of structures, as a relation.
    static func rows(_ parameter: Int, _ type: DataType) -> [TextPart] {
        [.text("(SELECT unnest(CAST("), .parameter(parameter), .text(" AS \(type)), max_depth := 2))")]
    }

    /// The INSERT of a MERGE: one row a pair.
    func mergeInsert(_ insert: InsertStatement, from: [TextPart], condition: [TextPart]) throws(LeibrixError) -> [TextPart] {
        let row = try insertRow(insert)
        return try withChecks(withGenerated(row + [.text(" FROM ")] + from + condition, hasRowID: false))
    }
}

extension ChangePlan {
    /// The query whose last columns are those of RETURNING.
    var returningQuery: EnginePlan? { returningPlan?.plan ?? steps.first.map { (refits[$0.kind]?.step ?? $0).plan } }
}
