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

    var processes: [Int32] {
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
