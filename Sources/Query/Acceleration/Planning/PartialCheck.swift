internal import Base
internal import DuckDBKit

/// A cached partial that a query used, computed again from the dataset with that query's own terms. It finds a partial
/// that is cached under the wrong key, and one that the kernels computed wrongly, since this scan does not use them.
struct PartialCheck: Sendable {
    let hit: AggregatePlan.CachedStep
    let aggregate: EpochAggregate

    /// Throws where there is no verdict, as after the epoch has retired.
    func agrees(_ builder: RollupBuilder) throws(LeibrixError) -> Bool {
        aggregate.hasSameGroups(hit.partial.batch, try builder.rows(.scan(rows: hit.rows, hit.range), of: aggregate))
    }
}
