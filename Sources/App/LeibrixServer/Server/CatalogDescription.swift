// What pg_catalog and information_schema describe: the datasets and the system's own relations.
internal import Base
internal import Catalog
internal import ClusterAdministration
internal import ClusterStore
internal import ColumnBinding
internal import Columnar
internal import ControlStore
internal import DatasetEngine
internal import Platform
internal import PostgresCatalog
internal import RelationDescriptions
internal import SQLSyntax
internal import ServerResources
internal import Session
internal import StreamHost
internal import TableEngine

/// The catalog's sources. The SQL layer comes last, because it locks the engine that the catalog is installed into.
final class CatalogDescription: SessionSignals {
    private let engine: DatasetEngine?
    private let tables: TableEngine
    /// Weak: the engine's instance has this, and streams have the instance.
    private weak let streams: StreamHost?
    private let principals: PrincipalDirectory
    private let tenant: String
    private let database: String
    private let ofCluster: [SystemTable]
    private let archive: SystemTable
    let mirrors = Lock<[SystemTable]>([])
    let databaseBytes = Lock<Callback<@Sendable (String) -> Int64?>?>(nil)
    private let clusterTables: ClusterTables?
    private let quotas: QuotaSource
    private let sql = Lock<SQLServer?>(nil)
    private let others = Lock<Callback<@Sendable (SystemTable) -> [[Value]]>?>(nil)
    /// What the default tenant's administrators see of all tenants.
    private static let common: Set<String> = [
        "catalogs", "datasets", "epochs", "loads", "rollups", "queries", "sessions", "file_notes", "imports",
        "dataset_indexes", "archive", "memory", "learning", "connections",
    ]

    init(
        _ engine: DatasetEngine?, _ tables: TableEngine, _ streams: StreamHost?, _ principals: PrincipalDirectory, tenant: String, database: String?,
        _ quotas: QuotaSource, _ cluster: HomeKeeper?, archive: SystemTable
    ) {
        self.archive = archive
        self.quotas = quotas
        ofCluster = cluster.map { ClusterReport.systemTables($0, tenant: tenant) } ?? []
        clusterTables = cluster.map { ClusterTables($0, tenant: tenant, database: database) }
        self.database = database ?? SQLServerConfiguration.firstDatabase
        self.engine = engine
        self.tables = tables
        self.streams = streams
        self.principals = principals
        self.tenant = tenant
    }

    func completed(by server: SQLServer) { sql.withLock { $0 = server } }
    func include(_ others: @escaping @Sendable (SystemTable) -> [[Value]]) {
        self.others.withLock { $0 = Callback(others) }
    }

    /// Nothing is described any more.
    func close() {
        let gone = sql.withLock { server in
            defer { server = nil }
            return server
        }
        _ = gone
    }

    /// Every relation of schema leibrix.
    var systemTables: [SystemTable] {
        let local = localTables.map { $0.name == "tenants" ? quotas.extending(tenants: $0, principals) : $0 }
        let policies = PolicyDescription(tenant: tenant, tables: tables, streams: streams) { [engine, tenant] in
            DatasetDirectory(engine?.datasets(tenant: tenant) ?? [])
        }
        let all = (clusterTables?.extending(local) ?? local).map {
            $0.name == "policies" ? policies.extending(withCurrentNames($0)) : $0
        }
        return redacted(all + [SQLServer.visibilityTable(of: all)])
    }

    /// One of `systemTables`, or the one that only other processes ask for.
    func systemTable(_ name: String) -> SystemTable? {
        guard name == "connections" else { return systemTables.first { $0.name == name } }
        return sql.withLock { $0 }.map { whole($0.connectionsTable) }
    }

    private var clusterSessions: ClusterSessions? {
        guard let clusterTables, let server = sql.withLock({ $0 }) else { return nil }
        return ClusterSessions(tables: clusterTables, sql: server, local: whole(server.connectionsTable))
    }

    /// nil outside a cluster.
    var signals: (any SessionSignals)? { clusterTables == nil ? nil : self }

    func end(_ what: RemoteSession.End, of number: Int32, authorize: (String, String?) throws(LeibrixError) -> Void)
        throws(LeibrixError) -> Bool
    {
        try clusterSessions?.end(what, of: number, authorize: authorize) ?? false
    }

    private func redacted(_ tables: [SystemTable]) -> [SystemTable] {
        sql.withLock { $0 }.map { tables.map($0.redacting) } ?? tables
    }

    /// leibrix.policies, with the names that tables, columns and functions have now.
    private func withCurrentNames(_ table: SystemTable) -> SystemTable {
        guard let engine, let column = table.position(of: "condition") else { return table }
        var renamed = table
        renamed.rows = { [tables, tenant] () throws(LeibrixError) in
            let directory = DatasetDirectory(engine.datasets(tenant: tenant))
            let specs = directory.all.map(\.spec)
            return try table.rows().map { row in
                guard table.text("tenant", in: row) == tenant,
                    let spec = specs.first(where: { $0.qualifiedName.description == table.text("dataset", in: row) }),
                    let policy = spec.access.conditions[table.text("policy", in: row)]
                else { return row }
                var row = row
                row[column] = .string(PolicyText(policy, on: spec.qualifiedName, tables.catalog).shown(directory))
                return row
            }
        }
        return renamed
    }

    private var localTables: [SystemTable] {
        (ofDatasets + principals.systemTables() + ofCluster + [archive]).map(own).map(whole)
            + tables.systemTables + (streams?.systemTables ?? []) + ofSQL
            + ofMirrors + audit
    }

    private var ofDatasets: [SystemTable] {
        let usage: UsageLog? = sql.withLock { $0 }?.queries.usage
        return (engine?.systemTables() ?? []).map { usage?.withHistory($0) ?? $0 }
    }

    private var ofMirrors: [SystemTable] { mirrors.withLock { $0 } }
    private var ofSQL: [SystemTable] { sql.withLock { $0 }.map { $0.systemTables.map(whole) } ?? [] }

    private var audit: [SystemTable] {
        sql.withLock { $0 }?.auditTables(of: tenant == TenantRecord.defaultName ? nil : tenant) ?? []
    }

    /// With the rows that tenants' own processes have.
    private func whole(_ table: SystemTable) -> SystemTable {
        guard tenant == TenantRecord.defaultName, Self.common.contains(table.name) else { return table }
        return SystemTable(schema: table.schema, name: table.name, columns: table.columns) { [self] () throws(LeibrixError) in
            let others = others.withLock { $0 }
            return try table.rows() + (others?.call(table) ?? [])
        }
    }

    /// The default tenant's administrators run the server and see all; others see the rows that are their tenant's.
    private func own(_ table: SystemTable) -> SystemTable {
        let name = table.name == "tenants" ? "name" : "tenant"
        guard tenant != TenantRecord.defaultName, let column = table.columns.firstIndex(where: { $0.name == name }) else { return table }
        let mine = Value.string(tenant)
        return SystemTable(schema: table.schema, name: table.name, columns: table.columns) { () throws(LeibrixError) in
            try table.rows().filter { $0[column] == mine }
        }
    }

    func snapshot() -> CatalogSnapshot { snapshot(tables.catalog) }

    /// With the definitions of a transaction.
    func snapshot(_ catalog: TableCatalog, hiding hidden: [String] = []) -> CatalogSnapshot {
        let system = systemTables.map { table in
            CatalogSnapshot.Relation(
                schema: table.schema, name: table.name, kind: .view, columns: table.columns.map { .init($0.name, $0.type) })
        }
        let roles = principals.users(withOwnersIn: catalog, streams).filter { $0.tenant == tenant }.map { user in
            var role = CatalogSnapshot.Role(
                name: user.name, isSuperuser: user.isAdministrator, mayLogIn: user.mayLogIn, memberOf: user.memberOf)
            (role.id, role.settings) = (user.id, user.settings)
            return role
        }
        let bound = BoundDefinitions(DatasetDirectory(engine?.datasets(tenant: tenant) ?? []), catalog)
        let described = TableDescription(catalog, bound)
        var snapshot = CatalogSnapshot(
            database: database, owner: UserRecord.adminName, schemas: ["leibrix"] + catalog.schemas.map(\.name),
            relations: datasets(catalog) + system + described.relations
                + streamRelations(catalog, bound.directory).filter { !hidden.contains($0.name) },
            roles: roles)
        snapshot.databases = [SQLServerConfiguration.firstDatabase: UserRecord.adminName]
        for database in principals.tenant(tenant)?.databases ?? [] { snapshot.databases[database.name] = database.owner }
        for name in snapshot.databases.keys {
            snapshot.databasePrivileges[name] = principals.tenant(tenant)?[privilegesOnDatabase: name]
        }
        snapshot.databaseDefaults = catalog.schema(TableCatalog.publicSchema)?.databaseDefaults ?? []
        snapshot.schemaAccess = described.schemaAccess
        let names = Set(snapshot.relations.filter { $0.schema == TableCatalog.publicSchema }.map(\.name))
        snapshot.assignableColumns = { described.assignableColumns(schema: $0, view: $1) }
        snapshot.qualifiedQuery = { query in
            try? SQLText(query).qualifying { names.contains($0) ? TableCatalog.publicSchema : nil }
        }
        snapshot.markStreamedRelations()
        snapshot.types = catalog.types
        snapshot.functions = catalog.functions.map(bound.shown)
        snapshot.showCollationNames()
        return snapshot
    }

    /// Sources and streams are foreign tables, their rows being elsewhere; views hold theirs.
    private func streamRelations(_ catalog: TableCatalog, _ directory: DatasetDirectory) -> [CatalogSnapshot.Relation] {
        guard let streams else { return [] }
        return streams.namedObjects.filter { $0.kind != .sink }.map { object in
            var relation = CatalogSnapshot.Relation(
                schema: "public", name: object.name, kind: object.kind == .view ? .materialized : .foreign,
                columns: (streams.columns(of: object.name) ?? []).map { column in
                    .init(object.declared.first { $0.field == column } ?? ColumnDefinition(column.name, column.type))
                },
                // pg_dump takes the last character of a view's query for a semicolon.
                comment: object.comments[""], definition: object.query.map { " \($0);" })
            relation.comment(columns: object.comments)
            relation.owner = object.owner
            relation.privileges = object.privileges
            if let security = catalog.hostViewSecurity[object.name] {
                relation.rules = .init(security.shown(catalog, directory))
            }
            return relation
        }
    }

    private func datasets(_ catalog: TableCatalog) -> [CatalogSnapshot.Relation] {
        guard let engine else { return [] }
        let described = engine.datasets(tenant: tenant).filter {
            $0.snapshotID != nil || $0.flippedMicros != nil || $0.sourceMark != nil || $0.spec.sourceSchema != nil
        }
        let sizes: [String: (rows: Int64, bytes: Int64)] = engine.readySizes(tenant: tenant)
        let relations = described.map { dataset in
            let (name, comments) = (dataset.spec.qualifiedName, dataset.shownComments)
            var relation = CatalogSnapshot.Relation(
                schema: name.schema, name: name.name, columns: dataset.knownColumns.map { .init($0) },
                comment: comments[""],
                rows: sizes[dataset.spec.name]?.rows ?? 0, bytes: sizes[dataset.spec.name]?.bytes ?? 0)
            relation.comment(columns: comments)
            return relation
        }
        return zip(relations, described).map(DatasetDescription(described, principals, catalog).complete)
    }

    var live: LiveState {
        var live = LiveState(
            settings: { [self] in settings }, activity: { [self] in activity }, locks: { [self] in locks })
        live.databaseBytes = { [self] name in databaseBytes.withLock { $0 }?.call(name) }
        live.reader = { [self] in
            sql.withLock { $0 }?.scanningUser.map {
                CatalogReader(roles: $0.roles, isSuperuser: $0.isAdministrator, temporarySchema: $0.temporarySchema)
            }
        }
        return live
    }

    private func rows(of name: String, among tables: [SystemTable]? = nil) -> [[String: Value]] {
        guard let table = redacted(tables ?? ofSQL).first(where: { $0.name == name }), let rows = try? table.rows()
        else {
            return []
        }
        let names = table.columns.map(\.name)
        return rows.map { Dictionary(zip(names, $0)) { $1 } }
    }

    private var settings: [LiveState.Setting] {
        rows(of: "settings").map { row in
            LiveState.Setting(
                name: row["name"].text, value: row["setting"].text, unit: row["unit"].optionalText, category: row["category"].text,
                summary: row["short_desc"].text, isSessionSetting: row["context"].text == "user", type: row["vartype"].text)
        }
    }

    private var locks: [LiveState.Lock] {
        rows(of: "locks").map { row in
            let subject: LiveState.Lock.Subject =
                switch row["kind"].text {
                case "relation": .relation(UInt32(truncatingIfNeeded: row["relation_id"].integer ?? 0))
                case "advisory": .advisory(row["key"].integer ?? 0, row["key2"].integer)
                default: .transaction(row["transaction"].integer ?? 0)
                }
            return LiveState.Lock(
                processID: Int32(truncatingIfNeeded: row["session"].integer ?? 0), subject: subject, mode: row["mode"].text,
                isGranted: row["granted"] == .boolean(true))
        }
    }

    private var activity: [LiveState.Activity] {
        rows(of: "sessions", among: clusterSessions.map { [$0.activity] }).map { row in
            LiveState.Activity(
                processID: Int32(truncatingIfNeeded: row["session"].integer ?? 0), user: row["user"].text,
                applicationName: row["application_name"].text, clientAddress: row["peer"].optionalText,
                startedMicros: row["opened_at"].micros ?? 0, queryStartedMicros: row["state_changed_at"].micros,
                state: row["state"].text, query: row["query"].text, database: row["database"].text)
        }
    }
}

extension Value? {
    fileprivate var optionalText: String? { if case .string(let text)? = self { text } else { nil } }
    fileprivate var text: String { optionalText ?? "" }
    fileprivate var integer: Int64? { if case .integer(let number)? = self { number } else { nil } }
    fileprivate var micros: Int64? { if case .timestampTZ(let micros)? = self { micros } else { nil } }
}
