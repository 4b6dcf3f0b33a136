// Users and roles as a session sees them. The control store has them, not the tables' log, so a transaction keeps its
// changes to itself until `DefinitionCommit` stores them.
package import Base
package import Catalog
package import ControlStore

package struct SessionUsers: Sendable {
    package let server: SQLServer
    package let work: TransactionWork
    package let token: TokenIdentity?
    /// Those of the running statement; nil for the newest.
    private let memberships: Memberships?

    package init(server: SQLServer, work: TransactionWork, token: TokenIdentity?, memberships: Memberships? = nil) {
        (self.server, self.work, self.token, self.memberships) = (server, work, token, memberships)
    }

    package func user(_ name: String) -> UserRecord? { server.principals.user(name, after: work.userChanges) }

    package func tenant(_ name: String) -> TenantRecord? { server.principals.tenant(name, after: work.userChanges) }

    /// With those that the session's token grants its user: two sessions of one user may differ.
    package func roles(of name: String) -> Set<String> {
        let own: Set<String> = granted(to: name)
        guard let token, token.user == name else { return own }
        return own.union(token.roles.flatMap(granted))
    }

    private func granted(to name: String) -> Set<String> {
        if let memberships, work.userChanges.isEmpty { return memberships.roles(of: name) }
        return server.principals.roles(of: name, after: work.userChanges)
    }

    /// It takes effect with the commit.
    package func make(_ change: UserChange) throws(LeibrixError) {
        try server.principals.check(change, after: work.userChanges)
        work.userChanges.append(change)
    }

    /// Stores the transaction's new roles ahead of its commit, for whatever is about to name them in another store.
    /// Until the commit they cannot log in, and are members of nothing.
    package func reserveNewRoles() async throws(LeibrixError) {
        let principals: PrincipalDirectory = server.principals
        for (place, change) in work.userChanges.enumerated() {
            guard case .create(let user) = change, principals.user(user.name) == nil else { continue }
            var inert: UserRecord = user
            (inert.mayLogIn, inert.isAdministrator, inert.memberOf) = (false, false, [])
            try await server.engine.admission.complete { [inert] () throws(LeibrixError) in
                try principals.createUser(inert)
            }
            work.reservedRoles.append(user.name)
            work.userChanges[place] = .alter(user.name) {
                ($0.mayLogIn, $0.isAdministrator, $0.memberOf) = (user.mayLogIn, user.isAdministrator, user.memberOf)
            }
        }
    }

    /// After a rollback. A role stays if something lasting names it, such as a grant on a stream.
    func dropReservedRoles() async {
        let server: SQLServer = server
        for name in work.reservedRoles.reversed() {
            try? await server.engine.admission.complete { () throws(LeibrixError) in
                guard let role = server.principals.user(name),
                    try server.tenantKeeper?.object(naming: role, amongDatasets: true) == nil
                else { return }
                try server.principals.dropUser(name)
            }
        }
        work.reservedRoles.removeAll { server.principals.user($0) == nil }
    }

    /// Members may take a role, and administrators any of their own tenant.
    func checkRole(_ name: String, for login: UserRecord) throws(LeibrixError) {
        guard user(name)?.tenant == login.tenant else {
            throw LeibrixError(.invalidOption, "role \"\(name)\" does not exist", hint: "SHOW USERS lists those of this tenant.")
        }
        guard login.isAdministrator || roles(of: login.name).contains(name) else {
            throw LeibrixError(.permissionDenied, "permission denied to set role \"\(name)\"", hint: "Ask an administrator: GRANT \(name) TO \(login.name).")
        }
    }
}
