// One moment of the catalog as PostgreSQL describes it. Everything here is a pure function of the snapshot: the same
// snapshot gives the same rows and the same numbers. Rows of a relation are made when they are first asked for and kept
// for as long as the model, so a statement that reads pg_class pays for pg_class alone.
internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import Platform

public final class PostgresModel: Sendable {
    public let snapshot: CatalogSnapshot
    let relations: [DescribedRelation]
    let roles: [DescribedRole]
    let databaseOID: UInt32
    let functions: [DescribedFunction]

    private let relationsByOID: [UInt32: DescribedRelation]
    private let relationsByName: [SQLNameKey: DescribedRelation]
    private let relationsByRowType: [UInt32: DescribedRelation]
    private let relationsByArrayType: [UInt32: DescribedRelation]
    private let cache = Lock<[String: [[Value]]]>([:])
    private let assignableByOID: Lock<[UInt32: [String]?]> = Lock([:])

    struct SQLNameKey: Hashable {
        let schema: String
        let name: String
    }

    /// `functions` are those that the engine has besides PostgreSQL's.
    init(_ snapshot: CatalogSnapshot, functions: [DescribedFunction] = []) {
        self.snapshot = snapshot
        self.functions = functions
        var allocator = OIDAllocator()
        databaseOID = allocator.take(SystemOID.derived("database", snapshot.database))
        roles = Self.roles(snapshot, &allocator)
        relations = Self.relations(snapshot, &allocator)
        relationsByOID = Dictionary(uniqueKeysWithValues: relations.map { ($0.oid, $0) })
        relationsByName = Dictionary(relations.map { (SQLNameKey(schema: $0.schema, name: $0.name), $0) }) { first, _ in first }
        relationsByRowType = Dictionary(relations.map { ($0.rowTypeOID, $0) }) { first, _ in first }
        relationsByArrayType = Dictionary(relations.map { ($0.arrayTypeOID, $0) }) { first, _ in first }
    }

    /// System relations first, then users' by schema and name, which fixes who gets which number.
    private static func relations(_ snapshot: CatalogSnapshot, _ allocator: inout OIDAllocator) -> [DescribedRelation] {
        let users = snapshot.relations.sorted { ($0.schema, $0.name) < ($1.schema, $1.name) }
        var relations: [DescribedRelation] = []
        var structs: StructTypes = StructTypes(beside: snapshot.types)
        for relation in users {
            let (schema, name) = (relation.schema, relation.name)
            let type = relation.kind == .composite ? snapshot.types.first { $0.schema == schema && $0.name == name } : nil
            relations.append(
                DescribedRelation(
                    relation, oid: allocator.take(relation.oid ?? SystemOID.derived("relation", schema, name)),
                    rowTypeOID: relation.sequence != nil ? 0 : allocator.take(type?.id.rawValue ?? SystemOID.derived("row type", schema, name)),
                    arrayTypeOID: relation.sequence != nil ? 0 : allocator.take(type?.arrayOID ?? SystemOID.derived("array type", schema, name))))
            structs.assign(to: &relations[relations.count - 1], relation.columns, &allocator)
            relations += relation.indexes.map { DescribedRelation($0, of: relation, oid: allocator.take($0.oid)) }
        }
        return TableShape.all.map(DescribedRelation.init(shape:)) + structs.relations + relations
    }

    private static func roles(_ snapshot: CatalogSnapshot, _ allocator: inout OIDAllocator) -> [DescribedRole] {
        var roles = [DescribedRole(oid: SystemOID.owner, name: snapshot.owner, isSuperuser: true)]
        for role in snapshot.roles.sorted(by: { $0.name < $1.name }) where role.name != snapshot.owner {
            let oid = allocator.take(SystemOID.derived("role", role.id ?? role.name))
            roles.append(
                DescribedRole(oid: oid, name: role.name, isSuperuser: role.isSuperuser, mayLogIn: role.mayLogIn, roles: closure(role.name, snapshot)))
        }
        return roles
    }

    private static func closure(_ name: String, _ snapshot: CatalogSnapshot) -> Set<String> {
        var found: Set<String> = [name]
        var open = [name]
        while let next = open.popLast() {
            for role in snapshot.roles.first(where: { $0.name == next })?.memberOf ?? [] where found.insert(role).inserted { open.append(role) }
        }
        return found
    }

    // MARK: Looking up

    func relation(oid: UInt32) -> DescribedRelation? { relationsByOID[oid] }
    func relation(rowType oid: UInt32) -> DescribedRelation? { oid == 0 ? nil : relationsByRowType[oid] }
    func relation(arrayType oid: UInt32) -> DescribedRelation? { oid == 0 ? nil : relationsByArrayType[oid] }

    /// nil for all but a view that rows can be written through.
    func assignable(_ relation: DescribedRelation) -> [String]? {
        guard relation.definition != nil else { return nil }
        if let known = assignableByOID.withLock({ $0[relation.oid] }) { return known }
        let found: [String]? = snapshot.assignableColumns(relation.schema, relation.name)
        assignableByOID.withLock { $0[relation.oid] = .some(found) }
        return found
    }

    func isWritable(_ relation: DescribedRelation) -> Bool { relation.isWritable || assignable(relation) != nil }

    /// A relation by its name; without a schema those that need none.
    func relation(_ name: SQLName) -> DescribedRelation? {
        if let schema = name.schema { return relationsByName[SQLNameKey(schema: schema, name: name.name)] }
        return ["public", "pg_catalog"].firstNonNil { self.relationsByName[SQLNameKey(schema: $0, name: name.name)] }
    }

    /// pg_class's number of a relation, for result columns.
    public func relationOID(schema: String, name: String) -> UInt32? {
        relationsByName[SQLNameKey(schema: schema == "main" ? "public" : schema, name: name)]?.oid
    }

    /// A column's name and type, a domain's being its base; whether that was declared and says more than what is stored.
    public typealias NumberedColumn = (name: String, type: (oid: UInt32, modifier: Int32), isDeclared: Bool)

    /// The same with its columns, the first being number 1.
    public func relationNumbers(schema: String, name: String) -> (oid: UInt32, columns: [NumberedColumn])? {
        let schema = schema == "main" ? "public" : schema.lowercased()
        let relation = relationsByName[SQLNameKey(schema: schema, name: name)] ?? relationsByName[SQLNameKey(schema: schema, name: name.lowercased())]
        func type(of column: DescribedRelation.Column) -> (oid: UInt32, modifier: Int32) {
            column.hasNanoseconds ? (column.typeOID, SQLType(column.typeOID).withNanoseconds.modifier) : base(column)
        }
        return relation.map { relation in
            (relation.oid, relation.columns.map { ($0.name, type(of: $0), $0.isDeclared) })
        }
    }

    func base(_ column: DescribedRelation.Column) -> (oid: UInt32, modifier: Int32) {
        let domain = snapshot.types.first { $0.id.rawValue == column.typeOID }?.domain
        return domain?.postgres ?? (column.typeOID, column.modifier)
    }

    var schemas: [(oid: UInt32, name: String)] {
        let fixed = ["pg_catalog", "information_schema", "public"]
        let others = Set(snapshot.schemas).union(snapshot.relations.map(\.schema)).subtracting(fixed).subtracting(["main"])
        return (fixed + others.sorted()).map { (SystemOID.schema($0), $0) }
    }

    // MARK: Rows

    /// Relations whose rows are the system's alone, or in great part.
    static let fixedRelations: Set<String> = [
        "pg_catalog.pg_attribute", "information_schema.columns", "pg_catalog.pg_proc", "pg_catalog.pg_operator", "pg_catalog.pg_opclass",
        "pg_catalog.pg_opfamily", "pg_catalog.pg_am", "pg_catalog.pg_language", "pg_catalog.pg_collation", "pg_catalog.pg_cast", "pg_catalog.pg_range",
    ]

    /// The rows besides those that a model without users' objects has.
    func changingRows(_ shape: TableShape) -> [[Value]] {
        switch "\(shape.schema).\(shape.name)" {
        case "pg_catalog.pg_attribute": relations.filter { !$0.isSystem }.flatMap { attributeRows(shape, $0) }
        case "information_schema.columns": relations.filter { !$0.isSystem && $0.isReadable }.flatMap { columnRows(shape, $0) }
        case "pg_catalog.pg_proc": snapshot.functions.map { procedureRow(shape, $0) }
        case let name where Self.fixedRelations.contains(name): []
        default: rows(shape)
        }
    }

    /// All rows of a system relation that depends on the snapshot alone.
    func rows(_ shape: TableShape) -> [[Value]] {
        let key = "\(shape.schema).\(shape.name)"
        if let known = cache.withLock({ $0[key] }) { return known }
        let made = shape.schema == "pg_catalog" ? catalogRows(shape) : informationRows(shape, VisibleObjects(self))
        cache.withLock { $0[key] = made }
        return made
    }
}

/// A relation with its numbers: a system one by its shape, or a user's.
struct DescribedRelation: Sendable {
    struct Column: Sendable {
        let name: String
        let typeOID: UInt32
        let modifier: Int32
        let isNotNull: Bool
        let comment: String?
        let dimensions: Int64
        var defaultSQL: String?
        var isGenerated = false
        var collation: String?
        var identity = ""
        /// Whether more was declared than the stored type says.
        var isDeclared = false
        /// The analyzer is told so. pg_attribute shows a plain timestamp.
        var hasNanoseconds: Bool = false
        /// Of a struct, or of lists of one: see `StructTypes`. To statements it stays a record.
        var compositeOID: UInt32?

        var shownTypeOID: UInt32 { compositeOID ?? typeOID }
    }

    let oid: UInt32
    let rowTypeOID: UInt32
    let arrayTypeOID: UInt32
    let schema: String
    let name: String
    let kind: String
    var columns: [Column]
    let comment: String?
    let rows: Int64
    let bytes: Int64
    let definition: String?
    let isShared: Bool
    let isSystem: Bool
    var owner: String?
    var isWritable = false
    var privileges: [PrivilegeGrant]?
    var rules = CatalogSnapshot.DatasetRules()
    var constraints: [CatalogSnapshot.Constraint] = []
    var indexes: [CatalogSnapshot.Index] = []
    var sequence: CatalogSnapshot.Sequence?
    /// What a view's query is over.
    var reads: [UInt32] = []
    var division: CatalogSnapshot.Division?
    var partition: CatalogSnapshot.Partition?
    var triggers: [TriggerDefinition] = []
    var checkOption: String?
    var options: [String] = []
    /// Of an index: its row in pg_am.
    var accessMethod = SystemOID.btree
    /// What an index is over, and each part of it as SQL.
    var indexed: UInt32 = 0
    var partSQL: [String] = []

    init(shape: TableShape) {
        oid = shape.oid
        rowTypeOID = shape.rowTypeOID
        arrayTypeOID = shape.arrayTypeOID
        schema = shape.schema
        name = shape.name
        kind = shape.kind
        columns = shape.columns.map { column in
            Column(
                name: column.name, typeOID: PostgresType[column.typeName]?.oid ?? 25, modifier: -1, isNotNull: column.isNotNull,
                comment: nil, dimensions: column.typeName.hasPrefix("_") ? 1 : 0)
        }
        comment = nil
        rows = -1
        bytes = 0
        definition = nil
        isShared = shape.isShared
        isSystem = true
    }

    init(_ relation: CatalogSnapshot.Relation, oid: UInt32, rowTypeOID: UInt32, arrayTypeOID: UInt32) {
        self.oid = oid
        self.rowTypeOID = rowTypeOID
        self.arrayTypeOID = arrayTypeOID
        schema = relation.schema == "main" ? "public" : relation.schema
        name = relation.name
        kind = relation.kind.rawValue
        columns = relation.columns.map { column in
            let type = column.declared ?? column.type.postgres
            return Column(
                name: column.name, typeOID: type.oid, modifier: type.modifier, isNotNull: column.isNotNull, comment: column.comment,
                dimensions: column.type.dimensions, defaultSQL: column.defaultSQL, isGenerated: column.isGenerated, collation: column.collation,
                identity: column.identity,
                isDeclared: column.declared != nil,
                hasNanoseconds: [.timestampNanos, .list(.timestampNanos), .timeNS].contains(column.type))
        }
        comment = relation.comment
        rows = relation.rows
        bytes = relation.bytes
        definition = relation.definition
        isShared = false
        isSystem = false
        owner = relation.owner
        isWritable = relation.isWritable
        privileges = relation.privileges
        rules = relation.rules
        constraints = relation.constraints
        indexes = relation.indexes
        sequence = relation.sequence
        reads = relation.reads
        division = relation.division
        partition = relation.partition
        triggers = relation.triggers
        checkOption = relation.checkOption
        options = relation.options
    }

    /// An index, whose columns are those of its key.
    init(_ index: CatalogSnapshot.Index, of relation: CatalogSnapshot.Relation, oid: UInt32) {
        self.oid = oid
        rowTypeOID = 0
        arrayTypeOID = 0
        schema = relation.schema == "main" ? "public" : relation.schema
        name = index.name
        kind = "i"
        columns = index.parts.map { part in
            guard part.column > 0 else {
                // Named after the function, as PostgreSQL names it.
                let name = part.sql.first == "(" ? "expr" : String(part.sql.prefix { $0 != "(" })
                let type = part.type.postgres
                return Column(name: name, typeOID: type.oid, modifier: type.modifier, isNotNull: false, comment: nil, dimensions: part.type.dimensions)
            }
            let column = relation.columns[part.column - 1]
            let type = column.declared ?? column.type.postgres
            return Column(name: column.name, typeOID: type.oid, modifier: type.modifier, isNotNull: false, comment: nil, dimensions: column.type.dimensions)
        }
        comment = index.comment
        rows = relation.rows
        bytes = 0
        definition = index.definition
        isShared = false
        isSystem = false
        owner = relation.owner
        indexed = relation.oid ?? 0
        accessMethod = ["hash": 405, "gin": 2742][index.method] ?? SystemOID.btree
        partSQL = index.parts.map(\.sql)
    }

    /// What holds rows that can be read.
    var isReadable: Bool { isTable || kind == "v" }
    var isTable: Bool { kind == "r" || kind == "p" }

    var schemaOID: UInt32 { SystemOID.schema(schema) }
    /// Found without its schema.
    var isVisible: Bool { schema == "public" || schema == "pg_catalog" }
    /// As SQL names it.
    var sqlName: String { isVisible ? SQLName.quoted(name) : "\(SQLName.quoted(schema)).\(SQLName.quoted(name))" }
}

struct DescribedRole: Sendable {
    let oid: UInt32
    let name: String
    let isSuperuser: Bool
    var mayLogIn = true
    /// Itself and all roles that it is a member of.
    var roles: Set<String> = []
}

/// A function for pg_proc.
struct DescribedFunction: Sendable {
    let oid: UInt32
    let name: String
    /// f, a or w
    let kind: String
    let isStrict: Bool
    let returnsSet: Bool
    let volatility: String
    let result: UInt32
    let arguments: [UInt32]
}

extension DataType {
    fileprivate var dimensions: Int64 {
        switch base {
        case .list(let element), .array(let element, _): 1 + element.dimensions
        default: 0
        }
    }
}
