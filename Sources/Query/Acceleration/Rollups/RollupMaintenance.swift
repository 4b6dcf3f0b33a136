// Keeps the rollups of one dataset in step with its epochs, its declarations and its queries. It runs behind the
// publication of epochs, so nothing here can delay or fail a load: until a rollup has an epoch, a scan provides it.
//
// Advice, automatic rollups and checks are paid from the tenant's account. A job never waits for funds, since it has
// other duties: it leaves what it cannot afford, with all progress kept, and the dataset says when that is covered.
internal import Base
internal import DuckDBKit
internal import Glibc
internal import Platform
internal import ScanKernels
internal import Scheduling

/// Used by one job at a time.
final class RollupMaintenance: @unchecked Sendable {
    let dataset: AcceleratedDataset
    let files: RollupFiles
    private var rollups: [Rollup] = [] {
        didSet { dataset.state.withLock { [rollups] in $0.rollups = rollups } }
    }
    private var isLoaded = false
    /// What each declared definition is built as. It is decided once, since statistics have a say in it.
    private var currentForms: [RollupDefinition: RollupDefinition] = [:]
    private var rejectedTerms: Set<RollupTerm> = []
    private var estimates = RollupEstimates()
    /// By the name of a paused rollup: the estimate of its next epoch.
    private var pausedNanos: [String: Int] = [:]
    private var sourceIndexes: SourceIndexBuilder = SourceIndexBuilder()

    init(_ dataset: AcceleratedDataset, directory: String) {
        self.dataset = dataset
        files = RollupFiles(directory: directory)
    }

    func run(for accelerator: Accelerator, _ job: BackgroundJob) throws(LeibrixError) {
        let (status, hasChanged) = dataset.state.withLock { ($0.status, exchange(&$0.hasChanged, with: false)) }
        defer { publishPauses() }
        guard let snapshot = status.snapshot else { return }
        func current(_ definition: RollupDefinition) -> RollupDefinition? {
            (try? makeBuilder(snapshot, accelerator, job))?.current(definition)
        }
        if !isLoaded { load(learns: accelerator.learns, current: current) }
        if hasChanged {
            follow(status.declared, current: current)
            dataset.state.withLock { $0.partials.keep(epochs: Set(snapshot.epochIDs)) }
            let isTable = status.settledEpochs != nil
            let cells: Set<UInt64> = Set(isTable ? snapshot.epochIDs.map(TableEpoch.cells) : snapshot.epochIDs)
            dataset.kernels.keep(epochs: cells)
            let advised: [String] = accelerator.learns ? status.sourceIndexes : []
            sourceIndexes.run(advised, of: snapshot, epochs: cells, dataset.kernels, job) { [dataset] in
                isTable || dataset.state.withLock { !$0.hasChanged }
            }
        }
        saveIndexes()
        if !job.account.isOverdrawn { try runChecks(of: status, snapshot, accelerator, job) }
        let demands = takeDemands(at: accelerator.now, funds: job.funds)
        let suggested = takeSuggestions()
        let heat = (demands ?? []).reduce(0) { $0 + $1.heat }
        guard !rollups.isEmpty || !suggested.isEmpty || heat >= AccelerationLimits.heatToBuild else { return }
        let builder = try makeBuilder(snapshot, accelerator, job)
        for (index, rollup) in rollups.enumerated() {
            // A rollup that met a full disk is tried again with each advice, a declared one also with each new snapshot.
            let retries = rollup.isDeclared && hasChanged || rollup.isWorthRetrying && (hasChanged || demands != nil)
            if rollup.isUsable ? hasChanged || rollup.state == .paused : rollup.state == .failed && retries {
                build(index, builder, job)
            }
        }
        if let demands { advise(demands, of: status, builder, job) }
        adopt(suggested, builder, job)
    }

    private func runChecks(
        of status: DatasetStatus, _ snapshot: RelationSnapshot, _ accelerator: Accelerator, _ job: BackgroundJob
    ) throws(LeibrixError) {
        let (partial, checks) = dataset.state.withLock { ($0.partialCheck.take(), exchange(&$0.checks, with: [])) }
        guard partial != nil || !checks.isEmpty else { return }
        let builder: RollupBuilder = try makeBuilder(snapshot, accelerator, job)
        let item = LearningItem(.partialCheck, relation: status.name)
        if job.charging(to: item, { try? partial?.agrees(builder) }) == false {
            distrustPartials(of: status, accelerator)
        }
        for check in checks {
            guard job.charging(to: check.rollup.item(of: status.name), { try? check.agrees(builder) }) == false else {
                continue
            }
            // Before, for whoever sees the quarantine; after, for results that the rollup gave meanwhile.
            accelerator.distrustResults()
            quarantine(check.rollup, of: status)
            accelerator.distrustResults()
        }
    }

    /// A rollup that statements read follows its dataset before anything new is built.
    private static func fundingKind(of rollup: Rollup) -> JobKind {
        rollup.usage.counts.withLock { $0.hits } > 0 ? .patch : .rollups
    }

    private func publishPauses() {
        let paused: [Rollup] = rollups.filter { $0.state == .paused }
        pausedNanos = pausedNanos.filter { name, _ in paused.contains { $0.name == name } }
        let needs: [(JobKind, Int)] = paused.map { (Self.fundingKind(of: $0), pausedNanos[$0.name] ?? 0) }
        dataset.state.withLock { $0.pausedNanos = Dictionary(needs, uniquingKeysWith: min) }
    }

    private func takeSuggestions() -> [RollupDefinition] {
        dataset.state.withLock { exchange(&$0.suggested, with: []) }.sorted { $0.digest < $1.digest }
    }

    /// Each gets the heat that a rollup is built for, so it competes with this worker's own choices from then on.
    private func adopt(_ suggested: [RollupDefinition], _ builder: RollupBuilder, _ job: BackgroundJob) {
        for definition in suggested {
            let (need, heat) = (RollupNeed(definition: definition), AccelerationLimits.heatToBuild)
            let hasRoom = dataset.state.withLock { state in
                if state.demands[need]?.heat ?? 0 < heat {
                    state.demands[need] = Demand(need: need, heat: heat, scans: heat)
                }
                return state.rollupBytes(declared: false) < state.budget
            }
            guard hasRoom, !rollups.contains(where: { $0.definition == definition }),
                rollups.count(where: { !$0.isDeclared && $0.isUsable }) < AccelerationLimits.automaticRollupsMax
            else { continue }
            rollups.append(Rollup(definition))
            build(rollups.count - 1, builder, job)
        }
    }

    private func makeBuilder(_ snapshot: RelationSnapshot, _ accelerator: Accelerator, _ job: BackgroundJob)
        throws(LeibrixError)
        -> RollupBuilder
    {
        let status: DatasetStatus = dataset.state.withLock { $0.status }
        return RollupBuilder(
            connection: try accelerator.connection(for: status), dataset: snapshot, settledEpochs: status.settledEpochs,
            files: files
        ) { [dataset] in
            // A pause would keep retired epochs mapped for longer.
            if dataset.state.withLock({ !$0.hasChanged || $0.status.settledEpochs != nil }) { job.giveWay() }
            return job.isStopped
        }
    }

    private func saveIndexes() {
        let indexes = dataset.kernels.indexes.filter(\.isLearned)
        let signatures = Set(indexes.map(\.signature))
        guard dataset.state.withLock({ exchange(&$0.savedIndexes, with: signatures) }) != signatures else { return }
        // Without the file the same queries ask for the same indexes again.
        try? IndexFile(directory: files.directory).save(indexes)
    }

    private func distrustPartials(of status: DatasetStatus, _ accelerator: Accelerator) {
        Log.error("partials.quarantined", .text("tenant", status.tenant), .text("dataset", status.name))
        dataset.state.withLock { state in
            state.distrustsPartials = true
            state.partials.share(0, withRollupBytes: 0)
        }
        dataset.kernels.clear()
        accelerator.distrustResults()
    }

    private func load(learns: Bool, current: (RollupDefinition) -> RollupDefinition?) {
        isLoaded = true
        IndexFile(directory: files.directory).restore(into: dataset.kernels)
        rollups = files.load()
        let outdated = Set(rollups.map(\.definition).filter { (current($0) ?? $0) != $0 })
        remove { !$0.isDeclared && (!learns || outdated.contains($0.definition)) }
        // Demand is not stored: a rollup starts with the heat that it was built for.
        for rollup in rollups where !rollup.isDeclared && rollup.isUsable {
            let (need, heat) = (RollupNeed(definition: rollup.definition), AccelerationLimits.heatToBuild)
            dataset.state.withLock { $0.demands[need] = Demand(need: need, heat: heat, scans: heat) }
        }
    }

    private func follow(_ declared: [String: String], current: (RollupDefinition) -> RollupDefinition?) {
        let stored = declared.compactMapValues { (try? JSON.parse($0)).flatMap(RollupDefinition.init(json:)) }
        let before = exchange(&currentForms, with: [:])
        for definition in stored.values { currentForms[definition] = before[definition] ?? current(definition) }
        let definitions = stored.mapValues { currentForms[$0] ?? $0 }
        remove { $0.isDeclared && definitions[$0.name] != $0.definition }
        let known = Set(rollups.filter(\.isDeclared).map(\.name))
        rollups += definitions.filter { !known.contains($0.key) }.map { Rollup($0.value, declaredAs: $0.key) }
    }

    private func remove(where isGone: (Rollup) -> Bool) {
        for rollup in rollups where isGone(rollup) { try? Files.removeTree(files.folder(of: rollup)) }
        rollups.removeAll(where: isGone)
    }

    /// With their heat decayed; nil unless advice is due.
    private func takeDemands(at now: Double, funds: Int) -> [Demand]? {
        dataset.state.withLock { state in
            guard state.needsAdvice(at: now, funds: funds) else { return nil }
            let decay = exp2((state.advisedAt - now) / AccelerationLimits.heatHalfLifeSeconds)
            state.demands = state.demands.mapValues {
                Demand(need: $0.need, heat: $0.heat * decay, scans: $0.scans * decay)
            }
            .filter { $0.value.heat > AccelerationLimits.heatToKeep / 16 }
            (state.advisedAt, state.hasNewDemand, state.adviceNanos) = (now, false, nil)
            return Array(state.demands.values)
        }
    }

    private func advise(_ demands: [Demand], of status: DatasetStatus, _ builder: RollupBuilder, _ job: BackgroundJob) {
        let rows = builder.dataset.rowCount
        estimates.begin(datasetRows: rows)
        let budget = Double(dataset.state.withLock { $0.budget }) * AccelerationLimits.rollupShare
        var advisor = RollupAdvisor(datasetRows: rows, bytesMax: Int(budget), rejectedTerms: rejectedTerms)
        for rollup in rollups {
            let size = RollupAdvisor.Size(rows: rollup.rows, bytes: rollup.bytes)
            switch (rollup.isUsable, rollup.isDeclared) {
            case (false, _): advisor.rejected.insert(rollup.definition)
            case (true, true): advisor.declared[rollup.definition] = size
            case (true, false): advisor.automatic[rollup.definition] = size
            }
        }
        let chosen: [RollupDefinition] = job.charging(to: LearningItem(.rollupAdvice, relation: status.name)) {
            advisor.choose(for: demands) { estimates.rows(of: $0, builder, job) }
        }
        dataset.state.withLock { [needed = estimates.neededNanos] in $0.adviceNanos = needed }
        guard !builder.isStopped() else { return }
        // What is replaced serves until its successors are built.
        let first = rollups.count
        rollups += chosen.filter { advisor.automatic[$0] == nil }.map { Rollup($0) }
        for index in first..<rollups.count { build(index, builder, job) }
        let isComplete: Bool = !rollups.contains { $0.state == .paused && chosen.contains($0.definition) }
        let fits: Bool = dataset.state.withLock { $0.rollupBytes(declared: false) <= $0.budget }
        let failures = rollups.filter { !$0.isDeclared && !$0.isUsable }.suffix(AccelerationLimits.failedRollupsMax)
        let kept = Set(chosen + failures.map(\.definition))
        remove { !$0.isDeclared && !kept.contains($0.definition) && (isComplete || !fits || $0.parts.isEmpty) }
    }

    private func build(_ index: Int, _ builder: RollupBuilder, _ job: BackgroundJob) {
        job.charging(to: rollups[index].item(of: dataset.state.withLock { $0.status.name })) { extend(index, builder) }
    }

    /// The rows of the dataset that the funds cover.
    private func affordableRows(of rollup: inout Rollup, _ builder: RollupBuilder) -> Int {
        guard !rollup.isDeclared else { return .max }
        let funds: Int = dataset.account.funds(for: Self.fundingKind(of: rollup))
        guard funds > 0 else { return 0 }
        let nanosPerRow: Double = rollup.buildNanosPerRow ?? builder.probe(rollup.definition).nanosPerRow
        rollup.buildNanosPerRow = nanosPerRow
        return Int((Double(funds) / max(nanosPerRow, 1e-3)).rounded(.up))
    }

    private func extend(_ index: Int, _ builder: RollupBuilder) {
        var rollup = rollups[index]
        let bytesMax = dataset.state.withLock { [rollup] state in
            rollup.isDeclared
                ? state.status.spareBytes - state.rollupBytes(declared: true) + rollup.bytes : state.budget
        }
        let began: Int = CPUClock.threadNanos()
        defer { rollup.usage.counts.withLock { $0.spentNanos += CPUClock.threadNanos() - began } }
        do throws(LeibrixError) {
            let rowsMax: Int = affordableRows(of: &rollup, builder)
            let (read, next) = try builder.update(&rollup, bytesMax: bytesMax, rowsMax: rowsMax)
            if read >= AccelerationLimits.freeRows {
                rollup.buildNanosPerRow = Double(CPUClock.threadNanos() - began) / Double(read)
            }
            pausedNanos[rollup.name] = next.map { Int(Double($0) * (rollup.buildNanosPerRow ?? 0)) }
            rollup.state = next == nil ? .ready : .paused
            rollup.reason = next == nil ? nil : "its next epoch costs more than the tenant's account for learning has"
        } catch {
            guard !builder.isStopped() else { return }
            // An error about a row may quote it, and leibrix.rollups is for all of the tenant's users.
            let isOfRow = error.sqlState.hasPrefix("22")
            let failing = isOfRow || error.code == .notSupported ? builder.failingTerms(of: rollup.definition) : []
            rejectedTerms.formUnion(failing)
            let labels = failing.map(\.label).joined(separator: ", ")
            rollup.reason = isOfRow ? "\(labels) fails on a row" : error.message
            rollup.state = .failed
            rollup.isWorthRetrying = error.code == .diskFull
            rollup.setParts([])
            try? Files.removeTree(files.folder(of: rollup))
            dataset.state.withLock { $0.hasNewDemand = !failing.isEmpty || $0.hasNewDemand }
        }
        rollups[index] = rollup
    }

    private func quarantine(_ checked: Rollup, of status: DatasetStatus) {
        Log.error(
            "rollup.quarantined", .text("tenant", status.tenant), .text("dataset", status.name),
            .text("rollup", checked.name))
        guard let index = rollups.firstIndex(where: { $0.usage === checked.usage }) else { return }
        var rollup = rollups[index]
        (rollup.state, rollup.reason) = (.quarantined, "a sampled answer differed from the dataset's")
        rollup.setParts([])
        rollups[index] = rollup
        try? files.removeUnused(of: rollup)
        try? files.saveManifest(of: rollup)
    }
}
