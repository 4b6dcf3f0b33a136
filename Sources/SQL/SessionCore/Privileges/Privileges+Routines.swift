// USAGE on a routine's schema. As in PostgreSQL it is needed to name the routine, not to reach it through a view,
// default, check or trigger that somebody else has defined. There are two checks: of the names in a statement, and of
// each call that the session runs, because the engine chooses among overloads without regard to schemas.
package import Base
internal import Catalog
internal import ControlStore
package import SQLSyntax

extension Privileges {
    /// The engine's own names for routines, which do not say whose they are.
    private static let internalPrefixes = [
        "lbx_called", "lbx_function_", "lbx_choice_", FunctionMacros.procedurePrefix,
    ]

    /// For the routines that a statement names, and those named by bodies that the engine inlines into it.
    package func requireUsage(ofRoutinesIn statement: SQLText) throws(LeibrixError) {
        guard !context.user.isAdministrator else { return }
        let functions = context.tableCatalog.functions
        let closed = Set(functions.map(\.schema)).filter { (try? requireUsage(of: $0)) == nil }
        guard let anyClosed = closed.min() else { return }
        let byName = Dictionary(grouping: functions) { $0.name.lowercased() }
        var (texts, seen) = ([statement], Set<TableID>())
        while let text = texts.popLast() {
            for (schema, name) in text.routineNames {
                if Self.internalPrefixes.contains(where: name.hasPrefix) || name.hasSuffix(FunctionMacros.calledSuffix)
                {
                    try requireUsage(of: anyClosed)
                }
                // The engine calls a routine whose name is taken "schema.name".
                for schema in closed where name.hasPrefix(schema.lowercased() + ".") { try requireUsage(of: schema) }
                let named = byName[name] ?? []
                let inSchema = named.filter { $0.schema.lowercased() == schema }
                let candidates = inSchema.isEmpty ? named.filter { !$0.isNamesake } : inSchema
                let usable = candidates.filter { !closed.contains($0.schema) }
                if usable.isEmpty, let first = candidates.first { try requireUsage(of: first.schema) }
                for function in usable where !function.runsStatements && seen.insert(function.id).inserted {
                    texts.append(try SQLText(function.body))
                }
            }
        }
    }

    func requireUsage(toCall function: FunctionDefinition) throws(LeibrixError) {
        do throws(LeibrixError) { try requireUsage(of: function.schema) } catch {
            let (catalog, name) = (context.tableCatalog, function.name.lowercased())
            func calls(_ sql: String?) -> Bool {
                sql?.lowercased().contains(name) == true && StoredExpression(sql)?.calls(of: function).isEmpty == false
            }
            let domains = catalog.types.compactMap(\.domain).flatMap { domain -> [String?] in
                domain.checks.map { $0.sql } + [domain.defaultSQL]
            }
            let defaults = catalog.functions.flatMap(\.parameters).map(\.defaultSQL)
            if catalog.dependents(calls).isEmpty, !(domains + defaults).contains(where: calls) { throw error }
        }
    }
}

extension SQLText {
    /// After these words, a name with brackets is a relation or a routine that is being defined.
    private static let beforeOtherNames = ["into", "table", "view", "references", "exists", "function", "procedure"]

    /// Every `[schema.]name(` that may be a call, in lower case.
    fileprivate var routineNames: [(schema: String?, name: String)] {
        tokens.indices.dropFirst().compactMap { place in
            guard token(at: place + 1).kind == .leftParen, let routine = name(tokens[place]) else { return nil }
            let isQualified = place > 2 && tokens[place - 1].kind == .dot
            let before = place - (isQualified ? 3 : 1)
            let isOfTrigger = before > 0 && isWord(tokens[before - 1], "execute")
            guard isOfTrigger || !Self.beforeOtherNames.contains(where: { isWord(tokens[before], $0) }) else {
                return nil
            }
            return (isQualified ? name(tokens[place - 2])?.lowercased() : nil, routine.lowercased())
        }
    }
}
