// The statements of the supported subset. Whatever has no node here is refused by the parser.

enum Statement {
    case query(ParsedQuery)
    /// A value of nil is DEFAULT.
    case set([(name: String, value: Expression?)])
    /// SET TRANSACTION ISOLATION LEVEL, for the next transaction alone.
    case nextIsolation(String)
    case use(String)
    case begin
    /// COMMIT or ROLLBACK, which are the same where nothing is written.
    case end
    case kill(id: UInt32, queryOnly: Bool)
}

struct ParsedQuery {
    var query: Query
    /// The tables that it names, whose columns the translator needs.
    var tables: [[String]] = []
    var parameterCount = 0
    /// What a SHOW or DESCRIBE is about: it is an error if that does not exist.
    var subject: [String]?
}

indirect enum Expression {
    case null
    case number(String)
    case string(String)
    case parameter(Int)
    case variable(String)
    case column([String])
    /// A function or an operator, by its name in capitals.
    case call(String, [Expression])
    case aggregate(Aggregate)
    case cast(Expression, type: String, sizes: [Int])
    case interval(Expression, unit: String)
    /// `quantifier` is EXISTS, ANY, ALL or empty.
    case subquery(Query, quantifier: String)
}

/// An aggregate or a window function.
struct Aggregate {
    let name: String
    var arguments: [Expression] = []
    var isDistinct = false
    var order: [OrderKey] = []
    var separator = ","
    var window: Window?
}

struct Window {
    var base: String?
    var partition: [Expression] = []
    var order: [OrderKey] = []
    /// Keywords and numbers, which both dialects write alike.
    var frame: [String] = []
}

struct OrderKey {
    let value: Expression
    let isDescending: Bool
}

struct Query {
    indirect enum Body {
        case select(Select)
        case nested(Query)
        case combined(Body, String, Body)
    }

    var isRecursive = false
    var with: [(name: String, columns: [String], query: Query)] = []
    var body = Body.select(Select())
    var order: [OrderKey] = []
    var limit: Expression?
    var offset: Expression?
}

struct Select {
    enum Item {
        case star(of: String?)
        case value(Expression, label: String)
    }

    var isDistinct = false
    var items: [Item] = []
    var from: [TableReference] = []
    var filter: Expression?
    var groups: [Expression] = []
    var hasRollup = false
    var having: Expression?
    var windows: [(name: String, window: Window)] = []
}

indirect enum TableReference {
    case table([String], alias: String?)
    case derived(Query, alias: String)
    case join(TableReference, kind: String, TableReference, on: Expression?, using: [String])
}
