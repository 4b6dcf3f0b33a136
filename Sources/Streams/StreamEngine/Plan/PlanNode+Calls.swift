// The calls that a plan leaves to its `FunctionLibrary`. A row is retracted by computing its values again, so a call
// that sees retractions must always give the same value for the same arguments.
package import Base

extension PlanNode {
    /// Whether this node evaluates anything by the library.
    var callsFunctions: Bool {
        switch kind {
        case .lookup: return true
        case .group(_, let plan, _), .window(_, let plan, _, _):
            for primitive in plan.layout.primitives { if case .foreign = primitive.operation { return true } }
        default: break
        }
        return !ownCalls.isEmpty
    }

    /// The expressions that this node evaluates.
    var scalars: [Scalar] {
        switch kind {
        case .input, .union, .arrival: []
        case .filter(_, let predicate): [predicate]
        case .project(_, let list): list
        case .group(_, let plan, _), .window(_, let plan, _, _): plan.keys + plan.arguments
        case .join(_, _, let plan): plan.leftKeys + plan.rightKeys + [plan.residual].compactMap(\.self)
        case .top(_, let plan): plan.keys + plan.order.map(\.scalar)
        case .over(_, let plan): plan.keys + plan.arguments
        case .lookup(_, let plan): plan.keys + [plan.residual].compactMap(\.self)
        }
    }

    private var ownCalls: [ForeignCall] { scalars.flatMap(\.foreignCalls) }

    /// Those of this node and all below it.
    var calls: [ForeignCall] { ownCalls + children.flatMap(\.calls) }

    /// The calls that may be evaluated for retractions. `relation` finds the plan's inputs.
    func retractedCalls(_ relation: (String) -> PlannedRelation?) -> [ForeignCall] {
        (children.contains { $0.mayRetract(relation) } ? ownCalls : [])
            + children.flatMap { $0.retractedCalls(relation) }
    }

    private func mayRetract(_ relation: (String) -> PlannedRelation?) -> Bool {
        switch kind {
        case .input(let name): relation(name)?.changes == .retract
        case .group(_, let plan, let mode):
            plan.retracts || plan.ttl?.retracts == true || mode == .changes && !plan.resultTypes.isEmpty
        case .window(_, _, let window, let mode): mode.retracts(lateness: window.lateness)
        case .top(_, let plan): !plan.isFinal
        case .arrival(_, let plan): plan.validity != nil
        default: children.contains { $0.mayRetract(relation) }
        }
    }
}

extension StreamPlanner {
    func checkRetractedCalls(_ plan: PlanNode) throws(LeibrixError) {
        if let dependency = plan.retractedCalls(lookUp).compactMap(\.expression.dependency).first {
            throw .varying(dependency)
        }
    }
}

extension StreamEngine {
    /// The SQL of the calls that a stream evaluates for retractions.
    package func retractedCalls(of stream: String) -> [String] {
        enter { streams[stream.lowercased()]?.relation.node.retractedCalls(relation).map(\.sql) ?? [] }
    }
}

extension LeibrixError {
    package static func varying(_ dependency: String) -> LeibrixError {
        LeibrixError(
            .streamNotSupported, "a function that depends on \(dependency) cannot be kept up to date",
            hint: "Call it in the query that reads the result.")
    }
}
