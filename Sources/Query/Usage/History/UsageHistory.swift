// Keeps leibrix.usage, the totals of shapes, finished loads and the roles' CPU budgets in DATA/history. It saves while
// the process is active, before each read, and when it closes.
internal import Base
package import Catalog
internal import Columnar
package import Platform
internal import QueryChecks

package final class UsageHistory: Sendable {
    /// What it asks of the process around it.
    package struct Sources: Sendable {
        /// Those that this process serves.
        package var servedTenants: @Sendable () -> [String]
        /// Those whose history this process may show.
        package var visibleTenants: @Sendable () -> [String]
        /// Of the process and its loaders. Calls do not overlap.
        package var cpuNanos: @Sendable () -> Int = { 0 }
        package var datasetBytes: @Sendable (_ tenant: String) -> Int64 = { _ in 0 }
        /// Has the other processes save theirs.
        package var saveOthers: @Sendable () -> Void = {}
        package var clock: Clock = .system

        package init(served: @escaping @Sendable () -> [String], visible: @escaping @Sendable () -> [String]) {
            (servedTenants, visibleTenants) = (served, visible)
        }
    }

    private struct State {
        var usage: HistoryFiles
        var shapes: HistoryFiles
        var loads: LoadHistory
        var cpuNanos: Int = 0
        /// By tenant, as their files have them.
        var budgets: [String: JSON] = [:]
        var isClosed: Bool = false
    }

    private let log: UsageLog
    private let directory: String
    private let owner: String
    private let sources: Sources
    private let state: Lock<State>
    private let timer = Lock<DemandTimer?>(nil)

    /// `owner` is the tenant that is charged for the process's background work. `datasetTables` include loads.
    /// Call it before the first session opens. Blocks.
    package init(
        _ log: UsageLog, dataDirectory: String, owner: String, usageDays: Int, datasetTables: [SystemTable],
        _ sources: Sources
    ) {
        let directory: String = dataDirectory + "/history"
        (self.log, self.directory, self.owner, self.sources) = (log, directory, owner, sources)
        try? Files.createDirectory(directory)
        let usage = HistoryFiles(
            SystemTable(schema: "leibrix", name: "usage", columns: UsageRow.columns) { [] }, in: directory,
            periodMicros: UsageLimits.hourMicros, days: usageDays, merge: UsageRow.merged)
        let shapes = HistoryFiles(
            SystemTable(schema: "leibrix", name: "query_shapes", columns: ShapeTotals.columns) { [] }, in: directory,
            periodMicros: UsageLimits.dayMicros, days: UsageLimits.historyDays
        ) { Array(ShapeRow.merged($0).prefix(UsageLimits.shapesMax)) }
        let tenants: [String] = sources.servedTenants()
        guard let loads = datasetTables.first(where: { $0.name == "loads" }) else { preconditionFailure("no loads") }
        let finished = LoadHistory(loads, in: directory, tenants: tenants, atMicros: sources.clock.wallMicros())
        state = Lock(State(usage: usage, shapes: shapes, loads: finished))
        for tenant in tenants {
            guard let bytes = try? Files.read(budgetsPath(tenant)), let stored = try? JSON.parse(utf8: bytes) else {
                continue
            }
            log.restoreBudgets(stored, of: tenant)
        }
        log.history.withLock { $0 = self }
        let timer = DemandTimer(name: "usage", periodMS: UsageLimits.saveMS) { [weak self] in self?.tick() }
        self.timer.withLock { $0 = timer }
        timer.followActivity()
    }

    private func budgetsPath(_ tenant: String) -> String {
        HistoryFiles.folder(of: tenant, in: directory) + "/cpu_quotas.json"
    }

    /// An idle process wakes once an hour if it holds datasets, whose bytes belong in each hour's row.
    private func tick() -> Int? {
        save()
        let isBusy: Bool = state.withLock { $0.usage.hasUnwritten || $0.loads.isLoading }
        if isBusy || ProcessUsage.own[.runningStatements] > 0 { return UsageLimits.saveMS }
        guard sources.servedTenants().contains(where: { sources.datasetBytes($0) > 0 }) else { return nil }
        return Int(UsageLimits.hourMicros - sources.clock.wallMicros() % UsageLimits.hourMicros) / 1_000 + 1_000
    }

    /// Blocks.
    package func save() {
        state.withLock { state in
            guard !state.isClosed else { return }
            let (now, served): (Int64, [String]) = (sources.clock.wallMicros(), sources.servedTenants())
            // A tenant that has been dropped gets no files again.
            let tenants: Set<String> = Set(sources.visibleTenants())
            addUsage(to: &state, served, atMicros: now)
            state.usage.write(of: tenants, atMicros: now)
            for row in Dictionary(grouping: log.takeShapes(), by: { $0[0].storedText ?? "" }) {
                state.shapes.add(row.value, of: row.key, atMicros: now)
            }
            state.shapes.write(of: tenants, atMicros: now)
            state.loads.save(of: tenants, atMicros: now)
            for (tenant, budgets) in log.storedBudgets(atMicros: now)
            where state.budgets[tenant] != budgets && tenants.contains(tenant) {
                let isWritten: Bool = (try? Files.replace(budgetsPath(tenant), with: Array(budgets.text().utf8))) != nil
                if isWritten { state.budgets[tenant] = budgets }
            }
        }
    }

    private func addUsage(to state: inout State, _ served: [String], atMicros now: Int64) {
        var usage: [UsageKey: UsageTotals] = log.takeUsage()
        // It is negative where a statement is charged for time that an earlier call has taken for background work.
        let cpuNanos: Int = sources.cpuNanos()
        let restMS: Double = usage.values.reduce(Double(cpuNanos - exchange(&state.cpuNanos, with: cpuNanos)) / 1e6) {
            $0 - $1.cpuMS
        }
        for tenant in served {
            let bytes: Int64 = sources.datasetBytes(tenant)
            guard tenant == owner || bytes > 0 else { continue }
            usage[UsageKey(tenant: tenant, kind: UsageKey.background)] = UsageTotals(
                cpuMS: tenant == owner ? restMS : 0, datasetBytes: bytes)
        }
        let hour: Value = .timestampTZ(state.usage.start(of: now))
        for (tenant, totals) in Dictionary(grouping: usage, by: \.key.tenant) {
            state.usage.add(totals.map { UsageRow.make(hour: hour, $0.key, $0.value) }, of: tenant, atMicros: now)
        }
    }

    /// Blocks.
    package func close() {
        timer.withLock { $0.take() }?.stop()
        save()
        state.withLock { $0.isClosed = true }
        _ = log.history.withLock { $0.take() }
    }

    /// So that a later tenant of its name sees nothing of it. Blocks.
    func remove(tenant: String) {
        save()
        state.withLock { _ in try? Files.removeTree(HistoryFiles.folder(of: tenant, in: directory)) }
    }

    /// `tenant` is nil for all that this process may show. The files are read without the lock.
    private func rows(_ files: (State) -> HistoryFiles, of tenant: String?) throws(LeibrixError) -> [[Value]] {
        save()
        if tenant == nil { sources.saveOthers() }
        let files: HistoryFiles = files(state.withLock { $0 })
        var rows: [[Value]] = []
        for name in sources.visibleTenants() where name == tenant ?? name {
            rows += try files.rows(of: name, atMicros: sources.clock.wallMicros())
        }
        return rows
    }

    func usageRows(of tenant: String?) throws(LeibrixError) -> [[Value]] {
        var rows: [[Value]] = try rows({ $0.usage }, of: tenant)
        for place in rows.indices where rows[place][UsageRow.cpuColumn].storedDouble < 0 {
            rows[place][UsageRow.cpuColumn] = .double(0)
        }
        return rows
    }

    /// One for each shape and day, the oldest first.
    func shapeRows(of tenant: String?) throws(LeibrixError) -> [[Value]] { try rows({ $0.shapes }, of: tenant) }

    func loadRows() throws(LeibrixError) -> [[Value]] {
        try state.withLock { $0.loads }.rows(of: sources.servedTenants(), atMicros: sources.clock.wallMicros())
    }
}
