// Changes of users as values, so that a transaction can keep them until it commits, and see the directory as it would be with them.
package import Base
package import Catalog
internal import Platform

package enum UserChange: Sendable {
    case create(UserRecord)
    case alter(String, @Sendable (inout UserRecord) -> Void)
    case drop(String)

    fileprivate var name: String {
        switch self {
        case .create(let user): user.name
        case .alter(let name, _), .drop(let name): name
        }
    }
}

extension PrincipalDirectory {
    package func user(_ name: String, after changes: [UserChange]) -> UserRecord? { changes.isEmpty ? user(name) : state(after: changes).users[name] }
    package func roles(of name: String, after changes: [UserChange]) -> Set<String> { changes.isEmpty ? roles(of: name) : state(after: changes).roles(of: name) }

    /// Throws what `apply` would, were the earlier changes made.
    package func check(_ change: UserChange, after earlier: [UserChange]) throws(LeibrixError) { _ = try state(after: earlier).write(change) }

    /// Blocks. Returns the change that undoes it.
    @discardableResult package func apply(_ wanted: UserChange) throws(LeibrixError) -> UserChange {
        var before: UserRecord?
        try change { (state: State) throws(LeibrixError) in
            before = state.users[wanted.name]
            return try state.write(wanted)
        }
        guard let before else { return .drop(wanted.name) }
        return if case .drop = wanted { .create(before) } else { .alter(before.name) { $0 = before } }
    }

    /// Blocks. All of them, or none. Returns what `undo` takes.
    package func apply(all changes: [UserChange]) throws(LeibrixError) -> [UserChange] {
        var undoing: [UserChange] = []
        do throws(LeibrixError) {
            for change in changes { undoing.append(try apply(change)) }
        } catch {
            undo(undoing)
            throw error
        }
        return undoing
    }

    /// Blocks. What others have built on meanwhile stays.
    package func undo(_ undoing: [UserChange]) { for change in undoing.reversed() { _ = try? apply(change) } }

    /// A change that others have made impossible meanwhile is left out here; applying it tells.
    private func state(after changes: [UserChange]) -> State {
        var trial = state.withLock { $0 }
        for change in changes { if let write = try? trial.write(change) { Self.apply(write, &trial) } }
        return trial
    }
}

extension PrincipalDirectory.State {
    func roles(of name: String) -> Set<String> {
        var found: Set<String> = [name]
        var open = [name]
        while let next = open.popLast() {
            for role in users[next]?.memberOf ?? [] where found.insert(role).inserted { open.append(role) }
        }
        return found
    }

    fileprivate func write(_ change: UserChange) throws(LeibrixError) -> ControlWrite {
        switch change {
        case .create(let user): try creating(user)
        case .alter(let name, let body): try altering(name, body)
        case .drop(let name): try dropping(name)
        }
    }

    private func creating(_ user: UserRecord) throws(LeibrixError) -> ControlWrite {
        try ObjectName.check(user.name, kind: "user")
        guard users[user.name] == nil else { throw LeibrixError(.duplicateObject, "user \"\(user.name)\" already exists", hint: "ALTER USER changes it.") }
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
