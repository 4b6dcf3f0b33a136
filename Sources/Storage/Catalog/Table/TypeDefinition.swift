public import Columnar

/// A type of a user's: an enumeration, a composite type or a domain.
public struct TypeDefinition: Sendable, Hashable {
    /// CREATE DOMAIN: a type with rules for the columns that are declared with it. Expressions call the value VALUE.
    public struct Domain: Sendable, Hashable {
        public var type: DataType
        public var modifier: TypeModifier?
        public var isNotNull = false
        public var defaultSQL: String?
        public var checks: [CheckConstraint] = []
        /// The user's type that it was made over. If that is a domain its constraints hold too; `type` and `modifier` are its own.
        public var base: TableID?
        /// The enumeration or composite type below all domains.
        public var bottom: TableID?

        public init(type: DataType, modifier: TypeModifier? = nil) {
            self.type = type
            self.modifier = modifier
        }

        /// The base type's number and modifier, as for a column that is declared with it.
        package var postgres: (oid: UInt32, modifier: Int32) { bottom.map { ($0.rawValue, -1) } ?? modifier?.postgres(type) ?? type.postgres }
    }

    public var id: TableID
    public var schema: String
    public var name: String
    /// Of an enumeration, in their order; columns of it hold an enumeration of these.
    public var labels: [String]
    public var domain: Domain?
    /// Of a composite type.
    public var fields: [TableColumn] = []
    public var owner: String
    public var comment: String?
    /// Whether another schema had a type of its name when it was made: the engine then knows it by `qualifiedName` alone.
    public var isNamesake = false
    /// Set for an enum or domain that was imported with mirrors, and follows its source.
    package var mirror: MirrorOrigin?

    public init(id: TableID, schema: String, name: String, labels: [String] = [], domain: Domain? = nil, owner: String, comment: String? = nil) {
        self.id = id
        self.schema = schema
        self.name = name
        self.labels = labels
        self.domain = domain
        self.owner = owner
        self.comment = comment
    }

    public var qualifiedName: String { schema + "." + name }
    /// What the engine calls it; the last one is the shortest.
    public var engineNames: [String] { isNamesake ? [qualifiedName] : [qualifiedName, name] }

    /// pg_type's number of the array of the type.
    package var arrayOID: UInt32 { TableID.derived(from: ["array type", schema, name]) }

    /// How values of it are stored.
    public var storedType: DataType { domain?.type ?? (fields.isEmpty ? .enumeration(labels) : .structure(fields.map { DataType.Field($0.name, $0.type) })) }
}

extension TableCatalog {
    /// A domain with the constraints of those below it; any other type as it is.
    package func withInherited(_ type: TypeDefinition) -> TypeDefinition {
        guard var domain = type.domain, let below = domain.base.flatMap(self.type).map(withInherited)?.domain else { return type }
        domain.isNotNull = domain.isNotNull || below.isNotNull
        domain.checks = below.checks + domain.checks
        var whole = type
        whole.domain = domain
        return whole
    }

    /// The domains over a type, and those over them.
    package func domains(over id: TableID) -> [TypeDefinition] { types.filter { $0.domain?.base == id }.flatMap { [$0] + domains(over: $0.id) } }
}
