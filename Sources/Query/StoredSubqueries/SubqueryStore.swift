// Drives a database's `SubqueryAdvisor`: builds what it orders, one at a time as a background job, and holds
// the rows. A statement may wait for a patch, but never for a build.
// The accelerator's updates are its clock.
package import Acceleration
package import Base
package import Caching
package import DuckDBKit
internal import Platform
package import Scheduling

package final class SubqueryStore: StoredRelations {
    private struct Held {
        var rows: StoredRows
        var patcher: SubqueryPatcher?
        var status: DatasetStatus
        /// That of `status`, which holds it weakly.
        var reported: RelationSnapshot?

        mutating func report(at now: Double) {
            if reported !== rows.snapshot {
                (reported, status.snapshot, status.bytes) = (rows.snapshot, rows.snapshot, rows.unpackedBytes)
            }
            status.settledEpochs = rows.settledEpochs(at: now)
        }
    }

    private struct State {
        var advisor: SubqueryAdvisor<any SampleStatement>
        var held: [Subquery.Digest: Held] = [:]
        /// By the dataset's id, without packing.
        var datasetBytes: [String: Int] = [:]
        var tenantBytes: Int = 0
        var spareBytes: Int = 0
        var isClosed: Bool = false
        /// The build that has started.
        var job: BackgroundJob?

        /// Of all stored subqueries together.
        var bytesMax: Int {
            var tables: [String: Int] = [:]
            for record in advisor.records.values where record.size != nil || record.state == .building {
                tables.merge(record.tableBytes, uniquingKeysWith: max)
            }
            return min(SubqueryStore.sizeLimit(for: tables.values.reduce(tenantBytes, +)), spareBytes)
        }
    }

    /// For the plans of clients.
    package let stored: StoredSet = StoredSet()
    private let runner: BackgroundRunner
    private let options: PlannerOptions
    private let accelerator: Accelerator
    private let mayHoldEpochs: @Sendable () -> Bool
    private let didChange: @Sendable ([Int]) -> Void
    private let state: Lock<State>

    /// `didChange` is called after new rows were stored, with the shapes that have asked for them. Without a `runner`
    /// its builds belong to no tenant. `mayHoldEpochs` says whether memory allows patches over datasets.
    package init(
        database: Database, accelerator: Accelerator, runner: BackgroundRunner? = nil,
        limits: StoredLimits = .ofProcess,
        options: PlannerOptions = PlannerOptions(), mayHoldEpochs: @escaping @Sendable () -> Bool = { true },
        didChange: @escaping @Sendable ([Int]) -> Void = { _ in }
    ) {
        self.runner = runner ?? BackgroundRunner(accelerator.scheduler, database: database, tenant: "")
        (self.accelerator, self.options, self.didChange) = (accelerator, options, didChange)
        state = Lock(State(advisor: SubqueryAdvisor(limits: limits)))
        self.mayHoldEpochs = mayHoldEpochs
        stored.patchHandler = { [weak self] key, request in self?.patch(key, for: request) }
        accelerator.add(self)
    }

    static var now: Double { Double(Clock.system.monotonicNanos()) / 1e9 }

    /// Whether `observe` would learn anything from such a statement, whose subqueries then need not be read.
    package func wants(_ facts: QueryFacts, nanos: Int) -> Bool {
        facts.readsStoredSubquery || nanos >= state.withLock { $0.advisor.limits.statementNanosMin }
    }

    /// Whether statements of the shape have been slower with stored subqueries, and should read none for now.
    package func isHarmed(_ shape: Int) -> Bool {
        let now: Double = Self.now
        return state.withLock { $0.advisor.isHarmed(shape, at: now) }
    }

    package var isEmpty: Bool { state.withLock { $0.held.isEmpty } }

    /// Whether one is running, or waits only for a pause.
    package var hasBuilds: Bool {
        let (now, funds): (Double, Int) = (Self.now, funds)
        return state.withLock { $0.advisor.hasBuilds(at: now, funds: funds) }
    }

    private var funds: Int { runner.account.funds(for: .storedSubquery) }

    /// Whether the build that has started waits for funds.
    var isPaused: Bool { state.withLock { $0.job }?.isOutOfFunds == true }

    package func observe(_ use: SubqueryUse, of statement: any SampleStatement) {
        guard statement.textBytes <= StoredLimits.statementBytesMax else { return }
        let now = Self.now
        var use = use
        use.maxStalenessSeconds = statement.maxStalenessSeconds
        let served: Set<Subquery.Digest> = Set(use.subqueries.filter(\.isServed).map(\.key))
        var savings: [(item: LearningItem, nanos: Int)] = []
        remove { state in
            let before: [Int] = served.map { state.advisor.records[$0]?.savedNanos ?? 0 }
            let useless: [Subquery.Digest] = state.advisor.observe(use, of: statement, at: now)
            savings = zip(served, before).compactMap { key, nanos in
                state.advisor.records[key].map { ($0.item, $0.savedNanos - nanos) }
            }
            return useless
        }
        for (item, nanos) in savings { runner.account.credit(savedNanos: nanos, to: item) }
    }

    /// Frees the rows of the keys that `choose` returns, and the inputs of patches that have ended, outside the lock.
    private func remove(_ choose: (inout State) -> [Subquery.Digest]) {
        let before: [Subquery.Digest: Held] = state.withLock { state in
            let before: [Subquery.Digest: Held] = state.held
            for key in choose(&state) {
                stored.remove(key)
                state.held[key] = nil
            }
            for (key, held) in state.held where held.patcher != nil && state.advisor.records[key]?.patching == nil {
                state.held[key]?.patcher = nil
            }
            return before
        }
        extendLifetime(before)
    }

    /// On the thread of the statement that asks, or without one as a background job.
    private func patch(_ key: Subquery.Digest, for request: PatchRequest?) {
        let isInBackground: Bool = request == nil
        let (known, allowed): (SubqueryPatcher?, PatchBudget?) = state.withLock {
            ($0.held[key]?.patcher, isInBackground ? .background : $0.advisor.budget(forReaderOf: key))
        }
        guard let patcher = known, let budget = allowed else { return }
        let (beganAt, nanosBefore): (Double, Int) = (Self.now, CPUClock.threadNanos())
        let watch = InvariantWatch()
        let outcome: PatchOutcome = patcher.patch(for: request, budget) { rows in
            remove { state in
                if state.held[key]?.patcher === patcher { state.held[key]?.rows = rows }
                return []
            }
        }
        let (nanos, isBroken): (Int, Bool) = (CPUClock.threadNanos() - nanosBefore, watch.failure != nil)
        let isOverdrawn: Bool = runner.account.isOverdrawn
        remove { state in
            guard state.held[key]?.patcher === patcher else { return [] }
            if isBroken { return state.advisor.distrust(key, at: beganAt) }
            state.advisor.patchEnded(
                key, outcome, nanos: nanos, isInBackground: isInBackground, beganAt: beganAt, isOverdrawn: isOverdrawn)
            return []
        }
    }

    package func statuses(beside datasets: DatasetRoster, spareBytes: Int?) -> [DatasetStatus] {
        let nanos = Clock.system.monotonicNanos()
        let now = Double(nanos) / 1e9
        // Outside the lock, which statements take: a table's version waits for its writers.
        let checks = state.withLock { $0.held }.map {
            ($0.key, $0.value.rows.snapshot, stored.check($0.key, at: nanos))
        }
        let isMemoryShort: Bool = !checks.isEmpty && !mayHoldEpochs()
        remove { state in
            if isMemoryShort { state.advisor.stopPatchingDatasets() }
            var useless: [Subquery.Digest] = []
            for (key, snapshot, inputs) in checks where state.held[key]?.rows.snapshot === snapshot {
                if !state.advisor.checked(key, inputs, at: now) { useless.append(key) }
            }
            state.datasetBytes = datasets.bytesByID
            let tenant = state.advisor.records.first?.value.statement.tenant
            state.tenantBytes = tenant.flatMap { datasets.bytesByTenant[$0] } ?? 0
            state.spareBytes = spareBytes.map { Int(Double($0) * StoredLimits.spareShare) } ?? .max
            state.advisor.forgetStatements(beyond: StoredLimits.keptStatementBytesMax, size: \.keptBytes)
            return useless + state.advisor.evict(toBytes: state.bytesMax, at: now)
        }
        startJobs(at: now)
        var statuses: [DatasetStatus] = []
        remove { state in
            for key in state.held.keys { state.held[key]?.report(at: now) }
            statuses = state.held.values.map(\.status)
            return []
        }
        return statuses
    }

    private func startJobs(at now: Double) {
        let (order, claimedNanos) = state.withLock { [funds] state in
            state.isClosed ? (nil, 0) : (state.advisor.nextBuild(at: now, funds: funds), state.advisor.claimedNanos)
        }
        runner.account.claim(claimedNanos, for: .storedSubquery, by: self)
        if let order {
            runner.submit(.storedSubquery, isUrgent: order.isUrgent, learning: order.item) { self.perform(order, $0) }
        }
        for key in state.withLock({ $0.isClosed ? [] : $0.advisor.startBackgroundPatches(at: now) }) {
            runner.submit(.patch, isUrgent: true, learning: record(of: key)?.item) { _ in self.patch(key, for: nil) }
        }
    }

    private static func sizeLimit(for bytes: Int) -> Int {
        max(StoredLimits.bytesMin, Int(Double(bytes) * StoredLimits.sizeFactorMax))
    }

    /// Returns once nothing is due or being built.
    package func catchUp() async throws(LeibrixError) {
        repeat {
            accelerator.refresh()
            await runner.scheduler.complete(JobTicket(.patch, owner: runner, tenant: runner.tenant)) { _ in }
            accelerator.refresh()
            await runner.scheduler.complete(JobTicket(.storedSubquery, owner: runner, tenant: runner.tenant)) { _ in }
        } while state.withLock({ !$0.isClosed && $0.advisor.records.values.contains { $0.state == .building } })
    }

    /// Stops a build, and frees all rows.
    package func close() {
        remove { state in
            state.isClosed = true
            return Array(state.held.keys)
        }
    }

    package func discard(derivedFrom relations: [MemoryLedger.Relation]) {
        let (names, now): (Set<String>, Double) = (Set(relations.map(\.name)), Self.now)
        remove { $0.advisor.distrust(over: names, at: now) }
    }

    private func perform(_ order: BuildOrder<any SampleStatement>, _ job: BackgroundJob) {
        let key = order.extraction.key
        var failure = BuildFailure(reason: "no connection could be opened")
        let began = Clock.system.monotonicNanos()
        job.expect(nanos: order.estimatedNanos)
        state.withLock { $0.job = job }
        defer { state.withLock { $0.job = nil } }
        let fundedNanos: Lock<Int> = Lock(0)
        let isOver: @Sendable (Int) -> Bool = { [self] nanos in
            let isOutOfFunds: Bool = job.isOutOfFunds
            if !isOutOfFunds { fundedNanos.withLock { $0 = nanos } }
            let failsToPause: Bool = nanos - fundedNanos.withLock { $0 } > StoredLimits.unpausedNanosMax
            // A paused build keeps the epochs of all datasets mapped.
            return state.withLock { $0.isClosed } || isOutOfFunds && (failsToPause || !mayHoldEpochs())
        }
        let run: BackgroundRunner.Run<BuiltRows> = runner.run(job, over: nil, isOver: isOver) { connection in
            do throws(BuildFailure) { return try build(order, on: connection, job) } catch { failure = error }
            return nil
        }
        if run.gaveWay { failure = BuildFailure(reason: "there was too little working memory to build it") }
        if job.isStopped, job.account.isOverdrawn {
            failure = BuildFailure(
                reason: BuildFailure.lackOfFunds, estimatedNanos: max(2 * run.nanos, order.estimatedNanos))
        }
        let held: Held? = run.result.map { built in
            let status = DatasetStatus(
                id: built.rows.layout.id, tenant: order.statement.tenant, name: "stored subquery \(order.number)")
            return Held(rows: built.rows, patcher: built.patcher, status: status)
        }
        let (outcome, nanos): (BuildOutcome, Int) = (failure.outcome, run.nanos)
        let facts: QueryFacts? = run.result?.facts
        let replaced = state.withLock { state -> Held? in
            var (outcome, replaced): (BuildOutcome, Held?) = (outcome, nil)
            if let held, let facts, !state.isClosed {
                let isStored = stored.put(held.rows.snapshot, extractedBy: facts, currentAt: began)
                outcome =
                    isStored
                    ? .built(
                        rows: held.rows.count, bytes: held.rows.bytes, isPatchable: held.patcher != nil,
                        key: held.patcher?.keyName)
                    : .failed(reason: "it has a type that row groups lack")
                if isStored { replaced = state.held.updateValue(held, forKey: key) }
            }
            state.advisor.buildEnded(key, outcome, nanos: nanos, at: Self.now)
            return replaced
        }
        extendLifetime(replaced)
        accelerator.refresh()
        if held != nil { didChange(state.withLock { $0.advisor.records[key]?.baselines.map(\.key) ?? [] }) }
    }

    private func build(_ order: BuildOrder<any SampleStatement>, on connection: Connection, _ job: BackgroundJob)
        throws(BuildFailure)
        -> BuiltRows
    {
        let key = order.extraction.key
        let (inputBytes, bytesMax) = state.withLock { state in
            let bytes = order.inputs.reduce(order.tableBytes) { $0 + (state.datasetBytes[$1] ?? 0) }
            return (bytes, state.bytesMax)
        }
        let id = "stored-subquery-\(order.number)-\(String(Random.integer(UInt64.self), radix: 36))"
        let builder = SubqueryBuilder(
            connection: connection, options: options, stored: stored, bytesMax: Self.sizeLimit(for: inputBytes),
            spareBytes: bytesMax, job: job, fault: accelerator.fault)
        return try builder.build(order, id: id) { sql in
            state.withLock { $0.advisor.describe(key, sql: sql) }
        }
    }

    func record(of key: Subquery.Digest) -> SubqueryRecord<any SampleStatement>? {
        state.withLock { $0.advisor.records[key] }
    }

    var records: [SubqueryRecord<any SampleStatement>] { state.withLock { Array($0.advisor.records.values) } }
}
