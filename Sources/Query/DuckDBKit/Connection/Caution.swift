package import Base

/// Slower readings of a query in PostgreSQL's dialect, for one that has failed.
package struct Caution: Hashable, Sendable {
    /// Decimals are computed as numerics without a precision.
    var widens = false
    /// Subqueries in branches of CASE run only for the rows that get there.
    var guards = false

    package init() {}

    /// nil where no other reading would avoid the engine's error.
    package init?(against error: LeibrixError, in sql: String) {
        let message = error.message
        widens = (message.hasPrefix("Overflow in") || message.hasPrefix("Casting value")) && (message.contains("DECIMAL(") || message.contains("HUGEINT"))
        guards = error.isOfData && sql.lowercased().contains("case")
        guard widens || guards else { return nil }
    }
}

extension LeibrixError {
    /// A value was wrong, or a subquery had several rows.
    fileprivate var isOfData: Bool { sqlState.hasPrefix("22") || sqlState == "21000" }
}
