// What a user may do with tables. Owners (and members of the owning role) and administrators may do everything, others what they,
// a role of theirs, or PUBLIC were granted.
package import Base
package import Catalog
internal import Columnar
internal import ControlStore
internal import Platform
internal import Reactor
internal import SQLPlanning
internal import SQLSyntax
internal import StreamHost
internal import Synchronization
internal import TableEngine

package struct Privileges: StatementWork {
    package let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    /// The user and all its roles.
    package var roles: Set<String> { context.users.roles(of: context.user.name) }

    package func owns(_ owner: String) -> Bool {
        context.user.isAdministrator || owner == context.user.name || roles.contains(owner)
    }

    package func mayUse(_ privilege: TablePrivilege, _ privileges: [PrivilegeGrant], owner: String) -> Bool {
        if context.user.isAdministrator || owner == context.user.name { return true }
        return RelationRights(owner: owner, grants: privileges).allows(privilege, to: Requester(roles: roles))
    }

    package func denied(_ kind: String, _ name: String, _ privilege: TablePrivilege, _ owner: String) -> LeibrixError {
        let word: String =
            ["database", "schema", "function", "procedure"].contains(kind) ? kind.uppercased() + " " : ""
        let grant: String = "GRANT \(privilege.rawValue.uppercased()) ON \(word)\(name) TO \(context.user.name)"
        return LeibrixError(
            .permissionDenied, "permission denied for \(kind) \(name)", hint: "Ask its owner, \(owner): \(grant).")
    }

    package func require(_ privilege: TablePrivilege, on table: TableDefinition) throws(LeibrixError) {
        guard !context.user.isAdministrator, table.owner != context.user.name else { return }
        if table.isSource, let object = context.server.streams?.object(table.name) {
            return try require(privilege, on: object)
        }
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
    package func require(oneOf privileges: [TablePrivilege], on sequence: SequenceDefinition) throws(LeibrixError) {
        guard !context.user.isAdministrator, sequence.owner != context.user.name else { return }
        guard !privileges.contains(where: { mayUse($0, sequence.privileges, owner: sequence.owner) }) else { return }
        throw denied("sequence", sequence.name, privileges[0], sequence.owner)
    }

    /// USAGE on a schema, which is everybody's of `public` until somebody grants or revokes there.
    func requireUsage(of schema: String) throws(LeibrixError) { try require(.usage, onSchema: schema) }

    /// The schemas that count in search_path, which skips those without USAGE.
    var usableSchemas: [String] {
        let schemas = context.tableCatalog.schemas
        let implied: [String] = schemas.contains { $0.name == "public" } ? [] : ["public"]
        guard !context.user.isAdministrator else { return implied + schemas.map(\.name) }
        let roles: Set<String> = roles.union([context.user.name])
        return implied
            + schemas.filter { roles.contains($0.owner) || $0.shownPrivileges.allows(.usage, to: roles) }.map(\.name)
    }

    package func require(_ privilege: TablePrivilege, onSchema name: String) throws(LeibrixError) {
        guard !context.user.isAdministrator, let schema = context.tableCatalog.schema(name) else { return }
        guard !mayUse(privilege, schema.shownPrivileges, owner: schema.owner) else { return }
        throw denied("schema", schema.name, privilege, schema.owner)
    }

    package func requireOwner(_ owner: String, _ kind: String, _ name: String) throws(LeibrixError) {
        guard !owns(owner) else { return }
        throw LeibrixError(.permissionDenied, "must be owner of \(kind) \(name)", hint: "Its owner is \(owner).")
    }
}

extension Privileges {
    /// `isAllowed`: the user may run the statement without being an administrator.
    package func authorize(tag: String, isAllowed: Bool = false, isTransactional: Bool = false) throws(LeibrixError) {
        guard isAllowed || context.users.user(context.user.name)?.isAdministrator == true else {
            throw LeibrixError(
                .permissionDenied, "permission denied for \(tag)", hint: "Ask an administrator: SHOW USERS lists them.")
        }
        if tag == "SHOW" { return }
        guard !context.transaction.isBlock || isTransactional else {
            throw LeibrixError(
                .failedTransaction, "\(tag) cannot run inside a transaction block",
                hint: "It cannot be rolled back: COMMIT first, or connect with autocommit.", sqlState: "25001")
        }
        try context.refuseReadOnly(tag)
    }
}
