// The session's plans inside of the doors' statements.
internal import Columnar
@_exported public import Doorway

/// A plan as an object, so that a statement's class tells whose it is.
private final class SessionPlan: Sendable {
    let plan: StatementPlan
    init(_ plan: StatementPlan) { self.plan = plan }
}

extension PreparedStatement {
    // With a default value for the last argument the compiler would take Doorway's, for a plan of any type.
    convenience init(text: StatementText, parameterTypes: [DataType], outcome: Outcome, plan: StatementPlan) {
        self.init(text: text, parameterTypes: parameterTypes, outcome: outcome, plan: plan, declaredParameters: [:])
    }

    convenience init(text: StatementText, parameterTypes: [DataType], outcome: Outcome, plan: StatementPlan, declaredParameters: [Int: UInt32]) {
        self.init(text: text, parameterTypes: parameterTypes, outcome: outcome, object: SessionPlan(plan), declaredParameters: declaredParameters)
    }

    /// nil for a statement that another server prepared.
    var sessionPlan: StatementPlan? { (object as? SessionPlan)?.plan }

    /// The same under another text.
    func renamed(_ text: StatementText) -> PreparedStatement {
        guard let plan = sessionPlan else { return self }
        return PreparedStatement(text: text, parameterTypes: parameterTypes, outcome: outcome, plan: plan, declaredParameters: declaredParameters)
    }
}
