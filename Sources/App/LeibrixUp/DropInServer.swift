internal import Base
internal import Catalog
internal import Collations
internal import ControlStore
internal import DatasetEngine
internal import DropIn
internal import LeibrixServer
internal import Mirrors
internal import Platform
internal import PostgresConnector
internal import Session
internal import TableEngine

/// What a drop-in server has of its source, and the way to ask that source.
struct DropInServer: Sendable {
    static let tenant: String = TenantRecord.defaultName

    let parts: ServerParts
    /// The engines of the tenant's first database.
    let home: TenantParts
    let catalog: String
    let pool: BlockingPool = BlockingPool(name: "up-drop-in", threads: 1)

    private var datasets: [DatasetRecord] {
        parts.datasets.datasets(tenant: Self.tenant).filter { $0.spec.source[0] == catalog }
    }

    /// Those that still have the source's names, each with a text that changes when it is replaced.
    var imported: (objects: ImportedObjects, versions: [DatasetName: String]) {
        var (objects, versions): (ImportedObjects, [DatasetName: String]) = (ImportedObjects(), [:])
        let local: TableCatalog = home.tables.catalog
        for record in datasets {
            let name: DatasetName = record.spec.qualifiedName
            guard [name.schema, name.name] == record.spec.postgresPath else { continue }
            (objects.relations[name], objects.columns[name]) = (.dataset, record.knownColumns.map(\.name))
            versions[name] = String(record.createdMicros) + record.knownColumns.map(\.name).joined(separator: " ")
        }
        for (path, name) in home.mirrors?.localNames(of: catalog) ?? [:] where [name.schema, name.name] == path {
            guard let id = local.lookup(schema: name.schema, exactly: name.name)?.id else { continue }
            objects.relations[name] = local.view(id) == nil ? .mirror : .view
            let views: [ViewDefinition] = local.view(id).map(local.views(from:)) ?? []
            versions[name] = String(id.rawValue) + views.compactMap(\.mirror?.layout).joined()
        }
        for function in local.functions where function.mirror?.catalog == catalog {
            let name = DatasetName(schema: function.schema, name: function.name)
            objects.functions[name, default: []].append(function.arguments.map(\.type).joined(separator: ", "))
            versions[DatasetName(schema: name.schema, name: name.name + "()")] = function.mirror?.layout
        }
        return (objects, versions)
    }

    var localRights: LocalRights {
        let names: [[String]: DatasetName] = home.mirrors?.localNames(of: catalog) ?? [:]
        return LocalRights(
            datasets: datasets, catalog: home.tables.catalog,
            users: parts.principals.users.filter { $0.tenant == Self.tenant },
            renamed: Set(names.filter { [$0.value.schema, $0.value.name] != $0.key }.values))
    }

    /// Whether a grant on it is the administrator's to decide, who has repeated the policies. Through a view with
    /// security_invoker, the user reads no more than of its tables.
    func isFilteredHere(_ name: DatasetName) -> Bool {
        let local: TableCatalog = home.tables.catalog
        guard let id = local.lookup(schema: name.schema, exactly: name.name)?.id else {
            return parts.datasets.record(TenantName(Self.tenant, name.key))?.spec.access.filtersRows == true
        }
        return local.table(id)?.rowSecurity.isEnabled ?? (local.view(id)?.privileges.isEmpty == false)
    }

    func withSource<T: Sendable>(_ body: @escaping @Sendable (PostgresChangeSource) throws(LeibrixError) -> T)
        async throws(LeibrixError) -> T
    {
        try await pool.run { [parts, catalog] () throws(LeibrixError) -> T in
            guard let spec = try parts.principals.store.load().catalogs[TenantName(Self.tenant, catalog)] else {
                throw LeibrixError(.undefinedCatalog, "catalog \"\(catalog)\" was dropped")
            }
            let source = PostgresChangeSource(spec, check: {})
            defer { source.close() }
            source.leaveSessionUnchanged()
            return try body(source)
        }
    }

    /// Reads the source's collations again. Returns them, so that the next call need not order its samples again.
    func importCollations(after earlier: SourceCollations?) async throws(LeibrixError) -> SourceCollations {
        try await withSource { [home, catalog] (source) throws(LeibrixError) -> SourceCollations in
            let found = try SourceCollations(catalog: catalog, earlier: earlier) { (sql, width) throws(LeibrixError) in
                try source.rows(sql, width: width)
            }
            try home.sql.importCollations(found)
            return found
        }
    }

    func sourceSession() async throws(LeibrixError) -> SourceSession {
        try await withSource { (source) throws(LeibrixError) -> SourceSession in
            try SourceSession { (sql, width) throws(LeibrixError) in try source.rows(sql, width: width) }
        }
    }
}
