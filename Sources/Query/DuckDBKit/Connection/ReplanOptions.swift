package import Base

/// Slower readings of a query that has failed.
package struct ReplanOptions: Hashable, Sendable {
    /// Decimals are computed as numerics without a precision.
    var widens = false
    /// Subqueries compute only the rows that SQL would read.
    var guards = false

    package init() {}

    /// The reading to try after `failed`; nil where no other would avoid the engine's error.
    package init?(against error: LeibrixError, after failed: ReplanOptions = ReplanOptions()) {
        let message = error.message
        let overflows: Bool =
            (message.hasPrefix("Overflow in") || message.hasPrefix("Casting value"))
            && (message.contains("DECIMAL(") || message.contains("HUGEINT"))
        self = failed
        if overflows, !widens {
            widens = true
        } else if error.isOfData, !guards {
            guards = true
        } else {
            return nil
        }
    }
}

extension LeibrixError {
    /// A value was wrong or outside its domain, or a subquery had several rows.
    package var isOfData: Bool { sqlState.hasPrefix("22") || ["21000", "23502", "23514"].contains(sqlState) }
}
