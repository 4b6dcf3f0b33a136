internal import Base
internal import Catalog
package import ControlStore
internal import SQLSyntax
package import StreamHost
package import TableEngine

/// Whether a stream's owner still has the privileges that CREATE asked for. Any thread.
package struct StreamAuthority: Sendable {
    package let principals: PrincipalDirectory
    package let datasets: (any DatasetAdministration)?
    package let tables: TableEngine?
    /// Weak: the host keeps this.
    package weak let host: StreamHost?

    package init(
        principals: PrincipalDirectory, datasets: (any DatasetAdministration)?, tables: TableEngine?, host: StreamHost?
    ) {
        (self.principals, self.datasets, self.tables, self.host) = (principals, datasets, tables, host)
    }

    /// Who lacks which privilege, in words. `inputs` are the sources, streams and lookup tables that it reads.
    package func missingPrivilege(of stream: StreamObject, inputs: [StreamObject]) -> String? {
        let catalog = tables?.catalog ?? TableCatalog()
        if let (role, relation) = policies(catalog)?.restriction(running: stream) {
            return "\(role) is restricted by the row policies of \(relation.title)"
        }
        // The stream behind a view of the catalog also reads what is behind other views, which their owners answer for.
        let view = stream.backedView.flatMap(catalog.view)
        let owner = view?.owner ?? stream.owner
        // Only statements that began before its view was dropped can still read such a stream.
        if stream.backedView != nil, view == nil { return nil }
        guard let user = principals.user(owner) else { return "\(owner) does not exist" }
        if user.isAdministrator { return nil }
        let roles = principals.roles(of: owner)
        let tables = view?.reads ?? (stream.tables.map(\.id) + stream.lookups.compactMap(\.table)).map { TableID($0) }
        var needs = tables.compactMap(catalog.asTable).flatMap { Need.of([.select], on: $0, catalog) }
        needs += inputs.filter { view?.reads(stream: $0.name) ?? true }.flatMap { Need.of($0, catalog) }
        if let path = stream.table, path.count == 2, let target = catalog.table(schema: path[0], name: path[1]) {
            needs += Need.of([.insert, .update, .delete], on: target, catalog)
        }
        for lookup in stream.lookups where lookup.table == nil {
            // A dataset is read by its name, which a relation with other privileges may have taken since.
            if catalog.lookup(schema: lookup.schema, engineName: lookup.name) != nil
                || inputs.contains(where: lookup.isNamesake)
            {
                return "\(owner) may read \(lookup.name) only as a dataset, which it no longer is"
            }
            if !catalog.hasSchema(lookup.schema),
                datasets?.directory.dataset(schema: lookup.schema, name: lookup.name) != nil
            {
                return "\(owner) lacks USAGE on schema \(lookup.schema), which no longer exists"
            }
            needs += Need.usage(of: lookup.schema, catalog)
            guard let access = datasets?.directory.dataset(schema: lookup.schema, name: lookup.name)?.spec.access,
                !access.rights.decide(.select, for: Requester(roles: roles)).allowsEverything
            else { continue }
            return "\(owner) lacks SELECT on all rows and columns of dataset \(lookup.name)"
        }
        return needs.first { !$0.isMet(by: roles) }.map {
            "\(owner) lacks \($0.privilege.rawValue.uppercased()) on \($0.object)"
        }
    }

    /// For a subscription, which never ends by itself: whether its user may still read the stream.
    package func allowsReading(_ stream: StreamObject, user: String, roles: Set<String>) -> Bool {
        if principals.user(user)?.isAdministrator == true { return true }
        let catalog = tables?.catalog
        if catalog.flatMap(policies)?.restriction(reading: stream, roles: roles) != nil { return false }
        guard let catalog, let view = stream.backedView.flatMap(catalog.asTable) else {
            return Need.of(stream, catalog ?? TableCatalog()).allSatisfy { $0.isMet(by: roles) }
        }
        return view.owner == user || Need.of([.select], on: view, catalog).allSatisfy { $0.isMet(by: roles) }
    }

    private func policies(_ catalog: TableCatalog) -> StreamPolicies? {
        StreamPolicies(catalog, principals) { host?.object($0) }
    }
}

private struct Need {
    let privilege: TablePrivilege
    /// In words.
    let object: String
    let owner: String
    let grants: [PrivilegeGrant]
    /// A table's owner needs no USAGE on its schema.
    var exempt: String?

    func isMet(by roles: Set<String>) -> Bool {
        exempt.map(roles.contains) == true
            || RelationRights(owner: owner, grants: grants).allows(privilege, to: Requester(roles: roles))
    }

    static func of(_ privileges: [TablePrivilege], on table: TableDefinition, _ catalog: TableCatalog) -> [Need] {
        usage(of: table.schema, catalog, exempt: table.owner)
            + privileges.map {
                Need(privilege: $0, object: "table \(table.name)", owner: table.owner, grants: table.privileges)
            }
    }

    static func of(_ stream: StreamObject, _ catalog: TableCatalog) -> [Need] {
        usage(of: TableCatalog.publicSchema, catalog, exempt: stream.owner) + [Need(stream)]
    }

    static func usage(of name: String, _ catalog: TableCatalog, exempt: String? = nil) -> [Need] {
        guard let schema = catalog.schema(name) else { return [] }
        return [
            Need(
                privilege: .usage, object: "schema \(name)", owner: schema.owner, grants: schema.shownPrivileges,
                exempt: exempt)
        ]
    }
}

extension Need {
    init(_ stream: StreamObject) {
        self.init(
            privilege: .select, object: "\(stream.kind.rawValue.lowercased()) \(stream.name)", owner: stream.owner,
            grants: stream.privileges)
    }
}
