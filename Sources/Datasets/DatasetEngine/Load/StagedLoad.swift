internal import Base
internal import Catalog
internal import Platform

/// A load that has passed its validation, and is not published yet.
struct StagedLoad {
    let run: RefreshRun
    let plan: LoadOutline
    let loadID: Int64
    /// The definition whose key and checks the loader was told of.
    let validated: DatasetSpec
    /// nil for one that changes no epoch.
    let written: EpochLoad?

    /// In one flip. If it throws, none is published. Returns the datasets that were dropped meanwhile.
    static func publish(_ loads: [StagedLoad], in engine: DatasetEngine) throws(LeibrixError) -> Set<TenantName> {
        var dropped: Set<TenantName> = []
        let formerColumns: [[ColumnDefinition]] = loads.map { engine.record($0.run.key)?.columns ?? [] }
        try engine.revising { () throws(LeibrixError) in
            let flips: [Flip] = try loads.map { (load) throws(LeibrixError) in try load.makeFlip() }
            dropped = try Flip.commit(flips, in: engine) { for load in loads { load.written?.handOver() } }
            for load in loads where load.written?.keyHolds == true { load.run.restoreImportedKey() }
        }
        for (load, before) in zip(loads, formerColumns) where !dropped.contains(load.run.key) {
            let isListed: Bool = load.written != nil || ![[], load.plan.columns].contains(before)
            engine.endLoad(load.loadID, phase: isListed ? .done : nil)
            engine.noteColumns(of: load.loadID, load.validated, before: before, after: load.plan.columns)
        }
        return dropped
    }

    /// While the definition cannot change.
    private func makeFlip() throws(LeibrixError) -> Flip {
        var plan: LoadOutline = plan
        try run.settleMigration(&plan)
        guard let written else { return try Flip(plan, fresh: [], in: run.engine) }
        try run.settleChecks(validated, &plan)
        try run.settlePrimaryKey(validated.withImportedKey.primaryKey, violation: written.keyViolation, &plan)
        return try Flip(plan, fresh: written.resident() + written.skipped(), in: run.engine)
    }
}
