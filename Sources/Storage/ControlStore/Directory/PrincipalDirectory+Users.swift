// Changes of users as values, so that a transaction can keep them until it commits, and see the directory as it would be with them.
package import Base
package import Catalog
internal import Platform

package enum UserChange: Sendable {
    case create(UserRecord)
    case alter(String, @Sendable (inout UserRecord) -> Void)
    case drop(String)
    /// GRANT or REVOKE on a database; the empty name is the first. What another session has written meanwhile stays.
    case databasePrivileges(tenant: String, database: String, old: [PrivilegeGrant], new: [PrivilegeGrant])
}

/// Who is a member of which roles, at one moment.
package struct Memberships: Sendable {
    fileprivate let state: PrincipalDirectory.State

    package func roles(of name: String) -> Set<String> { state.roles(of: name) }
}

extension PrincipalDirectory {
    package func user(_ name: String, after changes: [UserChange]) -> UserRecord? {
        changes.isEmpty ? user(name) : state(after: changes).user(name)
    }
    package func roles(of name: String, after changes: [UserChange]) -> Set<String> { changes.isEmpty ? roles(of: name) : state(after: changes).roles(of: name) }

    package func tenant(_ name: String, after changes: [UserChange]) -> TenantRecord? {
        state(after: changes).tenants[name]
    }

    /// Throws what `apply` would, were the earlier changes made.
    package func check(_ change: UserChange, after earlier: [UserChange]) throws(LeibrixError) { _ = try state(after: earlier).write(change) }

    /// What `apply` would write now.
    package func writes(for changes: [UserChange]) throws(LeibrixError) -> [ControlWrite] {
        try state(after: []).writes(changes)
    }

    /// Blocks.
    package func apply(_ change: UserChange) throws(LeibrixError) { try apply(all: [change]) }

    /// Blocks. One commit of the store has all changes and the `others`, and readers see all changes or none.
    package func apply(all changes: [UserChange], with others: [ControlWrite] = []) throws(LeibrixError) {
        try changeAll { (state: State) throws(LeibrixError) in try state.writes(changes) + others }
    }

    package var memberships: Memberships { Memberships(state: state.withLock { $0 }) }

    /// A change that others have made impossible meanwhile is left out here; applying it tells.
    private func state(after changes: [UserChange]) -> State {
        var trial = state.withLock { $0 }
        for change in changes { if let write = try? trial.write(change) { Self.apply(write, &trial) } }
        return trial
    }
}

extension PrincipalDirectory.State {
    func user(_ name: String) -> UserRecord? { UserRecord.named(name, among: users, tenants: tenants) }

    func roles(of name: String) -> Set<String> {
        var found: Set<String> = [name]
        var open = [name]
        while let next = open.popLast() {
            for role in users[next]?.memberOf ?? [] where found.insert(role).inserted { open.append(role) }
        }
        return found
    }

    /// Without those that change nothing.
    fileprivate func writes(_ changes: [UserChange]) throws(LeibrixError) -> [ControlWrite] {
        var (trial, writes): (Self, [ControlWrite]) = (self, [])
        for change in changes {
            let write: ControlWrite = try trial.write(change)
            if case .put(.user(let user)) = write, trial.users[user.name] == user { continue }
            PrincipalDirectory.apply(write, &trial)
            writes.append(write)
        }
        return writes
    }

    fileprivate func write(_ change: UserChange) throws(LeibrixError) -> ControlWrite {
        switch change {
        case .create(let user): try creating(user)
        case .alter(let name, let body): try altering(name, body)
        case .drop(let name): try dropping(name)
        case .databasePrivileges(let tenant, let database, let old, let new):
            try replacing(old, by: new, onDatabase: database, of: tenant)
        }
    }

    private func replacing(
        _ old: [PrivilegeGrant], by new: [PrivilegeGrant], onDatabase database: String, of name: String
    ) throws(LeibrixError) -> ControlWrite {
        var tenant: TenantRecord = try PrincipalDirectory.tenant(name, self)
        guard database.isEmpty || tenant.database(database) != nil else {
            throw LeibrixError(.undefinedDatabase, "database \"\(database)\" does not exist", hint: "It was dropped.")
        }
        let kept: [PrivilegeGrant] = tenant[privilegesOnDatabase: database].filter {
            new.contains($0) || !old.contains($0)
        }
        tenant[privilegesOnDatabase: database] = kept + new.filter { !old.contains($0) && !kept.contains($0) }
        return .put(.tenant(tenant))
    }

    private func creating(_ user: UserRecord) throws(LeibrixError) -> ControlWrite {
        try ObjectName.check(user.name, kind: "user")
        guard self.user(user.name) == nil else {
            throw LeibrixError(.duplicateObject, "user \"\(user.name)\" already exists", hint: "ALTER USER changes it.")
        }
        _ = try PrincipalDirectory.tenant(user.tenant, self)
        return .put(.user(user))
    }

    func altering(_ name: String, _ body: (inout UserRecord) -> Void) throws(LeibrixError) -> ControlWrite {
        var user = try PrincipalDirectory.user(name, self)
        body(&user)
        user.name = name
        _ = try PrincipalDirectory.tenant(user.tenant, self)
        return .put(.user(user))
    }

    private func dropping(_ name: String) throws(LeibrixError) -> ControlWrite {
        // Administrators of other tenants cannot make another one for the server.
        func runsServer(_ user: UserRecord) -> Bool { user.isAdministrator && user.tenant == TenantRecord.defaultName }
        guard !runsServer(try PrincipalDirectory.user(name, self)) || users.values.contains(where: { runsServer($0) && $0.name != name }) else {
            throw LeibrixError(.objectInUse, "user \"\(name)\" is the last administrator", hint: "Make another administrator first.")
        }
        if let member = users.values.first(where: { $0.memberOf.contains(name) }) {
            throw LeibrixError(
                .objectInUse, "role \"\(name)\" cannot be dropped because some objects depend on it",
                detail: "role \(member.name) is a member of it", hint: "REVOKE \(name) FROM \(member.name) first.", sqlState: "2BP01")
        }
        return .delete(.user(name))
    }
}
