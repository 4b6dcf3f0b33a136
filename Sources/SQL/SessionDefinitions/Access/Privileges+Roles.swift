// The roles that a definition or a grant names.
package import Base
internal import Catalog
internal import ControlStore
package import SQLSyntax
package import SessionCore

extension Privileges {
    /// Views and functions act with their owner's rights, so nobody gives one to a role that is not theirs.
    package func newOwner(_ name: Identifier) throws(LeibrixError) -> String {
        let owner = try userOfTenant(name)
        guard owns(owner) else {
            throw LeibrixError(
                .permissionDenied, "must be member of role \"\(owner)\"", hint: "Ask an administrator.",
                position: name.position)
        }
        return owner
    }

    /// A user of another tenant never connects to this database, but would bring the right along if it were moved.
    /// `admin` owns the schema public in every tenant.
    func userOfTenant(_ name: Identifier) throws(LeibrixError) -> String {
        let role: String = try existingUser(name)
        guard role == UserRecord.adminName || context.users.user(role)?.tenant == context.user.tenant else {
            throw LeibrixError(
                .undefinedObject, "role \"\(role)\" does not exist in this tenant",
                hint: "A tenant's objects are granted to its own users and roles.", position: name.position)
        }
        return role
    }

    package func existingUser(_ name: Identifier) throws(LeibrixError) -> String {
        if ["current_user", "session_user", "current_role"].contains(name.name) { return context.user.name }
        guard context.users.user(name.name) != nil else {
            throw LeibrixError(
                .undefinedObject, "role \"\(name.name)\" does not exist", hint: "SHOW USERS lists them.",
                position: name.position)
        }
        // A right is stored with the role's name, which must not have passed to another role by the commit.
        if let named = context.server.principals.user(name.name) {
            context.work.undo.checks.append { [principals = context.server.principals] () async throws in
                guard principals.user(named.name).map({ $0.id == named.id }) != true else { return }
                throw LeibrixError(
                    .serializationFailure, "role \"\(named.name)\" was dropped meanwhile",
                    hint: "Run the transaction again.")
            }
        }
        return name.name
    }
}
