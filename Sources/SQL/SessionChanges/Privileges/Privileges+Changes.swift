internal import Analyzer
package import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import DuckDBKit
internal import SQLPlanning
internal import SQLSyntax
internal import SessionCore
internal import StreamHost
internal import TableEngine

extension Privileges {
    package func requirePrivileges(_ plan: ChangePlan) throws(LeibrixError) {
        let wanted: Set<TablePrivilege> =
            switch plan.statement {
            case .insert: plan.conflict?.update == nil ? [.insert] : [.insert, .update]
            case .update: [.update]
            case .delete: [.delete]
            case .merge: Set(plan.steps.map { $0.kind == .insert ? .insert : $0.kind == .update ? .update : .delete })
            }
        for privilege in wanted { try require(privilege, on: plan.table) }
        guard !context.user.isAdministrator else { return }
        if reads(plan.statement, of: plan.table, plan.parsed.text) { try require(.select, on: plan.table) }
        if let drawn = plan.drawn { try requireReadable(drawn.plan) }
        for step in plan.steps { try requireReadable(step.plan, except: step.kind == .insert ? [] : [plan.table.id]) }
    }

    /// Whether a change looks at the columns of the rows it changes.
    func reads(_ statement: ChangeStatement, of table: TableDefinition, _ text: SQLText) -> Bool {
        func varies(_ clause: Range<Int>?) -> Bool { clause.map { !text.isConstant($0) } ?? false }
        if varies(statement.returning?.range) { return true }
        switch statement {
        case .insert(let insert):
            if case .update? = insert.conflict?.action { return true }
            return false
        case .update(let update):
            return varies(update.condition) || update.from != nil || update.with != nil
                || update.assignments.contains { mayRead($0, table, as: statement.target.reference.name, text) }
        case .delete(let delete): return varies(delete.condition) || delete.using != nil
        case .merge: return true
        }
    }

    /// By its words: the table, a column of it, or a function that could read it.
    private func mayRead(_ assignment: Assignment, _ table: TableDefinition, as alias: String, _ text: SQLText) -> Bool
    {
        guard assignment.path.isEmpty, case .value(let value) = assignment.source else { return true }
        guard case .expression(let range) = value else { return false }
        let names = table.columns.map(\.name) + context.tableCatalog.functions.map(\.name) + [table.name, alias]
        return !Set(names.map { $0.lowercased() }).isDisjoint(
            with: text.tokens(in: range).compactMap { text.name($0)?.lowercased() })
    }

    func requirePrivileges(_ plan: LockingPlan) throws(LeibrixError) {
        try requireReadable(plan.plan)
        for target in plan.targets {
            if let table = context.tableCatalog.table(target.table) { try require(.update, on: table) }
        }
    }
}

extension SQLText {
    private static let constantWords: [String] = ["true", "false", "null", "and", "or", "not", "is", "as"]
    private static let constantSymbols: [String] = ["=", "<>", "!=", "<", "<=", ">", ">=", "+", "-", "||"]

    /// Whether the text is made of literals and parameters alone. It lists what is harmless, since a row can be read
    /// without a column's name: by `*`, `#1` or `COLUMNS(…)`.
    fileprivate func isConstant(_ range: Range<Int>) -> Bool {
        var isLabelOrType = false
        return tokens(in: range).allSatisfy { token in
            defer { isLabelOrType = token.kind == .cast || isWord(token, "as") }
            switch token.kind {
            case .integer, .number, .parameter, .leftParen, .rightParen, .comma, .cast: return true
            case .symbol: return Self.constantSymbols.contains { isSymbol(token, $0) }
            default:
                return token.isString || isLabelOrType && token.isName
                    || Self.constantWords.contains { isWord(token, $0) }
            }
        }
    }
}
