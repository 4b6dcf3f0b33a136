package import Base
package import Catalog
package import DatasetEngine
internal import DuckDBKit

/// Warns each statement once of each dataset that it reads while that is stale, or its refresh is overdue.
package struct StaleDatasetWarnings {
    /// The datasets that the client's current statement was warned of.
    private var known: Set<String> = []

    /// Those for whose refresh a statement has waited in vain. It may end while the old snapshot is still being read.
    private var overdue: [String: StaleDataset] = [:]

    package mutating func note(overdue dataset: StaleDataset) { overdue[dataset.spec.name] = dataset }

    mutating func beginStatement() { if !known.isEmpty { known = [] } }

    /// The next statement takes a new snapshot.
    package mutating func forgetOverdue() { if !overdue.isEmpty { overdue = [:] } }

    /// A cause can quote values and paths, so only users for whom `readsWhole` holds get it.
    package mutating func take(
        for plan: EnginePlan, _ datasets: (any DatasetAdministration)?, readsWhole: (DatasetSpec) -> Bool
    ) -> [LeibrixError] {
        var warnings: [LeibrixError] = []
        for relation in plan.description.datasetFacts?.relations ?? [] where relation.isDataset {
            let name = DatasetName(schema: relation.schema, name: relation.name)
            let failing: StaleDataset? = datasets?.staleDataset(name)
            let cause: String = failing == nil ? "its refresh has not ended yet" : "its refreshes fail"
            guard let stale = failing ?? (overdue.isEmpty ? nil : overdue[name.key]),
                known.insert(stale.spec.name).inserted
            else { continue }
            let age: String = Self.age(seconds: stale.ageSeconds)
            guard let failure = stale.failure else {
                warnings.append(
                    LeibrixError(
                        .notReady,
                        "dataset \"\(relation.shownName)\" may be stale: its rows last changed \(age) ago, "
                            + "which is beyond its fresh_within",
                        hint: "leibrix.datasets shows its state.", sqlState: "01000"))
                continue
            }
            warnings.append(
                LeibrixError(
                    .notReady,
                    "dataset \"\(relation.shownName)\" may be stale: \(cause), and the last successful one "
                        + "was \(age) ago",
                    detail: readsWhole(stale.spec) ? failure.message : nil,
                    hint: "leibrix.datasets shows its state.", sqlState: "01000"))
        }
        return warnings
    }

    static func age(seconds: Int64) -> String {
        let units: [(seconds: Int64, name: String)] = [
            (86_400, "days"), (3_600, "hours"), (60, "minutes"), (1, "seconds"),
        ]
        return units.first { seconds >= 2 * $0.seconds }.map { "\(seconds / $0.seconds) \($0.name)" } ?? "1 second"
    }
}
