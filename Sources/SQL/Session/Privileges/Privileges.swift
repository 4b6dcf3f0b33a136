// What a user may do with tables. Owners (and members of the owning role) and administrators may do everything, others what they,
// a role of theirs, or PUBLIC were granted.
internal import Base
internal import Catalog
internal import ControlStore
internal import SQLPlanning
internal import SQLSyntax
internal import StreamHost
internal import TableEngine

struct Privileges: StatementWork {
    let context: StatementContext

    /// The user and all its roles.
    var roles: Set<String> { context.users.roles(of: context.user.name) }

    func owns(_ owner: String) -> Bool { context.user.isAdministrator || owner == context.user.name || roles.contains(owner) }

    func mayUse(_ privilege: TablePrivilege, _ privileges: [PrivilegeGrant], owner: String) -> Bool {
        owns(owner) || privileges.allows(privilege, to: roles)
    }

    func denied(_ kind: String, _ name: String, _ privilege: TablePrivilege, _ owner: String) -> LeibrixError {
        LeibrixError(
            .permissionDenied, "permission denied for \(kind) \(name)",
            hint:
                "Ask its owner, \(owner): GRANT \(privilege.rawValue.uppercased()) ON \(["schema", "function", "procedure"].contains(kind) ? kind.uppercased() + " " : "")\(name) TO \(context.user.name)."
        )
    }

    func require(_ privilege: TablePrivilege, on table: TableDefinition) throws(LeibrixError) {
        guard !context.user.isAdministrator, table.owner != context.user.name else { return }
        if table.isSource, let object = context.server.streams?.object(table.name) { return try require(privilege, on: object) }
        try requireUsage(of: table.schema)
        guard !mayUse(privilege, table.privileges, owner: table.owner) else { return }
        throw denied("table", table.name, privilege, table.owner)
    }

    func require(_ privilege: TablePrivilege, on view: ViewDefinition) throws(LeibrixError) {
        guard !context.user.isAdministrator, view.owner != context.user.name else { return }
        try requireUsage(of: view.schema)
        guard !mayUse(privilege, view.privileges, owner: view.owner) else { return }
        throw denied("view", view.name, privilege, view.owner)
    }

    /// One of several privileges is enough.
    func require(oneOf privileges: [TablePrivilege], on sequence: SequenceDefinition) throws(LeibrixError) {
        guard !context.user.isAdministrator, sequence.owner != context.user.name else { return }
        guard !privileges.contains(where: { mayUse($0, sequence.privileges, owner: sequence.owner) }) else { return }
        throw denied("sequence", sequence.name, privileges[0], sequence.owner)
    }

    /// USAGE on a schema, which is everybody's of `public` until somebody grants or revokes there.
    func requireUsage(of schema: String) throws(LeibrixError) { try require(.usage, onSchema: schema) }

    func require(_ privilege: TablePrivilege, onSchema name: String) throws(LeibrixError) {
        guard !context.user.isAdministrator, let schema = context.tableCatalog.schema(name) else { return }
        guard !mayUse(privilege, schema.shownPrivileges, owner: schema.owner) else { return }
        throw denied("schema", schema.name, privilege, schema.owner)
    }

    func requireOwner(_ owner: String, _ kind: String, _ name: String) throws(LeibrixError) {
        guard !owns(owner) else { return }
        throw LeibrixError(.permissionDenied, "must be owner of \(kind) \(name)", hint: "Its owner is \(owner).")
    }

    /// Views and functions act with their owner's rights, so nobody gives one to a role that is not theirs.
    func newOwner(_ name: Identifier) throws(LeibrixError) -> String {
        let owner = try existingUser(name)
        guard owns(owner) else { throw LeibrixError(.permissionDenied, "must be member of role \"\(owner)\"", hint: "Ask an administrator.", position: name.position) }
        return owner
    }

    func existingUser(_ name: Identifier) throws(LeibrixError) -> String {
        if ["current_user", "session_user", "current_role"].contains(name.name) { return context.user.name }
        guard context.users.user(name.name) != nil else {
            throw LeibrixError(.undefinedObject, "role \"\(name.name)\" does not exist", hint: "SHOW USERS lists them.", position: name.position)
        }
        return name.name
    }
}
