internal import Base
internal import Catalog
internal import SQLSyntax

/// What a `PreparedStatement` holds for the session that runs it.
package enum StatementPlan: Sendable {
    case empty
    /// Rows of the engine's.
    case engine(EnginePlan)
    /// EXECUTE: the named statement, and the expressions of its arguments.
    case named(PreparedStatement, arguments: [EnginePlan])
    /// What the session does itself.
    case local(ParsedQuery)
    /// What an index answers.
    case point(PointStatement)
    /// The point plan or the query of a text that has parameters in the place of the client's values.
    indirect case lifted(StatementPlan, LiftedStatement)
    /// The plan of a text whose long lists are one parameter each.
    indirect case gathered(StatementPlan, GatheredLists)
    /// What a `StatementFamily` has planned.
    case family(FamilyPlan)

    var kind: StatementKind {
        switch self {
        case .empty: .other
        case .engine(let plan): plan.parsed.kind
        case .named(let statement, _): statement.kind
        case .local(let parsed): parsed.kind
        case .point(let point): point.parsed.kind
        case .gathered(let plan, _), .lifted(let plan, _): plan.kind
        case .family(let plan): plan.parsed.kind
        }
    }
}
