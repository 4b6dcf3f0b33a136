// Defaults, checks, generated columns, indexes and views call functions by name. Without the function their table could not be written any more.
internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore

extension FunctionHandler {
    /// Refuses to go on while something calls one of the functions; with `cascade`, drops that. A name that keeps an overload is left alone.
    func dropCallers(of functions: [FunctionDefinition], cascade: Bool) async throws(LeibrixError) {
        for function in functions where isLast(function, without: functions) {
            try await MaterializedViewHandler(context).dropStreams(calling: function, cascade: cascade)
            var done: Set<String> = []
            func calls(_ sql: String?) -> Bool { StoredExpression(sql)?.calls(of: function).isEmpty == false }
            while let caller = context.tableCatalog.dependents(calls).first(where: { !done.contains($0.drop) }) {
                guard cascade else { throw DropHandler.depended("function \(function.name)", caller.name) }
                done.insert(caller.drop)
                _ = try await context.answer(to: caller.drop)
            }
        }
    }

    /// What calls a function goes on calling it under its new name.
    func renameCalls(of old: FunctionDefinition, to new: FunctionDefinition, _ control: StatementControl) async throws(LeibrixError) {
        guard (old.schema, old.name) != (new.schema, new.name), isLast(old, without: [old]) else { return }
        try await context.rewriteTexts(control) { StoredExpression.renaming(old, to: new, in: $0) }
    }

    /// Whether no overload stays that a call of its name could mean.
    private func isLast(_ function: FunctionDefinition, without gone: [FunctionDefinition]) -> Bool {
        !context.tableCatalog.functions.contains { other in
            other.name == function.name && !gone.contains { $0.id == other.id } && (other.schema == function.schema || !other.isNamesake && !function.isNamesake)
        }
    }
}
