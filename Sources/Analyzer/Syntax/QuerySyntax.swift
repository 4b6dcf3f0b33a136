// A query as a grammar reads it.

package struct QuerySyntax: Sendable {
    indirect enum Body: Sendable {
        case select(SelectSyntax)
        case values([[ExpressionSyntax]])
        /// UNION, INTERSECT and EXCEPT, from left to right.
        case combination([QuerySyntax])
        case other
    }

    var body: Body
    var with = WithSyntax()
    var order: [OrderSyntax] = []
    var offset: ExpressionSyntax?
    var limit: ExpressionSyntax?
    /// Whether it has INTO, FOR UPDATE or WITH TIES.
    var hasOptions = false
}

struct OrderSyntax: Sendable {
    /// The numbers of both are the grammar's.
    enum Direction: Int64, Sendable { case unspecified, ascending, descending, byOperator }
    enum Nulls: Int64, Sendable { case unspecified, first, last }

    var value: ExpressionSyntax
    var direction: Direction
    var nulls: Nulls
}

struct SelectSyntax: Sendable {
    var targets: [TargetSyntax]
    var from: [SourceSyntax]
    var filter: ExpressionSyntax?
    var having: ExpressionSyntax?
    /// GROUP BY and DISTINCT ON.
    var keys: [ExpressionSyntax] = []
    var windows: [WindowSyntax] = []
}

struct WithSyntax: Sendable {
    var items: [(alias: AliasSyntax, statement: StatementSyntax?)] = []
    var isRecursive = false
}

struct AliasSyntax: Sendable {
    var name: String
    var columns: [String] = []
}

/// An item of FROM.
struct SourceSyntax: Sendable {
    indirect enum Kind: Sendable {
        case relation(RelationSyntax)
        case query(QuerySyntax, isLateral: Bool)
        case functions([ExpressionSyntax], columns: [(name: String, type: TypeSyntax)], hasOrdinality: Bool)
        case join(JoinSyntax)
        case other
    }

    var kind: Kind
    var alias: AliasSyntax?
}

struct JoinSyntax: Sendable {
    /// The numbers are the grammar's.
    enum Kind: Int64, Sendable { case inner, left, full, right }

    var kind: Kind
    var left: SourceSyntax
    var right: SourceSyntax
    var using: [String]
    var isNatural: Bool
    var condition: ExpressionSyntax?
}
