// Suspends tenants that have `auto_suspend`, and answers for them meanwhile.
//
//   1. On the tenant's own thread, and only without connections and leases, the process stops giving leases. A login
//      that comes from now on queues on that thread, so it never meets a process that is closing.
//   2. The process looks once more for work that keeps it awake. Without any it describes itself, and closes.
//   3. The description takes its place in system tables, the process ends, and the description is made durable.
//
// A crash at any step leaves either a complete file, or a tenant that the next start treats as awake.
internal import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import Platform
internal import ResourceControl
internal import ServerConfiguration
internal import ServerResources
internal import TenantMessages

extension TenantProcesses {
    /// While memory is short. A page's next request comes sooner.
    private static let earlyIdleNanos: UInt64 = 1_000_000_000
    /// A tenant may be suspended and resumed while its rows are read.
    private static let rowAttemptsMax: Int = 4
    private static let suspensionWaitMS: Int = 10_000

    var directory: String { Files.absolute(configuration.dataDirectory ?? "") }

    func suspension(of tenant: String) -> Suspension? {
        slots.withLock { $0[tenant] }?.state.withLock { $0.suspension }
    }

    /// By tenant.
    var suspended: [String: Suspension.Summary] {
        slots.withLock { $0 }.compactMapValues { slot in slot.state.withLock { $0.suspension?.summary } }
    }

    /// At the server's start. Deletes the files of tenants that have to run.
    func recoverSuspensions() {
        let folder: String = Suspension.folder(in: directory)
        var unused: Set<String> = Set(((try? Files.list(folder)) ?? []).map { folder + "/" + $0.name })
        let archive: String? = configuration.integrations.archive.running?.uploadIdentity
        for tenant in principals.tenants where tenant.autoSuspendMS != nil && serves(tenant.name) {
            let path: String = Suspension.path(of: tenant.name, in: directory)
            guard let suspension = Suspension(path: path), suspension.summary.archive == archive else { continue }
            unused.remove(path)
            slot(tenant.name).state.withLock { ($0.suspension, $0.cpuMS) = (suspension, suspension.summary.cpuMS) }
            resources.forget(tenant.name)
            worker?.suspend(tenant.name, suspension.summary)
        }
        for path in unused { try? Files.remove(path) }
        if let path = unused.first { try? Files.syncDirectory(of: path) }
    }

    func suspendIdle(among slots: [Slot]) {
        var early: [(process: TenantProcess, slot: Slot, idleNanos: UInt64)] = []
        var isAnySuspending: Bool = false
        for slot in slots {
            guard let process = slot.process else { continue }
            isAnySuspending = isAnySuspending || process.isSuspending
            guard let idle = process.idleNanos, let limitMS = principals.tenant(process.tenant)?.autoSuspendMS else {
                continue
            }
            if idle >= UInt64(limitMS) * 1_000_000 {
                suspend(process, slot, idleNanos: UInt64(limitMS) * 1_000_000, reason: "idle")
                isAnySuspending = true
            } else if idle >= Self.earlyIdleNanos {
                early.append((process, slot, idle))
            }
        }
        // One at a time, since each may free enough.
        guard !early.isEmpty, !isAnySuspending else { return }
        if !FreeMemory.isShort {
            guard resources.isDatasetMemoryShort else { return }
            early.removeAll { $0.process.report.residentBytes == 0 }
        }
        guard let longest = early.max(by: { $0.idleNanos < $1.idleNanos }) else { return }
        suspend(longest.process, longest.slot, idleNanos: Self.earlyIdleNanos, reason: "memory")
    }

    private func suspend(_ process: TenantProcess, _ slot: Slot, idleNanos: UInt64, reason: String) {
        slot.starts.start { [self] in
            let tenant: String = process.tenant
            guard principals.tenant(tenant)?.autoSuspendMS != nil, process.beginSuspension(idleNanos: idleNanos) else {
                return
            }
            let cpuMS: Int = ProcessTree(process.processID).processorMilliseconds
            let assigned: Set<String> = worker?.assigned(tenant) ?? []
            guard let answer = process.suspend() else { return }
            guard answer["archived"]?.bool == true else {
                // Only a new process can repeat the last upload.
                process.endSuspended()
                return begin(tenant)
            }
            var suspension = Suspension(answer: answer, path: Suspension.path(of: tenant, in: directory))
            suspension.summary.archive = configuration.integrations.archive.running?.uploadIdentity
            suspension.summary.cpuMS = slot.state.withLock { $0.cpuMS } + cpuMS
            (suspension.summary.holdings, suspension.summary.assigned) = (
                worker?.holdings(of: tenant) ?? .null, assigned
            )
            slot.state.withLock { [suspension] in ($0.suspension, $0.cpuMS) = (suspension, suspension.summary.cpuMS) }
            worker?.suspend(tenant, suspension.summary)
            process.endSuspended()
            resources.governor.remove(process: process.processID)
            resources.forget(tenant)
            store(suspension, of: tenant, slot)
            suspensions.add()
            Log.info("tenant.suspended", .text("tenant", tenant), .text("reason", reason))
        }
    }

    private func store(_ suspension: Suspension, of tenant: String, _ slot: Slot) {
        var stored: Suspension = suspension
        do throws(LeibrixError) {
            try Files.createDirectory(Suspension.folder(in: directory))
            try stored.write()
        } catch {
            // It stays suspended, with its rows in memory, until the server restarts.
            return Log.warning("tenant.suspension", .text("tenant", tenant), .text("error", error.description))
        }
        let isGone: Bool = slot.state.withLock { [stored] state in
            state.suspension = stored
            return state.isGone
        }
        if isGone { try? stored.remove() }
    }

    // MARK: System tables

    /// Of all tenants that have a process or are suspended. Wakes none.
    func rows(of table: SystemTable) -> [[Value]] {
        slots.withLock { $0.keys.sorted() }.flatMap { rows(of: table, tenant: $0) }
    }

    /// Empty for a process that does not answer.
    func rows(of table: SystemTable, tenant: String) -> [[Value]] {
        guard let slot = slots.withLock({ $0[tenant] }) else { return [] }
        for _ in 0..<Self.rowAttemptsMax {
            let (process, suspension) = slot.state.withLock { ($0.process, $0.suspension) }
            if let rows = suspension?.rows(of: table) { return rows }
            guard suspension == nil else { continue }
            guard let process else { break }
            let rows: [[Value]]? = process.rows(of: table)
            // A process that is closing answers late, or without what it has closed.
            if process.isSuspending {
                awaitSuspension(in: slot)
            } else if slot.state.withLock({ $0.process === process && $0.suspension == nil }) {
                return rows ?? []
            }
        }
        return []
    }

    private func awaitSuspension(in slot: Slot) {
        let done = Doorbell()
        slot.starts.start { done.ring() }
        done.wait(milliseconds: Self.suspensionWaitMS)
    }

    func status(of tenant: String) -> TenantStatus {
        let state: Slot.State = slots.withLock { $0[tenant] }?.state.withLock { $0 } ?? Slot.State()
        guard let process = state.process, !process.isOver, state.suspension == nil else {
            var status = TenantStatus(state.suspension == nil ? .stopped : .suspended)
            (status.memoryBytes, status.cpuMS) = (0, state.cpuMS)
            return status
        }
        var status = TenantStatus(.running)
        status.memoryBytes = MemoryBound.held(byTreeOf: process.processID)
        status.cpuMS = state.cpuMS + ProcessTree(process.processID).processorMilliseconds
        if principals.tenant(tenant)?.autoSuspendMS != nil {
            status.keptAwakeBy = (process.hasConnections ? ["connections"] : []) + process.report.keptAwakeBy
        }
        return status
    }
}
