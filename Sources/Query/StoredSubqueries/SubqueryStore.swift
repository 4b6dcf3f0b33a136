// Drives a database's `SubqueryAdvisor`: builds what it orders, one at a time on a thread of low priority, and holds
// the rows. No statement waits for it. The accelerator's updates are its clock.
package import Acceleration
package import Base
package import DuckDBKit
internal import Platform

package final class SubqueryStore: StoredRelations {
    private struct Held {
        let snapshot: RelationSnapshot
        let status: DatasetStatus
        let bytes: Int
    }

    private struct State {
        var advisor: SubqueryAdvisor<any SampleStatement>
        var held: [Subquery.Digest: Held] = [:]
        /// By the dataset's id, without packing.
        var datasetBytes: [String: Int] = [:]
        var bytesMax: Int = 0
        var building: Connection?
        var isClosed: Bool = false
    }

    private static let timer: Deadlines = Deadlines()

    /// For the plans of clients.
    package let stored: StoredSet = StoredSet()
    private let database: Database
    private let options: PlannerOptions
    private let accelerator: Accelerator
    private let didChange: @Sendable ([Int]) -> Void
    private let state: Lock<State>
    private let pool: BlockingPool = BlockingPool(name: "subqueries", threads: 1, priority: .rollups)

    /// `didChange` is called after new rows were stored, with the shapes that have asked for them.
    package init(
        database: Database, accelerator: Accelerator, limits: StoredLimits = StoredLimits(),
        options: PlannerOptions = PlannerOptions(), didChange: @escaping @Sendable ([Int]) -> Void = { _ in }
    ) {
        (self.database, self.accelerator, self.options, self.didChange) = (database, accelerator, options, didChange)
        state = Lock(State(advisor: SubqueryAdvisor(limits: limits)))
        accelerator.add(self)
    }

    private static var now: Double { Double(Clock.system.monotonicNanos()) / 1e9 }

    /// Whether `observe` would learn anything from such a statement, whose subqueries then need not be read.
    package func wants(_ facts: QueryFacts, nanos: Int) -> Bool {
        facts.readsStoredSubquery || nanos >= state.withLock { $0.advisor.limits.statementNanosMin }
    }

    package func observe(_ use: SubqueryUse, of statement: any SampleStatement) {
        guard statement.sql.utf8.count <= StoredLimits.statementBytesMax else { return }
        let now = Self.now
        remove { $0.advisor.observe(use, of: statement, at: now) }
    }

    /// Frees the rows of the keys that `choose` returns, outside the lock.
    private func remove(_ choose: (inout State) -> [Subquery.Digest]) {
        let removed = state.withLock { state in
            choose(&state).map { key in
                stored.remove(key)
                return state.held.removeValue(forKey: key)
            }
        }
        extendLifetime(removed)
    }

    package func statuses(beside datasets: [DatasetStatus], spareBytes: Int?) -> [DatasetStatus] {
        let now = Self.now
        remove { state in
            state.datasetBytes = Dictionary(datasets.map { ($0.id, $0.bytes) }) { first, _ in first }
            let tenant = state.advisor.records.first?.value.statement.tenant
            let bytes = datasets.reduce(0) { $0 + ($1.tenant == tenant ? $1.bytes : 0) }
            let spare = spareBytes.map { Int(Double($0) * StoredLimits.spareShare) }
            state.bytesMax = min(Self.sizeLimit(for: bytes), spare ?? .max)
            let outdated = state.held.keys.filter { !stored.isCurrent($0) }
            for key in outdated { state.advisor.markOutdated(key) }
            return outdated + state.advisor.evict(toBytes: state.bytesMax, at: now)
        }
        if let order = state.withLock({ $0.isClosed ? nil : $0.advisor.nextBuild(at: now) }) {
            pool.start { self.perform(order) }
        }
        return state.withLock { $0.held.values.map(\.status) }
    }

    private static func sizeLimit(for bytes: Int) -> Int {
        max(StoredLimits.bytesMin, Int(Double(bytes) * StoredLimits.sizeFactorMax))
    }

    /// Returns once nothing is due or being built.
    package func catchUp() async throws(LeibrixError) {
        repeat {
            accelerator.refresh()
            try await pool.run {}
        } while state.withLock({ $0.advisor.records.values.contains { $0.state == .building } })
    }

    /// Stops a build, and frees all rows.
    package func close() {
        remove { state in
            state.isClosed = true
            state.building?.interrupt()
            return Array(state.held.keys)
        }
    }

    private func perform(_ order: BuildOrder<any SampleStatement>) {
        let key = order.extraction.key
        var (outcome, nanos) = (BuildOutcome.failed(reason: "no connection could be opened"), 0)
        var held: Held?
        var facts: QueryFacts?
        if let connection = try? database.connect() {
            connection.beginBackgroundWork()
            do throws(BuildFailure) {
                let built = try build(order, on: connection)
                var status = DatasetStatus(
                    id: built.id, tenant: order.statement.tenant, name: "stored subquery \(order.number)")
                (status.snapshot, status.bytes) = (built.rows.snapshot, built.rows.unpackedBytes)
                (held, facts) = (
                    Held(snapshot: built.rows.snapshot, status: status, bytes: built.rows.bytes), built.rows.facts
                )
            } catch {
                let isOverdrawn = connection.rerunCPUNanos > order.nanosMax
                outcome = .failed(
                    reason: isOverdrawn
                        ? "building it costs far more than its statements have spent on it" : error.reason)
                // DuckDB frees an interrupted query's memory when the next begins.
                try? connection.execute("SELECT 1")
            }
            nanos = connection.rerunCPUNanos
            connection.endRerun()
        }
        let replaced = state.withLock { [held, facts, nanos, outcome] state -> Held? in
            var (outcome, replaced): (BuildOutcome, Held?) = (outcome, nil)
            if let held, let facts, !state.isClosed {
                let isStored = stored.put(held.snapshot, extractedBy: facts)
                outcome =
                    isStored
                    ? .built(rows: held.snapshot.rowCount, bytes: held.bytes)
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

    private func build(_ order: BuildOrder<any SampleStatement>, on connection: Connection) throws(BuildFailure) -> (
        rows: BuiltRows, id: String
    ) {
        let (inputBytes, bytesMax) = state.withLock { state in
            state.building = connection
            return (order.inputs.reduce(0) { $0 + (state.datasetBytes[$1] ?? 0) }, state.bytesMax)
        }
        defer { extendLifetime(state.withLock { $0.building.take() }) }
        watch(connection, nanosMax: order.nanosMax)
        // Rollups are kept on disk under the id, and must not be found for other rows.
        let id = "stored-subquery-\(order.number)-\(String(Random.integer(UInt64.self), radix: 36))"
        let builder = SubqueryBuilder(
            connection: connection, options: options, bytesMax: Self.sizeLimit(for: inputBytes), spareBytes: bytesMax)
        return (try builder.build(order.extraction, from: order.statement, id: id), id)
    }

    /// DuckDB forgets an interrupt between planning and running, so this goes on until the build has ended.
    private func watch(_ connection: Connection, nanosMax: Int) {
        _ = Self.timer.arm(milliseconds: StoredLimits.watchMS) { [self] in
            let (isBuilding, isClosed) = state.withLock { ($0.building === connection, $0.isClosed) }
            guard isBuilding else { return }
            if isClosed || connection.rerunCPUNanos > nanosMax || connection.isMemoryShort { connection.interrupt() }
            watch(connection, nanosMax: nanosMax)
        }
    }

    var records: [SubqueryRecord<any SampleStatement>] { state.withLock { Array($0.advisor.records.values) } }
}
