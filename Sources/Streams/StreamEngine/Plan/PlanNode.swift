// A planned query: what is done to rows, from where they come in. Columns are numbers; types are known.
internal import Columnar
internal import SQLPlanning

struct PlanNode: Sendable {
    indirect enum Kind: Sendable {
        /// Rows of a source or of another stream.
        case input(String)
        case filter(PlanNode, Scalar)
        case project(PlanNode, [Scalar])
        case group(PlanNode, AggregatePlan, EmitMode)
        /// Leaves: keys, start, end, results.
        case window(PlanNode, AggregatePlan, WindowPlan, EmitMode)
        case union([PlanNode])
        /// Leaves: the left's columns, then the right's.
        case join(PlanNode, PlanNode, JoinPlan)
        case top(PlanNode, TopPlan)
        /// Leaves: the child's columns, then the functions' results.
        case over(PlanNode, OverPlan)
        /// Leaves: the child's columns, then the lookup's.
        case lookup(PlanNode, LookupPlan)
        /// Leaves: the child's columns, then the time at which a row came.
        case arrival(PlanNode, ArrivalPlan)
    }

    var kind: Kind
    var types: [DataType]
    /// Of an input whose rows replace each other.
    var inputKey: UpsertKey?
    /// The columns whose scale it raises to that of a set operation.
    var paddedColumns: Set<Int> = []

    var kinds: [LaneKind] { types.map { $0.laneKind ?? .int } }
}

struct AggregatePlan: Sendable, Hashable {
    var keys: [Scalar]
    var arguments: [Scalar]
    var layout: AggregateLayout
    var resultTypes: [DataType]
    /// Rows that come may be taken back.
    var retracts = false
    /// Without keys the one group is there before its first row.
    var isWhole = false
    var ttl: StateTTL?
    /// In a task: states leave instead of results.
    var isPartial = false
}

struct WindowPlan: Sendable, Hashable {
    var spec: WindowSpec
    var time: Scalar
    /// Units the time may lie before the watermark it comes with.
    var lag: Int64
    var lateness: Int64
    /// Set where each key's windows close by that key's time.
    var keyed: KeyedWindowPlan?
}

/// What the rows of a stream say of those before them.
public enum RowChanges: Sendable, Hashable {
    /// Each is a new one.
    case append
    /// Rows come with +1 and -1.
    case retract
    /// A row takes the place of an earlier one with its key.
    case upsert
}

/// What a node's rows mean.
struct PlannedRelation: Sendable {
    typealias Changes = RowChanges

    var node: PlanNode
    var columns: [Scope.Column]
    /// Columns that are event time: how far each may lie before the watermark, in units.
    var times: [Int: Int64]
    /// Microseconds in one unit of event time.
    var microsPerUnit: Int64
    var changes: Changes
    /// Of a source, or of a stream whose planning is done: set where it has a watermark per key.
    var keyedTime: KeyedTime?
    /// Set where this is no stream but rows by key, which only a join may read.
    var lookup: LookupDefinition?
    /// What subqueries have been answered by.
    var answers: [Subquery: Scalar] = [:]
    /// The elements of lists, by the unnest() that asks for them.
    var elements: [Expression: Scalar] = [:]

    /// The column with the time at which a row came.
    var arrival: Int?
    /// What evaluates expressions that the engine has no instructions for.
    var library: (any FunctionLibrary)?

    var scope: Scope {
        var scope = Scope(columns)
        (scope.library, scope.arrival) = (library, arrival)
        (scope.answers, scope.elements) = (answers, elements)
        return scope
    }
}
