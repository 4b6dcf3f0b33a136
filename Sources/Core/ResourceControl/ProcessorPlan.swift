// Which processors each tenant runs on. A reservation is a set of processors that nobody else uses: a weight would
// give the same throughput, but a query would still wait for the end of a neighbour's time slice.

/// What a process tree may use; nil is unlimited.
public struct ResourceQuota: Sendable, Equatable {
    public var cpu: Int?
    public var cpuReserved: Int
    public var memoryBytes: Int?

    public init(cpu: Int? = nil, cpuReserved: Int = 0, memoryBytes: Int? = nil) {
        self.cpu = cpu
        self.cpuReserved = cpuReserved
        self.memoryBytes = memoryBytes
    }
}

struct ProcessorPlan {
    struct Placement: Equatable {
        var processors: [Int32]
        /// It runs on its reserved processors only.
        var isDedicated = false
    }

    /// For the server and for tenants without a reservation. All processors, if every one is reserved.
    let shared: [Int32]
    private(set) var placements: [String: Placement] = [:]

    /// Reservations are granted in the order given, while processors last.
    /// - Parameter capsByAffinity: no cgroup enforces `cpu`, so a tenant gets at most that many processors.
    init(_ quotas: [(name: String, quota: ResourceQuota)], processors: [Int32], capsByAffinity: Bool) {
        var free = processors
        var reserved: [String: [Int32]] = [:]
        for (name, quota) in quotas where quota.cpuReserved <= free.count {
            reserved[name] = free.suffix(quota.cpuReserved)
            free.removeLast(quota.cpuReserved)
        }
        shared = free.isEmpty ? processors : free
        var next = 0
        for (name, quota) in quotas {
            let own = reserved[name] ?? []
            var extra = own.isEmpty ? shared : free
            let wanted = max(0, (quota.cpu ?? .max) - own.count)
            if wanted == 0 || (capsByAffinity && wanted < extra.count) {
                extra = (next..<next + wanted).map { extra[$0 % extra.count] }
                next += wanted
            }
            placements[name] = Placement(processors: (own + extra).sorted(), isDedicated: extra.isEmpty)
        }
    }
}
