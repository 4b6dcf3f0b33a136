// Users and roles as a session sees them. The control store has them, not the tables' log, so a transaction keeps its changes to itself and makes them
// when it commits: before the tables' commit, whose grants name the roles, and undone if that fails. Drops at its end follow the tables' commit, which
// takes away what the roles own.
package import Base
package import Catalog
package import ControlStore

package struct SessionUsers: Sendable {
    package let server: SQLServer
    package let work: TransactionWork
    package let token: TokenIdentity?

    package init(server: SQLServer, work: TransactionWork, token: TokenIdentity?) {
        (self.server, self.work, self.token) = (server, work, token)
    }

    package func user(_ name: String) -> UserRecord? { server.principals.user(name, after: work.userChanges) }

    /// With those that the session's token grants its user: two sessions of one user may differ.
    package func roles(of name: String) -> Set<String> {
        let own = server.principals.roles(of: name, after: work.userChanges)
        guard let token, token.user == name else { return own }
        return own.union(token.roles.flatMap { server.principals.roles(of: $0, after: work.userChanges) })
    }

    /// At once, unless it is in a block or behind other changes that wait.
    package func make(_ change: UserChange, isInBlock: Bool) async throws(LeibrixError) {
        guard isInBlock || !work.userChanges.isEmpty else {
            let inverse: UserChange = try await server.engine.admission.complete { () throws(LeibrixError) in
                try server.principals.apply(change)
            }
            return undoOnFailure(by: inverse)
        }
        try server.principals.check(change, after: work.userChanges)
        work.userChanges.append(change)
    }

    /// What another session has changed meanwhile stays, and so does a new role that owns or was granted something.
    private func undoOnFailure(by inverse: UserChange) {
        let server: SQLServer = server
        var change: UserChange = inverse
        if case .alter(let name, let restore) = inverse {
            let written: UserRecord? = server.principals.user(name)
            change = .alter(name) { if $0 == written { restore(&$0) } }
        }
        work.undo.steps.append { [change] () async throws(LeibrixError) in
            try await server.engine.admission.complete { () throws(LeibrixError) in
                if case .drop(let name) = change, let role = server.principals.user(name),
                    try server.tenantKeeper?.object(naming: role) != nil
                {
                    return
                }
                try server.principals.apply(change)
            }
        }
    }

    /// Commits the changes that wait, together with the tables.
    func commit(with tables: () async throws(LeibrixError) -> Void) async throws(LeibrixError) {
        guard !work.userChanges.isEmpty else { return try await tables() }
        let (changes, principals, admission) = (work.userChanges, server.principals, server.engine.admission)
        work.userChanges = []
        let drops = changes.lastIndex { if case .drop = $0 { false } else { true } }.map { $0 + 1 } ?? 0
        let undoing = try await admission.complete { () throws(LeibrixError) in
            try principals.apply(all: Array(changes[..<drops]))
        }
        do throws(LeibrixError) { try await tables() } catch {
            try? await admission.complete { () throws(LeibrixError) in principals.undo(undoing) }
            throw error
        }
        // Whoever has dropped one meanwhile has done the same.
        for drop in changes[drops...] {
            _ = try? await admission.complete { () throws(LeibrixError) in try principals.apply(drop) }
        }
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
