// An expression as a grammar reads it: no name is looked up yet and nothing has a type.

struct ExpressionSyntax: Sendable {
    indirect enum Kind: Sendable {
        case null
        case boolean(Bool)
        /// Whole numbers of 32 bits; larger ones are `decimal`.
        case integer(Int64)
        case decimal(String)
        case string(String)
        /// B'…' and X'…'
        case bits
        case defaultValue
        case parameter(Int)
        case column([String])
        /// `*`, or that of one relation.
        case star([String], StarChanges = StarChanges())
        case cast(ExpressionSyntax, TypeSyntax)
        case operation(String, ExpressionSyntax, ExpressionSyntax)
        case prefix(String, ExpressionSyntax)
        /// `x = ANY (array)`, `x = ALL (array)`
        case quantified(String, ExpressionSyntax, ExpressionSyntax, isAll: Bool)
        /// IN.
        case among(ExpressionSyntax, [ExpressionSyntax], isNegated: Bool)
        case distinct(ExpressionSyntax, ExpressionSyntax, isNegated: Bool)
        case between(ExpressionSyntax, [ExpressionSyntax], isNegated: Bool, isSymmetric: Bool)
        case nullIf(ExpressionSyntax, ExpressionSyntax)
        case and([ExpressionSyntax])
        case or([ExpressionSyntax])
        case not(ExpressionSyntax)
        case nullTest(ExpressionSyntax, isNegated: Bool)
        /// IS TRUE, IS FALSE and, with nil, IS UNKNOWN.
        case truthTest(ExpressionSyntax, Bool?, isNegated: Bool)
        case collated(ExpressionSyntax, [String])
        case call([String], [ExpressionSyntax], CallClauses? = nil)
        /// coalesce, greatest and least.
        case choice(String, [ExpressionSyntax])
        case grouping([ExpressionSyntax])
        case cases(subject: ExpressionSyntax?, [(condition: ExpressionSyntax, value: ExpressionSyntax)], otherwise: ExpressionSyntax?)
        case array([ExpressionSyntax])
        case row([ExpressionSyntax])
        /// ROLLUP, CUBE or GROUPING SETS; without a word, `()`.
        case groupingSet(String, [ExpressionSyntax])
        case subquery(SubqueryUse, QuerySyntax)
        case element(of: ExpressionSyntax, at: [SubscriptSyntax])
        case field(of: ExpressionSyntax, String)
        /// `(x).*`
        case fields(of: ExpressionSyntax)
        case session(SessionValue)
        /// What the analyzer has no rules for.
        case other
    }

    var kind: Kind
    /// A byte of the text; -1 where the grammar notes none.
    var position = -1
}

/// `[upper]` or `[lower:upper]`
struct SubscriptSyntax: Sendable {
    var lower: ExpressionSyntax?
    var upper: ExpressionSyntax?
    var isSlice: Bool
}

/// EXCLUDE, REPLACE and RENAME behind a star, which only DuckDB's grammar has. Names are in lower case.
struct StarChanges: Sendable {
    var excluded: Set<String> = []
    var replaced: Set<String> = []
    var renamed: [String: String] = [:]
}

/// What a call has besides plain arguments.
struct CallClauses: Sendable {
    var order: [OrderSyntax]
    var filter: ExpressionSyntax?
    var window: WindowSyntax?
    /// WITHIN GROUP: what is ordered counts among the arguments.
    var isWithinGroup: Bool
    /// VARIADIC: the last argument is an array of several.
    var isVariadic: Bool
    var isDistinct: Bool
    /// `count(*)`
    var hasStar: Bool
    /// The grammar has made the call of words, as of `EXTRACT(year FROM d)`.
    var isOfWords: Bool
    /// Those of the last arguments, where they are given by name.
    var names: [String]

    /// Whether there is nothing but the star, if that.
    var isPlain: Bool { order.isEmpty && filter == nil && window == nil && !isWithinGroup && !isVariadic && !isDistinct && names.isEmpty }
}

struct WindowSyntax: Sendable {
    struct Frame: Sendable {
        /// The words of a bound, and the number before PRECEDING or FOLLOWING.
        typealias Bound = (offset: ExpressionSyntax?, words: String)

        /// RANGE, ROWS or GROUPS.
        var unit: String
        var start: Bound
        var end: Bound
        var exclusion: String?
    }

    /// The one that WINDOW defines, or that OVER names without brackets; empty for none.
    var name: String
    var extended: String?
    var partition: [ExpressionSyntax]
    var order: [OrderSyntax]
    var frame: Frame?
}

enum SubqueryUse: Sendable {
    case exists, value, array
    /// IN, ANY and ALL, with what stands on the left.
    case compared(ExpressionSyntax, by: String, isAll: Bool)
}

/// What the standard writes without parentheses; the numbers are the grammar's.
enum SessionValue: Int64, Sendable {
    case currentDate, currentTime, currentTimeRounded, currentTimestamp, currentTimestampRounded, localTime, localTimeRounded, localTimestamp
    case localTimestampRounded, currentRole, currentUser, user, sessionUser, currentCatalog, currentSchema

    /// The name of its column, and that of its type.
    var names: (column: String, type: String) {
        switch self {
        case .currentDate: ("current_date", "date")
        case .currentTime, .currentTimeRounded: ("current_time", "timetz")
        case .currentTimestamp, .currentTimestampRounded: ("current_timestamp", "timestamptz")
        case .localTime, .localTimeRounded: ("localtime", "time")
        case .localTimestamp, .localTimestampRounded: ("localtimestamp", "timestamp")
        case .currentRole: ("current_role", "name")
        case .currentUser: ("current_user", "name")
        case .user: ("user", "name")
        case .sessionUser: ("session_user", "name")
        case .currentCatalog: ("current_catalog", "name")
        case .currentSchema: ("current_schema", "name")
        }
    }
}

struct TypeSyntax: Sendable {
    /// As the grammar names it, with `pg_catalog` before the standard's own names.
    var names: [String]
    var modifiers: [ExpressionSyntax] = []
    var dimensions = 0
    /// The lengths that are written for them, -1 for none. They mean something to the engine alone.
    var bounds: [Int64] = []
    var position = -1
}
