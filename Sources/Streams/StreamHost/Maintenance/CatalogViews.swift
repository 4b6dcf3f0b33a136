// Materialized views of the tables' catalog. Their definitions are transactional and may be in any schema, like those of
// plain views, and they can always be computed. Where it can, a backing stream keeps their rows, and they are read
// from there. Without the stream a view is slower and no less right.
package import Base
package import Catalog
internal import Columnar
internal import SQLSyntax
internal import StreamEngine
internal import TableEngine

package struct CatalogViews: Sendable {
    private let host: StreamHost

    package init(_ host: StreamHost) { self.host = host }

    /// The stream that keeps a view's rows; nil while the view is computed.
    package func stream(of view: TableID) -> StreamObject? {
        host.object(ViewBacking.streamName(view)).flatMap { $0.failure == nil && $0.backing != nil ? $0 : nil }
    }

    /// Why a view is computed whenever it is read; nil for one that is not.
    package func computedReason(_ view: TableID) -> String? {
        if host.tables?.isReplica == true { return "a follower runs no streams" }
        guard let object = host.object(ViewBacking.streamName(view)) else {
            return "an earlier release created it: REFRESH MATERIALIZED VIEW makes it incremental where it can be"
        }
        return object.failure ?? (object.tables.isEmpty ? nil : host.stopReason([object.number])?.message)
    }

    /// Why no stream could keep a view that is not committed yet. Blocks.
    package func refusal(_ view: TableID, in catalog: TableCatalog, _ meaning: QueryMeaning) -> LeibrixError? {
        guard let object = definition(view, in: catalog, meaning) else { return nil }
        do throws(LeibrixError) { _ = try host.explainUnmade(resolved(object, in: catalog)) } catch { return error }
        return nil
    }

    /// The backing stream for a view. It has no owner: only the view's own privileges let a user read it.
    func definition(_ id: TableID, in catalog: TableCatalog, _ meaning: QueryMeaning?) -> StreamObject? {
        guard let view = catalog.view(id), let backing = ViewBacking(id, in: catalog) else { return nil }
        var object = StreamObject(
            .view, ViewBacking.streamName(id), tenant: host.configuration.tenant, owner: "", text: view.definition)
        (object.backing, object.query, object.meaning) = (backing, view.definition, meaning)
        object.meaning?.text = view.sql
        return object
    }

    /// Throws where the view's rows may change without a commit of its tables.
    func resolved(_ object: StreamObject, in catalog: TableCatalog) throws(LeibrixError) -> StreamObject {
        guard let backing = object.backing, let view = catalog.view(backing.view) else { return object }
        var object = object
        try host.resolveInputs(of: &object, in: catalog)
        let functions = catalog.functions(calledBy: catalog.definitions(behind: view))
        if let function = functions.first(where: { $0.volatility != "IMMUTABLE" || $0.runsStatements }) {
            throw LeibrixError(.streamNotSupported, "function \(function.name)() is no IMMUTABLE expression in SQL")
        }
        if let name = object.lookups.first?.name ?? object.asked.first {
            throw LeibrixError(.streamNotSupported, "the changes of \"\(name)\" cannot be followed")
        }
        guard ([view.sql] + backing.views.values).allSatisfy({ catalog.twins.applied(to: $0) == $0 }) else {
            throw LeibrixError(.streamNotSupported, "it has names that differ from others by case alone")
        }
        return object
    }

    /// Has the view read from its stream.
    func attach(_ object: StreamObject) throws(LeibrixError) {
        guard let view = object.backing.flatMap({ host.tables?.catalog.view($0.view) }), let meaning = object.meaning,
            let kept = host.columns(of: object.name)
        else { return }
        let values = kept.enumerated().map { place, column in
            let type = place < view.columns.count ? view.columns[place].type : column.type
            let value = "kept.\(sqlIdentifier(column.name))"
            return type == column.type.withoutEnum ? value : "CAST(\(value) AS \(type))"
        }
        let list = zip(values, view.columns).map { "\($0) AS \(sqlIdentifier($1.name))" }.joined(separator: ", ")
        let keys = try ViewOrder(host.parser.parse(meaning).query).keys.map { "\(values[$0.column]) \($0.direction)" }
        let order = keys.isEmpty ? "" : " ORDER BY " + keys.joined(separator: ", ")
        try host.tables?.substitute("SELECT \(list) FROM public.\(object.name) AS kept\(order)", forView: view.id)
    }

    /// The name and the owner that system tables show for a stream.
    func label(_ name: String) -> (name: String, owner: String) {
        let object = host.object(name)
        guard let view = object?.backing.flatMap({ host.tables?.catalog.view($0.view) }) else {
            return (name, object?.owner ?? "")
        }
        return (view.schema == "public" ? view.name : "\(view.schema).\(view.name)", view.owner)
    }
}

extension StreamHost {
    var materializedViewsTable: SystemTable {
        let columns = ["tenant", "schema", "view", "maintenance", "reason", "owner"].map {
            DataType.Field($0, .varchar)
        }
        return table("materialized_views", columns) { host throws(LeibrixError) in
            let (views, tenant) = (CatalogViews(host), host.configuration.tenant)
            var rows = host.namedObjects.filter { $0.kind == .view }.map { view -> [String?] in
                [tenant, "public", view.name, "incremental", view.failure, view.owner]
            }
            for view in host.tables?.catalog.views ?? [] where view.isMaterialized {
                let kind = views.stream(of: view.id) == nil ? "computed" : "incremental"
                rows.append([tenant, view.schema, view.name, kind, views.computedReason(view.id), view.owner])
            }
            return rows.map { $0.map { Value.optional($0) } }
        }
    }
}
