// Refusals for what cannot apply the row policies of tables and materialized views.
internal import Base
internal import Catalog
internal import DuckDBKit
internal import SQLSyntax
internal import StreamHost
internal import TableEngine

extension Privileges {
    func requireUnrestricted(_ table: TableID, for reader: String) throws(LeibrixError) {
        guard let rules = context.rowRules(on: table) else { return }
        throw rules.relation.refusal(of: reader, to: context.user.name)
    }

    func requireUnrestricted(_ stream: StreamObject) throws(LeibrixError) {
        guard !context.user.isAdministrator, let found = streamPolicies?.restriction(reading: stream, roles: roles)
        else { return }
        throw found.refusal(of: "streams, sinks and subscriptions over it", to: context.user.name)
    }

    func requireUnrestricted(behind view: ViewDefinition) throws(LeibrixError) {
        guard let (role, relation) = streamPolicies?.restriction(behind: view) else { return }
        throw relation.refusal(of: "it in a materialized view", to: role)
    }

    private var streamPolicies: StreamPolicies? {
        StreamPolicies(context.tableCatalog, context.server.principals) { context.server.streams?.object($0) }
    }

    /// The engine binds with the newest definitions. The session's are older in REPEATABLE READ, and for a moment after
    /// another's commit. A relation that the session does not know by its name would escape privileges and policies.
    func requireKnown(_ named: AskedNames) throws(LeibrixError) {
        guard let engine = context.server.tables, engine.catalogVersion != context.planVersion.catalog else { return }
        let (known, newest) = (context.tableCatalog, engine.catalog)
        for (schema, name) in named.relations.map({ ($0.schema == "main" ? "public" : $0.schema, $0.name) }) {
            guard let id = newest.lookup(schema: schema, engineName: name)?.id else { continue }
            let own = known.lookup(schema: schema, engineName: name)?.id
            // The transaction's own relations hide the others.
            if let own, context.tables?.hasDefined == true, newest.asTable(own) == nil { continue }
            if own != id, let table = newest.asTable(id) { try require(.select, on: table) }
            guard newest.hasRowSecurity else { continue }
            let views = newest.view(id).map(newest.views(from:)) ?? []
            let reached = [id] + views.flatMap(\.reads)
            let secured = reached.compactMap { SecuredRelation($0, newest) }.filter(\.security.isEnabled)
            let isSame =
                own == id && secured.allSatisfy { $0.id.flatMap { SecuredRelation($0, known) }?.name == $0.name }
                && views.allSatisfy { known.view($0.id)?.sql == $0.sql }
            guard !secured.isEmpty, !isSame else { continue }
            throw LeibrixError(
                .serializationFailure, "the definition of \"\(name)\" has changed since the transaction began",
                hint: "Run the transaction again.")
        }
    }
}
