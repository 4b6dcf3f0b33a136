// Row policies, and the privileges of single columns that datasets have.
internal import Base
package import Catalog
internal import Columnar

extension TablePolicy.Command {
    /// pg_policy.polcmd
    fileprivate var letter: String {
        switch self {
        case .all: "*"
        case .select: "r"
        case .insert: "a"
        case .update: "w"
        case .delete: "d"
        }
    }
}

extension CatalogSnapshot {
    package struct DatasetRules: Sendable, Hashable {
        /// With its conditions as they are shown.
        var security: RowSecurity = RowSecurity()
        /// By column: the roles that may read it, but not the whole relation.
        package var columnReaders: [String: [String]] = [:]
        /// A dataset has no privilege but SELECT.
        package var isDataset: Bool = false

        package init() {}

        package init(_ security: RowSecurity) { self.security = security }
    }
}

extension PostgresModel {
    /// pg_policy and pg_policies.
    func policyRows(_ shape: TableShape) -> [[Value]] {
        relations.flatMap { relation in
            relation.rules.security.policies.sorted { $0.key < $1.key }.map { name, policy -> [Value] in
                let roles = policy.roles.sorted()
                let condition = Value.optional(policy.using.map { "(\($0.text))" })
                let check = Value.optional(policy.check.map { "(\($0.text))" })
                guard shape.name == "pg_policy" else {
                    return shape.row([
                        "schemaname": .string(relation.schema), "tablename": .string(relation.name),
                        "policyname": .string(name), "permissive": policy.isRestrictive ? "RESTRICTIVE" : "PERMISSIVE",
                        "roles": .list(roles.map { .string($0) }), "cmd": .string(policy.command.rawValue),
                        "qual": condition, "with_check": check,
                    ])
                }
                // PUBLIC is 0, and includes all others.
                let numbers = roles.contains(PrivilegeGrant.everybody) ? [0] : roles.compactMap { role(named: $0)?.oid }
                return shape.row([
                    "oid": oid(SystemOID.derived("policy", relation.schema, relation.name, name)),
                    "polname": .string(name), "polrelid": oid(relation.oid), "polcmd": .string(policy.command.letter),
                    "polpermissive": .boolean(!policy.isRestrictive), "polroles": .list(numbers.map { oid($0) }),
                    "polqual": condition, "polwithcheck": check,
                ])
            }
        }
    }

    /// pg_attribute.attacl, which does not name the owner.
    func accessList(ofColumn name: String, in relation: DescribedRelation) -> Value {
        guard case .list(let items) = accessList(relation.owner, grants(ofColumn: name, in: relation), [.select]) else {
            return .null
        }
        return .list(Array(items.dropFirst()))
    }

    private func grants(ofColumn name: String, in relation: DescribedRelation) -> [PrivilegeGrant]? {
        relation.rules.columnReaders[name]?.map {
            PrivilegeGrant(grantee: $0, privileges: [.select], grantor: snapshot.owner)
        }
    }

    /// Whether a role may read a column by a grant of that column. It is a name or a number; NULL is any.
    func allowsReading(column: Value, of relation: DescribedRelation, to role: DescribedRole) -> Bool {
        relation.columns.enumerated().contains { place, own in
            (column.isNull || column == .string(own.name) || column == .integer(Int64(place + 1)))
                && grants(ofColumn: own.name, in: relation)?.allows(.select, to: role.roles) == true
        }
    }

    /// information_schema.column_privileges: what is granted on the relation, and on each column.
    func columnPrivilegeRows(_ shape: TableShape, _ relation: DescribedRelation) -> [[Value]] {
        let owner: String = relation.owner ?? snapshot.owner
        let kinds: [TablePrivilege] = relation.rules.isDataset ? [.select] : [.insert, .select, .update, .references]
        let own = PrivilegeGrant(grantee: owner, privileges: Set(kinds), grantable: Set(kinds), grantor: owner)
        let open = PrivilegeGrant(grantee: PrivilegeGrant.everybody, privileges: [.select], grantor: owner)
        let whole = relation.privileges.map { [own] + $0.filter { $0.grantee != owner } } ?? [open]
        var rows: [[Value]] = []
        for column in relation.columns {
            for grant in whole + (grants(ofColumn: column.name, in: relation) ?? []) {
                let grantee = grant.grantee == PrivilegeGrant.everybody ? "PUBLIC" : grant.grantee
                rows += kinds.filter(grant.privileges.contains).map { privilege in
                    shape.row([
                        "grantor": .string(grant.grantor), "grantee": .string(grantee),
                        "table_catalog": .string(snapshot.database), "table_schema": .string(relation.schema),
                        "table_name": .string(relation.name), "column_name": .string(column.name),
                        "privilege_type": .string(privilege.rawValue.uppercased()),
                        "is_grantable": grant.grantable.contains(privilege) ? "YES" : "NO",
                    ])
                }
            }
        }
        return rows
    }
}
