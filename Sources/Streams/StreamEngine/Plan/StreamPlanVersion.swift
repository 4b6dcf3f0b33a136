/// The rules a query is planned by. A checkpoint fits only the plan that wrote it, so a stored stream keeps the
/// version it was created with.
public enum StreamPlanVersion: Int, Sendable {
    /// Joins in the order written, statistics from running moments alone, Unicode's full case mapping.
    case first = 1
    /// Joins ordered by their predicates, exact sums under retracting statistics, the case mapping of a SELECT.
    case second
    /// Hours added to a TIMESTAMPTZ bound a join in every zone. An ASOF join that would need every row is refused.
    case third
    /// Set operations and subqueries convert times in the stream's zone, and descending percentiles count from the top.
    case fourth
    /// Literals are read as in a SELECT, and a constant that fails is refused.
    case fifth
    /// Collected values share one order, keys order every type as a SELECT does, and `upper` leaves a sharp s.
    case sixth

    public static let current = sixth

    package func isAtLeast(_ other: StreamPlanVersion) -> Bool { rawValue >= other.rawValue }
}
