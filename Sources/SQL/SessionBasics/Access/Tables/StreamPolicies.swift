package import Catalog
package import ControlStore
internal import SQLSyntax
package import StreamHost

/// Streams, sinks and subscriptions apply no row policies. This finds the relation that they must be refused for.
package struct StreamPolicies {
    private let catalog: TableCatalog
    private let principals: PrincipalDirectory
    private let object: (String) -> StreamObject?
    private let secured: [SecuredRelation]

    /// nil where no relation has row security. `object` finds the stream host's objects.
    package init?(
        _ catalog: TableCatalog, _ principals: PrincipalDirectory, _ object: @escaping (String) -> StreamObject?
    ) {
        guard catalog.hasRowSecurity else { return nil }
        (self.catalog, self.principals, self.object) = (catalog, principals, object)
        secured = SecuredRelation.all(catalog, object).filter(\.security.isEnabled)
    }

    /// A relation that restricts a user with these roles, who is no administrator: the stream, or one that feeds it.
    package func restriction(reading stream: StreamObject, roles: Set<String>) -> SecuredRelation? {
        restriction(among: restricting(roles), from: stream)
    }

    /// A relation that restricts the stream's owner, among those that feed it and the table that it writes.
    func restriction(running stream: StreamObject) -> (role: String, relation: SecuredRelation)? {
        if let view = stream.backedView.flatMap(catalog.view) { return restriction(behind: view) }
        let candidates = restricting(stream.owner).filter { $0.id != nil || $0.name.name != stream.name }
        let target = candidates.first { stream.table == [$0.name.schema, $0.name.name] }
        return (target ?? restriction(among: candidates, from: stream)).map { (stream.owner, $0) }
    }

    /// A materialized view's stream reads the tables behind other views too, which their owners answer for.
    package func restriction(behind first: ViewDefinition) -> (role: String, relation: SecuredRelation)? {
        for (view, role) in catalog.readers(from: first, invoker: first.owner) {
            if let found = restricting(role).first(where: { $0.isRead(by: view, catalog) }) { return (role, found) }
        }
        return nil
    }

    private func restricting(_ role: String) -> [SecuredRelation] {
        principals.user(role)?.isAdministrator == true ? [] : restricting(principals.roles(of: role))
    }

    private func restricting(_ roles: Set<String>) -> [SecuredRelation] {
        secured.filter { $0.restricts(roles) }
    }

    private func restriction(among candidates: [SecuredRelation], from first: StreamObject) -> SecuredRelation? {
        guard !candidates.isEmpty else { return nil }
        var (open, seen) = ([first], Set([first.name]))
        while let stream = open.popLast() {
            let views = stream.backedView.flatMap(catalog.view).map(catalog.views(from:)) ?? []
            let tables = (stream.tables.map(\.id) + stream.lookups.compactMap(\.table)).map { TableID($0) }
            let ids = Set(tables + views.flatMap { [$0.id] + $0.reads })
            if let found = candidates.first(where: { $0.id.map(ids.contains) ?? ($0.name.name == stream.name) }) {
                return found
            }
            let queries = ([stream.query].compactMap(\.self) + views.map(\.definition)).compactMap { try? SQLText($0) }
            // Any mention counts, so that no way to name an input is missed.
            let names = queries.flatMap { text in text.tokens.compactMap(text.name) } + [stream.input ?? ""]
            let inputs = Set(names).compactMap { object($0) ?? object($0.lowercased()) }
            open += inputs.filter { $0.kind != .sink && seen.insert($0.name).inserted }
        }
        return nil
    }
}
