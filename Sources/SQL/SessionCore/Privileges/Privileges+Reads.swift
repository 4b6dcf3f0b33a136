// Every query that the engine runs for a user comes by here, also those that are part of a change or a definition.
package import Base
package import Catalog
internal import ColumnBinding
internal import ControlStore
internal import DuckDBKit
internal import SQLSyntax
internal import StreamHost
internal import TableEngine
internal import Visitors

extension Privileges {
    /// DuckDB's functions that read whatever a text names, or tell of rows that a query leaves out. They need the right
    /// to read everything.
    static let readersByText = [
        "query", "query_table", "json_execute_serialized_sql", "json_serialize_plan", "stats", "pragma_table_info",
        "pragma_show",
    ]
    /// Those that change the engine for all its users, or show their statements.
    static let ofAdministrators: [String] = [
        "enable_logging", "disable_logging", "enable_profiling", "disable_profiling", "duckdb_logs",
        "truncate_duckdb_logs", "checkpoint", "force_checkpoint",
    ]

    /// SELECT on all that a query names, itself or in the functions that it calls. `exempt` are relations that the server has put into it.
    package func requireReadable(_ plan: EnginePlan, except exempt: [TableID] = []) throws(LeibrixError) {
        let (rights, named) = (context.rightsSnapshot, plan.description.named)
        do throws(LeibrixError) {
            try requireUsage(ofRoutinesIn: plan.parsed.text)
            for name in named.functions where Self.ofAdministrators.contains(name) {
                try context.session.refuseInToolCall(name + "()")
            }
            try context.user.isAdministrator ? requireOwnDatasets(named) : requireReadable(named, exempt)
        } catch {
            try context.session.rights.requireCurrent(rights, for: named)
            throw error
        }
        try context.session.rights.requireCurrent(rights, for: named)
    }

    /// For the moment when a plan is run: another session may have replaced a function since the query was described.
    func lateCheck(_ plan: EnginePlan, except exempt: [TableID] = []) -> (
        @Sendable (ReferencedObjects) throws(LeibrixError) -> Void
    )? {
        guard !context.user.isAdministrator else { return nil }
        return { [rights = context.rightsSnapshot] (names) throws(LeibrixError) in
            try context.session.rights.requireCurrent(rights, for: names)
            try requireKnown(names)
            if !plan.description.named.covers(names) { try requireReadable(names, exempt) }
        }
    }

    func requireReadable(_ named: ReferencedObjects, _ exempt: [TableID]) throws(LeibrixError) {
        let (catalog, functions) = (context.tableCatalog, named.functions)
        if let name = functions.first(where: Self.ofAdministrators.contains) {
            throw LeibrixError(.permissionDenied, "permission denied for function \(name)", hint: "Only administrators call it.")
        }
        // A visitor's statement names only what was published, which takes the place of grants.
        if Visitor.tenant(ofUser: context.login.name) != nil, functions.isEmpty {
            for view in relations(named).compactMap(catalog.view) { try requireOwnersRights(behind: view, named) }
            return
        }
        try requireReadableDatasets(named)
        if let name = functions.first, let rules = context.derived.tablePolicies.own.first {
            throw rules.relation.refusal(of: "\(name)()", to: context.user.name)
        }
        for id in relations(named) where !exempt.contains(id) || !functions.isEmpty {
            if let table = catalog.table(id) { try require(.select, on: table) }
            if let sequence = catalog.sequence(id) { try require(oneOf: [.select], on: sequence) }
            guard let view = catalog.view(id) else { continue }
            try require(.select, on: view)
            try requireOwnersRights(behind: view, named)
        }
        guard let host = context.server.streams else { return }
        let names = named.relations.filter { ["public", "main"].contains($0.schema) }.map(\.name)
        for object in functions.isEmpty ? names.compactMap({ host.object($0) }) : host.namedObjects {
            try require(.select, on: object)
        }
    }

    private func relations(_ named: ReferencedObjects) -> [TableID] {
        let catalog = context.tableCatalog
        guard named.functions.isEmpty else { return catalog.tables.map(\.id) + catalog.views.map(\.id) + catalog.sequences.map(\.id) }
        return named.relations.compactMap { catalog.lookup(schema: $0.schema == "main" ? "public" : $0.schema, engineName: $0.name)?.id }
    }

    /// Also for an administrator, whose functions and materialized views pass rows on to others.
    private func requireOwnDatasets(_ named: ReferencedObjects) throws(LeibrixError) {
        let catalog: TableCatalog = context.tableCatalog
        for view in named.functions.isEmpty ? relations(named).compactMap(catalog.view) : [] {
            if let error = catalog.views(from: view).firstNonNil({ $0.displacement(in: catalog) }) { throw error }
        }
    }

    /// A view shows what its owner, or with security_invoker its user, may read now.
    func requireOwnersRights(behind first: ViewDefinition, _ named: ReferencedObjects) throws(LeibrixError) {
        let catalog = context.tableCatalog
        let invoker: String? = Visitor.tenant(ofUser: context.login.name) == nil ? context.user.name : nil
        for (view, role) in catalog.readers(from: first, invoker: invoker) {
            if let error = view.displacement(in: catalog) { throw error }
            if context.users.user(role)?.isAdministrator == true, !view.isInvoker || role != invoker { continue }
            try requireDatasets(behind: view, of: role, named)
            let requester = Requester(roles: roles(ofViewReader: role))
            let reading: String = "View \(view.name) reads it as its \(view.isInvoker ? "user" : "owner")"
            for stream in context.server.streams?.namedObjects ?? []
            where stream.kind != .sink
                && !RelationRights(owner: stream.owner, grants: stream.privileges).allows(.select, to: requester)
                && view.reads(stream: stream.name)
            {
                throw LeibrixError(
                    .permissionDenied, "permission denied for \(stream.kind.rawValue.lowercased()) \(stream.name)",
                    hint: "\(reading): GRANT SELECT ON \(stream.name) TO \(role).")
            }
            for read in view.reads.compactMap(catalog.asTable) where !read.rights.allows(.select, to: requester) {
                throw LeibrixError(
                    .permissionDenied, "permission denied for table \(read.name)",
                    hint: "\(reading): GRANT SELECT ON \(read.name) TO \(role).")
            }
        }
    }

    /// An owner who is gone has only the rights of PUBLIC, even if grants to that name are left.
    func roles(ofViewReader role: String) -> Set<String> {
        role == context.user.name || context.users.user(role) != nil ? context.users.roles(of: role) : []
    }

    /// SERIALIZABLE: the tables behind a query count as read also where the engine knows by their bounds that no row can match, and looks at none.
    func noteReads(_ plan: EnginePlan, _ tables: TableTransaction) {
        guard tables.isolation == .serializable else { return }
        var open = relations(plan.description.named)
        var seen = Set(open)
        while let id = open.popLast() {
            if let view = context.tableCatalog.view(id) { open += view.reads.filter { seen.insert($0).inserted } } else { tables.noteScan(of: id) }
        }
    }
}
