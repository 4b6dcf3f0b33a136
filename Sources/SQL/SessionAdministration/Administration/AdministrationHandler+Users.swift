// Who may change which users: administrators of the default tenant all, a tenant's administrators the tenant's, everybody their own password.
package import Base
package import Catalog
internal import ControlStore
internal import Platform
internal import Reactor
internal import SQLSyntax
internal import SessionCore

extension UserRecord {
    /// Before it is known whom or what the statement names.
    func mayRun(_ statement: AdministrationStatement) -> Bool {
        if isAdministrator { return true }
        return switch statement {
        case .createDatabase, .dropDatabase: mayCreateDatabases
        case .alterUserSetting(let name, _, _, _): isMeant(by: name)
        case .alterUser(let name, let attributes, _): isMeant(by: name) && attributes.isPasswordAlone
        default: false
        }
    }

    fileprivate func isMeant(by name: Identifier) -> Bool { name.name == self.name || ["current_user", "session_user", "current_role"].contains(name.name) }
}

extension UserAttributes {
    fileprivate var isPasswordAlone: Bool {
        var alone = UserAttributes()
        alone.password = password
        return password != nil && self == alone
    }
}

extension AdministrationHandler {
    /// Throws `permissionDenied` for tenants, and for users and roles of another tenant, unless the default tenant's administrators ask.
    func requireOwnTenant(_ statement: AdministrationStatement) throws(LeibrixError) {
        guard context.user.tenant != TenantRecord.defaultName else { return }
        func check(_ names: [Identifier], _ attributes: UserAttributes? = nil) throws(LeibrixError) {
            if let tenant = attributes?.tenant, tenant.name != context.user.tenant {
                throw denied(statement, "Users are made in your own tenant, \"\(context.user.tenant)\".", tenant)
            }
            for name in names + (attributes?.memberOf ?? []) where !context.user.isMeant(by: name) {
                guard let other = context.users.user(name.name), other.tenant != context.user.tenant else { continue }
                throw denied(statement, "It is not one of your tenant's.", name)
            }
        }
        switch statement {
        case .createUser(_, _, let attributes, _): try check([], attributes)
        case .alterUser(let name, let attributes, _): try check([name], attributes)
        case .dropUser(let names, _, _): try check(names)
        case .grant(let grant), .revoke(let grant):
            var names = grant.users
            // The role admin makes administrators, here of the tenant.
            if case .role(let role) = grant.privilege, role.name != UserRecord.adminName { names.append(role) }
            try check(names)
        default: throw denied(statement, "Tenants are made by administrators of the tenant \"\(TenantRecord.defaultName)\".", nil)
        }
    }

    /// A password would outlive the token, and a stored setting would reach everybody who shares the token's user.
    func refuseSelfServiceByToken(_ statement: AdministrationStatement) throws(LeibrixError) {
        guard context.users.token != nil, !context.user.isAdministrator else { return }
        switch statement {
        case .alterUser, .alterUserSetting:
            throw denied(statement, "A session that logged in with a token cannot alter its user.", nil)
        default: break
        }
    }

    private func denied(_ statement: AdministrationStatement, _ hint: String, _ name: Identifier?) -> LeibrixError {
        LeibrixError(.permissionDenied, "permission denied for \(statement.tag)", hint: hint, position: name?.position)
    }

    func createUser(
        _ name: Identifier, _ ifNotExists: Bool, _ attributes: UserAttributes
    ) async throws(LeibrixError) -> LeibrixError? {
        if ifNotExists, context.users.user(name.name) != nil { return exists("role", name) }
        try checkRoles(attributes.memberOf, of: name)
        guard name.name != PrivilegeGrant.everybody else {
            throw LeibrixError(.invalidName, "role name \"public\" is reserved", hint: "Choose another name.", position: name.position, sqlState: "42939")
        }
        // With a dot it is more likely an email address, and CREATE TENANT notices the rest.
        if name.name.hasPrefix(UserRecord.adminName(in: "")), !name.name.contains("."),
            context.users.user(name.name) == nil
        {
            throw LeibrixError(
                .invalidName, "role name \"\(name.name)\" is reserved",
                hint: "It is how admin logs in to a tenant. Choose another name.", position: name.position,
                sqlState: "42939")
        }
        var user = UserRecord(name: name.name, tenant: context.user.tenant)
        user.id = Base64.encode(Random.bytes(12)) + "@\(Clock.system.wallMicros())"
        try attributes.checkLimits(of: user)
        try await change(by: attributes)(&user)
        if context.users.user(name.name) == nil, let keeper = context.server.tenantKeeper {
            try await blocking { [user, heir = context.user.name] () throws(LeibrixError) in
                try keeper.reassignOrphans(namedLike: user, to: heir)
            }
        }
        try await make(.create(user))
        return nil
    }

    /// A stored role NAME@TENANT would get the logins that the server administrator NAME means for the new tenant.
    func requireFreeDelegateNames(in tenant: Identifier) throws(LeibrixError) {
        let administrators: [String] = context.server.principals.users
            .filter { $0.isAdministrator && $0.tenant == TenantRecord.defaultName }.map(\.name)
        for name in [UserRecord.adminName] + administrators {
            guard let role = context.users.user("\(name)@\(tenant.name)") else { continue }
            throw LeibrixError(
                .duplicateObject,
                "role \"\(role.name)\" of tenant \"\(role.tenant)\" has the name with which \(name) would log in to "
                    + "tenant \"\(tenant.name)\"",
                hint: "Drop that role, or choose another name for the tenant.", position: tenant.position)
        }
    }

    func alterUser(_ name: Identifier, _ attributes: UserAttributes) async throws(LeibrixError) {
        try checkRoles(attributes.memberOf, of: name)
        let role: String = context.user.isMeant(by: name) ? context.user.name : name.name
        if let user = context.users.user(role) { try attributes.checkLimits(of: user) }
        try await make(.alter(role, try await change(by: attributes)))
    }

    /// So that no later role of its name has them.
    func revokeOnDatabases(from role: UserRecord) async throws(LeibrixError) {
        guard let tenant = context.users.tenant(role.tenant) else { return }
        for database in [""] + tenant.databases.map(\.name) {
            let old: [PrivilegeGrant] = tenant[privilegesOnDatabase: database]
            guard old.contains(where: { $0.grantee == role.name }) else { continue }
            var new: [PrivilegeGrant] = old
            _ = new.revoke([.create], from: role.name, by: nil, optionOnly: false, cascade: true)
            try await make(.databasePrivileges(tenant: tenant.name, database: database, old: old, new: new))
        }
    }

    /// The password is hashed here, which takes milliseconds: not on an event loop, nor while others wait for the directory.
    private func change(by attributes: UserAttributes) async throws(LeibrixError) -> @Sendable (inout UserRecord) -> Void {
        let verifier = try await context.takeTurn { () throws(LeibrixError) in try attributes.verifier() }
        return { user in
            attributes.applyPlain(to: &user)
            if attributes.password != nil { user.password = verifier }
        }
    }
}

extension UserAttributes {
    /// RFC 5802's and PostgreSQL's usual number of iterations.
    private static let iterations = 4_096

    /// Throws `invalidOption` for a hash that is not SCRAM-SHA-256's.
    fileprivate func verifier() throws(LeibrixError) -> PasswordVerifier? {
        guard case let text?? = password else { return nil }
        return try PasswordVerifier(text: text)
    }

    /// Throws `invalidOption`, also for a limit that would not apply.
    fileprivate func checkLimits(of user: UserRecord) throws(LeibrixError) {
        let options: [SpecOption] = limits.map(\.spec)
        let set: Set<String> = Set(try user.limits.altered(by: options).options.map(\.name))
        guard isAdmin ?? user.isAdministrator,
            let limit = options.first(where: { $0.name != "latency_target" && set.contains($0.name) })
        else { return }
        throw LeibrixError(
            .invalidOption, "role \"\(user.name)\" is an administrator, and \(limit.name) would not limit it",
            hint: "Limit a role that is no administrator, or the tenant.", position: limit.position)
    }

    /// All but the password. The limits have been checked, and whether they are valid does not depend on `user`.
    fileprivate func applyPlain(to user: inout UserRecord) {
        if let tenant { user.tenant = tenant.name }
        if let isAdmin { user.isAdministrator = isAdmin }
        if let canLogIn { user.mayLogIn = canLogIn }
        if let createsDatabases { user.mayCreateDatabases = createsDatabases }
        if let hasTrustedSQL { user.hasTrustedSQL = hasTrustedSQL }
        user.limits = (try? user.limits.altered(by: limits.map(\.spec))) ?? user.limits
        user.memberOf.formUnion(memberOf.map(\.name))
    }

    fileprivate static func verifier(_ password: String) -> PasswordVerifier {
        let salt = Random.bytes(16)
        let keys = ScramKeys(password: password, salt: salt, iterations: iterations)
        return PasswordVerifier(iterations: iterations, salt: salt, storedKey: keys.storedKey, serverKey: keys.serverKey)
    }
}

extension PasswordVerifier {
    /// What a client is asked to compute for each login, and HTTP's Basic authentication here.
    private static let iterationsMax = 100_000

    /// From a password, or from its hash. Throws `invalidOption` for a hash that is not SCRAM-SHA-256's.
    package init(text: String) throws(LeibrixError) { self = try Self.hashed(text) ?? UserAttributes.verifier(text) }

    /// A password that its client has hashed, as psql's \password does: SCRAM-SHA-256$ITERATIONS:SALT$STOREDKEY:SERVERKEY. nil for any other text, which is
    /// the password itself.
    static func hashed(_ text: String) throws(LeibrixError) -> PasswordVerifier? {
        if text.utf8.count == 35, text.hasPrefix("md5"), text.dropFirst(3).allSatisfy(\.isHexDigit) {
            throw LeibrixError(
                .invalidOption, "passwords are not kept as MD5", hint: "SET password_encryption = 'scram-sha-256' at the client, or give the password itself.")
        }
        guard text.hasPrefix("SCRAM-SHA-256$") else { return nil }
        let parts = text.dropFirst(14).split(separator: "$", omittingEmptySubsequences: false).map { $0.split(separator: ":", omittingEmptySubsequences: false) }
        guard parts.count == 2, parts.allSatisfy({ $0.count == 2 }), let iterations = Int(parts[0][0]), iterations > 0,
            let salt = Base64.decode(parts[0][1]), !salt.isEmpty, let stored = Base64.decode(parts[1][0]), stored.count == 32,
            let server = Base64.decode(parts[1][1]), server.count == 32
        else { return nil }
        guard iterations <= iterationsMax else {
            throw LeibrixError(.invalidOption, "the password was hashed with \(iterations) iterations, \(iterationsMax) at most are taken", hint: "Hash it with fewer.")
        }
        return PasswordVerifier(iterations: iterations, salt: salt, storedKey: stored, serverKey: server)
    }
}
