package import Base

/// Why a statement that failed may succeed from its beginning. An error's code and SQLSTATE tell, never its text. What a
/// function raises has the code `invalidValue` whatever its SQLSTATE, and so is no cause.
package enum RestartCause: Sendable {
    /// The result no longer has the columns that the statement was prepared with.
    case columnsChanged
    /// A relation was altered between the planning, the snapshot and the scan.
    case relationChanged

    package init?(of error: LeibrixError) {
        switch (error.code, error.sqlState) {
        case (.typeMismatch, "0A000"): self = .columnsChanged
        case (.serializationFailure, "40000"), (.serializationFailure, "40001"), (.failedTransaction, "40001"):
            self = .relationChanged
        default: return nil
        }
    }
}

extension LeibrixError {
    /// In PostgreSQL's words, which drivers look for. `relation` begins the hint: "A table".
    package static func columnsChanged(of relation: String) -> LeibrixError {
        LeibrixError(
            .typeMismatch, "cached plan must not change result type",
            hint: "\(relation) has changed its columns: prepare the statement again.", sqlState: "0A000")
    }

    package var changesResultType: Bool { RestartCause(of: self) == .columnsChanged }
}
