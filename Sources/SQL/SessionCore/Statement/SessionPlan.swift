// The session's plans inside of the doors' statements.
internal import Base
package import Columnar
internal import Platform
internal import Synchronization

/// What a plan was made of, so that it can be made again.
struct PlanSource: Sendable {
    var sql: String
    var clientTypes: [DataType?]
    var basis: PlanBasis
}

/// A plan as an object, so that a statement's class tells whose it is.
final class SessionPlan: Sendable {
    let plan: StatementPlan
    /// nil where the plan looks its names up when it runs.
    let source: PlanSource?
    /// The last one that was made in its place.
    let successor = Lock<(basis: PlanBasis, plan: StatementPlan)?>(nil)
    /// The CPU time of making it, until its first execution takes that.
    let planningNanos = Atomic<Int>(0)
    let kind: StatementKind

    init(_ plan: StatementPlan, _ source: PlanSource? = nil) {
        (self.plan, self.source, kind) = (plan, source, plan.kind)
    }
}

extension PreparedStatement {
    // With a default value for the last argument the compiler would take Doorway's, for a plan of any type.
    package convenience init(text: StatementText, parameterTypes: [DataType], outcome: Outcome, plan: StatementPlan) {
        self.init(text: text, parameterTypes: parameterTypes, outcome: outcome, plan: plan, declaredParameters: [:])
    }

    package convenience init(
        text: StatementText, parameterTypes: [DataType], outcome: Outcome, plan: StatementPlan,
        declaredParameters: [Int: UInt32]
    ) {
        self.init(text: text, parameterTypes: parameterTypes, outcome: outcome, object: SessionPlan(plan), declaredParameters: declaredParameters)
    }

    /// nil for a statement that another server prepared.
    package var sessionPlan: StatementPlan? { (object as? SessionPlan)?.plan }

    var kind: StatementKind { (object as? SessionPlan)?.kind ?? .other }

    func takePlanningNanos() -> Int { (object as? SessionPlan)?.planningNanos.exchange(0, ordering: .relaxed) ?? 0 }

    /// The same under another text.
    func renamed(_ text: StatementText) -> PreparedStatement {
        guard let object else { return self }
        return PreparedStatement(text: text, parameterTypes: parameterTypes, outcome: outcome, object: object, declaredParameters: declaredParameters)
    }

    func made(of source: PlanSource) -> PreparedStatement {
        switch sessionPlan {
        case nil, .empty?, .local?, .named?: self
        case let plan?:
            PreparedStatement(text: text, parameterTypes: parameterTypes, outcome: outcome, object: SessionPlan(plan, source), declaredParameters: declaredParameters)
        }
    }

    var columns: [ResultColumn] {
        switch outcome {
        case .rows(let columns), .copyOut(_, let columns), .copyIn(_, let columns): columns
        case .empty, .command: []
        }
    }
}

extension [ResultColumn] {
    /// Whether a client that was told of these can read the others.
    func areAlike(_ others: [ResultColumn]) -> Bool { self == others || Engine.describes(fields, others.fields) }

    func requireAlike(_ others: [ResultColumn]) throws(LeibrixError) { try Engine.check(fields, others.fields) }

    private var fields: [DataType.Field] { map { DataType.Field($0.name, $0.type) } }
}
