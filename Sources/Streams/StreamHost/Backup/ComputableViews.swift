// A follower runs no streams. It gets the host's materialized views over tables as views of its tables' catalog, and
// computes them when they are read.
internal import Base
package import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import TableEngine

/// Remembers its last answer, since a new one waits for the stream engine.
package final class ComputableViews: Sendable {
    private struct Inputs: Equatable {
        var objects: [StreamObject] = []
        var security: [String: RowSecurity] = [:]
    }

    private let last = Lock((inputs: Inputs(), views: [ViewDefinition]()))

    package init() {}

    /// Each after those that it reads. Blocks.
    package func current(in host: StreamHost) -> [ViewDefinition] {
        // The catalog first: a view's policies are removed after the view, so none is seen without them.
        guard let catalog = host.tables?.catalog else { return [] }
        let roots = host.state.withLock { $0.roots }
        let objects = host.namedObjects.filter { object in
            object.kind == .view && object.failure == nil && roots[object.name.lowercased()]?.isEmpty == false
                && object.emitsAtOnce && object.stateTTLMicros == nil
        }
        let inputs = Inputs(objects: objects, security: catalog.hostViewSecurity)
        if let known = last.withLock({ $0.inputs == inputs ? $0.views : nil }) { return known }
        var views: [ViewDefinition] = []
        for object in objects {
            if let view = Self.view(object, host, catalog, after: views) { views.append(view) }
        }
        last.withLock { [views] in $0 = (inputs, views) }
        return views
    }

    /// nil where only a stream can compute it, or one of the views that it reads.
    private static func view(
        _ object: StreamObject, _ host: StreamHost, _ catalog: TableCatalog, after earlier: [ViewDefinition]
    ) -> ViewDefinition? {
        let inputs = host.inputs(of: object)
        let read = earlier.filter { inputs.contains($0.name.lowercased()) }
        let known = read.map(\.name) + object.tables.map { $0.source(of: object.name) }
        guard Set(inputs).isSubset(of: known.map { $0.lowercased() }), let fields = host.columns(of: object.name)
        else { return nil }
        return definition(
            of: object, id: TableReplica.viewID(object.number), fields,
            reads: object.tables.map(\.tableID) + read.map(\.id), host, catalog)
    }

    /// A view of the host as one of the catalog, with its owner, privileges and policies.
    static func definition(
        of object: StreamObject, id: TableID, _ fields: [DataType.Field], reads: [TableID], _ host: StreamHost,
        _ catalog: TableCatalog
    ) -> ViewDefinition? {
        guard let query = ViewMaintenance(host).query(computing: object, in: catalog) else { return nil }
        let mark = object.meaning?.dialect == .duckDB ? SQLDialect.duckDB.viewMark : ""
        let columns = fields.map { field in
            object.declared.first { $0.field == field } ?? ColumnDefinition(field.name, field.type)
        }
        var view = ViewDefinition(
            id: id, schema: TableCatalog.publicSchema, name: object.name,
            sql: TwinNames.shown(query) + mark, columns: columns, reads: reads,
            owner: object.owner, privileges: object.privileges, comment: object.comments[""])
        (view.definition, view.isMaterialized) = (object.query ?? query, true)
        view.columnComments = object.comments.filter { !$0.key.isEmpty }
        view.rowSecurity = catalog.hostViewSecurity[object.name] ?? RowSecurity()
        return view
    }
}
