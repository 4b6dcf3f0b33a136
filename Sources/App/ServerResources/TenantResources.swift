// Tenants' quotas on one server or worker: what the kernel enforces, and the dataset memory that all processes share.
package import Base
package import Catalog
package import ControlStore
internal import Platform
package import ResourceControl
package import ServerConfiguration

package final class TenantResources: Sendable {
    /// For a tenant's loaders, beyond what its own process may hold.
    private static let loaderBytes = 512 << 20

    package let governor: ResourceGovernor
    package let share: MachineShare
    private let isolation: TenantIsolation
    private let autoSuspendMS: Int64
    private let statusSource = Lock<Callback<@Sendable (String) -> TenantStatus>?>(nil)
    private let datasetBytesMax: Int64
    /// Bytes of epochs by process; the server's own go by the default tenant's name. Those of a process that has
    /// ended stay counted, since its successor maps the same files, unless the tenant is suspended.
    private let datasetBytes: Lock<[String: Int64]>

    package init(_ configuration: Configuration, _ isolation: TenantIsolation, stored: ControlState) {
        let own = configuration.features.usesCgroups ? ControlGroup.own.cgroup : nil
        governor = ResourceGovernor(below: own, capacity: Machine.processors)
        share = MachineShare(
            governor, processors: Machine.processors, backgroundPercent: configuration.features.backgroundCPUPercent)
        self.isolation = isolation
        autoSuspendMS = Int64(configuration.features.autoSuspendMS)
        datasetBytesMax = Int64(configuration.datasetMemory)
        var held: [String: Int64] = [:]
        for epoch in stored.epochs where epoch.state == .ready && stored.datasets[epoch.datasetKey] != nil {
            let process = isolation.applies(to: epoch.tenant) ? epoch.tenant : TenantRecord.defaultName
            held[process, default: 0] += epoch.bytes
        }
        datasetBytes = Lock(held)
    }

    /// The server's `auto_suspend`, for a new tenant that can be suspended.
    package func defaultAutoSuspendMS(for tenant: TenantRecord) -> Int64? {
        autoSuspendMS > 0 && isolation.willApply(to: tenant) ? autoSuspendMS : nil
    }

    /// Throws for a reservation that cannot be kept, and for options of a process that the tenant does not have.
    package func check(_ tenant: TenantRecord, among all: [TenantRecord]) throws(LeibrixError) {
        let earlier: TenantRecord? = all.first { $0.name == tenant.name }
        let options: [(name: String, path: KeyPath<TenantRecord, Int64?>)] = [
            ("auto_suspend", \.autoSuspendMS), ("resume_wait", \.resumeWaitMS),
        ]
        for (name, path) in options where tenant[keyPath: path] != nil {
            let isNew: Bool = tenant[keyPath: path] != earlier?[keyPath: path]
            guard tenant.isolation == Isolation.none || isNew && !isolation.willApply(to: tenant) else { continue }
            throw LeibrixError(
                .notSupported, "\(name) needs a tenant with a process of its own",
                hint: "Create a tenant with isolation = 'process', or set \(name) = NULL.")
        }
        guard let reserved = tenant.cpuReserved else { return }
        guard isolation.willApply(to: tenant) else {
            throw LeibrixError(
                .notSupported, "cpu_reserved needs a tenant with a process of its own",
                hint: "Create a tenant with isolation = 'process'.")
        }
        guard reserved <= tenant.cpu ?? reserved else {
            throw LeibrixError(
                .invalidOption, "cpu_reserved is more than cpu", hint: "cpu is the ceiling: raise it too.")
        }
        let others = all.filter { $0.name != tenant.name }.reduce(0) { $0 + ($1.cpuReserved ?? 0) }
        let before = earlier?.cpuReserved ?? 0
        guard reserved > before, reserved > Int64(Machine.processors) - others else { return }
        throw LeibrixError(
            .limitExceeded, "cpu_reserved = \(reserved) is more than the machine has left",
            detail: "Other tenants have reserved \(others) of its \(Machine.processors) processors.",
            hint: "Reserve fewer, or lower another tenant's cpu_reserved.")
    }

    package func quota(of tenant: TenantRecord?) -> ResourceQuota {
        // Mapped segments are charged to the cgroup too.
        let datasets = datasetLimit(of: tenant)
        let memory = MemoryBound.bytes(tenant).map {
            Int(clamping: Int128($0) + Int128(Self.loaderBytes) + Int128(datasets))
        }
        return ResourceQuota(
            cpu: tenant?.cpu.map { Int($0) }, cpuReserved: Int(tenant?.cpuReserved ?? 0), memoryBytes: memory)
    }

    /// The last columns of leibrix.tenants: the mechanism, the processors, the cgroup's memory limit, and the status.
    package func enforcement(of tenant: TenantRecord) -> JSON {
        guard isolation.willApply(to: tenant) else {
            return .array(["threads", .null, .null] + TenantStatus(.running).json)
        }
        let status = governor.status(of: tenant.name)
        let processors = status.processors?.map { String($0) }.joined(separator: ",")
        let enforced: [JSON] = [
            .string(status.mechanism), .optional(processors), .optional(status.memoryBytes.map { Int64($0) }),
        ]
        return .array(enforced + (statusSource.withLock { $0 }?.call(tenant.name) ?? TenantStatus(.stopped)).json)
    }

    package func setStatusSource(_ status: @escaping @Sendable (_ tenant: String) -> TenantStatus) {
        statusSource.withLock { $0 = Callback(status) }
    }

    /// Notes what a process holds, with `more` if that fits, and returns its budget. nil is the server's process.
    package func claimDatasetMemory(for tenant: TenantRecord?, held: Int64, more: Int64) -> Int64 {
        let name = tenant?.name ?? TenantRecord.defaultName
        return datasetBytes.withLock { bytes in
            let others = bytes.values.reduce(0, +) - bytes[name, default: 0]
            let budget = max(0, min(datasetBytesMax - others, datasetLimit(of: tenant)))
            bytes[name] = held + more <= budget ? held + more : held
            return budget
        }
    }

    package var datasetBytesHeld: [String: Int64] { datasetBytes.withLock { $0.filter { $1 > 0 } } }

    /// What the epochs of all processes leave of `dataset_memory`. Tenants that resume can make it negative.
    package var spareDatasetBytes: Int64 { datasetBytesMax - datasetBytes.withLock { $0.values.reduce(0, +) } }
    package var isDatasetMemoryShort: Bool { spareDatasetBytes < datasetBytesMax / 10 }

    package func forget(_ tenant: String) { datasetBytes.withLock { $0[tenant] = nil } }

    private func datasetLimit(of tenant: TenantRecord?) -> Int64 {
        min(tenant?.datasetMemoryBytes ?? .max, datasetBytesMax)
    }
}
