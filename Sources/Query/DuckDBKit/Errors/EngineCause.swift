package import Base

/// Why DuckDB failed, where an error's code says too little to decide on a retry. DuckDB tells it only in its messages.
package enum EngineCause: Hashable, Sendable {
    /// The binder could not resolve this name.
    case unresolvedName(String)
    /// A PostgreSQL server was reached, and answered the scanner's query with an error.
    case refusedByPostgres

    /// nil for an error with any other cause.
    package init?(of error: LeibrixError) {
        if error.code != .sourceUnavailable, error.message.contains("ERROR: ") {
            self = .refusedByPostgres
            return
        }
        // The name comes last, as in: Table "t" does not have a column named "ctid".
        let parts = error.message.unicodeScalars.split(separator: "\"", omittingEmptySubsequences: false)
        guard error.code == .undefinedColumn || error.code == .syntax, parts.count >= 3 else { return nil }
        self = .unresolvedName(String(parts[parts.count - 2]))
    }
}
