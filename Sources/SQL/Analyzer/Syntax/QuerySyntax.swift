// A query as a grammar reads it.

package struct QuerySyntax: Sendable {
    indirect enum Body: Sendable {
        case select(SelectSyntax)
        case values([[ExpressionSyntax]])
        /// UNION, INTERSECT and EXCEPT, from left to right, with the words between them.
        case combination([QuerySyntax], operators: [String] = [])
        case other
    }

    var body: Body
    var with = WithSyntax()
    var order: [OrderSyntax] = []
    var offset: ExpressionSyntax?
    var limit: ExpressionSyntax?
    /// FOR UPDATE and its kin.
    var locks = false
    var hasTies = false
    /// False with INTO or GROUP BY DISTINCT, which are not kept.
    var isWhole = true

    var hasOptions: Bool { locks || hasTies || !isWhole }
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
    var groups: [ExpressionSyntax] = []
    /// What DISTINCT is ON; empty for whole rows.
    var distinct: [ExpressionSyntax]?
    var windows: [WindowSyntax] = []
}

struct WithSyntax: Sendable {
    struct Item: Sendable {
        var alias: AliasSyntax
        var statement: StatementSyntax?
        var isMaterialized: Bool?
        var walks: [Walk] = []
    }

    /// SEARCH and CYCLE.
    struct Walk: Sendable {
        /// depth, breadth or cycle.
        var kind: String
        var columns: [String]
        var added: [String]
        var marks: [ExpressionSyntax]
    }

    var items: [Item] = []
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

    /// Those that it names itself, outside of subqueries.
    var relations: [RelationSyntax] {
        switch kind {
        case .relation(let relation): [relation]
        case .join(let join): join.left.relations + join.right.relations
        case .query, .functions, .other: []
        }
    }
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
