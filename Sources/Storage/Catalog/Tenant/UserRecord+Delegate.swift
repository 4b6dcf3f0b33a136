// A server administrator NAME logs in to another tenant as NAME@TENANT, with their own password. That role is stored
// nowhere, and is an administrator of this tenant alone: what it owns there, such as a function with SECURITY DEFINER,
// has no rights on the server.

extension UserRecord {
    private static let delegateID: String = "delegate"
    private static let delegatorID: String = "server administrator"

    package var isDelegate: Bool { id == Self.delegateID }

    /// What another tenant's process knows of it: no password and no rights, but whether it has delegates.
    package var forOtherTenants: UserRecord {
        var known = UserRecord(name: name, tenant: tenant)
        if hasDelegates { known.id = Self.delegatorID }
        return known
    }

    private var hasDelegates: Bool { tenant == TenantRecord.defaultName && (isAdministrator || id == Self.delegatorID) }

    /// It exists as long as its tenant, so it can own what must outlast an administrator.
    package static func adminName(in tenant: String) -> String { "\(adminName)@\(tenant)" }

    /// The stored role of that name, or else the delegate that the name stands for.
    package static func named(_ name: String, among users: [String: UserRecord], tenants: [String: TenantRecord])
        -> UserRecord?
    {
        if let stored = users[name] { return stored }
        for sign in name.indices where name[sign] == "@" {
            let (login, tenant) = (String(name[..<sign]), String(name[name.index(after: sign)...]))
            guard tenant != TenantRecord.defaultName, tenants[tenant] != nil else { continue }
            let person = users[login].flatMap { $0.hasDelegates ? $0 : nil }
            guard person != nil || login == adminName else { continue }
            var delegate = UserRecord(name: name, tenant: tenant, password: person?.password, isAdministrator: true)
            (delegate.mayLogIn, delegate.id) = (person?.mayLogIn == true, delegateID)
            return delegate
        }
        return nil
    }

    /// Whether loopback trusts it while it has no password.
    package var isBuiltInAdmin: Bool { name == Self.adminName || isDelegate && name == Self.adminName(in: tenant) }
}
