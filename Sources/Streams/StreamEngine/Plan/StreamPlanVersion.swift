/// The rules a query is planned by. A checkpoint fits only the plan that wrote it, so a stored stream keeps the
/// version it was created with.
public enum StreamPlanVersion: Int, Sendable {
    /// Joins in the order written, statistics from running moments alone, Unicode's full case mapping.
    case first = 1
    /// Joins ordered by their predicates, exact sums under retracting statistics, the case mapping of a SELECT.
    case second

    public static let current = second
}
