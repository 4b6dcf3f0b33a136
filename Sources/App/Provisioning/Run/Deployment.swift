package import Base
internal import Catalog
internal import Definitions
internal import SQLSyntax

/// A connection to a server.
package protocol ServerSession: AnyObject {
    /// The rows of one statement.
    func run(_ sql: String) throws(LeibrixError) -> [[String?]]
    func close()
}

/// A folder and a server, as one administrator sees them.
package final class Deployment {
    /// Opens a session of the login, or with a tenant one of the login's delegate there.
    package typealias Connector = (_ tenant: String?) throws(LeibrixError) -> any ServerSession

    /// A tenant's plan, with the files that it was made of.
    package struct Planned {
        package let plan: TenantPlan
        package let files: TenantConfiguration
        /// Whether the tenant itself goes.
        let isDropped: Bool
    }

    private static let definitionsPerStatement: Int = 1_000

    private let folder: ConfigurationFolder
    private let variables: [String: String]
    private let only: Set<String>
    private let connect: Connector
    let root: any ServerSession
    /// The login and its tenant.
    private let login: (name: String, tenant: String)
    /// The answer of the login's own session.
    private var rootRows: [DefinitionRow] = []

    /// `only` names the tenants; empty is all that the login administers.
    package init(
        _ folder: ConfigurationFolder, variables: [String: String], only: Set<String>, connect: @escaping Connector
    )
        throws(LeibrixError)
    {
        (self.folder, self.variables, self.only, self.connect) = (folder, variables, only, connect)
        root = try connect(nil)
        try Self.prepare(root)
        let name: String = try root.run("SHOW session_authorization").first?.first.flatMap(\.self) ?? ""
        rootRows = try Self.rows(of: root)
        login = (name, rootRows.first { $0.kind == .schema }?.tenant ?? TenantRecord.defaultName)
    }

    deinit { root.close() }

    /// Files mean the same whatever a role's settings are.
    private static func prepare(_ session: any ServerSession) throws(LeibrixError) {
        _ = try session.run("SET search_path = public")
    }

    private static func rows(of session: any ServerSession) throws(LeibrixError) -> [DefinitionRow] {
        try session.run("SHOW DEFINITIONS").compactMap { DefinitionRow($0) }
    }

    func refresh() throws(LeibrixError) { rootRows = try Self.rows(of: root) }

    private var serverTenants: Set<String> { Set(rootRows.filter { $0.kind == .tenant }.map(\.name)) }

    /// Those to work on, the default tenant first.
    private func tenants(_ inFiles: some Sequence<String>) throws(LeibrixError) -> [String] {
        let all = login.tenant == TenantRecord.defaultName ? serverTenants.union(inFiles) : [login.tenant]
        if let unknown = only.subtracting(all).min() {
            throw LeibrixError(
                .configuration, "\(login.name) administers no tenant \(unknown)", hint: "Check --tenant, and the login."
            )
        }
        let isOwn = { (name: String) in name == self.login.tenant ? 0 : 1 }
        return (only.isEmpty ? all : only).sorted { (isOwn($0), $0) < (isOwn($1), $1) }
    }

    func withSession<T>(of tenant: String, _ body: (any ServerSession) throws(LeibrixError) -> T) throws(LeibrixError)
        -> T
    {
        guard tenant != login.tenant else { return try body(root) }
        let session: any ServerSession = try connect(tenant)
        defer { session.close() }
        // What it creates must outlast this administrator. The statement also fails in any other tenant.
        _ = try session.run("SET ROLE \(sqlIdentifier(UserRecord.adminName(in: tenant)))")
        try Self.prepare(session)
        return try body(session)
    }

    private func rows(of tenant: String, _ session: any ServerSession) throws(LeibrixError) -> [DefinitionRow] {
        let own: [DefinitionRow] = rootRows.filter { $0.tenant == tenant }
        return session === root ? own : own + (try Self.rows(of: session)).filter { $0.kind != .tenant }
    }

    private func context(of tenant: String, isLenient: Bool = false) -> TenantConfiguration.Context {
        let user: String = tenant == login.tenant ? login.name : UserRecord.adminName(in: tenant)
        return TenantConfiguration.Context(tenant: tenant, user: user, variables: variables, isLenient: isLenient)
    }

    /// Returns how many files the folder now has of these tenants, and the variables that are new in them.
    package func export(overwrites: Bool) throws(LeibrixError) -> (files: Int, variables: [String]) {
        let old: [String: [SourceFile]] = folder.exists ? try folder.tenants() : [:]
        var exports: [(String, Export)] = []
        for tenant in try tenants(old.keys) {
            guard overwrites || old[tenant] == nil else {
                throw LeibrixError(
                    .configuration, "\(folder.path) already has files of tenant \(tenant)",
                    hint: "--overwrite replaces them, and keeps their variables.")
            }
            let earlier = try TenantConfiguration(old[tenant] ?? [], context(of: tenant, isLenient: true))
            let found: [DefinitionRow] =
                !serverTenants.contains(tenant)
                ? [] : try withSession(of: tenant) { (session) throws(LeibrixError) in try rows(of: tenant, session) }
            exports.append((tenant, try Export(found, earlier: earlier)))
        }
        try folder.create()
        for (tenant, export) in exports { try folder.write(export.files, of: tenant, replacing: old[tenant] ?? []) }
        return (exports.map(\.1.files.count).reduce(0, +), Set(exports.flatMap(\.1.variables)).sorted())
    }

    /// Changes nothing.
    package func plan(_ options: PlanOptions) throws(LeibrixError) -> [Planned] {
        let files: [String: [SourceFile]] = try folder.tenants()
        let names: [String] = try tenants(files.keys)
        guard names.contains(where: { files[$0] != nil }) || !only.isEmpty || !options.prunes else {
            throw LeibrixError(
                .configuration, "\(folder.path) has no file of a tenant that \(login.name) administers",
                hint: "Check the path. To prune all of a tenant, name it with --tenant.")
        }
        return try names.map { (tenant) throws(LeibrixError) in try plan(tenant, files[tenant], options) }
    }

    /// The parser, the server and a source's client all quote what they refuse, which may be a variable's value.
    package func hidingVariables<T>(_ body: () throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        do throws(LeibrixError) { return try body() } catch { throw hidingVariables(in: error) }
    }

    private func hidingVariables(in error: LeibrixError) -> LeibrixError {
        let files: [SourceFile] = ((try? folder.tenants()) ?? [:]).values.flatMap { $0 }
        var hidden: LeibrixError = error
        // One value may be a part of another.
        for (name, value) in variables.sorted(by: { $0.value.count > $1.value.count }) where !value.isEmpty {
            let written: String = "${\(name)}"
            guard files.contains(where: { $0.text.contains(written) }) else { continue }
            for spelling in [String(sqlString(value).dropFirst().dropLast()), value] {
                hidden.message = hidden.message.replacingWord(spelling, with: written)
                hidden.hint = hidden.hint?.replacingWord(spelling, with: written)
            }
        }
        return hidden
    }

    func replan(_ tenant: String, _ options: PlanOptions) throws(LeibrixError) -> Planned {
        try refresh()
        return try plan(tenant, try folder.tenants()[tenant], options)
    }

    private func plan(_ tenant: String, _ files: [SourceFile]?, _ options: PlanOptions) throws(LeibrixError) -> Planned
    {
        guard serverTenants.contains(tenant) else { return try plan(tenant, files, options, in: nil) }
        return try withSession(of: tenant) { (session) throws(LeibrixError) in
            try plan(tenant, files, options, in: session)
        }
    }

    /// Without a `session` the tenant is yet to be created.
    private func plan(
        _ tenant: String, _ sources: [SourceFile]?, _ options: PlanOptions, in session: (any ServerSession)?
    )
        throws(LeibrixError) -> Planned
    {
        let found: [DefinitionRow] =
            try session.map { (session) throws(LeibrixError) in try rows(of: tenant, session) } ?? []
        let server = try TenantConfiguration(found, tenant: tenant)
        var context: TenantConfiguration.Context = context(of: tenant)
        context.existing = server.objects
        let files = try TenantConfiguration(sources ?? [], context)
        let own = DefinitionKey(.tenant, name: tenant)
        guard session != nil || files.objects[own] != nil else {
            throw LeibrixError(
                .configuration, "tenant \(tenant) does not exist, and no file creates it",
                hint: "Add \(tenant)/tenant.sql with CREATE TENANT \(own.sql).")
        }
        let isUnwanted: Bool = sources == nil && tenant != login.tenant
        let target = Target(files: files, server: server, options, withoutTenant: isUnwanted)
        var revisions = try revisions(of: target.unsettled.filter { $0.key == own }, root, files, tenant)
        if let session {
            revisions.merge(try self.revisions(of: target.unsettled.filter { $0.key != own }, session, files, tenant)) {
                $1
            }
        }
        let plan = try TenantPlan(tenant: tenant, server: server, target: target, revisions: revisions)
        if !plan.changes.isEmpty { try target.requireReferences(of: files, among: server, tenant: tenant) }
        return Planned(plan: plan, files: files, isDropped: isUnwanted && options.prunes)
    }

    private func revisions(
        of objects: [Definition], _ session: any ServerSession, _ files: TenantConfiguration, _ tenant: String
    )
        throws(LeibrixError) -> [DefinitionKey: Revision]
    {
        var found: [DefinitionKey: Revision] = [:]
        for start in stride(from: 0, to: objects.count, by: Self.definitionsPerStatement) {
            let part: ArraySlice<Definition> = objects[start...].prefix(Self.definitionsPerStatement)
            let texts: [String] = part.map { sqlString($0.statements.joined(separator: ";\n")) }
            for (object, row) in zip(part, try session.run("SHOW CHANGES FOR " + texts.joined(separator: ", "))) {
                guard let action = Revision.Action(rawValue: row[0] ?? "") else {
                    throw LeibrixError(
                        .configuration, "\(object.title): \(row[3] ?? "the server is of a later release")",
                        detail: files.paths[object.key].map { "\(tenant)/\($0)" }, hint: row[4])
                }
                found[object.key] = Revision(
                    action, try splitStatements(row[1] ?? "").map(\.sql), replaces: row[2] == "true")
            }
        }
        return found
    }
}
