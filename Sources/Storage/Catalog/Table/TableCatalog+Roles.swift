extension TableCatalog {
    /// Something that a role owns or was granted something on, in words; nil for nothing.
    public func object(of role: String) -> String? {
        var all: [(what: String, owner: String, grants: [PrivilegeGrant])] = tables.map { ("table \($0.name)", $0.owner, $0.privileges) }
        all += views.map { ("view \($0.name)", $0.owner, $0.privileges) }
        all += sequences.map { ("sequence \($0.name)", $0.owner, $0.privileges) }
        all += functions.map { ("function \($0.name)", $0.owner, $0.grants) }
        all += types.map { ("type \($0.name)", $0.owner, []) }
        for schema in schemas {
            all += schema.defaults.filter { !$0.grants.isEmpty }.map {
                ("default privileges in schema \(schema.name)", $0.creator, [])
            }
            all += schema.databaseDefaults.map { ("default privileges", $0.creator, $0.grants) }
        }
        for schema in schemas { all.append(("schema \(schema.name)", schema.owner, schema.privileges + schema.defaults.flatMap(\.grants))) }
        for (what, owner, grants) in all {
            if owner == role { return "owner of \(what)" }
            if grants.contains(where: { $0.grantee == role || $0.grantor == role }) { return "privileges for \(what)" }
        }
        let secured =
            tables.map { ($0.name, $0.rowSecurity) } + views.map { ($0.name, $0.rowSecurity) }
            + hostViewSecurity.map { ($0.key, $0.value) }
        for (name, security) in secured {
            if let policy = security.policy(for: role) { return "target of policy \(policy) on \(name)" }
        }
        return nil
    }
}
