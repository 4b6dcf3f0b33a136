internal import Base
internal import Catalog
internal import ColumnBinding
internal import ControlStore
internal import Definitions
internal import SQLSyntax
internal import SessionCore
internal import StreamHost
internal import Workspace

/// Every object of a session's tenant and database. The default tenant also has the other tenants themselves.
struct StoredDefinitions: StatementWork {
    let context: StatementContext

    /// In the order of their keys.
    func all() async throws(LeibrixError) -> [Definition] {
        var all: [Definition] = principals + datasets + tables + (try await savedItems())
        for place in all.indices {
            guard let owner = all[place].owner else { continue }
            if owner == UserRecord.adminName || context.users.user(owner)?.isDelegate == true { all[place].owner = nil }
        }
        return all.sorted { $0.key < $1.key }
    }

    private var principals: [Definition] {
        let (directory, own) = (context.server.principals, context.user.tenant)
        let tenants: [Definition] = directory.tenants.filter { own == TenantRecord.defaultName || $0.name == own }.map {
            Definition($0, suspendsByDefault: context.server.tenantKeeper?.defaultAutoSuspendMS(for: $0) != nil)
        }
        let creators = Set(directory.tenant(own)?.firstDatabasePrivileges.map(\.grantee) ?? [])
        var roles: [Definition] = directory.users.filter { $0.tenant == own }.map {
            Definition($0, mayCreateSchemas: creators.contains($0.name))
        }
        if creators.contains(PrivilegeGrant.everybody) {
            roles.append(Definition(.role, name: PrivilegeGrant.everybody))
            roles[roles.count - 1].grants = [Grant(Grant.databaseCreation, to: PrivilegeGrant.everybody)]
        }
        return tenants + roles
    }

    private var datasets: [Definition] {
        guard let engine = context.server.datasets as? any DatasetDefinitions else { return [] }
        let catalog: TableCatalog = context.tableCatalog
        let named: [DatasetSpec] = context.datasetDirectory.all.map(\.spec).filter { $0.isNamed && !$0.isShard }
        // The directory is made again only with a publication, and a new rollup causes none.
        let specs: [DatasetSpec] = named.compactMap { engine.definition(of: $0.name) }
        return engine.catalogNames.compactMap(engine.catalogWithSecrets).map { Definition($0) }
            + specs.flatMap { spec in
                Definition.all(of: spec) {
                    PolicyText($0, on: spec.qualifiedName, catalog).shown(context.datasetDirectory)
                }
            }
    }

    private var tables: [Definition] {
        let (catalog, bound) = (context.tableCatalog, context.boundDefinitions)
        var all: [Definition] = catalog.schemas.flatMap { Definition.all(of: $0) }
        if catalog.schema(TableCatalog.publicSchema) == nil {
            all.append(Definition(.schema, name: TableCatalog.publicSchema))
        }
        for var table in catalog.tables {
            table.rowSecurity = table.rowSecurity.shown(catalog, bound.directory)
            all += Definition.all(of: table)
        }
        for var view in catalog.views {
            view.rowSecurity = view.rowSecurity.shown(catalog, bound.directory)
            all += Definition.all(of: view, query: bound.definition(of: view))
        }
        all += catalog.sequences.map { Definition($0) } + catalog.functions.map { Definition(bound.shown($0)) }
        for object in context.server.streams?.namedObjects ?? [] {
            all += Definition.all(of: object, catalog.hostViewSecurity[object.name]?.shown(catalog, bound.directory))
        }
        return all.filter {
            !($0.kind == .schema ? $0.key.name : $0.key.schema).hasPrefix(TableCatalog.temporaryPrefix)
        }
    }

    private func savedItems() async throws(LeibrixError) -> [Definition] {
        let items = SavedItems(store: context.server.principals.store, user: context.user)
        let (models, pages) = try await context.takeTurn { () throws(LeibrixError) in
            (try items.list(.model), try items.list(.page))
        }
        var all: [Definition] = []
        for model in models {
            let key = DefinitionKey(.model, try SQLSyntax.ObjectName(spelled: model["name"]?.string ?? ""))
            all.append(Definition(saved: key, content: model["content"]?.string ?? ""))
        }
        for page in pages {
            let key = DefinitionKey(.page, name: page["name"]?.string ?? "")
            all.append(Definition(saved: key, content: page["content"]?.string ?? ""))
        }
        return all
    }
}
