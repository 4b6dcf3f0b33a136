internal import DuckDBKit

/// Why a statement was not served by a kept plan, as EXPLAIN ROUTE says it.
enum PlanMiss: String {
    case absent = "none is kept for this text under these settings"
    case tooLarge = "its text or its constants are too large to keep"
    case redefined = "a relation that it names was defined anew"
    case otherRows = "its datasets, stored subqueries or join indexes have changed"
    case otherValues = "it was made for other values of the parameters"
    case otherState = "it holds the time, or other state that may have changed"
    case grownTable = "a table that it reads has grown"
    case otherChoices = "a commit has changed the stored subqueries or keys that it relies on"
    case catalogChanged = "the catalog has changed"

    /// After the bind of a plan that was new for this reason, or was kept. nil if it needed no planning.
    static func explain(_ miss: PlanMiss?, of plan: any QueryPlan) -> String? {
        let split: SplitPlan? = plan as? SplitPlan
        let unrouted: PlanMiss? = plan.holdsValues && plan.facts?.readsDatasets == false ? .otherValues : nil
        guard let cause = miss ?? plan.prepared.rebindCause ?? split?.filter.rebindCause ?? unrouted else { return nil }
        if split != nil { return cause.rawValue + "; it is put together from a template and a filter" }
        return cause.rawValue
    }
}
