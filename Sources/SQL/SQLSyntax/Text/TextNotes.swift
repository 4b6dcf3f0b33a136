/// What the engine would not find out by itself about a token, and is told in its text.
package enum TokenMeaning: Sendable, Hashable {
    /// A constant, a parameter or a column of USING has this type.
    case cast(String)
    /// A column is one of this relation.
    case column(of: String)
    /// A column or a table has this path to the engine, which would take it for one that differs in capitals alone.
    case twin([String])
    /// A key of ORDER BY, GROUP BY or DISTINCT ON is this item of the select list, counted from 1.
    case item(Int)
    /// USER is the session's, since no column has that name.
    case user
    /// A call in FROM unnests rows, each field of which is a column.
    case fields
    /// A relation's name, with or without a star, is its whole row: these columns, or nil for all that the engine sees.
    case row(columns: [String]?)
    /// A star stands for these, where USING has changed their order.
    case columns([StarPart])
    /// A comparison is one of char(n) values: these operands, counted from 0, lose their trailing blanks.
    /// Without operands, the expression's own value does.
    case trimmed(operands: Set<Int>)
    /// These operands, counted from 0, are char(n) values that get their trailing blanks back. With `isOnlyShown` that
    /// is right only for a result that goes to the client.
    case padded(lengths: [Int: Int], isOnlyShown: Bool)

    package enum StarPart: Sendable, Hashable {
        case column([String], cast: String?)
        case rest(of: String, without: [String])
    }
}

/// What planning has found out about a text, for whoever writes the engine's from its tree.
package struct TextNotes: Sendable {
    package typealias KeyedColumns = (key: [String], all: [String])

    package static let systemColumns: Set<String> = ["ctid", "xmin", "xmax", "cmin", "cmax", "tableoid"]

    /// By the tokens' first bytes.
    package var meanings: [Int: TokenMeaning] = [:]
    /// Items get their implied names as labels: `meanings` keeps outer columns apart from these.
    package var labelsItems = false
    /// PostgreSQL's grammar reads it though it may name a dataset: the engine has refused it as it was.
    package var needsTree = false
    /// A stream's columns are spelled as they were written, which the tree does not tell.
    package var keepsCapitals = false
    /// Whether `systemColumns` are every row's. Tables may have columns of these names.
    package var showsSystemColumns = false
    /// The engine's types for relations that are cast to.
    package var rowTypes: [String: String] = [:]
    /// Set where GROUP BY a table's primary key must stand for its other columns, too.
    package var tables: (@Sendable (_ schema: String?, _ name: String) -> KeyedColumns?)?
}
