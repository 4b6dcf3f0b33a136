// Queries and changes as a grammar reads them. Other statements have no `StatementSyntax`.

package struct RelationSyntax: Sendable {
    package var schema: String?
    package var name: String
    package var alias: String?
    package var position = -1
    /// Whether it has ONLY, TABLESAMPLE or the name of a database.
    var hasOptions = false
    var database: String?
    var sample: (method: String, arguments: [ExpressionSyntax], seed: ExpressionSyntax?)?

    /// What expressions call it.
    var reference: String { alias ?? name }
}

/// A column that is written, or one that is shown.
struct TargetSyntax: Sendable {
    /// The column's name, or the label; empty for none.
    var name: String
    var value: ExpressionSyntax
    /// An element or a field of the column is written.
    var isPart = false
    var position = -1
}

/// What is written to a table's columns: by INSERT, by UPDATE, by DO UPDATE or by a WHEN of MERGE.
struct ActionSyntax: Sendable {
    /// The columns of an INSERT, none for all; the assignments of others.
    var targets: [TargetSyntax]
    /// What is inserted.
    var source: QuerySyntax?
    var condition: ExpressionSyntax?
}

package struct ChangeSyntax: Sendable {
    package var relation: RelationSyntax
    var with: WithSyntax
    /// FROM and USING.
    var others: [SourceSyntax] = []
    /// The statement's own, then that of ON CONFLICT or those of MERGE.
    var actions: [ActionSyntax]
    var returning: [TargetSyntax]
    /// Whether it has ONLY, OVERRIDING or the name of a database.
    var hasOptions: Bool

    /// The one action of a change that concerns whole columns of one table and nothing else.
    var plainAction: ActionSyntax? {
        guard !hasOptions, with.items.isEmpty, others.isEmpty, actions.count == 1, !actions[0].targets.contains(where: \.isPart) else { return nil }
        return actions[0]
    }
}

package enum StatementSyntax: Sendable {
    case query(QuerySyntax)
    case insert(ChangeSyntax)
    case update(ChangeSyntax)
    case delete(ChangeSyntax)
    case merge(ChangeSyntax)

    var change: ChangeSyntax? {
        switch self {
        case .query: nil
        case .insert(let change), .update(let change), .delete(let change), .merge(let change): change
        }
    }
}

extension QuerySyntax {
    /// The rows of a VALUES that is nothing else.
    var plainRows: [[ExpressionSyntax]]? {
        guard case .values(let rows) = body, with.items.isEmpty, order.isEmpty, offset == nil, limit == nil else { return nil }
        return rows
    }
}
