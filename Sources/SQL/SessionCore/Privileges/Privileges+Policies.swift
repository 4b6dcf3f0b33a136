// Refusals for what cannot apply the row policies of tables and materialized views.
package import Base
package import Catalog
internal import DuckDBKit
internal import SQLSyntax
internal import StreamHost
internal import TableEngine

extension Privileges {
    package func requireUnrestricted(_ table: TableID, for reader: String) throws(LeibrixError) {
        guard let rules = context.rowRules(on: table) else { return }
        throw rules.relation.refusal(of: reader, to: context.user.name)
    }

    func requireUnrestricted(_ stream: StreamObject) throws(LeibrixError) {
        guard !context.user.isAdministrator, let found = streamPolicies?.restriction(reading: stream, roles: roles)
        else { return }
        throw found.refusal(of: "streams, sinks and subscriptions over it", to: context.user.name)
    }

    package func requireUnrestricted(behind view: ViewDefinition) throws(LeibrixError) {
        guard let (role, relation) = streamPolicies?.restriction(behind: view) else { return }
        throw relation.refusal(of: "it in a materialized view", to: role)
    }

    private var streamPolicies: StreamPolicies? {
        StreamPolicies(context.tableCatalog, context.server.principals) { context.server.streams?.object($0) }
    }

    /// The engine binds with the newest definitions. The session's are older in REPEATABLE READ, and for a moment after
    /// another's commit. A relation that the session does not know by its name would escape privileges and policies.
    func requireKnown(_ named: ReferencedObjects) throws(LeibrixError) {
        guard let engine = context.server.tables, let known = context.tables?.committedCatalog,
            known.version != engine.catalogVersion
        else { return }
        let newest = engine.catalog
        let secured = SecuredRelation.all(newest) { _ in nil }.filter(\.security.isEnabled)
        for (schema, name) in named.relations.map({ ($0.schema == "main" ? "public" : $0.schema, $0.name) }) {
            let id = newest.lookup(schema: schema, engineName: name)?.id
            let isSame = id == known.lookup(schema: schema, engineName: name)?.id
            if !isSame, let table = id.flatMap(newest.asTable) { try require(.select, on: table) }
            let views = id.flatMap(newest.view).map(newest.views(from:)) ?? []
            let reached = secured.filter { relation in
                (relation.id.map { $0 == id } ?? (relation.name == DatasetName(schema: schema, name: name)))
                    || views.contains { relation.isRead(by: $0, newest) }
            }
            let hasSameViews = views.allSatisfy {
                known.view($0.id)?.sql == $0.sql && known.view($0.id)?.isInvoker == $0.isInvoker
            }
            if reached.allSatisfy({ isSame && hasSameViews && isUnchanged($0, since: known) }) { continue }
            throw LeibrixError(
                .serializationFailure, "the definition of \"\(name)\" has changed since the transaction began",
                hint: "Run the transaction again.")
        }
    }

    /// A table's old policies suit the rows of the snapshot. A materialized view may show newer rows.
    private func isUnchanged(_ relation: SecuredRelation, since known: TableCatalog) -> Bool {
        let old =
            relation.id.map { SecuredRelation($0, known) } ?? SecuredRelation(hostView: relation.name.name, nil, known)
        guard let old, old.name == relation.name else { return false }
        return relation.isTable || !context.transaction.holdsSnapshot || old.security == relation.security
    }
}
