internal import CNUMA
internal import Platform
internal import Synchronization

/// The NUMA node of one worker thread. Linux puts a page on the node that first writes it, so a thread that stays on
/// its node and allocates its own state finds that state in local memory.
struct NUMAPlacement {
    static let system: [[Int32]] = nodes(in: "/sys/devices/system/node")
    private static let workers: Atomic<Int> = Atomic(0)

    /// Each node's processors, the preferred node first. The others serve when the process is kept off that one.
    private let nodes: [[Int32]]

    /// Workers take the nodes in turn.
    init(_ nodes: [[Int32]] = system, turn: Int = workers.wrappingAdd(1, ordering: .relaxed).oldValue) {
        self.nodes = nodes.indices.map { nodes[($0 + turn) % nodes.count] }
    }

    /// Pins the calling thread to its node, without the processor of the thread that it works beside.
    func pin(avoiding processor: Int) {
        for node in nodes {
            let others: [Int32] = node.filter { $0 != processor }
            if unsafe lbx_numa_pin(others, others.count) { return }
        }
        Cores.avoid(processor)
    }

    private static func nodes(in folder: String) -> [[Int32]] {
        func numbers(_ path: String, _ prefix: String) -> [Int32] {
            let names: [String] = ((try? Files.list(path)) ?? []).map(\.name).filter { $0.hasPrefix(prefix) }
            return names.compactMap { Int32($0.dropFirst(prefix.count)) }.sorted()
        }
        return numbers(folder, "node").map { numbers("\(folder)/node\($0)", "cpu") }.filter { !$0.isEmpty }
    }
}
