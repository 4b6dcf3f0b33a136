// The policies of tables reach the engine as those of datasets do: as conditions in the execution profile, which
// DuckDBPostgres/passes/row_policies.cpp puts above each scan. As in PostgreSQL, a view reads a table with the
// policies of the view's owner. So each condition belongs to a numbered scope: 0 is the session's user, also behind
// security_invoker, and the others are owners of views.
// A first line tells the engine what an entry is for (see row_policies.hpp).
internal import Base
internal import Caching
internal import Catalog
internal import ControlStore
internal import DuckDBKit
internal import Platform
internal import Reactor
internal import SQLSyntax
internal import StreamHost
internal import TableEngine

/// What row security on tables and materialized views means for one user. Empty if nothing that they read is filtered.
final class TablePolicies: Sendable {
    struct CacheKey: Hashable {
        /// Of the tables' catalog, the datasets and the users.
        let versions: [UInt64]
        /// nil for an administrator.
        let roles: Set<String>?
        var isOfTrustedViews: Bool = false
    }

    static let unrestricted = TablePolicies(scopes: [[]], views: [], twins: TwinNames())

    static func makeCache() -> VersionedCache<CacheKey, TablePolicies> {
        KeptStatements.policies.makeCache(countMax: 1_024)
    }

    private let scopes: [[RowRules]]
    /// Entries about views, such as the scope of each that reads a secured relation.
    private let views: [RowPolicy]
    private let twins: TwinNames
    private let trusted: Trust.Views?
    private let byID: [TableID: RowRules]

    private init(scopes: [[RowRules]], views: [RowPolicy], twins: TwinNames, trusted: Trust.Views? = nil) {
        (self.scopes, self.views, self.twins, self.trusted) = (scopes, views, twins, trusted)
        byID = Dictionary(uniqueKeysWithValues: scopes[0].compactMap { rules in rules.relation.id.map { ($0, rules) } })
    }

    /// Cached, since sessions ask again after each SET.
    static func of(_ context: StatementContext) -> TablePolicies {
        let catalog = context.tableCatalog
        guard catalog.hasRowSecurity else { return unrestricted }
        let key = CacheKey(
            versions: versions(context), roles: context.user.isAdministrator ? nil : context.privileges.roles)
        return cached(key, context) { make(for: key.roles, catalog, context) }
    }

    /// nil if there are none. They are the same for all users.
    static func trustedViews(_ context: StatementContext) -> Trust.Views? {
        cached(CacheKey(versions: versions(context), roles: nil, isOfTrustedViews: true), context) {
            let names: [String] = Authorship(context).trustedViews()
            let views: Trust.Views = Trust.Views(names: names) { lines in
                Digest.sha256(Array(lines.utf8)).map { String($0, radix: 16) }.joined(separator: ".")
            }
            return TablePolicies(scopes: [[]], views: [], twins: TwinNames(), trusted: names.isEmpty ? nil : views)
        }.trusted
    }

    private static func versions(_ context: StatementContext) -> [UInt64] {
        let versions: (datasets: UInt64, principals: UInt64) = context.session.rights.definitionVersions(
            for: context.user)
        return [context.tableCatalog.version, versions.datasets, versions.principals]
    }

    private static func cached(_ key: CacheKey, _ context: StatementContext, make: () -> TablePolicies) -> TablePolicies
    {
        let server = context.server
        let isCommitted = context.tables?.hasDefined != true && !context.work.hasControlChanges
        if isCommitted, let known = server.tablePolicies.value(for: key) { return known }
        let made = make()
        if isCommitted { server.tablePolicies.insert(made, for: key, bytes: made.bytes) }
        return made
    }

    private static func make(for roles: Set<String>?, _ catalog: TableCatalog, _ context: StatementContext)
        -> TablePolicies
    {
        let secured = SecuredRelation.all(catalog) { context.server.streams?.object($0) }.filter {
            $0.security.isEnabled && context.rightsDirectory.dataset(schema: $0.name.schema, name: $0.name.name) == nil
        }
        func rules(_ relations: [SecuredRelation], _ roles: Set<String>?) -> [RowRules] {
            guard let roles else { return [] }
            return relations.filter { $0.restricts(roles) }.map {
                RowRules($0, roles: roles, catalog, context)
            }
        }
        var (scopes, owners, views) = ([rules(secured, roles)], [String: Int](), [RowPolicy]())
        for view in catalog.views where !view.isInvoker && secured.contains(where: { $0.isRead(by: view, catalog) }) {
            if view.partition == nil, owners[view.owner] == nil {
                owners[view.owner] = scopes.count
                let isAdministrator = context.users.user(view.owner)?.isAdministrator == true
                scopes.append(rules(secured, isAdministrator ? nil : context.users.roles(of: view.owner)))
            }
            let purpose = view.partition == nil ? "owner \(owners[view.owner] ?? 0)" : "partition"
            views.append(
                RowPolicy(schema: view.schema, name: catalog.twins.engineName(view.name), condition: "-- \(purpose)\n"))
        }
        return scopes.allSatisfy(\.isEmpty)
            ? unrestricted : TablePolicies(scopes: scopes, views: views, twins: catalog.twins)
    }

    private var bytes: Int {
        scopes.joined().reduce(views.reduce(512 + (trusted?.bytes ?? 0)) { $0 + 128 + $1.condition.utf8.count }) {
            $0 + KeptStatements.policies.bytes(ofText: $1.signature)
        }
    }

    /// Those of the user.
    var own: [RowRules] { scopes[0] }
    var isVolatile: Bool { scopes.contains { $0.contains(where: \.isVolatile) } }

    func rules(on table: TableID) -> RowRules? { byID[table] }

    /// The entries for a query.
    func entries(_ context: StatementContext) -> [RowPolicy] {
        views
            + scopes.enumerated().flatMap { scope, all in
                all.map { entry("scope \(scope)", $0, for: [.select], context) }
            }
    }

    /// With row_security off the condition is empty, and the engine refuses to read the relation.
    func entry(_ purpose: String, _ rules: RowRules, for commands: [TablePolicy.Command], _ context: StatementContext)
        -> RowPolicy
    {
        let name = rules.relation.name
        let condition = context.settings.isOn("row_security") ? rules.filter(for: commands, context) : ""
        return RowPolicy(
            schema: name.schema, name: twins.engineName(name.name),
            condition: "-- \(purpose)\n" + twins.applied(to: condition))
    }
}
