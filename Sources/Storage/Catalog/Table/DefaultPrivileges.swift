/// What others are granted on the objects of one kind that one role makes, in a schema or in the whole database.
public struct DefaultPrivileges: Sendable, Hashable {
    /// By the letters of pg_default_acl.
    public enum Kind: String, Sendable, Hashable {
        case relation = "r"
        case sequence = "S"
        case function = "f"

        public var privileges: [TablePrivilege] {
            switch self {
            case .relation: TablePrivilege.ofTables
            case .sequence: TablePrivilege.ofSequences
            case .function: [.execute]
            }
        }

        /// What holds for the whole database until ALTER DEFAULT PRIVILEGES changes it.
        package func initialGrants(of creator: String) -> [PrivilegeGrant] {
            guard self == .function else { return [] }
            return [PrivilegeGrant(grantee: PrivilegeGrant.everybody, privileges: [.execute], grantor: creator)]
        }
    }

    public var creator: String
    public var kind: Kind
    public var grants: [PrivilegeGrant]

    public init(creator: String, kind: Kind, grants: [PrivilegeGrant]) {
        self.creator = creator
        self.kind = kind
        self.grants = grants
    }
}

extension SchemaDefinition {
    public subscript(defaults kind: DefaultPrivileges.Kind, creator: String) -> [PrivilegeGrant] {
        get { defaults.first { $0.kind == kind && $0.creator == creator }?.grants ?? [] }
        set {
            defaults.removeAll { $0.kind == kind && $0.creator == creator }
            if !newValue.isEmpty { defaults.append(DefaultPrivileges(creator: creator, kind: kind, grants: newValue)) }
        }
    }

    /// Of the schema public, which stores those for all schemas.
    package subscript(databaseDefaults kind: DefaultPrivileges.Kind, creator: String) -> [PrivilegeGrant] {
        get {
            databaseDefaults.first { $0.kind == kind && $0.creator == creator }?.grants
                ?? kind.initialGrants(of: creator)
        }
        set {
            databaseDefaults.removeAll { $0.kind == kind && $0.creator == creator }
            guard newValue != kind.initialGrants(of: creator) else { return }
            databaseDefaults.append(DefaultPrivileges(creator: creator, kind: kind, grants: newValue))
        }
    }
}

extension TableCatalog {
    /// What a new object begins with. A schema's defaults add to the database's.
    public func defaultGrants(_ kind: DefaultPrivileges.Kind, in schema: String, of owner: String) -> [PrivilegeGrant] {
        var grants: [PrivilegeGrant] =
            self.schema(Self.publicSchema)?[databaseDefaults: kind, owner] ?? kind.initialGrants(of: owner)
        for added in self.schema(schema)?[defaults: kind, owner] ?? [] {
            grants.grant(added.privileges, to: added.grantee, by: added.grantor, withOption: false)
            grants.grant(added.grantable, to: added.grantee, by: added.grantor, withOption: true)
        }
        return grants
    }
}
