package import TableEngine

/// What came of one attempt.
package enum Attempt<T: Sendable>: Sendable {
    case done(T)
    case blocked(by: TransactionID)
    case changed

    package init(_ outcome: WriteOutcome, _ value: T) {
        switch outcome {
        case .done: self = .done(value)
        case .blocked(let other): self = .blocked(by: other)
        case .changed: self = .changed
        }
    }
}
