internal import DuckDBKit

/// What the statements that have one subquery need of it together.
struct SubqueryDemand: Sendable {
    /// The conditions that all of them have had. Which literals change is known only from this history.
    private var constant: [Subquery.Digest: Subquery.Condition]?
    private var columns: Set<Subquery.Digest> = []
    /// How often each time column was compared.
    private var timeUses: [Subquery.Digest: Int] = [:]
    /// At first comparisons are left out even if they have not changed yet: one customer's id looks constant until
    /// another asks. If that fails or costs too much, they are applied.
    var appliesComparisons: Bool = false

    var hasConstantComparison: Bool { constant?.values.contains(where: \.isComparison) == true }
    var isTooWide: Bool { columns.count > StoredLimits.columnsMax }

    mutating func add(columns added: [Subquery.Digest]) { columns.formUnion(added) }

    mutating func add(_ subquery: Subquery) {
        columns.formUnion(subquery.columns)
        var shared: [Subquery.Digest: Subquery.Condition] = [:]
        for condition in subquery.conditions {
            if let digest = condition.digest, constant?[digest] != nil || constant == nil {
                shared[digest] = condition
            } else {
                columns.formUnion(condition.columns)
            }
            if condition.isOfTime, let column = condition.columns.first { timeUses[column, default: 0] += 1 }
        }
        for (digest, condition) in constant ?? [:] where shared[digest] == nil { columns.formUnion(condition.columns) }
        constant = shared
    }

    func extraction(of key: Subquery.Digest) -> Extraction {
        var (wanted, applied) = (columns, [Subquery.Digest]())
        for (digest, condition) in constant ?? [:] {
            if condition.isComparison, !appliesComparisons {
                wanted.formUnion(condition.columns)
            } else {
                applied.append(digest)
            }
        }
        let time = timeUses.filter { wanted.contains($0.key) }.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key
        let others = wanted.filter { $0 != time }.sorted()
        return Extraction(
            key: key, conditions: applied.sorted(), columns: time.map { [$0] + others } ?? others, isSorted: time != nil
        )
    }
}
