internal import CDuckDB

/// A row of the planner's table of rewrites.
package struct PlanRewrite: Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case rule
        case fastPath = "fast path"
        /// It cannot be turned off.
        case step
    }

    package let name: String
    package let kind: Kind
    package let summary: String

    /// Each name once, in the order in which they first run.
    package static let all: [PlanRewrite] = {
        var rows: [PlanRewrite] = []
        while true {
            let row: lbx_rewrite = unsafe lbx_rewrite_at(rows.count)
            guard let name = unsafe row.name else { break }
            let (kind, summary): (Kind, String) = unsafe (Kind.allCases[Int(row.kind)], String(cString: row.summary))
            unsafe rows.append(PlanRewrite(name: String(cString: name), kind: kind, summary: summary))
        }
        var seen: Set<String> = []
        return rows.filter { seen.insert($0.name).inserted }
    }()

    /// The names that `disabled_rewrites` takes.
    package static let switches: [String] = all.filter { $0.kind != .step }.map(\.name)
}

/// A step that has changed a plan, and the plan after it.
package struct TracedStep: Sendable {
    package let name: String
    package let plan: String

    static func all(of facts: OpaquePointer) -> [TracedStep] {
        var steps: [TracedStep] = []
        while true {
            let step: lbx_traced_step = unsafe lbx_facts_step(facts, steps.count)
            guard let name = unsafe step.name else { return steps }
            unsafe steps.append(TracedStep(name: String(cString: name), plan: String(cString: step.plan)))
        }
    }
}
