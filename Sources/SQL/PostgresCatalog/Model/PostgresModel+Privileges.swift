// Access lists, and who may do what.
internal import Catalog
internal import Columnar

extension PostgresModel {
    /// {owner=arwd/owner,ana=r*/owner}; NULL where only the owner has privileges, as PostgreSQL keeps it.
    func accessList(_ owner: String?, _ grants: [PrivilegeGrant]?, _ known: [TablePrivilege], isAlways: Bool = false) -> Value {
        guard let grants, !grants.isEmpty || isAlways else { return .null }
        let owner = owner ?? snapshot.owner
        func item(_ grantee: String, _ letters: String, _ grantor: String) -> Value {
            .string("\(grantee == PrivilegeGrant.everybody ? "" : SQLName.quoted(grantee))=\(letters)/\(SQLName.quoted(grantor))")
        }
        let own = item(owner, known.map(\.letter).joined(), owner)
        return .list(
            [own]
                + grants.map { grant in
                    let letters = known.filter(grant.privileges.contains).map { $0.letter + (grant.grantable.contains($0) ? "*" : "") }
                    return item(grant.grantee, letters.joined(), grant.grantor)
                })
    }

    /// A schema's defaults add to what owners have, so their lists do not name the owner.
    func defaultAccessRows(_ shape: TableShape, _ number: UInt32, _ schema: String) -> [[Value]] {
        (snapshot.schemaAccess[schema]?.defaults ?? []).compactMap { entry in
            guard case .list(let items) = accessList(entry.creator, entry.grants, entry.kind.privileges) else { return nil }
            return shape.row([
                "oid": oid(SystemOID.derived("defaults", schema, entry.creator, entry.kind.rawValue)),
                "defaclrole": oid(role(named: entry.creator)?.oid ?? SystemOID.owner),
                "defaclnamespace": oid(number), "defaclobjtype": .string(entry.kind.rawValue), "defaclacl": .list(Array(items.dropFirst())),
            ])
        }
    }

    /// The database's defaults replace what owners have, so their lists name the owner.
    func databaseDefaultRows(_ shape: TableShape) -> [[Value]] {
        snapshot.databaseDefaults.map { entry in
            shape.row([
                "oid": oid(SystemOID.derived("defaults", "", entry.creator, entry.kind.rawValue)),
                "defaclrole": oid(role(named: entry.creator)?.oid ?? SystemOID.owner), "defaclnamespace": oid(0),
                "defaclobjtype": .string(entry.kind.rawValue),
                "defaclacl": accessList(entry.creator, entry.grants, entry.kind.privileges, isAlways: true),
            ])
        }
    }

    /// pg_database.datacl. Everybody may connect and create temporary tables.
    func accessList(ofDatabase name: String, owner: String) -> Value {
        guard case .list(let items) = accessList(owner, snapshot.databasePrivileges[name], [.create]) else {
            return .null
        }
        let quoted: String = SQLName.quoted(owner)
        return .list([.string("=Tc/\(quoted)"), .string("\(quoted)=CTc/\(quoted)")] + items.dropFirst())
    }

    func role(named name: String) -> DescribedRole? { roles.first { $0.name == name } }

    /// Whether a role may do something with a relation.
    func allows(_ word: String, mayGrant: Bool, on relation: DescribedRelation, to role: DescribedRole) -> Bool {
        guard let privilege = TablePrivilege(rawValue: word.lowercased()) else { return false }
        if relation.isSystem || relation.privileges == nil { return privilege == .select && !mayGrant }
        if relation.rules.isDataset, privilege != .select { return false }
        return allows(privilege, mayGrant, relation.owner, relation.privileges ?? [], role)
    }

    func allows(_ word: String, mayGrant: Bool, onSchema name: String, to role: DescribedRole) -> Bool {
        guard let privilege = TablePrivilege(rawValue: word.lowercased()) else { return false }
        if ["pg_catalog", "information_schema", "leibrix"].contains(name) { return privilege == .usage && !mayGrant }
        guard let access = snapshot.schemaAccess[name] else { return role.isSuperuser || name == TableCatalog.publicSchema && !mayGrant }
        return allows(privilege, mayGrant, access.owner, access.privileges, role)
    }

    func allowsCreating(mayGrant: Bool, inDatabase name: String, to role: DescribedRole) -> Bool {
        allows(.create, mayGrant, snapshot.databases[name], snapshot.databasePrivileges[name] ?? [], role)
    }

    func allows(
        _ privilege: TablePrivilege, _ mayGrant: Bool, _ owner: String?, _ grants: [PrivilegeGrant], _ role: DescribedRole
    ) -> Bool {
        if mayGrant, grants.allowsGranting(privilege, by: role.roles) { return true }
        let rights = RelationRights(owner: owner ?? snapshot.owner, grants: mayGrant ? [] : grants)
        return rights.allows(privilege, to: role.requester)
    }
}

extension DescribedRole {
    var requester: Requester { Requester(roles: roles.union([name]), isAdministrator: isSuperuser) }
}
