internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionChanges
internal import SessionCore
internal import TableEngine

/// What the engine says of the defaults, checks and generated columns of a definition, before it is taken.
struct ExpressionChecks: StatementWork {
    let context: StatementContext

    /// Lets the engine plan every expression of a definition: its errors have positions in the client's text.
    func checkExpressions(
        of table: TableDefinition, _ columns: [ColumnSyntax], _ constraints: [ConstraintSyntax], _ parsed: ParsedQuery
    ) async throws(LeibrixError) {
        for syntax in columns {
            guard let place = table.position(ofColumn: syntax.name.name) else { continue }
            let column = table.columns[place]
            if let range = syntax.defaultValue { try await checkDefault(range, column, parsed) }
            if let range = syntax.generated {
                try refuseGenerated(in: range, of: table, parsed)
                try await checkExpression(range, column.opensCast, column.closesCast, table, parsed)
                try await IndexHandler(context).requireImmutable(range, nil, "generation expression", parsed)
            }
        }
        for constraint in columns.flatMap(\.constraints) + constraints {
            if case .check(let range) = constraint.kind { try await checkExpression(range, "CAST((", ") AS BOOLEAN)", table, parsed) }
        }
    }

    /// Generated columns are computed side by side, from what was written.
    private func refuseGenerated(in range: Range<Int>, of table: TableDefinition, _ parsed: ParsedQuery) throws(LeibrixError) {
        for token in parsed.text.tokens(in: range) where token.isName {
            guard let name = parsed.text.name(token), let place = table.position(ofColumn: name), table.columns[place].generatedSQL != nil else { continue }
            throw LeibrixError(
                .notSupported, "cannot use generated column \"\(name)\" in column generation expression",
                detail: "A generated column cannot reference another generated column.",
                hint: "Write its expression out.", position: parsed.text.position(token), sqlState: "42P17")
        }
    }

    func checkDefault(_ range: Range<Int>, _ column: TableColumn, _ parsed: ParsedQuery) async throws(LeibrixError) {
        let writer = ChangeText(
            table: TableDefinition(id: TableID(0), schema: "", name: "", columns: [], owner: ""),
            target: ChangeTarget(name: SQLSyntax.ObjectName([Identifier("t", position: 1)]), range: 0..<0), text: parsed.text, defaultSQL: { _ in "NULL" })
        let composed = try parsed.text.forEngine([.text("SELECT ")] + (try writer.value(.expression(range), column)))
        do throws(LeibrixError) {
            let plan = try await context.planner.enginePlan(parsed, [], composed: composed, tag: "SELECT")
            // A text that is no value of the type would fail every INSERT.
            if case let tokens = parsed.text.tokens(in: range), tokens.count == 1, tokens.allSatisfy(\.isString), column.type.base != .varchar {
                _ = try await context.rows(of: plan)
            }
        } catch {
            throw error.inAssignment()
        }
        try await requireOneRow(range, "DEFAULT expressions", from: "", parsed)
    }

    /// Refuses aggregates and windows, as the engine does in a condition.
    private func requireOneRow(_ range: Range<Int>, _ place: String, from: String, _ parsed: ParsedQuery) async throws(LeibrixError) {
        guard parsed.text.tokens(in: range).contains(where: { $0.kind == .leftParen }) else { return }
        do throws(LeibrixError) {
            _ = try await context.planner.enginePlan(
                parsed, [], composed: try parsed.text.forEngine([.text("SELECT 1\(from) WHERE ("), .source(range), .text("\n) IS NULL")]), tag: "SELECT")
        } catch {
            guard error.shows(.aggregateInCondition) else { throw error }
            throw LeibrixError(.grouping, "aggregate and window functions are not allowed in \(place)", hint: "Compute it from the one row.", position: error.position)
        }
    }

    func checkExpression(
        _ range: Range<Int>, _ opens: String, _ closes: String, _ table: TableDefinition, _ parsed: ParsedQuery
    ) async throws(LeibrixError) {
        if let word = parsed.text.tokens(in: range).first(where: { parsed.text.isWord($0, "select") }) {
            throw LeibrixError(
                .notSupported, "cannot use subquery in check constraint or generated column", hint: "Use a FOREIGN KEY, or compute it in the statement.",
                position: parsed.text.position(word))
        }
        _ = try await rowExpression(range, opens, closes, table, parsed)
        try await requireOneRow(range, "check constraints and generated columns", from: Self.emptyRow(table), parsed)
    }

    /// An expression over a table's row, as the engine plans it.
    func rowExpression(
        _ range: Range<Int>, _ opens: String, _ closes: String, _ table: TableDefinition, _ parsed: ParsedQuery
    ) async throws(LeibrixError) -> EnginePlan {
        let composed = try parsed.text.forEngine([.text("SELECT " + opens), .source(range), .text(closes + Self.emptyRow(table))])
        return try await context.planner.enginePlan(parsed, [], composed: composed, tag: "SELECT")
    }

    /// FROM a row of the table's columns, all NULL.
    static func emptyRow(_ table: TableDefinition) -> String {
        let columns = table.columns.map { "CAST(NULL AS \($0.type)) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")
        return " FROM (SELECT \(columns)) AS \(sqlIdentifier(table.name))"
    }
}
