// A query over sharded sources runs in tasks, each of which has the rows of some keys. Where its rows must come
// together, its plan is cut: tasks run what is below a cut, and the home reads each cut as a source.
package import Base
package import Columnar
package import SQLPlanning

/// How the rows of a relation are spread over tasks.
package struct TaskRelation: Sendable, Hashable {
    /// The columns that hold the shard key. Rows with equal values there are in one task.
    package var keys: Set<Int>
    /// Whether its rows are results of an aggregation, and so few enough to be sent to the home.
    package var isAggregated: Bool

    package init(keys: Set<Int>, isAggregated: Bool) { (self.keys, self.isAggregated) = (keys, isAggregated) }
}

/// The rows that cross one cut.
package struct TaskCut: Sendable, Hashable {
    package var types: [DataType]
    /// Set for partial aggregates of windows: the width of their panes, in units of event time. The last column is
    /// then the task's watermark.
    package var paneWidth: Int64?

    package init(types: [DataType], paneWidth: Int64?) { (self.types, self.paneWidth) = (types, paneWidth) }
}

/// Which part of a query a stream runs.
package struct QuerySplit: Sendable, Hashable {
    package enum Side: Sendable, Hashable {
        /// All above the cuts, which are read from the sources of these names.
        case home(sources: [String])
        /// All below the cut of this number.
        case task(cut: Int)
    }

    /// By their names in lower case.
    package var inputs: [String: TaskRelation]
    package var side: Side

    package init(inputs: [String: TaskRelation], side: Side) { (self.inputs, self.side) = (inputs, side) }

    var isInTask: Bool { if case .task = side { true } else { false } }

    func applied(to whole: PlannedRelation) throws(LeibrixError) -> PlannedRelation {
        var part = whole
        switch side {
        case .home(let sources):
            var splitter = PlanSplitter(inputs: inputs, sources: sources)
            part.node = try splitter.homePart(of: whole.node)
            guard splitter.cuts.count == sources.count else { throw Self.changed }
        case .task(let cut):
            var splitter = PlanSplitter(inputs: inputs)
            _ = try splitter.homePart(of: whole.node)
            guard splitter.cuts.indices.contains(cut) else { throw Self.changed }
            part.node = splitter.cuts[cut].node
            part.columns = part.node.types.enumerated().map { Scope.Column(relation: nil, name: "c\($0)", type: $1) }
            // Weights travel with the rows, whatever they mean above the cut.
            (part.times, part.changes) = ([:], .retract)
        }
        return part
    }

    private static var changed: LeibrixError {
        LeibrixError(
            .streamSchema, "the query no longer splits as when it was created",
            hint: "Create it again. What it holds of a source's rows is then lost.")
    }
}

extension StreamEngine {
    /// How a query's rows are spread if it can run whole in each task; otherwise nil.
    package func taskRelation(
        of query: Query, _ options: StreamOptions, library: (any FunctionLibrary)?, inputs: [String: TaskRelation]
    ) throws(LeibrixError) -> TaskRelation? {
        try withGate { () throws(LeibrixError) in
            PlanSplitter(inputs: inputs).relation(of: try plan(query, options, library).node)
        }
    }

    /// The cuts that bring a query's rows to the home. Throws for a query that cannot be cut.
    package func cuts(
        of query: Query, _ options: StreamOptions, library: (any FunctionLibrary)?, inputs: [String: TaskRelation]
    ) throws(LeibrixError) -> [TaskCut] {
        try withGate { () throws(LeibrixError) in
            var splitter = PlanSplitter(inputs: inputs)
            _ = try splitter.homePart(of: try plan(query, options, library).node)
            return splitter.cuts.map { TaskCut(types: $0.node.types.map(\.carried), paneWidth: $0.paneWidth) }
        }
    }

    /// The watermark that follows from a source's rows alone, whatever was declared; nil before the first row.
    package func watermarkOfRows(in source: String) -> Int64? { enter { sources[source.lowercased()]?.tracker.ofRows } }
}
