/// What a tenant's account pays for: a row of leibrix.learning.
package struct LearningItem: Hashable, Sendable {
    package enum Kind: String, Sendable {
        case warmUp = "warm-up"
        case storedSubquery = "stored subquery"
        case rollup
        case rollupAdvice = "rollup advice"
        case partialCheck = "check of partials"
        case demandReport = "demand report"
        /// The comparison of a costly shape with its plain plan.
        case planChoice = "plan choice"
        /// It is paid from the part of the account that is reserved for checks.
        case answerCheck = "check of answers"
        /// It brings back what was paid for before a restart or at another worker, so it is listed but not charged.
        case restore
        /// The sum of those that the list had no room for.
        case other
    }

    package let kind: Kind
    package let relation: String?
    /// That of a rollup or a column, the id of a stored subquery, or the fingerprint of a shape.
    package let name: String?

    package init(_ kind: Kind, relation: String? = nil, name: String? = nil) {
        (self.kind, self.relation, self.name) = (kind, relation, name)
    }
}
