// Statements that define functions, procedures and triggers. Types stand as they were written.

public struct CreateFunction: Sendable, Hashable {
    public struct Parameter: Sendable, Hashable {
        /// As pg_proc has it: i, o, b (INOUT), v (VARIADIC), or t (a column of RETURNS TABLE).
        public var mode: String
        public var name: Identifier?
        public var type: String
        /// DEFAULT, for calls that leave it out.
        public var defaultValue: Range<Int>?
    }

    public var name: ObjectName
    public var orReplace: Bool
    /// CREATE PROCEDURE, which CALL runs.
    public var isProcedure: Bool
    /// sql or plpgsql
    public var language = "sql"
    public var parameters: [Parameter] = []
    /// Without SETOF; nil where its parameters tell.
    public var result: String?
    public var returnsSet = false
    public var options = FunctionOptions()
    public var body: String?
}

/// What CREATE and ALTER FUNCTION say alike; nil where they say nothing.
public struct FunctionOptions: Sendable, Hashable {
    /// NULL among its arguments gives NULL.
    public var isStrict: Bool?
    /// SECURITY DEFINER
    public var isDefiner: Bool?
    /// IMMUTABLE, STABLE or VOLATILE
    public var volatility: String?
    /// SET: what holds while it runs. RESET gives a name no values.
    public var settings: [String: [String]] = [:]
}

public struct FunctionName: Sendable, Hashable {
    public var name: ObjectName
    /// Of what a call gives it; nil where no bracket is written.
    public var types: [String]?
}

public enum AlterFunctionAction: Sendable, Hashable {
    case rename(to: Identifier)
    case owner(Identifier)
    case setSchema(Identifier)
    case options(FunctionOptions)
    /// COMMENT ON FUNCTION
    case comment(String?)
}

public struct CreateTrigger: Sendable, Hashable {
    public var name: Identifier
    public var orReplace: Bool
    /// BEFORE, AFTER or INSTEAD OF
    public var timing: String
    /// INSERT, UPDATE, DELETE, TRUNCATE
    public var events: [String]
    /// UPDATE OF: empty is any.
    public var columns: [Identifier]
    public var table: ObjectName
    /// REFERENCING: names for all rows of the statement, by "old" and "new".
    public var transitions: [String: String]
    /// FOR EACH ROW
    public var isOfRows: Bool
    public var condition: Range<Int>?
    public var function: ObjectName
    public var arguments: [String]
}
