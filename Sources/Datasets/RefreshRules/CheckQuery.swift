package import Base
package import Catalog

/// Counts the rows that fail each of a dataset's checks, in one scan.
package struct CheckQuery {
    private let checks: [DatasetCheck]
    private let dataset: DatasetName

    package init(_ checks: [DatasetCheck], of dataset: DatasetName) { (self.checks, self.dataset) = (checks, dataset) }

    /// It gives one row, with a count for each check.
    package func sql(over relation: String) -> String {
        let counts: [String] = checks.map { "count(*) FILTER (WHERE NOT (\($0.condition)\n))" }
        return "SELECT \(counts.joined(separator: ", ")) FROM \(relation)"
    }

    /// nil if all counts are 0. It quotes no value.
    package func violation(counts: [Int64]) -> LeibrixError? {
        let failed: [String] = zip(checks, counts).filter { $1 > 0 }.map { check, count in
            "check \"\(check.name)\" in \(count) \(count == 1 ? "row" : "rows")"
        }
        guard !failed.isEmpty else { return nil }
        return LeibrixError(
            .constraint, "dataset \"\(dataset)\" violates \(failed.joined(separator: ", and "))",
            hint: "Correct the source's rows and refresh the dataset, or do without the check.", sqlState: "23514")
    }

    /// For an error of the query itself. That may quote a value, so it becomes the detail.
    package func violation(causedBy error: LeibrixError) -> LeibrixError {
        let names: String = checks.map { "\"\($0.name)\"" }.joined(separator: " or ")
        return LeibrixError(
            .constraint, "check \(names) of dataset \"\(dataset)\" cannot be computed for some row",
            detail: error.message, hint: "Correct the source's rows, or use TRY_CAST in the check.", sqlState: "23514")
    }
}
