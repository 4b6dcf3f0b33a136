/// What others are granted on the objects of one kind that one role makes in a schema.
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
}

extension TableCatalog {
    /// What a new object begins with.
    public func defaultGrants(_ kind: DefaultPrivileges.Kind, in schema: String, of owner: String) -> [PrivilegeGrant] {
        self.schema(schema)?[defaults: kind, owner] ?? []
    }
}
