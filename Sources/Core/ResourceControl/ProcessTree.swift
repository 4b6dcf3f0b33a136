internal import CAffinity
internal import Glibc
internal import Platform

/// A process and its descendants. Linux keeps affinity and priority per thread, and new threads inherit both.
public struct ProcessTree: Sendable {
    private let root: Int32
    private let excluded: Set<Int32>

    /// `excluded` processes are left out together with their descendants.
    public init(_ root: Int32, excluding excluded: Set<Int32> = []) {
        self.root = root
        self.excluded = excluded
    }

    /// The processors that the root may run on.
    var processors: [Int32] { (0..<Int32(LBX_AFFINITY_PROCESSORS_MAX)).filter { lbx_affinity_contains(root, $0) } }

    package var processes: [Int32] {
        let children = Self.threads(of: root).flatMap { KernelFile.words("/proc/\(root)/task/\($0)/children") }
        let included = children.compactMap { Int32($0) }.filter { !excluded.contains($0) }
        return [root] + included.flatMap { ProcessTree($0).processes }
    }

    /// User and system time of the tree, including children that have ended.
    public var processorMilliseconds: Int {
        let ticks = processes.flatMap { process in
            let words = KernelFile.words("/proc/\(process)/stat")
            // Fields 14 to 17 of proc_pid_stat(5). The second field, the name, may contain spaces.
            let name = words.lastIndex { $0.hasSuffix(")") } ?? 0
            return words.dropFirst(name + 12).prefix(4).compactMap { Int($0) }
        }
        return ticks.reduce(0, +) * 1_000 / sysconf(Int32(_SC_CLK_TCK))
    }

    func restrict(to processors: [Int32]) {
        forEachThread { _ = unsafe lbx_affinity_set($0, processors, Int32(processors.count)) }
    }

    /// Adds to the nice value. An unprivileged process cannot undo this.
    func lowerPriority(by steps: Int32) {
        let kind = __priority_which_t(PRIO_PROCESS.rawValue)
        forEachThread { setpriority(kind, id_t($0), getpriority(kind, id_t($0)) + steps) }
    }

    /// Puts the threads that run the root's statements `steps` of nice below their usual priority, and gives them this
    /// time slice. DuckDB's workers never end, so they are lowered only where they can be raised again.
    func deferStatements(steps: Int32, sliceNanos: UInt64) {
        let kind = __priority_which_t(PRIO_PROCESS.rawValue)
        let usual: Int32 = getpriority(kind, id_t(root)) + ThreadPriority.queries.rawValue
        var limit = rlimit()
        _ = unsafe getrlimit(__rlimit_resource_t(__RLIMIT_NICE.rawValue), &limit)
        // RLIMIT_NICE counts from nice 20 downwards.
        let mayRaise: Bool = limit.rlim_cur >= rlim_t(max(20 - usual, 0)) || Self.hasNiceCapability
        for thread in Self.threads(of: root) {
            let name: String = KernelFile.words("/proc/\(root)/task/\(thread)/comm").first ?? ""
            guard ["engine", "duckdb"].contains(name) else { continue }
            if name == "engine" || mayRaise { setpriority(kind, id_t(thread), usual + steps) }
            Cores.setTimeSlice(ofThread: thread, nanos: sliceNanos)
        }
    }

    /// CAP_SYS_NICE is bit 23. It counts only outside user namespaces, where the identity map covers all ids.
    private static let hasNiceCapability: Bool = {
        let mask: String? = KernelFile.words("/proc/self/status").drop { $0 != "CapEff:" }.dropFirst().first
        return (mask.flatMap { UInt64($0, radix: 16) } ?? 0) & 1 << 23 != 0
            && KernelFile.words("/proc/self/uid_map") == ["0", "0", "4294967295"]
    }()

    /// The CPU time of the root alone, for one system call; nil once it is gone.
    package var rootCPUNanos: Int? { Clock.cpuNanos(ofProcess: root) }

    private static func threads(of process: Int32) -> [Int32] {
        ((try? Files.list("/proc/\(process)/task")) ?? []).compactMap { Int32($0.name) }
    }

    /// Later passes find threads that were started by one that had not been visited yet.
    private func forEachThread(_ body: (Int32) -> Void) {
        var visited: Set<Int32> = []
        for _ in 0..<4 {
            let threads = processes.flatMap(Self.threads).filter { visited.insert($0).inserted }
            if threads.isEmpty { return }
            threads.forEach(body)
        }
    }
}
