/// A function or procedure, in SQL or PL/pgSQL.
public struct FunctionDefinition: Sendable, Hashable {
    public struct Parameter: Sendable, Hashable {
        /// By pg_proc's letters. `table` is a column of RETURNS TABLE.
        public enum Mode: String, Sendable {
            case input = "i"
            case output = "o"
            case both = "b"
            case variadic = "v"
            case table = "t"
        }

        public var name: String?
        /// The type as it was written.
        public var type: String
        /// As the engine reads it; a polymorphic type keeps its name.
        public var engineType: String
        public var mode = Mode.input
        public var defaultSQL: String?

        public init(name: String?, type: String, engineType: String? = nil) {
            self.name = name
            self.type = type
            self.engineType = engineType ?? type
        }

        public var isResult: Bool { mode != .input && mode != .variadic }
    }

    public var id: TableID
    public var schema: String
    public var name: String
    /// All that were declared, in their order.
    public var parameters: [Parameter] = []
    /// Of one row, where it gives a set.
    public var result = Parameter(name: nil, type: "void")
    /// The fields of a result that is a row; none of a plain value.
    public var columns: [Parameter] = []
    /// The body as its author wrote it.
    public var body: String
    /// What the engine is told, for it to know the body: one CREATE MACRO statement.
    public var macro = ""
    public var owner: String
    /// sql or plpgsql
    public var language = "sql"
    /// Whether its statements are run one by one, instead of its query being part of the caller's.
    public var runsStatements = false
    public var returnsSet = false
    public var isStrict = false
    public var isProcedure = false
    /// SECURITY DEFINER: it runs with its owner's rights.
    public var isDefiner = false
    /// IMMUTABLE, STABLE or VOLATILE
    public var volatility = "VOLATILE"
    /// What holds while it runs.
    public var settings: [String: [String]] = [:]
    public var comment: String?
    /// Whether another schema, or the engine, had one that it could not be told from when it was made: the engine then knows it as "schema.name".
    public var isNamesake = false
    /// nil until somebody grants or revokes: everybody may call it.
    public var privileges: [PrivilegeGrant]?
    /// Set for one that was imported, and follows its source.
    package var mirror: MirrorOrigin?
    /// The mark of the `ColumnBindings` of a body in SQL. Releases before 0.9 left it empty.
    package var columnMark: String = ""

    public init(id: TableID, schema: String, name: String, body: String, owner: String) {
        self.id = id
        self.schema = schema
        self.name = name
        self.body = body
        self.owner = owner
    }

    /// What a call gives it. CALL names a procedure's results, too.
    public var arguments: [Parameter] { parameters.filter { $0.mode != .table && ($0.mode != .output || isProcedure) } }
    /// Whether a call has to ask who makes it.
    public var isRestricted: Bool { privileges?.allows(.execute, to: []) == false }
    public var returnsTrigger: Bool { result.engineType.lowercased() == "trigger" }
    public var returnsVoid: Bool { result.engineType.lowercased() == "void" }
}

/// What a change of a table's or a view's rows has run.
public struct TriggerDefinition: Sendable, Hashable {
    public var name: String
    /// BEFORE, AFTER or INSTEAD OF
    public var timing: String
    /// INSERT, UPDATE, DELETE, TRUNCATE
    public var events: [String]
    /// UPDATE OF, by attribute number; empty is any.
    public var columns: [Int16]
    /// Once a row, not once a statement.
    public var isOfRows: Bool
    /// WHEN, over OLD and NEW.
    public var condition: String?
    public var function: TableID
    public var arguments: [String]
    /// REFERENCING: names for all rows of the statement, by "old" and "new".
    public var transitions: [String: String] = [:]
    public var isEnabled = true
    public var comment: String?

    public init(
        name: String, timing: String, events: [String], columns: [Int16], isOfRows: Bool, condition: String?, function: TableID, arguments: [String]
    ) {
        self.name = name
        self.timing = timing
        self.events = events
        self.columns = columns
        self.isOfRows = isOfRows
        self.condition = condition
        self.function = function
        self.arguments = arguments
    }
}
