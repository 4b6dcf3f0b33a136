// Materialized views of the tables' catalog: those that the host of streams cannot have as its own. When their
// transaction commits they get a stream that keeps their rows. Where none can (all rows of a window function, joins by
// LATERAL) they are computed when they are read.
package import Base
package import Catalog
internal import Platform
package import SQLSyntax
package import SessionCore
package import StreamHost
internal import TableEngine

package struct ComputedViewHandler: StatementWork {
    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    package func computedView(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> ViewDefinition? {
        guard case .view(let id)? = try context.names.lookup(name), let view = context.tableCatalog.view(id),
            view.isMaterialized
        else { return nil }
        return view
    }

    /// CREATE, REFRESH and DROP of a materialized view where there are no streams to ask: in other databases and schemas, and in transactions, which streams
    /// take no part in. nil leaves the statement to them.
    package func performComputed(_ statement: StreamStatement, _ parsed: ParsedQuery) async throws(LeibrixError)
        -> [LeibrixError]?
    {
        let isInTransaction = MaterializedViewHandler(context).isInTransaction
        func hasNoStream(_ name: SQLSyntax.ObjectName) -> Bool {
            (context.server.streams == nil || isInTransaction || context.names.plainName(name) == nil)
                && context.names.streamObject(name) == nil
        }
        switch statement {
        case .createStream(let create)
        where create.isView && create.emission == EmissionClauses()
            && (hasNoStream(create.name) || !create.columns.isEmpty && context.names.streamObject(create.name) == nil):
            // Rows that only pass are no query's.
            let names = parsed.text.tokens(in: create.query).compactMap { parsed.text.name($0) }
            guard !names.contains(where: { context.server.streams?.object($0).map { $0.kind != .view } ?? false })
            else { return nil }
            if let notices = try await replacedComputed(create, parsed) { return notices }
            return try await defineComputed(create, parsed)
        case .refreshView(let name) where hasNoStream(name):
            guard let view = try computedView(name) else {
                throw try context.names.missing(name, wanted: "materialized view")
            }
            return try refresh(view)
        case .drop(let drop) where drop.kind == .view && drop.names.allSatisfy(hasNoStream):
            for name in drop.names where try context.names.lookup(name) != nil {
                guard try computedView(name) != nil else {
                    throw try context.names.missing(name, wanted: "materialized view")
                }
            }
            return try await DefinitionHandler(context).defined(
                .drop(DropRelations(kind: .view, names: drop.names, ifExists: drop.ifExists, cascade: drop.cascade)),
                parsed
            ).notices
        default: return nil
        }
    }

    /// Makes such a view of what streams refused; throws their refusal where the rows are only passing, or where it is not about the query.
    package func computed(
        _ create: CreateStream, _ object: StreamObject, _ parsed: ParsedQuery, _ host: StreamHost,
        instead refusal: LeibrixError
    ) async throws(LeibrixError) -> [LeibrixError] {
        // A SELECT may name columns that depend on a grouped primary key.
        let mayBeSelect = Self.concernsQuery(refusal.code) || refusal.sqlState == "42803"
        guard create.isView, create.emission == EmissionClauses(), mayBeSelect, host.object(object.name) == nil else {
            throw refusal
        }
        let inputs = try? await host.pool.run { () throws(LeibrixError) in try host.relations(in: object) }
        guard !(inputs ?? []).contains(where: { host.object($0).map { $0.kind != .view } ?? false }) else {
            throw refusal
        }
        do throws(LeibrixError) { return try await defineComputed(create, parsed) } catch {
            // What the SELECT itself has wrong is said as a SELECT says it.
            throw error.code == .notSupported ? refusal : error
        }
    }

    private static func concernsQuery(_ code: ErrorCode) -> Bool {
        [
            .streamNotSupported, .streamUnbounded, .streamUnboundedJoin, .streamJoin, .streamOverChanges, .streamName,
            .streamSyntax, .undefinedColumn,
            .syntax, .notSupported, .typeMismatch, .undefinedFunction,
        ].contains(code)
    }

    /// A view without a working stream gets another try at one.
    package func refresh(_ view: ViewDefinition) throws(LeibrixError) -> [LeibrixError] {
        try context.privileges.requireOwner(view.owner, "materialized view", view.name)
        guard let host = context.server.streams else { return [] }
        if CatalogViews(host).computedReason(view.id) != nil { context.work.views.created[view.id] = meaning(of: view) }
        if context.tables?.hasWritten == true { try MaterializedViewHandler(context).show(context.work.views) }
        return []
    }

    /// The view's text has the schemas of all its relations, but for the host's own views.
    private func meaning(of view: ViewDefinition) -> QueryMeaning {
        let profile = context.profile
        return QueryMeaning(
            text: view.sql, dialect: profile.dialect, dayOrder: profile.dayOrder, timeZone: profile.timeZone,
            searchPath: ["public"])
    }

    /// Returns a notice if no stream will keep the view.
    private func defineComputed(_ create: CreateStream, _ parsed: ParsedQuery) async throws(LeibrixError)
        -> [LeibrixError]
    {
        try await context.planner.requireByteOrder(parsed, range: create.query)
        try await context.planner.requireDefaultOrder(parsed, range: create.query)
        var view = CreateView(name: create.name, orReplace: create.orReplace, query: create.query)
        (view.isMaterialized, view.columns) = (true, create.columns)
        let isStandalone: Bool =
            try computedView(create.name) == nil && !context.transaction.isBlock && context.tables?.hasWritten != true
        _ = try await DefinitionHandler(context).defined(.createView(view), parsed)
        guard let made = try computedView(create.name) else { return [] }
        try context.privileges.requireUnrestricted(behind: made)
        var refusal: LeibrixError? = LeibrixError(.notSupported, "only a tenant's first database has streams")
        if let host = context.server.streams {
            let (catalog, meaning) = (context.tableCatalog, meaning(of: made))
            context.work.views.created[made.id] = meaning
            if isStandalone { context.work.views.standalone = made.id }
            // Streams cannot plan with functions and types that are not committed.
            guard context.work.drafts == nil else { return [] }
            refusal = try await host.pool.run { () throws(LeibrixError) in
                CatalogViews(host).refusal(made.id, in: catalog, meaning)
            }
        }
        guard let refusal else { return [] }
        return [
            LeibrixError(
                .streamNotSupported, "materialized view \"\(made.name)\" is computed whenever it is read",
                detail: "No stream can keep it: \(refusal.message).", hint: refusal.hint, sqlState: "00000")
        ]
    }

    /// CREATE OR REPLACE and IF NOT EXISTS where the name is such a view's: it stays one. nil where it is not.
    package func replacedComputed(_ create: CreateStream, _ parsed: ParsedQuery) async throws(LeibrixError)
        -> [LeibrixError]?
    {
        guard create.isView, create.ifNotExists || create.orReplace, let view = try computedView(create.name) else {
            return nil
        }
        guard create.ifNotExists else { return try await defineComputed(create, parsed) }
        return [LeibrixError(.duplicateObject, "materialized view \"\(view.name)\" already exists, skipping")]
    }

    /// Drops those that DROP MATERIALIZED VIEW names, and leaves the others to the streams.
    package func dropComputed(_ drop: DropStreams, _ parsed: ParsedQuery) async throws(LeibrixError) -> (
        rest: [SQLSyntax.ObjectName], notices: [LeibrixError]
    ) {
        guard drop.kind == .view else { return (drop.names, []) }
        var rest: [SQLSyntax.ObjectName] = []
        var mine: [SQLSyntax.ObjectName] = []
        for name in drop.names { if try computedView(name) != nil { mine.append(name) } else { rest.append(name) } }
        guard !mine.isEmpty else { return (rest, []) }
        let dropped = DropRelations(kind: .view, names: mine, ifExists: drop.ifExists, cascade: drop.cascade)
        return (rest, try await DefinitionHandler(context).defined(.drop(dropped), parsed).notices)
    }
}
