package import Catalog
internal import DuckDBKit

extension ViewDefinition {
    /// The query that stands in for the view in a reader's statement. No planner moves a condition or an expression
    /// below an OFFSET, so that of a security_barrier keeps them from the rows which the view leaves out.
    package var expandedSQL: String {
        guard isBarrier else { return sql }
        return "SELECT * FROM (\(sql)\n) AS lbx_barrier OFFSET 0" + (SQLDialect(markedIn: sql)?.viewMark ?? "")
    }
}
