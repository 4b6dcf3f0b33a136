// What `leibrix up --drop-in` does besides its import: the database's name and settings, the login of the URI's user and
// its grants, and the file with everybody else's.
internal import Base
internal import Catalog
internal import ControlStore
internal import DatasetEngine
internal import DropIn
internal import LeibrixServer
internal import Mirrors
internal import Platform
internal import PostgresConnector
internal import Session
internal import TableEngine

struct DropInSetup {
    private typealias Findings = (
        session: SourceSession, rights: SourceRights, readings: [DatasetName: SourceRights.Reading]
    )

    private static let tenant: String = TenantRecord.defaultName

    var report: DropInReport
    private let parts: ServerParts
    private let catalog: String
    private let login: (user: String?, password: String?)
    private let run: MirrorReport.Query
    private let pool: BlockingPool = BlockingPool(name: "up-drop-in", threads: 1)
    /// The definitions for which the user's grants were last decided.
    private var decided: [DatasetName: String] = [:]

    init(
        _ parts: ServerParts, catalog: String, login: (user: String?, password: String?), directory: String,
        run: @escaping MirrorReport.Query
    ) {
        (self.parts, self.catalog, self.login, self.run) = (parts, catalog, login, run)
        report = DropInReport(scriptPath: directory + "/access.sql")
    }

    /// Those that still have the source's names, each with a text that changes when it is replaced.
    private var imported: (objects: ImportedObjects, versions: [DatasetName: String]) {
        var (objects, versions): (ImportedObjects, [DatasetName: String]) = (ImportedObjects(), [:])
        let local: TableCatalog = parts.home.tables.catalog
        for record in parts.datasets.datasets(tenant: Self.tenant) where record.spec.source[0] == catalog {
            let name: DatasetName = record.spec.qualifiedName
            guard [name.schema, name.name] == record.spec.postgresPath else { continue }
            (objects.relations[name], versions[name]) = (.dataset, String(record.createdMicros))
        }
        for (path, name) in parts.home.mirrors?.localNames(of: catalog) ?? [:] where [name.schema, name.name] == path {
            guard let id = local.lookup(schema: name.schema, exactly: name.name)?.id else { continue }
            objects.relations[name] = local.view(id) == nil ? .mirror : .view
            let views: [ViewDefinition] = local.view(id).map(local.views(from:)) ?? []
            versions[name] = String(id.rawValue) + views.compactMap(\.mirror?.layout).joined()
        }
        for function in local.functions where function.mirror?.catalog == catalog {
            objects.functions[DatasetName(schema: function.schema, name: function.name), default: []]
                .append(function.arguments.map(\.type).joined(separator: ", "))
        }
        return (objects, versions)
    }

    mutating func complete() async throws(LeibrixError) {
        let (objects, versions) = imported
        let found: Findings = try await ask(about: Array(versions.keys))
        let (alias, user): (DatabaseAlias, String) = (found.session.alias, login.user ?? found.session.user)
        for (name, value) in alias.settings.sorted(by: <) {
            await attempt("SELECT set_config(\(sqlString(name)), \(sqlString(value)), true)", for: "setting \(name)")
        }
        try await createUser(user, settings: found.session.roleSettings[found.session.user] ?? [:])
        try await grant(found, objects)
        decided = versions
        let script: AccessScript = AccessScript(found.rights, found.session, objects, login: user)
        try Files.replace(report.scriptPath, with: Array(script.text.utf8))
        report.connection = (user, alias.name)
        if parts.principals.tenant(Self.tenant)?.database(alias.name) != nil {
            report.warnings.append("This server has a database \(alias.name) of its own, which clients reach instead.")
        }
        if let collation = found.session.collation {
            report.warnings.append("The source sorts text by \(collation). Here it sorts by its bytes.")
        }
    }

    /// With the datasets that have failed, and the columns that mirrors lack.
    mutating func summary(address: String) async throws(LeibrixError) -> String {
        for record in parts.datasets.datasets(tenant: Self.tenant) where record.flippedMicros == nil {
            report.leftOut[record.spec.qualifiedName.description] = parts.datasets.failure(of: record.spec.key)?.message
        }
        let columns: String = "SELECT source, column_name, reason FROM leibrix.unmirrored WHERE column_name IS NOT NULL"
        for row in try await run(columns) { report.caveats["\(row[0]).\(row[1])"] = row[2] }
        let objects: ImportedObjects = imported.objects
        return report.text(
            address: address, views: objects.relations.values.count { $0 == .view }, functions: objects.functions.count)
    }

    /// Before the import, whose functions may then take the calls of built-in ones, as they do at the source.
    func nameDatabase() async throws(LeibrixError) {
        let alias: DatabaseAlias = try await withSource { (query) throws(LeibrixError) in try SourceSession(query).alias
        }
        try await pool.run { [parts] () throws(LeibrixError) in
            try parts.principals.setDatabaseAlias(of: Self.tenant, alias)
        }
    }

    /// Grants what has been imported or replaced since.
    mutating func follow() async throws(LeibrixError) {
        guard report.connection != nil else { return }
        let (objects, versions) = imported
        let changed: [DatasetName] = versions.keys.filter { versions[$0] != decided[$0] }
        if !changed.isEmpty { try await grant(try await ask(about: changed), objects) }
        decided = versions
    }

    private func withSource<T: Sendable>(_ body: @escaping @Sendable (SourceQuery) throws(LeibrixError) -> T)
        async throws(LeibrixError) -> T
    {
        try await pool.run { [parts, catalog] () throws(LeibrixError) -> T in
            guard let spec = try parts.principals.store.load().catalogs[TenantName(Self.tenant, catalog)] else {
                throw LeibrixError(.undefinedCatalog, "catalog \"\(catalog)\" was dropped")
            }
            let source: PostgresChangeSource = PostgresChangeSource(spec, check: {})
            defer { source.close() }
            source.leaveSessionUnchanged()
            return try body { (sql, width) throws(LeibrixError) in try source.rows(sql, width: width) }
        }
    }

    private func ask(about names: [DatasetName]) async throws(LeibrixError) -> Findings {
        try await withSource { (query) throws(LeibrixError) -> Findings in
            var found: Findings = (try SourceSession(query), try SourceRights(query), [:])
            for name in names { found.readings[name] = try found.rights.reading(name, query) }
            return found
        }
    }

    private mutating func attempt(_ sql: String, for subject: String) async {
        do throws(LeibrixError) { _ = try await run(sql) } catch { report.leftOut[subject] = error.message }
    }

    private mutating func createUser(_ user: String, settings: [String: String]) async throws(LeibrixError) {
        let name: String = sqlIdentifier(user)
        _ = try await run("CREATE USER IF NOT EXISTS \(name)")
        // The source's password must not open an administrator's account.
        if parts.principals.user(user)?.isAdministrator == true {
            report.warnings.append("\(user) is an administrator of this server, and keeps its own password.")
        } else if let password = login.password {
            await attempt("ALTER USER \(name) PASSWORD \(sqlString(password))", for: "the password")
        } else if parts.principals.user(user)?.password == nil {
            report.warnings.append("The URI has no password. To log in, run as admin: ALTER USER \(name) PASSWORD '…'")
        }
        for (setting, value) in settings.sorted(by: <) {
            await attempt(SourceSession.statement(setting: setting, to: value, of: user), for: "setting \(setting)")
        }
    }

    private mutating func grant(_ found: Findings, _ objects: ImportedObjects) async throws(LeibrixError) {
        let user: String = login.user ?? found.session.user
        guard parts.principals.user(user)?.isAdministrator == false else { return }
        var (granted, revoked): ([DatasetName], [DatasetName]) = ([], [])
        for (name, reading) in found.readings {
            if reading == .whole {
                granted.append(name)
            } else if reading == .denied || !isFilteredHere(name) {
                revoked.append(name)
                report.withheld[name.description] =
                    reading == .denied ? "it may not read them at the source" : "policies filter them at the source"
            }
        }
        for (names, verb, word) in [(revoked, "REVOKE", "FROM"), (granted, "GRANT", "TO")] {
            for group in Dictionary(grouping: names, by: { objects.relations[$0] }).values {
                let list: String = group.map(\.sql).joined(separator: ", ")
                _ = try await run("\(verb) SELECT ON \(list) \(word) \(sqlIdentifier(user))")
            }
        }
        for function in parts.home.tables.catalog.functions where function.mirror?.catalog == catalog {
            let name: DatasetName = DatasetName(schema: function.schema, name: function.name)
            guard function.isRestricted, found.rights.mayCall(name) else { continue }
            let types: String = function.arguments.map(\.type).joined(separator: ", ")
            _ = try await run("GRANT EXECUTE ON FUNCTION \(name.sql)(\(types)) TO \(sqlIdentifier(user))")
        }
    }

    /// Whether a grant on it is the administrator's to decide, who has repeated the policies. Through a view with
    /// security_invoker, the user reads no more than of its tables.
    private func isFilteredHere(_ name: DatasetName) -> Bool {
        let local: TableCatalog = parts.home.tables.catalog
        guard let id = local.lookup(schema: name.schema, exactly: name.name)?.id else {
            return parts.datasets.record(TenantName(Self.tenant, name.key))?.spec.access.filtersRows == true
        }
        return local.table(id)?.rowSecurity.isEnabled ?? (local.view(id)?.privileges.isEmpty == false)
    }
}
