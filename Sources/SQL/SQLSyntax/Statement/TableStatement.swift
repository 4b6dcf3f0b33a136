// Statements that define tables and what belongs to them. Expressions and queries stay ranges of bytes in the statement's
// text: the engine reads them.

/// A type as written: its words in lower case with what stands in brackets behind them, and how many [] follow.
public struct TypeName: Sendable, Hashable {
    /// "integer", "character varying", "timestamp with time zone"; the last part of a qualified name.
    public var name: String
    public var schema: String?
    /// (10,2), where all of them are plain numbers; of an interval, `IntervalFields.modifier`.
    public var modifiers: [Int]
    /// [] and ARRAY.
    public var dimensions: Int
    /// All of it in the statement.
    public var range: Range<Int>
    public var position: Int
    /// COLLATE behind it: C, POSIX or a locale.
    public var collation: String?
    public init(name: String, modifiers: [Int] = [], dimensions: Int = 0, range: Range<Int> = 0..<0, position: Int = 1) {
        self.name = name
        self.modifiers = modifiers
        self.dimensions = dimensions
        self.range = range
        self.position = position
    }

    /// nil for a text that is no type.
    public init?(parsing sql: String) {
        guard var parser = (try? SQLText(sql)).map(Parser.init), let name = try? parser.typeName(), parser.isAtEnd else { return nil }
        self = name
    }
}

public struct ColumnSyntax: Sendable, Hashable {
    public enum Identity: Sendable, Hashable { case always, byDefault }

    public var name: Identifier
    public var type: TypeName
    /// nil where nothing is said.
    public var isNotNull: Bool?
    public var defaultValue: Range<Int>?
    /// GENERATED ALWAYS AS (…) STORED
    public var generated: Range<Int>?
    public var identity: Identity?
    public var identityOptions: SequenceOptions
    /// Those written with the column; each names this column alone.
    public var constraints: [ConstraintSyntax]
}

public struct ConstraintSyntax: Sendable, Hashable {
    public enum Kind: Sendable, Hashable {
        case primaryKey(columns: [Identifier])
        case unique(columns: [Identifier], nullsNotDistinct: Bool)
        case check(Range<Int>)
        case foreignKey(columns: [Identifier], ForeignKeySyntax)
        /// Of an ALTER TABLE: PRIMARY KEY USING INDEX name, UNIQUE USING INDEX name.
        case usingIndex(Identifier, isPrimary: Bool)
    }
    public var name: Identifier?
    public var kind: Kind
    public var position: Int
    public var isDeferrable = false
    public var isDeferred = false
    /// NOT VALID: rows that are there are not looked at.
    public var isNotValid = false
    /// INCLUDE of a key.
    public var include: [Identifier] = []
    /// The condition of a dataset's check.
    public var checkText: String?
}

public struct ForeignKeySyntax: Sendable, Hashable {
    public enum Action: String, Sendable, Hashable { case noAction, restrict, cascade, setNull, setDefault }
    public var table: ObjectName
    /// Empty for the primary key's.
    public var columns: [Identifier]
    public var onDelete: Action
    public var onUpdate: Action
    public var isMatchFull: Bool
    /// ON DELETE SET NULL (these); empty for all of the key.
    public var setColumns: [Identifier] = []
}

public struct CreateTable: Sendable, Hashable {
    public var name: ObjectName
    public var ifNotExists: Bool
    public var isTemporary: Bool
    public var onCommitDrop: Bool
    public var onCommitDelete: Bool
    public var columns: [ColumnSyntax]
    public var constraints: [ConstraintSyntax]
    /// LIKE other, in order of appearance, with the number of columns before it.
    public var likes: [LikeSyntax]
    /// `retain` and `time_column` of WITH.
    package var retention: [StatementOption] = []
    public var partitionBy: PartitionBySyntax?
}

public struct LikeSyntax: Sendable, Hashable {
    public var table: ObjectName
    /// "defaults", "constraints", "indexes", "identity", "generated", "comments", "all"
    public var including: Set<String>
    public var columnsBefore: Int
}

public struct CreateTableAs: Sendable, Hashable {
    public var name: ObjectName
    public var columns: [Identifier]
    public var ifNotExists: Bool
    public var isTemporary: Bool
    public var onCommitDrop = false
    public var onCommitDelete = false
    public var query: Range<Int>
    public var withData: Bool
    /// SELECT … INTO has a tag of its own.
    public var isSelectInto: Bool
    /// INTO and the table's name in the query of a SELECT … INTO.
    public var into: Range<Int>?
    package var retention: [StatementOption] = []
}

public enum AlterTableAction: Sendable, Hashable {
    case addColumn(ColumnSyntax, ifNotExists: Bool)
    case dropColumn(Identifier, ifExists: Bool, cascade: Bool)
    case setType(Identifier, TypeName, using: Range<Int>?)
    case setDefault(Identifier, Range<Int>)
    case dropDefault(Identifier)
    case setNotNull(Identifier, Bool)
    case addIdentity(Identifier, ColumnSyntax.Identity, SequenceOptions)
    case setIdentity(Identifier, ColumnSyntax.Identity?, SequenceOptions)
    case dropIdentity(Identifier, ifExists: Bool)
    case dropExpression(Identifier, ifExists: Bool)
    case addConstraint(ConstraintSyntax)
    case dropConstraint(Identifier, ifExists: Bool, cascade: Bool)
    case validateConstraint(Identifier)
    /// ALTER CONSTRAINT name [NOT] DEFERRABLE [INITIALLY …]
    case alterConstraint(Identifier, isDeferrable: Bool, isDeferred: Bool)
    case renameColumn(Identifier, to: Identifier)
    case renameConstraint(Identifier, to: Identifier)
    case rename(to: Identifier)
    case setSchema(Identifier)
    case owner(Identifier)
    /// ENABLE and DISABLE TRIGGER; nil is all.
    case setTrigger(Identifier?, isEnabled: Bool, withForeignKeys: Bool)
    case attachPartition(ObjectName, PartitionBoundSyntax)
    case detachPartition(ObjectName)
    /// SET (retain = …, time_column = …), and RESET of either.
    case setRetention([StatementOption])
    case resetRetention
    /// A view's SET or RESET of security_invoker and security_barrier; nil for one that is not named.
    case setSecurity(isInvoker: Bool?, isBarrier: Bool?)
    /// SET (fillfactor = …), RESET (…), CLUSTER ON and the like, which have no meaning here.
    case storage
}

/// Of an enumeration.
public enum AlterTypeAction: Sendable, Hashable {
    public enum Place: Sendable, Hashable {
        case end
        case before(String)
        case after(String)
    }
    case addValue(String, ifNotExists: Bool, Place)
    case renameValue(String, to: String)
    case addField(ColumnSyntax)
    case dropField(Identifier, ifExists: Bool)
    case renameField(Identifier, to: Identifier)
    case retypeField(ColumnSyntax)
    case setSchema(Identifier)
    case rename(to: Identifier)
    case owner(Identifier)
}

public enum RelationKind: String, Sendable, Hashable {
    case table = "TABLE"
    case index = "INDEX"
    case sequence = "SEQUENCE"
    case view = "VIEW"
    case schema = "SCHEMA"
    case column = "COLUMN"
    case constraint = "CONSTRAINT"
    case type = "TYPE"
    case domain = "DOMAIN"
}

public struct AlterTable: Sendable, Hashable {
    /// What the statement says it alters: a table, a view, an index or a sequence.
    public var kind: RelationKind
    public var name: ObjectName
    public var ifExists: Bool
    public var actions: [AlterTableAction]
    var isMaterialized = false
}

public struct DropRelations: Sendable, Hashable {
    public var kind: RelationKind
    public var names: [ObjectName]
    public var ifExists: Bool
    public var cascade: Bool

    public init(kind: RelationKind, names: [ObjectName], ifExists: Bool, cascade: Bool) {
        (self.kind, self.names, self.ifExists, self.cascade) = (kind, names, ifExists, cascade)
    }
}

public struct Truncate: Sendable, Hashable {
    public var names: [ObjectName]
    public var restartIdentity: Bool
    public var cascade: Bool
}

public struct CreateIndex: Sendable, Hashable {
    public struct Key: Sendable, Hashable {
        /// A plain column; otherwise `expression`.
        public var column: Identifier?
        public var expression: Range<Int>?
        public var isDescending: Bool
        public var nullsFirst: Bool?
        public var operatorClass: String?
    }
    public var name: Identifier?
    public var table: ObjectName
    public var isUnique: Bool
    public var ifNotExists: Bool
    public var isConcurrent: Bool
    public var method: String
    public var keys: [Key]
    public var include: [Identifier]
    public var nullsNotDistinct: Bool
    public var condition: Range<Int>?
    public var position: Int
}

/// What CREATE and ALTER SEQUENCE and IDENTITY (…) say; nil where they say nothing.
public struct SequenceOptions: Sendable, Hashable {
    public var type: TypeName?
    public var increment: Int64?
    /// `.some(nil)` is NO MINVALUE.
    public var minimum: Int64??
    public var maximum: Int64??
    public var start: Int64?
    /// `.some(nil)` is RESTART alone.
    public var restart: Int64??
    public var cache: Int64?
    public var cycle: Bool?
    /// `.some(nil)` is OWNED BY NONE.
    public var ownedBy: ObjectName??
    /// SEQUENCE NAME, of an identity.
    public var name: Identifier?
    public init() {}
}

public struct CreateView: Sendable, Hashable {
    public var name: ObjectName
    public var columns: [Identifier]
    public var orReplace: Bool
    public var isTemporary: Bool
    public var query: Range<Int>
    /// A materialized view that no stream can keep.
    public var isMaterialized = false
    /// WITH CHECK OPTION: local or cascaded.
    public var checkOption: String?
    public var isRecursive = false
    public var isInvoker: Bool = false
    public var isBarrier: Bool = false

    public init(name: ObjectName, columns: [Identifier] = [], orReplace: Bool = false, isTemporary: Bool = false, query: Range<Int>) {
        (self.name, self.columns, self.orReplace, self.isTemporary, self.query) = (name, columns, orReplace, isTemporary, query)
    }
}

public struct CommentOn: Sendable, Hashable {
    public var kind: RelationKind
    /// A column's table and name together; a constraint's own name.
    public var name: ObjectName
    /// A constraint's table.
    public var table: ObjectName?
    /// nil is NULL.
    public var text: String?
}

public struct Maintenance: Sendable, Hashable {
    public enum Command: String, Sendable, Hashable { case vacuum = "VACUUM", analyze = "ANALYZE", reindex = "REINDEX", cluster = "CLUSTER", checkpoint = "CHECKPOINT" }
    public var command: Command
    /// VACUUM ANALYZE
    public var analyzes: Bool
    public var isFull: Bool
    /// Empty is all tables.
    public var names: [ObjectName]
    public var position: Int
    /// What REINDEX names: table, index, schema or database.
    public var kind = "table"
}

public struct LockTables: Sendable, Hashable {
    public var names: [ObjectName]
    /// "access exclusive" ..
    public var mode: String
    public var noWait: Bool
    /// Whether it keeps no writer of rows out.
    public var isWeak: Bool { ["access share", "row share", "row exclusive"].contains(mode) }
}

/// What defines tables and what belongs to them.
public indirect enum TableStatement: Sendable, Hashable {
    case createTable(CreateTable)
    case createTableAs(CreateTableAs)
    case createPartition(CreatePartition)
    case alter(AlterTable)
    case drop(DropRelations)
    case truncate(Truncate)
    case createIndex(CreateIndex)
    case createSequence(ObjectName, ifNotExists: Bool, isTemporary: Bool, SequenceOptions)
    case alterSequence(ObjectName, ifExists: Bool, SequenceOptions)
    case createView(CreateView)
    /// `elements` are statements that belong to it.
    case createSchema(Identifier, ifNotExists: Bool, owner: Identifier? = nil, elements: [Range<Int>] = [])
    case createFunction(CreateFunction)
    /// `word` is FUNCTION, PROCEDURE or ROUTINE.
    case dropFunctions([FunctionName], word: String, ifExists: Bool, cascade: Bool)
    case alterFunction(FunctionName, word: String, AlterFunctionAction)
    case createTrigger(CreateTrigger)
    case renameTrigger(Identifier, on: ObjectName, to: Identifier)
    case commentTrigger(Identifier, on: ObjectName, String?)
    case dropTrigger(Identifier, on: ObjectName, ifExists: Bool)
    /// CREATE TYPE … AS ENUM
    case createEnum(ObjectName, labels: [String])
    /// CREATE TYPE … AS (fields)
    case createComposite(ObjectName, fields: [ColumnSyntax])
    /// CREATE DOMAIN: the type, default and constraints of a column, which its expressions call VALUE.
    case createDomain(ObjectName, ColumnSyntax)
    case alterType(ObjectName, AlterTypeAction)
    case alterDomain(ObjectName, AlterTypeAction)
    /// What ALTER DOMAIN has in common with ALTER TABLE, of a column that is called VALUE.
    case constrainDomain(ObjectName, AlterTableAction)
    case comment(CommentOn)
    case maintenance(Maintenance)
    case lock(LockTables)

    /// The command tag: "CREATE TABLE".
    public var tag: String {
        switch self {
        case .createTable, .createPartition: "CREATE TABLE"
        case .createTableAs(let create): create.isSelectInto ? "SELECT INTO" : "CREATE TABLE AS"
        case .alter(let alter): "ALTER \(alter.isMaterialized ? "MATERIALIZED " : "")\(alter.kind.rawValue)"
        case .drop(let drop): "DROP \(drop.kind.rawValue)"
        case .truncate: "TRUNCATE TABLE"
        case .createIndex: "CREATE INDEX"
        case .createSequence: "CREATE SEQUENCE"
        case .alterSequence: "ALTER SEQUENCE"
        case .createView: "CREATE VIEW"
        case .createSchema: "CREATE SCHEMA"
        case .createFunction(let create): create.isProcedure ? "CREATE PROCEDURE" : "CREATE FUNCTION"
        case .dropFunctions(_, let word, _, _): "DROP " + word
        case .alterFunction(_, _, .comment): "COMMENT"
        case .alterFunction(_, let word, _): "ALTER " + word
        case .createTrigger: "CREATE TRIGGER"
        case .renameTrigger: "ALTER TRIGGER"
        case .dropTrigger: "DROP TRIGGER"
        case .createEnum, .createComposite: "CREATE TYPE"
        case .createDomain: "CREATE DOMAIN"
        case .alterType: "ALTER TYPE"
        case .alterDomain, .constrainDomain: "ALTER DOMAIN"
        case .comment, .commentTrigger: "COMMENT"
        case .maintenance(let maintenance): maintenance.command.rawValue
        case .lock: "LOCK TABLE"
        }
    }
}
