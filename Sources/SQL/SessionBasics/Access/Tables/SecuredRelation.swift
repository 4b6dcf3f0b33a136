package import Base
package import Catalog
internal import SQLSyntax
package import StreamHost
internal import TableEngine

/// A table, materialized view or dataset, as row security sees it. Mirrors are tables.
package struct SecuredRelation: Sendable {
    /// nil for a dataset and for a materialized view of the stream host, which are known by their names.
    package let id: TableID?
    package let name: DatasetName
    package let isTable: Bool
    package let owner: String
    package var security: RowSecurity
    package private(set) var isDataset: Bool = false

    package init(dataset name: DatasetName, _ security: RowSecurity) {
        (id, self.name, isTable, owner, self.security) = (nil, name, false, "", security)
        isDataset = true
    }

    package init(_ table: TableDefinition) {
        (id, name, isTable) = (table.id, DatasetName(schema: table.schema, name: table.name), true)
        (owner, security) = (table.owner, table.rowSecurity)
    }

    package init(_ view: ViewDefinition) {
        (id, name, isTable) = (view.id, DatasetName(schema: view.schema, name: view.name), false)
        (owner, security) = (view.owner, view.rowSecurity)
    }

    /// Without its `view`, which is being replaced or was dropped, the relation has no owner.
    package init(hostView name: String, _ view: StreamObject?, _ catalog: TableCatalog) {
        (id, self.name, isTable) = (nil, DatasetName(schema: TableCatalog.publicSchema, name: name), false)
        (owner, security) = (view?.owner ?? "", catalog.hostViewSecurity[name] ?? RowSecurity())
    }

    package init?(_ id: TableID, _ catalog: TableCatalog) {
        if let table = catalog.table(id) {
            self.init(table)
        } else if let view = catalog.view(id) {
            self.init(view)
        } else {
            return nil
        }
    }

    /// All that have policies or a setting of row security. `object` finds the stream host's objects.
    package static func all(_ catalog: TableCatalog, _ object: (String) -> StreamObject?) -> [SecuredRelation] {
        let names = catalog.hostViewSecurity.keys.filter {
            catalog.lookup(schema: TableCatalog.publicSchema, exactly: $0) == nil
        }
        return catalog.securedRelations.compactMap { SecuredRelation($0, catalog) }
            + names.sorted().map { SecuredRelation(hostView: $0, object($0), catalog) }
    }

    /// Whether its policies apply to a user who has `roles` and is no administrator.
    package func restricts(_ roles: Set<String>) -> Bool {
        RelationRights(owner: owner, security: security).decide(.select, for: Requester(roles: roles)).filtersRows
    }

    package var kind: String { isTable ? "table" : isDataset ? "dataset" : "materialized view" }
    /// As an error names it.
    package var title: String { "\(kind) \(name)" }

    /// Whether the view's own query names it, or one of its partitions.
    package func isRead(by view: ViewDefinition, _ catalog: TableCatalog) -> Bool {
        guard let id else { return view.reads(stream: name.name) }
        return view.reads.contains { $0 == id || catalog.view($0)?.partition?.table == id }
    }

    /// The error for a reader that cannot apply policies, such as a stream.
    package func refusal(of reader: String, to role: String) -> LeibrixError {
        LeibrixError(
            .permissionDenied, "permission denied for \(title)", detail: "Its row policies restrict \(role).",
            hint: "Only a user whom they do not restrict can use \(reader).")
    }
}

extension TableCatalog {
    /// The view and all views that it reads, each with the role whose privileges its own query needs. With
    /// security_invoker that is `invoker`, or below a materialized view the owner of that.
    package func readers(from first: ViewDefinition, invoker: String?) -> [(view: ViewDefinition, role: String)] {
        var found: [(view: ViewDefinition, role: String)] = []
        var open: [(view: ViewDefinition, invoker: String?)] = [(first, invoker)]
        var seen: [String?: Set<TableID>] = [:]
        while let (next, above) = open.popLast() {
            guard seen[above, default: []].insert(next.id).inserted else { continue }
            if next.partition == nil { found.append((next, next.isInvoker ? above ?? next.owner : next.owner)) }
            open += next.reads.compactMap(view).map { ($0, next.isMaterialized ? next.owner : above) }
        }
        return found
    }

    /// The view and all views that it reads, directly or not.
    package func views(from first: ViewDefinition) -> [ViewDefinition] {
        var (found, open, seen) = ([ViewDefinition](), [first], Set([first.id]))
        while let next = open.popLast() {
            found.append(next)
            open += next.reads.filter { seen.insert($0).inserted }.compactMap(view)
        }
        return found
    }
}
