/// Who may read which columns and rows of a dataset. Administrators read everything.
///
/// A dataset that was created open is read by the tenant's users by default. REVOKE takes that default from a role and
/// its members, or with PUBLIC from all; what is granted adds up over a user's roles, as in PostgreSQL.
public struct DatasetAccess: Sendable, Hashable {
    package enum Columns: Sendable, Hashable {
        case all
        /// By folded name.
        case only(Set<String>)

        package static let nothing = Columns.only([])

        /// The empty name asks for any column, as count(*) does.
        package func allows(_ column: String) -> Bool {
            guard case .only(let names) = self else { return true }
            return column.isEmpty ? !names.isEmpty : names.contains(ColumnDefinition.folded(column))
        }

        /// nil for all.
        package var names: [String]? { if case .only(let names) = self { names.sorted() } else { nil } }

        func union(_ other: Columns) -> Columns {
            guard case .only(let own) = self, case .only(let others) = other else { return .all }
            return .only(own.union(others))
        }
    }

    package struct Policy: Sendable, Hashable {
        package var roles: Set<String>
        package var isRestrictive: Bool
        /// In PostgreSQL's dialect, its relations with their schemas.
        package var condition: String
        /// nil in a policy of an earlier release, until it is migrated.
        package var dependencies: [PolicyDependency]?

        package init(roles: Set<String>, isRestrictive: Bool, condition: String) {
            (self.roles, self.isRestrictive, self.condition) = (roles, isRestrictive, condition)
        }
    }

    package static let policiesMax = 256
    package static let conditionBytesMax = 4_096

    /// Grows with each change.
    package var version: Int64 = 0
    /// Roles that do not read by default.
    package var revoked: Set<String> = []
    package var grants: [String: Columns] = [:]
    package var policies: [String: Policy] = [:]
    /// ENABLE or DISABLE ROW LEVEL SECURITY; nil until either, or until a policy is dropped.
    package var rowSecurity: Bool?
    /// It was closed on purpose, so a copy of its definition gets no default privileges.
    package var isPrivate: Bool = false

    public init() {}

    package var filtersRows: Bool { rowSecurity ?? !policies.isEmpty }
    package var isRestricted: Bool { filtersRows || !revoked.isEmpty }

    /// `loginRoles` are those before SET ROLE, which must not bring back a default that was revoked.
    package func columns(for roles: Set<String>, loginRoles: Set<String> = []) -> Columns {
        let roles = roles.union([PrivilegeGrant.everybody])
        if revoked.isDisjoint(with: roles), revoked.isDisjoint(with: loginRoles) { return .all }
        return roles.compactMap { grants[$0] }.reduce(.nothing) { $0.union($1) }
    }

    /// What a row must meet: one of the roles' permissive policies, and all their restrictive ones. nil for all rows.
    /// `text` gives a policy's condition with the current names of its dependencies.
    package func condition(for roles: Set<String>, text: (_ name: String, Policy) -> String) -> String? {
        guard filtersRows else { return nil }
        let roles = roles.union([PrivilegeGrant.everybody])
        let own = policies.sorted { $0.key < $1.key }.filter { !$0.value.roles.isDisjoint(with: roles) }
        let permissive = own.filter { !$0.value.isRestrictive }.map { "(\(text($0, $1)))" }
        guard !permissive.isEmpty else { return "false" }
        let all = [permissive.joined(separator: " OR ")] + own.filter(\.value.isRestrictive).map { text($0, $1) }
        return all.map { "(\($0))" }.joined(separator: " AND ")
    }

    package mutating func grant(_ columns: Columns, to role: String) {
        grants[role] = columns.union(grants[role] ?? .nothing)
    }

    /// A role that had all of the dataset's `existing` columns keeps the others. `memberships` include the role.
    package mutating func revoke(_ columns: Columns, from role: String, memberships: Set<String>, existing: Set<String>)
    {
        let hadDefault = revoked.isDisjoint(with: memberships.union([PrivilegeGrant.everybody]))
        let held = hadDefault ? .all : grants[role] ?? .nothing
        let left = (held.names.map(Set.init) ?? existing).filter { !columns.allows($0) }
        grants[role] = left.isEmpty ? nil : .only(left)
        revoked.insert(role)
        if role == PrivilegeGrant.everybody { isPrivate = true }
    }

    package mutating func makePrivate() {
        revoked.insert(PrivilegeGrant.everybody)
        isPrivate = true
    }

    /// Whether a grant or a policy is for the role.
    package func names(_ role: String) -> Bool {
        grants[role] != nil || policies.values.contains { $0.roles.contains(role) }
    }
}
