/// A dataset's grants and policies, as its record stores them. `rights` judges them.
///
/// A dataset that was created open has a `defaultGrant` to PUBLIC. Unlike with other grants, REVOKE can take that from
/// a single role and its members.
public struct DatasetAccess: Sendable, Hashable {
    /// Tells the default grant from one that GRANT has given to PUBLIC.
    private static let defaultGrantor: String = ""

    /// Grows with each change.
    package var version: Int64 = 0
    /// The default grant first, then one for each role, in the order of their names.
    package private(set) var grants: [PrivilegeGrant] = []
    package var rowSecurity: RowSecurity = RowSecurity()
    /// After DISABLE ROW LEVEL SECURITY. Otherwise a new policy turns it on.
    package var isRowSecurityDisabled: Bool = false
    /// It was closed on purpose, so a copy of its definition gets no default privileges.
    package var isPrivate: Bool = false
    /// The roles that have the privilege REFRESH. It gives no right to read.
    package var refreshers: Set<String> = []

    public init() { setDefaultGrant(except: []) }

    package var filtersRows: Bool { rowSecurity.isEnabled }
    package var isRestricted: Bool { filtersRows || defaultGrant?.exceptions.isEmpty != true }

    /// USING of each policy, by its name.
    package var conditions: [String: TablePolicy.Condition] { rowSecurity.policies.compactMapValues(\.using) }

    package var defaultGrant: PrivilegeGrant? { grants.first { $0.grantor == Self.defaultGrantor } }
    /// What GRANT and default privileges have given.
    package var explicitGrants: [PrivilegeGrant] { grants.filter { $0.grantor != Self.defaultGrantor } }

    /// With PUBLIC among the `roles` there is none.
    package mutating func setDefaultGrant(except roles: Set<String>) {
        grants = explicitGrants
        guard !roles.contains(PrivilegeGrant.everybody) else { return }
        var open = PrivilegeGrant(
            grantee: PrivilegeGrant.everybody, privileges: [.select], grantor: Self.defaultGrantor)
        open.exceptions = roles
        grants.insert(open, at: 0)
    }

    package func columns(grantedTo role: String) -> ColumnSet {
        explicitGrants.first { $0.grantee == role }?.columns ?? .nothing
    }

    /// Replaces the role's own grant.
    package mutating func setColumns(_ columns: ColumnSet, grantedTo role: String) {
        var grant = PrivilegeGrant(grantee: role, privileges: [.select], grantor: UserRecord.adminName)
        grant.columns = columns
        let explicit: [PrivilegeGrant] =
            explicitGrants.filter { $0.grantee != role } + (columns == .nothing ? [] : [grant])
        grants = [defaultGrant].compactMap(\.self) + explicit.sorted { $0.grantee < $1.grantee }
    }

    package mutating func grant(_ columns: ColumnSet, to role: String) {
        setColumns(columns.union(self.columns(grantedTo: role)), grantedTo: role)
    }

    /// A role that had all of the dataset's `existing` columns keeps the others. `memberships` include the role.
    package mutating func revoke(
        _ columns: ColumnSet, from role: String, memberships: Set<String>, existing: Set<String>
    ) {
        let hadDefault: Bool = defaultGrant?.exceptions.isDisjoint(with: memberships) == true
        let held: ColumnSet = hadDefault ? .all : self.columns(grantedTo: role)
        setColumns(.only((held.names.map(Set.init) ?? existing).filter { !columns.allows($0) }), grantedTo: role)
        if let open = defaultGrant { setDefaultGrant(except: open.exceptions.union([role])) }
        if role == PrivilegeGrant.everybody { isPrivate = true }
    }

    package mutating func makePrivate() {
        setDefaultGrant(except: [PrivilegeGrant.everybody])
        isPrivate = true
    }

    /// Whether a grant or a policy is for the role.
    package func names(_ role: String) -> Bool {
        columns(grantedTo: role) != .nothing || rowSecurity.policy(for: role) != nil || refreshers.contains(role)
    }

    package func allowsRefresh(to requester: Requester) -> Bool {
        requester.isAdministrator || !refreshers.isDisjoint(with: requester.roles.union([PrivilegeGrant.everybody]))
    }
}
