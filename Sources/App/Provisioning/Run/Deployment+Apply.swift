package import Base
internal import Catalog
internal import Definitions

extension Deployment {
    /// Throws before any change if a plan would discard state and may not. A failure leaves the batches before it
    /// done, and the next plan has the rest.
    package func apply(_ plans: [Planned], _ options: PlanOptions, discardsState: Bool) throws(LeibrixError) {
        let losses: [String] = plans.flatMap { $0.plan.changes.filter(\.discardsState).map(\.title) }
        guard discardsState || losses.isEmpty else {
            throw LeibrixError(
                .objectInUse,
                "nothing was applied, since it would discard the state of \(losses.joined(separator: ", "))",
                hint: "If that is intended, add --discard-state.")
        }
        for planned in plans where !planned.plan.changes.isEmpty {
            try run(planned)
            guard !planned.isDropped else { continue }
            var rest: Planned = try replan(planned.plan.tenant, options)
            // A view may not be comparable before its new dataset has loaded.
            if rest.plan.changes.contains(where: { $0.new?.kind == .view }) {
                try awaitLoads(of: planned)
                rest = try replan(planned.plan.tenant, options)
            }
            // One REVOKE may have taken more than it named, so a second plan can have grants left. It also has the
            // views whose columns have changed with what they read.
            let isSafe = { (change: Change) -> Bool in
                change.verb == .change && (!change.removes || change.old?.kind == .view)
            }
            if !rest.plan.changes.isEmpty, rest.plan.changes.allSatisfy(isSafe) {
                try run(rest)
                rest = try replan(planned.plan.tenant, options)
            }
            guard let left = rest.plan.changes.first else { continue }
            throw LeibrixError(
                .objectInUse, "\(left.title) of tenant \(rest.plan.tenant) still differs from the files",
                hint: "Somebody may have changed it meanwhile. Compare its file with what leibrix export writes.")
        }
    }

    private func awaitLoads(of planned: Planned) throws(LeibrixError) {
        try withSession(of: planned.plan.tenant) { (session) throws(LeibrixError) in
            for change in planned.plan.changes where change.new?.kind == .dataset {
                try run(Step(loadOf: change.key), of: planned, in: session)
            }
        }
    }

    private func run(_ planned: Planned) throws(LeibrixError) {
        let own: Change? = planned.plan.changes.first { $0.key.family == .tenant }
        if let own { try run(Step(key: own.key, title: own.title, statements: own.put), of: planned, in: root) }
        if !planned.plan.batches.isEmpty {
            try withSession(of: planned.plan.tenant) { (session) throws(LeibrixError) in
                for batch in planned.plan.batches {
                    if batch.isTransaction { _ = try session.run("BEGIN") }
                    for step in batch.steps { try run(step, of: planned, in: session) }
                    if batch.isTransaction { _ = try session.run("COMMIT") }
                }
            }
        }
        if let own { try run(Step(key: own.key, title: own.title, statements: own.drop), of: planned, in: root) }
    }

    private func run(_ step: Step, of planned: Planned, in session: any ServerSession) throws(LeibrixError) {
        if step.awaitsLoad {
            let name: String = DatasetName(schema: step.key.schema, name: step.key.name).description
            let own = "tenant = \(sqlString(planned.plan.tenant)) AND dataset = \(sqlString(name))"
            guard try session.run("SELECT 1 FROM leibrix.datasets WHERE \(own) AND state = 'READY'").isEmpty else {
                return
            }
        }
        for statement in step.statements {
            do throws(LeibrixError) { _ = try session.run(statement) } catch {
                let tenant: String = planned.plan.tenant
                let place: String = planned.files.paths[step.key].map { "\(tenant)/\($0)" } ?? "tenant \(tenant)"
                throw LeibrixError(error.code, "\(step.title): \(error.message)", detail: place, hint: error.hint)
            }
        }
    }
}
