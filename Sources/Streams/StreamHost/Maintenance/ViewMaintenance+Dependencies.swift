package import Base
package import Catalog
internal import ColumnBinding
internal import Columnar
internal import Platform
internal import SQLPlanning
internal import SQLSyntax
internal import StreamEngine
internal import TableEngine

extension ViewMaintenance {
    /// The objects with all that read them, directly or not, in the order of their creation.
    func withReaders(_ objects: [StreamObject]) -> [StreamObject] {
        var (open, found) = (objects, [Int64: StreamObject]())
        while let next = open.popLast() {
            guard found.updateValue(next, forKey: next.number) == nil else { continue }
            open += host.readers(of: next) + [next.lateName.flatMap(host.object)].compactMap(\.self)
        }
        return found.values.sorted { $0.number < $1.number }
    }

    /// What cannot stay without an object: streams, views and sinks of the host, and views of the catalog.
    package func dependents(of object: StreamObject, in catalog: TableCatalog) -> (
        streams: [StreamObject], views: [ViewDefinition]
    ) {
        let all = withReaders([object]).filter { $0.backing == nil }
        let names = all.map { $0.name.lowercased() }.filter { catalog.lookup(schema: "public", engineName: $0) == nil }
        let views = catalog.views.filter { view in
            guard names.contains(where: { view.sql.lowercased().contains($0) }) else { return false }
            let read = (try? host.parser.read(view.sql).relations) ?? []
            return read.contains { $0.isInPublic && names.contains($0.name.lowercased()) }
        }
        return (all.filter { $0.number != object.number }, views)
    }

    /// Whether it reads a source or a stream, whose rows only pass.
    package func readsEvents(_ object: StreamObject) -> Bool { readsEvents(object, besides: []) }

    /// `ignored` has names in lower case.
    package func readsEvents(_ object: StreamObject, besides ignored: Set<String>) -> Bool {
        let inputs = Set<String>(host.inputs(of: object)).subtracting(ignored)
        return host.objects.contains { $0.kind != .view && inputs.contains($0.name.lowercased()) }
    }

    /// Whether its rows follow from tables and views as they are now.
    private func isDerived(_ object: StreamObject) -> Bool {
        object.kind == .view && object.lookups.isEmpty && object.asked.isEmpty && !readsEvents(object)
    }

    /// Whether it and its readers can be made again with nothing lost.
    package func isRebuildable(_ object: StreamObject) -> Bool { withReaders([object]).allSatisfy(isDerived) }

    /// The streams, views and sinks that call a function.
    package func callers(of function: FunctionDefinition, in catalog: TableCatalog) -> [StreamObject] {
        let all = catalog.functions
        return host.namedObjects.filter {
            catalog.functions(calledBy: $0.query ?? "", among: all).contains { $0.id == function.id }
        }
    }

    /// The views that must be made again with a transaction's functions: a row must be retracted with the value that
    /// it was added with. Throws where a stream cannot follow the change. The others go on with their state.
    package func callersOfChangedFunctions(_ changes: ViewChanges, _ catalog: TableCatalog) throws(LeibrixError)
        -> (outdated: [StreamObject], hasOthers: Bool)
    {
        guard let committed = host.tables?.catalog else { return ([], false) }
        var (outdated, hasOthers): ([StreamObject], Bool) = ([], false)
        for old in committed.functions where catalog.function(old.id)?.behaviour != old.behaviour {
            let isCallable = catalog.functions.contains {
                $0.schema == old.schema && $0.name == old.name && !$0.runsStatements
            }
            for caller in callers(of: old, in: committed)
            where caller.failure == nil && changes.dropped[caller.name] == nil {
                // Events are never retracted: later ones get the new function.
                let retracted: String = host.engine.retractedCalls(of: caller.queryStream).joined(separator: ", ")
                if isCallable, host.inputs(of: caller).allSatisfy({ host.engine.changes(of: $0) != .retract }),
                    !committed.functions(calledBy: retracted).contains(where: { $0.id == old.id })
                {
                    hasOthers = true
                    continue
                }
                guard isCallable, isRebuildable(caller) else {
                    throw LeibrixError(
                        .objectInUse, "cannot change function \(old.name) because other objects depend on it",
                        detail: "\(caller.kind.rawValue.lowercased()) \(caller.name) depends on function \(old.name)",
                        hint: "Drop it, change the function, and create it again. \(StreamHost.lossWarning)",
                        sqlState: "2BP01")
                }
                outdated.append(caller)
            }
        }
        return (outdated, hasOthers)
    }

    /// The SELECT that computes one of the host's views; nil where only a stream can.
    package func query(computing view: StreamObject, in catalog: TableCatalog) -> String? {
        guard isDerived(view), let meaning = view.meaning, let text = try? SQLText(meaning.text),
            case let columns = host.columns(of: view.name) ?? view.columns, !columns.isEmpty
        else { return nil }
        let calls = zip(text.tokens, text.tokens.dropFirst()).filter { $1.kind == .leftParen }.compactMap {
            text.name($0.0)
        }
        guard Set(calls).isDisjoint(with: ["tumble", "hop", "slide", "session", "cumulate", "proctime"]) else {
            return nil
        }
        let sql = text.qualifying { name in
            view.searchPath(for: name).first { catalog.lookup(schema: $0, engineName: name) != nil }
        }
        let list = columns.enumerated().map { "CAST(c\($0) AS \($1.type)) AS \(sqlIdentifier($1.name))" }
        let aliases = columns.indices.map { "c\($0)" }.joined(separator: ", ")
        // Like its stream, it knows columns by their names.
        let mark: String = ColumnBindings().mark
        return "SELECT \(list.joined(separator: ", ")) FROM (\(sql)\(mark)\n) AS computed (\(aliases))"
    }

    /// What the author of a new stream or view should know.
    package func notices(of name: String, hasLostEvents: Bool) -> [LeibrixError] {
        var notices: [(message: String, hint: String)] = []
        let meaning = host.object(name)?.meaning
        if hasLostEvents {
            notices.append(("starts empty: the earlier rows and totals are discarded", "A source keeps no rows."))
        }
        if meaning?.ignoresOrder == true {
            notices.append(("keeps its rows in no order", "Write ORDER BY where it is read."))
        }
        if meaning?.roundsNumerics == true {
            notices.append(
                ("rounds numerics to 10 digits behind the point", "Declare the source's column as numeric(p, s)."))
        }
        return notices.map { LeibrixError(.streamNotSupported, "\"\(name)\" \($0)", hint: $1, sqlState: "00000") }
            + host.engine.warnings(of: host.object(name)?.queryStream ?? name)
    }
}
