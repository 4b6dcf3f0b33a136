internal import Base
internal import Catalog
internal import ControlStore
internal import DuckDBKit
internal import Reactor
internal import SQLSyntax
internal import Visitors

extension AccessProfile {
    /// Tells the planner which expressions of a restricted statement its user cannot have written. Only those are
    /// computed over all rows, for rollups and stored subqueries.
    mutating func addTrust(_ context: StatementContext) {
        // Whoever logs in writes the statements, so neither a membership nor SET ROLE passes the attribute on.
        let isOfPage: Bool = context.session.token.map { $0.page != nil || $0.hidesRows } ?? false
        if context.login.hasTrustedSQL, !isOfPage { return add(entry: "-- trusted\n") }
        let catalog: TableCatalog = context.tableCatalog
        var known: [TableID: Bool] = [:]
        func isTrusted(_ view: ViewDefinition) -> Bool {
            if let result = known[view.id] { return result }
            known[view.id] = false
            let result: Bool =
                context.users.user(view.owner)?.isAdministrator == true
                && view.reads.compactMap { catalog.view($0) }.allSatisfy(isTrusted)
            known[view.id] = result
            return result
        }
        let names: [String] = catalog.views.filter { $0.partition == nil && isTrusted($0) }.map {
            sqlIdentifier($0.schema) + "." + sqlIdentifier(catalog.twins.engineName($0.name))
        }
        if !names.isEmpty { add(entry: "-- views\n" + names.joined(separator: "\n")) }
    }

    /// Templates are shared by the names of entries, so the name tells entries apart.
    private mutating func add(entry: String) {
        let name: String = Digest.sha256(Array(entry.utf8)).map { String($0) }.joined(separator: ".")
        policies.append(RowPolicy(schema: "", name: name, condition: entry))
        key += name
    }
}
