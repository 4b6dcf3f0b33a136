public import Catalog
public import Columnar

/// What there is to describe, at one moment: the input of `PostgresModel`.
public struct CatalogSnapshot: Sendable {
    /// Database name as clients see it.
    public var database: String
    /// All databases with their owners, where there are others.
    public var databases: [String: String] = [:]
    /// Whom everything belongs to.
    public var owner: String
    /// Besides public, pg_catalog and information_schema, which are always there.
    public var schemas: [String]
    public var relations: [Relation]
    /// Users that may log in; the owner is added when it is missing.
    public var roles: [Role]
    /// Owners and privileges of schemas, where something was said of them.
    public var schemaAccess: [String: Access] = [:]
    /// A view's query with `public` before the relations of that schema. Every DDL statement leads to a new snapshot,
    /// so views are parsed only when somebody asks.
    public var qualifiedQuery: @Sendable (String) -> String? = { _ in nil }
    /// Of a view that rows can be written through: the columns that can be assigned.
    public var assignableColumns: @Sendable (_ schema: String, _ view: String) -> [String]? = { _, _ in nil }
    /// What CREATE TYPE made.
    public var types: [TypeDefinition] = []
    /// Users' functions and procedures.
    public var functions: [FunctionDefinition] = []
    /// GRANT CREATE ON DATABASE, by the database's name.
    package var databasePrivileges: [String: [PrivilegeGrant]] = [:]
    /// ALTER DEFAULT PRIVILEGES without IN SCHEMA.
    package var databaseDefaults: [DefaultPrivileges] = []

    public struct Access: Sendable, Hashable {
        public var owner: String
        public var privileges: [PrivilegeGrant]
        public var defaults: [DefaultPrivileges]
        public var comment: String?
        public init(owner: String, privileges: [PrivilegeGrant], defaults: [DefaultPrivileges] = [], comment: String? = nil) {
            self.comment = comment
            self.defaults = defaults
            self.owner = owner
            self.privileges = privileges
        }
    }

    public init(database: String, owner: String, schemas: [String], relations: [Relation], roles: [Role]) {
        self.database = database
        self.owner = owner
        self.schemas = schemas
        self.relations = relations
        self.roles = roles
    }

    public struct Relation: Sendable, Hashable {
        public enum Kind: String, Sendable {
            case table = "r"
            case partitioned = "p"
            case view = "v"
            case sequence = "S"
            case materialized = "m"
            case foreign = "f"
            /// The fields of a composite type.
            case composite = "c"
        }

        public var schema: String
        public var name: String
        public var kind: Kind
        public var columns: [Column]
        public var comment: String?
        /// Estimates are good enough. -1: unknown.
        public var rows: Int64
        public var bytes: Int64
        /// A view's query.
        public var definition: String?
        /// pg_class's number, where the relation has one of its own; otherwise it derives from the names.
        public var oid: UInt32?
        /// nil is the snapshot's.
        public var owner: String?
        /// Whether rows can be inserted, updated and deleted.
        public var isWritable = false
        /// Beside the owner's; nil where everybody may read.
        public var privileges: [PrivilegeGrant]?
        package var rules = DatasetRules()
        public var constraints: [Constraint] = []
        public var indexes: [Index] = []
        public var sequence: Sequence?
        /// Numbers of the relations that a view's query is over.
        public var reads: [UInt32] = []
        public var division: Division?
        public var partition: Partition?
        /// Their columns are counted from 1.
        public var triggers: [TriggerDefinition] = []
        /// Of a view: local or cascaded.
        public var checkOption: String?
        /// A table's reloptions, each as name=value.
        package var options: [String] = []
        /// A source, or what is computed from one: no statement of a dump could make it again.
        package var isStreamed: Bool = false

        public init(
            schema: String, name: String, kind: Kind = .table, columns: [Column], comment: String? = nil, rows: Int64 = -1,
            bytes: Int64 = 0, definition: String? = nil
        ) {
            self.schema = schema
            self.name = name
            self.kind = kind
            self.columns = columns
            self.comment = comment
            self.rows = rows
            self.bytes = bytes
            self.definition = definition
        }
    }

    /// PARTITION BY
    public struct Division: Sendable, Hashable {
        /// r, l or h.
        public var strategy: String
        /// Counted from 1; 0 is an expression.
        public var columns: [Int]
        /// What stands behind PARTITION BY.
        public var definition: String
        public init(strategy: String, columns: [Int], definition: String) {
            (self.strategy, self.columns, self.definition) = (strategy, columns, definition)
        }
    }

    public struct Partition: Sendable, Hashable {
        public var parent: UInt32
        /// FOR VALUES …, or DEFAULT
        public var bound: String
        public init(parent: UInt32, bound: String) {
            self.parent = parent
            self.bound = bound
        }
    }

    /// A constraint of a table. Columns are counted from 1.
    public struct Constraint: Sendable, Hashable {
        public enum Kind: String, Sendable { case primary = "p", unique = "u", check = "c", foreign = "f" }

        public var oid: UInt32
        public var name: String
        public var kind: Kind
        public var columns: [Int]
        /// pg_get_constraintdef.
        public var definition: String
        /// Of the index that enforces a key, or that a foreign key references.
        public var indexOID: UInt32 = 0
        public var referencedOID: UInt32 = 0
        public var referencedColumns: [Int] = []
        /// a, r, c, n or d.
        public var onUpdate = "a"
        public var onDelete = "a"
        public var isMatchFull = false
        /// A check's expression.
        public var expression: String?
        public var isDeferrable = false
        public var isDeferred = false
        public var isValidated = true
        public var comment: String?

        public init(oid: UInt32, name: String, kind: Kind, columns: [Int], definition: String) {
            self.oid = oid
            self.name = name
            self.kind = kind
            self.columns = columns
            self.definition = definition
        }
    }

    public struct Index: Sendable, Hashable {
        /// A column of the table, counted from 1, or an expression.
        public struct Part: Sendable, Hashable {
            /// 0 for an expression.
            public var column: Int
            /// As pg_get_indexdef shows it.
            public var sql: String
            /// An expression's.
            public var type: DataType
            /// pg_index.indoption: 1 descending, 2 NULLs first.
            public var options: Int
            public var operatorClass: String?

            public init(column: Int, sql: String, type: DataType = .null, options: Int = 0) {
                self.column = column
                self.sql = sql
                self.type = type
                self.options = options
            }
        }

        public var oid: UInt32
        public var name: String
        /// Those of its key, then those of INCLUDE.
        public var parts: [Part]
        public var keyCount: Int
        public var isUnique: Bool
        public var isPrimary: Bool
        public var nullsNotDistinct: Bool
        /// Of a partial index.
        public var condition: String?
        public var method = "btree"
        /// Whether uniqueness is checked as rows are written.
        public var isImmediate = true
        /// pg_get_indexdef.
        public var definition: String
        public var comment: String?

        public init(
            oid: UInt32, name: String, parts: [Part], isUnique: Bool, isPrimary: Bool, nullsNotDistinct: Bool, definition: String, comment: String? = nil
        ) {
            self.oid = oid
            self.name = name
            self.parts = parts
            keyCount = parts.count
            self.isUnique = isUnique
            self.isPrimary = isPrimary
            self.nullsNotDistinct = nullsNotDistinct
            self.definition = definition
            self.comment = comment
        }
    }

    public struct Sequence: Sendable, Hashable {
        public var type: DataType
        public var start: Int64
        public var increment: Int64
        public var minimum: Int64
        public var maximum: Int64
        public var cache: Int64
        public var cycles: Bool
        /// The table and column, counted from 1, that own it.
        public var ownerOID: UInt32?
        public var ownerColumn = 0
        /// Of an identity column.
        public var isInternal = false

        public init(type: DataType, start: Int64, increment: Int64, minimum: Int64, maximum: Int64, cache: Int64, cycles: Bool) {
            self.type = type
            self.start = start
            self.increment = increment
            self.minimum = minimum
            self.maximum = maximum
            self.cache = cache
            self.cycles = cycles
        }
    }

    public struct Column: Sendable, Hashable {
        public var name: String
        public var type: DataType
        public var isNotNull: Bool
        public var comment: String?
        /// The declared type's number and modifier, where the stored one does not say it: varchar(n), char(n).
        public var declared: (oid: UInt32, modifier: Int32)? {
            get { declaredOID == 0 ? nil : (declaredOID, declaredModifier) }
            set { (declaredOID, declaredModifier) = newValue.map { ($0.oid, $0.modifier) } ?? (0, -1) }
        }
        private var declaredOID: UInt32 = 0
        private var declaredModifier: Int32 = -1
        /// DEFAULT or GENERATED ALWAYS AS (…) STORED, as SQL.
        public var defaultSQL: String?
        public var isGenerated = false
        public var collation: String?
        /// a (always), d (by default) or nothing.
        public var identity = ""

        public init(_ name: String, _ type: DataType, isNotNull: Bool = false, comment: String? = nil) {
            self.name = name
            self.type = type
            self.isNotNull = isNotNull
            self.comment = comment
        }

        package init(_ column: ColumnDefinition) {
            self.init(column.name, column.type)
            declared = column.declared.map { ($0.oid, $0.modifier) }
        }
    }

    public struct Role: Sendable, Hashable {
        public var name: String
        public var isSuperuser: Bool
        public var mayLogIn: Bool
        /// Roles that it is a member of, directly.
        public var memberOf: Set<String>
        /// ALTER ROLE … SET
        package var settings: [String: String] = [:]
        /// Gives it another oid than earlier roles of its name had.
        package var id: String?
        public init(name: String, isSuperuser: Bool, mayLogIn: Bool = true, memberOf: Set<String> = []) {
            self.name = name
            self.isSuperuser = isSuperuser
            self.mayLogIn = mayLogIn
            self.memberOf = memberOf
        }
    }
}

/// What changes from moment to moment, asked for when a statement reads it.
public struct LiveState: Sendable {
    public struct Setting: Sendable {
        public var name: String
        public var value: String
        public var unit: String?
        public var category: String
        public var summary: String
        /// Whether a session may change it.
        public var isSessionSetting: Bool
        /// bool, enum, integer, real or string.
        public var type: String
        public init(
            name: String, value: String, unit: String? = nil, category: String, summary: String, isSessionSetting: Bool,
            type: String
        ) {
            self.name = name
            self.value = value
            self.unit = unit
            self.category = category
            self.summary = summary
            self.isSessionSetting = isSessionSetting
            self.type = type
        }
    }

    public struct Activity: Sendable {
        public var processID: Int32
        public var user: String
        public var applicationName: String
        /// address:port; nil for a local client.
        public var clientAddress: String?
        public var startedMicros: Int64
        public var queryStartedMicros: Int64?
        /// active, idle, idle in transaction ..
        public var state: String
        public var query: String
        public var database: String
        public init(
            processID: Int32, user: String, applicationName: String, clientAddress: String?, startedMicros: Int64,
            queryStartedMicros: Int64?, state: String, query: String, database: String
        ) {
            self.database = database
            self.processID = processID
            self.user = user
            self.applicationName = applicationName
            self.clientAddress = clientAddress
            self.startedMicros = startedMicros
            self.queryStartedMicros = queryStartedMicros
            self.state = state
            self.query = query
        }
    }

    public struct Lock: Sendable {
        public enum Subject: Sendable {
            case relation(UInt32), transaction(Int64)
            /// One bigint, or two integers.
            case advisory(Int64, Int64?)
        }

        public var processID: Int32
        public var subject: Subject
        public var mode: String
        public var isGranted: Bool
        public init(processID: Int32, subject: Subject, mode: String, isGranted: Bool) {
            self.processID = processID
            self.subject = subject
            self.mode = mode
            self.isGranted = isGranted
        }
    }

    public var settings: @Sendable () -> [Setting]
    public var activity: @Sendable () -> [Activity]
    public var locks: @Sendable () -> [Lock]
    /// The size of one of the tenant's databases; nil while it is not served. May block.
    public var databaseBytes: @Sendable (String) -> Int64? = { _ in nil }
    /// Whose statement scans a relation of information_schema at this moment; nil for no restriction.
    package var reader: @Sendable () -> CatalogReader? = { nil }
    public init(
        settings: @escaping @Sendable () -> [Setting], activity: @escaping @Sendable () -> [Activity], locks: @escaping @Sendable () -> [Lock] = { [] }
    ) {
        self.settings = settings
        self.activity = activity
        self.locks = locks
    }
}
