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
            all += definitions(of: view, catalog, bound)
        }
        all += catalog.sequences.map { Definition($0) }
        for function in catalog.functions {
            let isValid: Bool = bound.failure(of: function) == nil
            all.append(isValid ? Definition(bound.shown(function)) : Definition(function).markedInvalid)
        }
        for object in context.server.streams?.namedObjects ?? [] {
            all += Definition.all(of: object, catalog.hostViewSecurity[object.name]?.shown(catalog, bound.directory))
        }
        return all.filter {
            !($0.kind == .schema ? $0.key.name : $0.key.schema).hasPrefix(TableCatalog.temporaryPrefix)
        }
    }

    /// A view that has lost a column has no query with today's names, so it shows its last one.
    private func definitions(of view: ViewDefinition, _ catalog: TableCatalog, _ bound: BoundDefinitions)
        -> [Definition]
    {
        let query: String = bound.definition(of: view)
        guard ColumnBindings.failure(writtenIn: query) != nil else { return Definition.all(of: view, query: query) }
        let mirrors: [DatasetName] = view.reads.compactMap { catalog.table($0) }.map {
            DatasetName(schema: $0.schema, name: $0.name)
        }
        return Definition.all(of: view, query: ColumnBindings.restoring(mirrors, in: view.definition)).map {
            $0.parent == nil ? $0.markedInvalid : $0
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

// The mark tells the reader of an export. It also makes the text differ from the file that created the object, so
// `apply` asks for the revision, and binds it again.
extension Definition {
    private static let invalidHead: String = "CREATE /* invalid: a column has gone */"

    var isInvalid: Bool { statements.first?.hasPrefix(Self.invalidHead) == true }

    fileprivate var markedInvalid: Definition {
        var marked: Definition = self
        marked.statements = statements.map { Self.invalidHead + $0.dropFirst("CREATE".count) }
        return marked
    }
}
