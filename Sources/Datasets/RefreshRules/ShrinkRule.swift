package import Base
package import Catalog

/// The option `max_shrink`.
package enum ShrinkRule {
    /// nil if a set of `rowsAfter` may follow the epochs `before`. Those that end by `cutoffMS` have left the window of
    /// `retain`, which is no loss.
    package static func violation(
        of dataset: DatasetName, percent: Int, before: [EpochRecord], cutoffMS: Int64?, rowsAfter: Int64
    ) -> LeibrixError? {
        let staying: [EpochRecord] = before.filter { $0.range?.endMS ?? .max > cutoffMS ?? .min }
        let rowsBefore: Int64 = staying.reduce(0) { $0 + $1.rows }
        guard Int128(rowsBefore - rowsAfter) * 100 > Int128(rowsBefore) * Int128(percent) else { return nil }
        return LeibrixError(
            .constraint,
            "dataset \"\(dataset)\" would shrink from \(rowsBefore) to \(rowsAfter) rows, "
                + "by more than its max_shrink of \(percent)%",
            hint: "Correct the source, or have an administrator accept it with REFRESH DATASET … FORCE.",
            sqlState: "23514")
    }
}
