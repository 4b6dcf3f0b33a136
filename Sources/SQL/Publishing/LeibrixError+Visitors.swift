public import Base

extension LeibrixError {
    /// `reason` may name the page's relations and locked columns, and nothing else.
    public static func pageRefusal(_ reason: String, hint: String) -> LeibrixError {
        LeibrixError(.permissionDenied, "this token may only read its page: \(reason)", hint: hint)
    }

    /// The error of a visitor's statement, with its code and nothing of its text. The engine's may name other
    /// relations, columns that were not published, a source's address, or a value that a view has left out.
    public var forVisitor: LeibrixError {
        let message: String =
            switch code {
            case .undefinedColumn, .undefinedRelation: "the statement names something that the page does not have"
            case .statementTimeout: "the statement took too long"
            case .cancelled: "the statement was cancelled"
            case .queueFull, .tooManyConnections: "the server is busy"
            case .memoryBudget, .limitExceeded: "the statement exceeds a limit"
            case .notReady, .shuttingDown, .outOfReach: "the page's data is not available now"
            case .serializationFailure: "the page's relations were being changed"
            case .permissionDenied: "permission denied for the page's data"
            case .invalidValue, .typeMismatch, .outOfRange, .divisionByZero: "a value cannot be converted or computed"
            default: "the statement failed"
            }
        return LeibrixError(
            code, message, hint: "An administrator sees the whole error under View as, in the page's Embed dialog.",
            sqlState: sqlState)
    }
}
