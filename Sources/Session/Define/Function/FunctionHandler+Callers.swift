// Defaults, checks, generated columns, indexes and views call functions by name. Without the function their table could not be written any more.
internal import Base
internal import Catalog
internal import SQLSyntax

extension FunctionHandler {
    /// Refuses to go on while something calls one of the functions; with `cascade`, drops that. A name that keeps an overload is left alone.
    func dropCallers(of functions: [FunctionDefinition], cascade: Bool) async throws(LeibrixError) {
        let staying = context.tableCatalog.functions.filter { function in !functions.contains { $0.id == function.id } }
        for function in functions {
            let others = staying.filter { $0.name == function.name }
            guard !others.contains(where: { $0.schema == function.schema || !$0.isNamesake && !function.isNamesake }) else { continue }
            var done: Set<String> = []
            while let caller = context.tableCatalog.callers(of: function).first(where: { !done.contains($0.drop) }) {
                guard cascade else { throw DropHandler.depended("function \(function.name)", caller.name) }
                done.insert(caller.drop)
                _ = try await context.answer(to: caller.drop)
            }
        }
    }
}

extension TableCatalog {
    /// Each with the statement that drops it.
    fileprivate func callers(of function: FunctionDefinition) -> [(name: String, drop: String)] {
        func calls(_ sql: String?) -> Bool {
            guard let text = sql.flatMap({ try? SQLText($0) }) else { return false }
            return text.tokens.indices.dropLast().contains { place in
                guard text.token(at: place + 1).kind == .leftParen, text.name(text.tokens[place]) == function.name else { return false }
                return place > 1 && text.token(at: place - 1).kind == .dot ? text.name(text.token(at: place - 2)) == function.schema : !function.isNamesake
            }
        }
        var found = views.filter { $0.partition == nil && calls($0.definition) }.map { view in
            (name: "view \(view.name)", drop: "DROP \(view.isMaterialized ? "MATERIALIZED " : "")VIEW \(sqlIdentifier(view.schema)).\(sqlIdentifier(view.name)) CASCADE")
        }
        for table in tables {
            let alter = "ALTER TABLE \(table.quotedName)"
            for index in table.indexes where index.derivedSQL.contains(where: calls) {
                found.append(("index \(index.name)", "DROP INDEX \(sqlIdentifier(table.schema)).\(sqlIdentifier(index.name))"))
            }
            for check in table.checks where calls(check.sql) {
                found.append(("constraint \(check.name) on table \(table.name)", "\(alter) DROP CONSTRAINT \(sqlIdentifier(check.name))"))
            }
            for column in table.columns where calls(column.defaultSQL) || calls(column.generatedSQL) {
                let name = sqlIdentifier(column.name)
                found.append(
                    ("column \(column.name) of table \(table.name)", column.generatedSQL == nil ? "\(alter) ALTER \(name) DROP DEFAULT" : "\(alter) DROP \(name) CASCADE")
                )
            }
        }
        return found
    }
}
