// A change (INSERT, UPDATE, DELETE, MERGE) as the engine computes it: queries whose rows say what is to be written, applied
// by the table's transaction afterwards. Expressions never run here; the engine casts them to the columns' types.
//
//   INSERT   a, b, … [, checks] [, RETURNING]
//   UPDATE   row id, a, b, … [, checks] [, RETURNING]
//   DELETE   row id [, RETURNING]
internal import Base
package import Catalog
package import Columnar
package import SQLSyntax
package import SessionCore

/// One query of a change, and what its columns mean.
package struct ChangeStep: Sendable {
    enum Kind: Sendable { case insert, update, delete }

    var kind: Kind
    package var plan: EnginePlan
    /// Places in the table's columns of the values in a row, in their order.
    var columns: [Int]
    /// Constraints whose truth follows the values.
    var checks: [CheckConstraint]
    /// Values at the end of a row that the client wants back.
    var returning: Int
    /// A row that is found twice is an error: MERGE's, over all its clauses. Others take the first.
    var isOnce = false
    /// The rows of an INSERT, where they are at hand.
    var constants: ConstantRows?

    var hasRowID: Bool { kind != .insert }
    /// Where the values begin.
    var firstValue: Int { hasRowID ? 1 : 0 }
    var firstCheck: Int { firstValue + columns.count }
    var firstReturned: Int { firstCheck + checks.count }
}

/// ON CONFLICT, resolved to the table's indexes.
package struct ConflictPlan: Sendable {
    /// Duplicates in these are not errors; nil is all.
    package var indexes: [TableID]?
    /// DO UPDATE: from pairs of an existing row and the one that was to be inserted.
    package var update: ChangeStep?
    /// The engine's number of the parameters that hold the pairs.
    var existingParameter = 0
    var excludedParameter = 0
    var existingType: DataType = .null
    var excludedType: DataType = .null
}

/// RETURNING over rows that are at hand: of changes whose rows are known only when they are applied.
struct ReturningPlan: Sendable {
    var plan: EnginePlan
    var parameter: Int
    var rowsType: DataType
    /// Behind its columns a row has xmax, which tells rows that were there from new ones.
    var hasXmax = false
}

package final class ChangePlan: Sendable {
    package let parsed: ParsedQuery
    let text: StatementText
    let clientTypes: [DataType?]
    package let statement: ChangeStatement
    package let table: TableDefinition
    /// What the plan was made over: another version plans again.
    let version: PlanVersion
    package let steps: [ChangeStep]
    package let conflict: ConflictPlan?
    let returningPlan: ReturningPlan?
    /// Where triggers may change rows.
    let refits: [ChangeStep.Kind: RefitPlan]
    let drawn: DrawnSource?
    /// Where rows must be computed and written one at a time.
    let dependence: RowDependence?
    /// nil where no row policy restricts the user.
    let policies: ChangePolicies?
    /// All queries of it.
    let plans: [EnginePlan]
    package let parameterTypes: [DataType]
    /// nil without RETURNING.
    let returned: [ResultColumn]?

    init(
        parsed: ParsedQuery, text: StatementText, clientTypes: [DataType?], statement: ChangeStatement, table: TableDefinition,
        version: PlanVersion, steps: [ChangeStep], conflict: ConflictPlan? = nil, returningPlan: ReturningPlan? = nil,
        refits: [ChangeStep.Kind: RefitPlan] = [:], drawn: DrawnSource? = nil, dependence: RowDependence? = nil,
        returned: [ResultColumn]?, policies: ChangePolicies? = nil
    ) {
        self.parsed = parsed
        self.text = text
        self.clientTypes = clientTypes
        self.statement = statement
        self.table = table
        self.version = version
        self.steps = steps
        self.conflict = conflict
        self.returningPlan = returningPlan
        self.refits = refits
        self.drawn = drawn
        self.dependence = dependence
        self.returned = returned
        self.policies = policies
        plans = steps.map(\.plan) + [conflict?.update?.plan, returningPlan?.plan, drawn?.plan].compactMap { $0 } + refits.values.map(\.step.plan)
        let own = [conflict?.existingParameter, conflict?.excludedParameter, returningPlan?.parameter, drawn?.parameter]
        parameterTypes = Self.parameterTypes(plans, clientTypes, own: own + refits.values.map { Optional($0.parameter) })
    }

    /// The client's parameters, over all queries: what the client says, or what the first query to name one wants.
    private static func parameterTypes(_ plans: [EnginePlan], _ clientTypes: [DataType?], own: [Int?]) -> [DataType] {
        let hidden = Set(own.compactMap { $0 }.filter { $0 > 0 })
        var wanted: [Int: DataType] = [:]
        for plan in plans {
            for (number, type) in plan.description.bindTypes where !hidden.contains(number) && wanted[number] == nil {
                // jsonb is bound as a text.
                wanted[number] = plan.description.parameterTypes[number - 1].isJSONB ? .jsonb : type
            }
        }
        let named = plans.flatMap(\.rewritten.parameters).filter { !hidden.contains($0) }
        let count = max(named.max() ?? 0, clientTypes.count)
        guard count > 0 else { return [] }
        return (1...count).map { number in
            (number <= clientTypes.count ? clientTypes[number - 1] : nil) ?? wanted[number] ?? .varchar
        }
    }
}
