// What `leibrix up --drop-in` does besides its import: the database's name and settings, and the login of the URI's user.
// `RightsFollower` does the rest.
internal import Base
internal import Catalog
internal import Collations
internal import ControlStore
internal import DatasetEngine
internal import DropIn
internal import LeibrixServer
internal import Platform
internal import Session

struct DropInSetup: Sendable {
    private static let tenant: String = DropInServer.tenant

    var report: DropInReport
    let rights: RightsFollower
    private let server: DropInServer
    private let login: (user: String?, password: String?)
    private let run: RightsFollower.Run
    private var parts: ServerParts { server.parts }

    init(
        _ server: DropInServer, login: (user: String?, password: String?), directory: String, periodMS: Int64,
        say: @escaping @Sendable (String) -> Void, run: @escaping RightsFollower.Run
    ) {
        (self.server, self.login, self.run) = (server, login, run)
        report = DropInReport(scriptPath: directory + "/access.sql")
        rights = RightsFollower(server, directory: directory, periodMS: periodMS, run: run, say: say)
    }

    mutating func complete() async throws(LeibrixError) {
        let session: SourceSession = try await server.sourceSession()
        let (alias, user): (DatabaseAlias, String) = (session.alias, login.user ?? session.user)
        for (name, value) in alias.settings.sorted(by: <) {
            await attempt("SELECT set_config(\(sqlString(name)), \(sqlString(value)), true)", for: "setting \(name)")
        }
        try await createUser(user, settings: session.roleSettings[session.user] ?? [:])
        try await rights.check(for: (atSource: session.user, login: user))
        (report.withheld, report.ungranted) = (await rights.withheld, await rights.ungranted)
        report.connection = (user, alias.name)
        if parts.principals.tenant(Self.tenant)?.database(alias.name) != nil {
            report.warnings.append("This server has a database \(alias.name) of its own, which clients reach instead.")
        }
        report.warnings += parts.home.sql.collations.imported?.warnings ?? []
    }

    /// With the datasets that have failed, and the columns that mirrors lack.
    mutating func summary(address: String) async throws(LeibrixError) -> String {
        for record in parts.datasets.datasets(tenant: Self.tenant) {
            guard let failure = parts.datasets.failure(of: record.spec.key) else { continue }
            report.leftOut[record.spec.qualifiedName.description] =
                (record.flippedMicros == nil ? "" : "its newer rows: ") + failure.message
        }
        for record in parts.datasets.datasets(tenant: Self.tenant) {
            let (name, notes): (String, [FileNote]) = (record.spec.qualifiedName.description, record.fileNotes)
            let texts: [String] = notes.filter { $0.kind == .warning }.map(\.message)
            if !texts.isEmpty {
                report.caveats[name] = ([report.caveats[name]].compactMap(\.self) + texts).joined(separator: " ")
            }
        }
        let columns: String = "SELECT source, column_name, reason FROM leibrix.unmirrored WHERE column_name IS NOT NULL"
        for row in try await run(columns) { report.caveats["\(row[0]).\(row[1])"] = row[2] }
        let objects: ImportedObjects = server.imported.objects
        return report.text(
            address: address, views: objects.relations.values.count { $0 == .view }, functions: objects.functions.count)
    }

    /// Before the import, whose functions may then take the calls of built-in ones, as they do at the source, and whose
    /// views may rely on the collations.
    func nameDatabase() async throws(LeibrixError) {
        let alias: DatabaseAlias = try await server.sourceSession().alias
        try await server.pool.run { [parts] () throws(LeibrixError) in
            if parts.home.sql.databaseAlias != alias { try parts.principals.setDatabaseAlias(of: Self.tenant, alias) }
        }
        try await rights.importCollations()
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
            // The server's own work runs as an administrator.
            if SourceSession.limits.contains(setting), parts.principals.user(user)?.isAdministrator == true { continue }
            await attempt(SourceSession.statement(setting: setting, to: value, of: user), for: "setting \(setting)")
        }
    }
}
