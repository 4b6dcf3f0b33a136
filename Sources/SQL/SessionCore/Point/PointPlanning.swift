// Planning of point statements: the tree is the analyzer's, and PointPlanner decides what an index or a few rows answer of it. Whatever is not
// understood stays with the general plan, so nothing here fails.
internal import Analyzer
package import Base
package import Catalog
package import Columnar
internal import DuckDBKit
internal import SQLPlanning
package import SQLSyntax
internal import TableEngine

package struct PointPlanning: StatementWork {
    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    private var collation: String { context.server.collations.ofTables }

    /// A query whose parameters and columns the analyzer can tell, planned without the engine; nil for any other.
    func analyzedPoint(_ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?]) -> PreparedStatement? {
        guard let analysis = context.planner.analysis(parsed, nil, types), analysis.refusal == nil,
            let analyzed = analysis.columns,
            let parameterTypes = analysis.heldTypes(given: types, in: parsed.text),
            let plan = pointSelect(parsed.sql, parsed.text, analysis, parameterTypes), plan.outputs.count == analyzed.count,
            zip(plan.outputs, analyzed).allSatisfy({ $0.hasType(of: $1) })
        else { return nil }
        let columns = ResultColumn.all(zip(plan.outputs, analyzed).map { DataType.Field($1.name ?? $0.name ?? "", $0.type) }, analyzed, context.tableCatalog.types)
        let point = PointStatement(
            parsed: parsed, text: text, clientTypes: types, parameterTypes: parameterTypes, plan: plan, general: .query(nil), version: context.planVersion,
            columns: columns,
            privileges: [.select], collation: collation)
        return PreparedStatement(
            text: text, parameterTypes: parameterTypes, outcome: .rows(columns), plan: StatementPlan.point(point),
            declaredParameters: analysis.declaredParameters(parameterTypes))
    }

    /// A query that the engine has described; nil where the engine answers it, too. `range` is the query's part of the text.
    func pointQuery(_ parsed: ParsedQuery, range: Range<Int>? = nil, _ text: StatementText, _ types: [DataType?], _ general: EnginePlan) -> PointStatement? {
        let description = general.description
        guard general.isPlain, general.prefix.isEmpty, general.suffix.isEmpty, description.readsTables || description.relations.isEmpty else { return nil }
        // A parameter that the engine reads as another type is not the evaluator's to read.
        let known = description.parameterTypes.enumerated().map { place, type in description.casts[place + 1] ?? type == type ? type : nil }
        let (sql, analysis) = (range.map { parsed.text.string($0) } ?? parsed.sql, general.parsed.analysis)
        let plan = pointSelect(sql, parsed.text, analysis, known) ?? pointJoin(sql, parsed.text, analysis, known)
        guard let plan, plan.gives(general.columns) else { return nil }
        return PointStatement(
            parsed: parsed, text: text, clientTypes: types, parameterTypes: description.parameterTypes, plan: plan, general: .query(general),
            version: context.planVersion,
            columns: general.columns, privileges: [.select], collation: collation)
    }

    /// The query of an EXPLAIN as a point statement; nil where the engine answers it.
    package func explainedPoint(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], _ query: Range<Int>
    ) async throws(LeibrixError) -> PointStatement? {
        guard context.server.tables != nil else { return nil }
        return pointQuery(parsed, range: query, text, types, try await context.planner.enginePlan(parsed, types, range: query, tag: "SELECT"))
    }

    /// nil where the engine computes the change.
    package func pointChange(
        _ parsed: ParsedQuery, _ text: StatementText, _ types: [DataType?], _ general: GeneralChange
    ) -> PointStatement? {
        guard let syntax = pointSyntax(parsed.sql, parsed.text),
            var planner = planner(general.table, parsed.text, general.parameterTypes)
        else { return nil }
        // A CHECK may compare a character(n) with a constant whose blanks mean nothing.
        for check in general.table.checks where !general.table.hasFixedLengths {
            planner.checks[check.id] = SQLPlanning.Expression(stored: check.sql)
        }
        guard
            let plan = syntax.rowChange(
                of: general.table, arbiter: general.statement.pointArbiter, general.parsed.analysis, planner),
            plan.gives(general.returned ?? [])
        else { return nil }
        return PointStatement(
            parsed: parsed, text: text, clientTypes: types, parameterTypes: general.parameterTypes, plan: plan, general: .change(general), version: context.planVersion,
            columns: general.returned ?? [], privileges: plan.privileges, collation: collation)
    }

    /// The evaluator knows PostgreSQL's meaning alone.
    private func pointSyntax(_ sql: String, _ text: SQLText) -> StatementSyntax? {
        guard context.server.tables != nil, context.derived.profile.dialect != .duckDB, text.tokens.count <= SessionLimits.pointTokensMax else { return nil }
        return StatementSyntax(sql)
    }

    private func pointSelect(_ sql: String, _ text: SQLText, _ analysis: Analysis?, _ parameterTypes: [DataType?]) -> PointPlan? {
        guard let query = pointSyntax(sql, text)?.rowQuery(analysis) else { return nil }
        let table = query.relations.first.flatMap(table)
        guard table != nil || query.relations.isEmpty else { return nil }
        let plan = planner(table, text, parameterTypes)?.select(query) { table in
            !table.hasFixedLengths && text.tokens.count <= SessionLimits.fewRowsTokensMax
                && context.server.tables?.hasMoreVersions(than: PointRun.versionsMax, in: table.id) == false
        }
        return plan?.outputs.allSatisfy { PointLayout.holds($0.type) } == true ? plan : nil
    }

    private func pointJoin(_ sql: String, _ text: SQLText, _ analysis: Analysis?, _ types: [DataType?]) -> PointPlan? {
        guard let query = pointSyntax(sql, text)?.joinQuery(analysis),
            query.tables.allSatisfy({ table($0.name).flatMap { planner($0, text, types) } != nil })
        else { return nil }
        return planner(nil, text, types)?.join(query)
    }

    private func table(_ name: TableName) -> TableDefinition? {
        let planner = PointPlanner(catalog: context.tableCatalog, searchPath: context.searchSchemas, parameterTypes: [])
        // Of two names that differ by case alone, the planner would find the one in lower case.
        guard context.tableCatalog.twins.engineName(name.name) == name.name, let table = planner.table(name) else {
            return nil
        }
        // A dataset or a stream of that name may come before it in the search path.
        let first = name.schema == nil ? context.planner.namespace.relation(schema: nil, name: name.name) : nil
        return first.map { $0.schema == table.schema } ?? true ? table : nil
    }

    /// nil for a table whose policies restrict the user, and where a constant has blanks at its end, which mean
    /// nothing beside a character(n): the evaluator compares all of them.
    private func planner(_ table: TableDefinition?, _ text: SQLText, _ parameterTypes: [DataType?]) -> PointPlanner? {
        if let table, context.rowRules(on: table.id) != nil { return nil }
        if table?.hasFixedLengths == true, text.tokens.contains(where: { $0.isString && text.stringValue($0)?.hasSuffix(" ") == true }) { return nil }
        let derived = table.map { [$0.id: $0.derived.map { SQLPlanning.Expression(stored: $0.sql) }] } ?? [:]
        return PointPlanner(catalog: context.tableCatalog, searchPath: context.searchSchemas, parameterTypes: parameterTypes, derived: derived)
    }
}

extension Analysis {
    /// One type for each parameter; nil where the engine has a say in one: it gives a number its column's digits, and reads jsonb as a text.
    fileprivate func heldTypes(given: [DataType?], in text: SQLText) -> [DataType]? {
        let count = max(given.count, text.tokens.lazy.compactMap(text.parameterNumber).max() ?? 0)
        guard count <= SessionLimits.pointTokensMax else { return nil }
        let types = (0..<count).compactMap { place in (place < given.count ? given[place] : nil) ?? parameters[place + 1]?.parameterType }
        return types.count == count && !types.contains { $0.isDecimal || $0.isJSONB } ? types : nil
    }
}

extension PointOutput {
    /// Whether the engine will have the same type, should the rows become too many. The digits of a decimal that is computed are the engine's to tell.
    fileprivate func hasType(of column: AnalyzedColumn) -> Bool {
        if case .column = source { return true }
        guard !type.isDecimal, let wanted = column.type, column.name != nil else { return false }
        return (wanted.oid == PostgresOID.unknown ? .varchar : wanted.parameterType) == type
    }
}

extension PointPlan {
    /// The engine has described the columns; a plan whose types differ would give other values.
    fileprivate func gives(_ columns: [ResultColumn]) -> Bool { outputs.map(\.type) == columns.map(\.type) && columns.allSatisfy { PointLayout.holds($0.type) } }

    fileprivate var privileges: [TablePrivilege] {
        switch self {
        case .select: [.select]
        case .insert(let plan): plan.conflict?.assignments == nil ? [.insert] : [.insert, .update]
        case .update: [.update, .select]
        case .delete: [.delete, .select]
        }
    }
}

extension ChangeStatement {
    /// nil without ON CONFLICT, and where only the general way finds the index.
    fileprivate var pointArbiter: PointInsertion.Conflict.Arbiter? {
        guard case .insert(let insert) = self else { return nil }
        return switch insert.conflict?.arbiter {
        case .any?: .any
        case .columns(let names)?: .columns(names.map(\.name))
        case .constraint(let name)?: .constraint(name.name)
        case .inferred?, nil: nil
        }
    }
}

extension TableDefinition {
    /// Whether it has columns of type character(n), which are stored without the blanks at their end.
    var hasFixedLengths: Bool { columns.contains { column in if case .fixedLength? = column.modifier { column.type == .varchar } else { false } } }
}

/// What a point statement knows of the general plan of its change. A class, so that it reads the fields directly.
package final class GeneralChange: Sendable {
    let parsed: ParsedQuery
    let statement: ChangeStatement
    let table: TableDefinition
    let parameterTypes: [DataType]
    let returned: [ResultColumn]?
    let plan: StatementPlan
    let requirePrivileges: @Sendable (Privileges) throws(LeibrixError) -> Void

    package init(
        parsed: ParsedQuery, statement: ChangeStatement, table: TableDefinition, parameterTypes: [DataType],
        returned: [ResultColumn]?, plan: StatementPlan,
        requirePrivileges: @escaping @Sendable (Privileges) throws(LeibrixError) -> Void
    ) {
        (self.parsed, self.statement, self.table) = (parsed, statement, table)
        (self.parameterTypes, self.returned, self.plan) = (parameterTypes, returned, plan)
        self.requirePrivileges = requirePrivileges
    }
}
