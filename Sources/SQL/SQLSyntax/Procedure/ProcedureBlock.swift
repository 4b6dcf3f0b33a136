/// A block of PL/pgSQL, as DO, functions and triggers run it: DECLARE … BEGIN … EXCEPTION … END. Ranges are bytes of the text between the dollars.
public struct ProcedureBlock: Sendable, Hashable {
    public struct Variable: Sendable, Hashable {
        public enum Kind: Sendable, Hashable {
            /// The type as it was written; "record" is a row of any shape.
            case value(type: String, initial: Range<Int>?)
            /// ALIAS FOR
            case alias(ProcedureTarget)
            case cursor(ProcedureCursor)
        }

        public var name: Identifier
        public var kind: Kind
        public var isConstant = false
        public var isNotNull = false
        /// The name behind COLLATE.
        package var collation: String?
    }

    /// WHEN name OR name THEN …
    public struct Handler: Sendable, Hashable {
        /// Names of conditions in lower case, or SQLSTATEs.
        public var conditions: [String]
        public var steps: [ProcedureStep]
    }

    public var label: String?
    public var variables: [Variable]
    public var steps: [ProcedureStep]
    public var handlers: [Handler]
    public var conflictRule: ConflictRule?

    /// #variable_conflict: what a name means that a variable and a column have.
    public enum ConflictRule: String, Sendable, CaseIterable {
        case error
        case variable = "use_variable"
        case column = "use_column"
    }
}

/// What is assigned to: a variable, perhaps behind its block's label, then fields, then subscripts.
public struct ProcedureTarget: Sendable, Hashable {
    public var names: [String]
    public var subscripts: [Range<Int>] = []

    public init(_ names: [String]) { self.names = names }
}

/// name [SCROLL] CURSOR (arguments) FOR query
public struct ProcedureCursor: Sendable, Hashable {
    /// What OPEN and FOR give it.
    public struct Argument: Sendable, Hashable {
        public var name: String?
        public var value: Range<Int>
    }

    public var arguments: [ProcedureBlock.Variable]
    public var isScroll: Bool
    public var query: Range<Int>
}

/// Where rows come from.
public enum ProcedureRows: Sendable, Hashable {
    case query(Range<Int>)
    /// EXECUTE text USING values
    case executed(text: Range<Int>, using: [Range<Int>])
}

/// One statement of a block.
public indirect enum ProcedureStep: Sendable, Hashable {
    /// Where the row of a query goes. Without STRICT any number of rows is right: the first is taken.
    public struct Into: Sendable, Hashable {
        public var targets: [ProcedureTarget]
        public var isStrict: Bool
        /// INTO and what belongs to it, which is no part of the query.
        public var range: Range<Int>
    }

    public struct Raise: Sendable, Hashable {
        /// debug, log, info, notice, warning or exception.
        public var level: String
        /// The format, a condition's name or a SQLSTATE; nil hands on the error that is being handled.
        public var message: String?
        public var condition: String?
        public var arguments: [Range<Int>] = []
        /// What stands behind USING, by names in lower case.
        public var options: [String: Range<Int>] = [:]
    }

    public struct Branch: Sendable, Hashable {
        public var condition: Range<Int>
        /// CASE x WHEN condition: what it is compared with.
        public var operand: Range<Int>?
        public var steps: [ProcedureStep]
    }

    public enum Loop: Sendable, Hashable {
        case forever
        case whileTrue(Range<Int>)
        case numbers(Identifier, from: Range<Int>, to: Range<Int>, by: Range<Int>?, isReverse: Bool)
        case rows([ProcedureTarget], of: ProcedureRows)
        case cursor(Identifier, of: Identifier, [ProcedureCursor.Argument])
        /// FOREACH: elements, or arrays of `slice` dimensions.
        case items([ProcedureTarget], slice: Int, of: Range<Int>)
    }

    /// One assignment of GET DIAGNOSTICS.
    public struct Diagnostic: Sendable, Hashable {
        public var target: ProcedureTarget
        /// In lower case.
        public var item: String
    }

    case nothing
    case sql(Range<Int>, Into?)
    /// PERFORM: a SELECT without this word.
    case perform(Range<Int>)
    case execute(ProcedureRows, Into?)
    case assign(ProcedureTarget, Range<Int>)
    case diagnostics([Diagnostic], isStacked: Bool)
    /// OPEN name FOR …
    case open(Identifier, ProcedureRows, isScroll: Bool)
    /// OPEN of a cursor that was declared with its query.
    case openBound(Identifier, [ProcedureCursor.Argument])
    /// FETCH, or MOVE where there are no targets. The direction is SQL's words, and a count behind them.
    case fetch(Identifier, direction: String, count: Range<Int>?, into: [ProcedureTarget]?)
    case close(Identifier)
    /// COMMIT or ROLLBACK
    case endTransaction(commits: Bool)
    /// IF, or CASE: the first whose condition is true. Without any, `otherwise`; nil is an error, as of a CASE without ELSE.
    case branches([Branch], otherwise: [ProcedureStep]?)
    case loop(Loop, label: String?, [ProcedureStep])
    /// EXIT, or CONTINUE.
    case leave(label: String?, isNext: Bool, when: Range<Int>?)
    case block(ProcedureBlock)
    case raise(Raise)
    case assert(Range<Int>, message: Range<Int>?)
    /// RETURN without a value.
    case end
    case returns(Range<Int>)
    /// RETURN NEXT: a value, or the variables that are the function's columns.
    case returnNext(Range<Int>?)
    /// RETURN QUERY
    case returnRows(ProcedureRows)
}
