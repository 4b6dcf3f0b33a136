// The one model of rights. Tables, mirrors, views, streams and datasets store theirs in different places, but all have
// `PrivilegeGrant`s and a `RowSecurity`, and `RelationRights.decide` judges them.

/// Whose rights count.
package struct Requester: Sendable {
    /// The user, and all roles that it is a member of.
    package let roles: Set<String>
    /// Those before SET ROLE, which must not get around a grant's exceptions.
    package let loginRoles: Set<String>
    package let isAdministrator: Bool

    package init(roles: Set<String>, loginRoles: Set<String> = [], isAdministrator: Bool = false) {
        (self.roles, self.loginRoles, self.isAdministrator) = (roles, loginRoles, isAdministrator)
    }
}

package struct AccessDecision: Sendable {
    /// The columns on which the privilege is held.
    package let columns: ColumnSet
    /// Whether rows must meet the requester's policies: see `RowSecurity.policies(for:)`.
    package let filtersRows: Bool

    package var allowsAllColumns: Bool { columns == .all }
    /// What a reader needs that applies neither column grants nor policies, such as a stream.
    package var allowsEverything: Bool { allowsAllColumns && !filtersRows }
}

package struct RelationRights: Sendable {
    /// nil for a dataset, which belongs to the administrators.
    private let owner: String?
    private let grants: [PrivilegeGrant]
    private let security: RowSecurity

    package init(owner: String?, grants: [PrivilegeGrant] = [], security: RowSecurity = RowSecurity()) {
        (self.owner, self.grants, self.security) = (owner, grants, security)
    }

    /// Administrators may do everything. So may the owner, though FORCE subjects it to the policies. Others have what
    /// was granted to one of their roles or to PUBLIC.
    package func decide(_ privilege: TablePrivilege, for requester: Requester) -> AccessDecision {
        if requester.isAdministrator { return AccessDecision(columns: .all, filtersRows: false) }
        let isOwner: Bool = owner.map(requester.roles.contains) == true
        return AccessDecision(
            columns: isOwner ? .all : grants.columns(with: privilege, for: requester),
            filtersRows: security.isEnabled && (security.isForced || !isOwner))
    }

    /// Whether the privilege is held on all columns.
    package func allows(_ privilege: TablePrivilege, to requester: Requester) -> Bool {
        decide(privilege, for: requester).allowsAllColumns
    }
}

extension TableDefinition {
    package var rights: RelationRights { RelationRights(owner: owner, grants: privileges, security: rowSecurity) }
}

extension DatasetAccess {
    package var rights: RelationRights { RelationRights(owner: nil, grants: grants, security: rowSecurity) }
}
