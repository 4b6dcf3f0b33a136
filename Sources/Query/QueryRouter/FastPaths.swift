package import DuckDBKit

/// What EXPLAIN says of a plan's rewrites.
package struct FastPaths: Sendable {
    package private(set) var taken: [String] = []
    /// One entry for each name. A fast path that serves only a part of the query is in both lists.
    package private(set) var declined: [(name: String, obstacle: String)] = []

    /// Its name in the table of rewrites.
    package static let storedSubquery: String = "stored subquery"
    package static let genericPlan: String = "generic plan"

    /// `planReason`: why the statement's shape is not accelerated at all.
    package init(_ rewrites: [QueryFacts.Rewrite], planReason: String? = nil, skipsStoredSubqueries: Bool = false) {
        if let planReason { declined.append(("acceleration", planReason)) }
        if skipsStoredSubqueries {
            declined.append((Self.storedSubquery, "statements of its shape were slower with one"))
        }
        for rewrite in rewrites {
            guard let obstacle = rewrite.obstacle else {
                taken.append(rewrite.name)
                continue
            }
            if let known = declined.firstIndex(where: { $0.name == rewrite.name }) {
                declined[known].obstacle += "; " + obstacle
            } else {
                declined.append((rewrite.name, obstacle))
            }
        }
    }
}
