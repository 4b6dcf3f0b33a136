// All that a database's catalog gives to roles, for a restore that puts it beside other roles than it knew.

/// One role's hold on one object.
package struct RoleRight: Sendable, Hashable {
    package let role: String
    /// Such as "SELECT on table public.wages".
    package let description: String

    /// The ownership of an object, and the grants and policies on it.
    package static func all(
        on object: String, owner: String?, _ grants: [PrivilegeGrant], _ security: RowSecurity = RowSecurity()
    ) -> [RoleRight] {
        var rights: [RoleRight] = owner.map { [RoleRight(role: $0, description: "ownership of \(object)")] } ?? []
        for grant in grants {
            let words: [String] = TablePrivilege.allCases.filter(grant.privileges.contains).map {
                $0.rawValue.uppercased()
            }
            rights.append(RoleRight(role: grant.grantee, description: "\(words.joined(separator: ", ")) on \(object)"))
        }
        for (name, policy) in security.policies.sorted(by: { $0.key < $1.key }) {
            rights += policy.roles.sorted().map { RoleRight(role: $0, description: "policy \(name) on \(object)") }
        }
        return rights
    }
}

extension TableCatalog {
    package var rights: [RoleRight] {
        var rights: [RoleRight] = []
        let unstored = SchemaDefinition(id: .first, name: Self.publicSchema, owner: UserRecord.adminName)
        for schema in schemas + (schema(Self.publicSchema) == nil ? [unstored] : []) {
            rights += RoleRight.all(on: "schema \(schema.name)", owner: schema.owner, schema.shownPrivileges)
            for (place, defaults) in [(" in schema \(schema.name)", schema.defaults), ("", schema.databaseDefaults)] {
                rights += defaults.flatMap {
                    RoleRight.all(on: "each new \($0.kind) of \($0.creator)\(place)", owner: nil, $0.grants)
                }
            }
        }
        for table in tables {
            rights += RoleRight.all(
                on: "table \(table.schema).\(table.name)", owner: table.owner, table.privileges, table.rowSecurity)
        }
        for view in views {
            rights += RoleRight.all(
                on: "view \(view.schema).\(view.name)", owner: view.owner, view.privileges, view.rowSecurity)
        }
        for (name, security) in hostViewSecurity.sorted(by: { $0.key < $1.key }) {
            rights += RoleRight.all(on: "view \(name)", owner: nil, [], security)
        }
        rights += sequences.flatMap {
            RoleRight.all(on: "sequence \($0.schema).\($0.name)", owner: $0.owner, $0.privileges)
        }
        rights += functions.flatMap {
            RoleRight.all(on: "function \($0.schema).\($0.name)", owner: $0.owner, $0.grants)
        }
        return rights + types.flatMap { RoleRight.all(on: "type \($0.schema).\($0.name)", owner: $0.owner, []) }
    }

    /// Without the grants and policies of the roles that `isGone`, whose objects become admin's. Nothing gains admin's
    /// rights by that: such a view loses its grants, and such a function runs as its caller.
    package func removingRoles(where isGone: (String) -> Bool) -> TableCatalog {
        func remove(_ owner: inout String, _ grants: inout [PrivilegeGrant]) {
            if isGone(owner) { owner = UserRecord.adminName }
            grants = grants.removingRoles(where: isGone, grantor: owner)
        }
        func remaining(_ defaults: [DefaultPrivileges]) -> [DefaultPrivileges] {
            defaults.filter { !isGone($0.creator) }.map {
                DefaultPrivileges(
                    creator: $0.creator, kind: $0.kind,
                    grants: $0.grants.removingRoles(where: isGone, grantor: $0.creator))
            }
        }
        var catalog: TableCatalog = self
        for var schema in schemas {
            remove(&schema.owner, &schema.privileges)
            schema.defaults = remaining(schema.defaults).filter { !$0.grants.isEmpty }
            schema.databaseDefaults = remaining(schema.databaseDefaults)
            schema.hostViewSecurity = schema.hostViewSecurity.mapValues { $0.removingRoles(where: isGone) }
            if schema != self.schema(schema.name) { catalog.put(schema) }
        }
        for var table in tables {
            remove(&table.owner, &table.privileges)
            table.rowSecurity = table.rowSecurity.removingRoles(where: isGone)
            if table != self.table(table.id) { catalog.put(table) }
        }
        for var view in views {
            if isGone(view.owner), view.partition == nil { view.privileges = [] }
            remove(&view.owner, &view.privileges)
            view.rowSecurity = view.rowSecurity.removingRoles(where: isGone)
            if view != self.view(view.id) { catalog.put(view) }
        }
        for var sequence in sequences {
            remove(&sequence.owner, &sequence.privileges)
            if sequence != self.sequence(sequence.id) { catalog.put(sequence) }
        }
        for var function in functions {
            if isGone(function.owner) { (function.owner, function.isDefiner) = (UserRecord.adminName, false) }
            function.privileges = function.privileges?.removingRoles(where: isGone, grantor: function.owner)
            if function != self.function(function.id) { catalog.put(function) }
        }
        for var type in types where isGone(type.owner) {
            type.owner = UserRecord.adminName
            catalog.put(type)
        }
        return catalog
    }
}

extension [PrivilegeGrant] {
    /// What the roles that are gone have granted to others now comes from `grantor`.
    package func removingRoles(where isGone: (String) -> Bool, grantor: String) -> [PrivilegeGrant] {
        filter { !isGone($0.grantee) }.map { grant in
            var kept: PrivilegeGrant = grant
            if isGone(grant.grantor) { kept.grantor = grantor }
            return kept
        }
    }
}

extension RowSecurity {
    fileprivate func removingRoles(where isGone: (String) -> Bool) -> RowSecurity {
        var security: RowSecurity = self
        for (name, policy) in policies {
            let roles: Set<String> = policy.roles.filter { !isGone($0) }
            if roles.isEmpty { security.policies[name] = nil } else { security.policies[name]?.roles = roles }
        }
        return security
    }
}
