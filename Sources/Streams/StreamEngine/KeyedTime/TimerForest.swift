/// Many small heaps of deadlines in one array: a skew heap each, known by its root, which is 0 when it is empty.
/// Operations take O(log n) amortized.
struct TimerForest {
    struct Timer {
        var time: Int64
        /// Orders timers of one time.
        var serial: Int64
        var owner: Memory = .absent
    }

    private struct Node {
        var timer: Timer
        var left = 0
        var right = 0
    }

    /// Node 0 is the parent of the heap that is being merged.
    private var nodes = [Node(timer: Timer(time: 0, serial: 0))]
    /// Free nodes are linked by `left`.
    private var free = 0

    var byteCount: Int { nodes.capacity * MemoryLayout<Node>.stride }

    func earliest(_ root: Int) -> Timer? { root == 0 ? nil : nodes[root].timer }

    /// Returns the new root.
    mutating func add(_ timer: Timer, to root: Int) -> Int {
        var node = free
        if node == 0 {
            node = nodes.count
            nodes.append(Node(timer: timer))
        } else {
            free = nodes[node].left
            nodes[node] = Node(timer: timer)
        }
        return merge(root, node)
    }

    /// Returns the new root.
    mutating func removeEarliest(_ root: Int) -> Int {
        let rest = merge(nodes[root].left, nodes[root].right)
        (nodes[root].left, free) = (free, root)
        return rest
    }

    private mutating func merge(_ first: Int, _ second: Int) -> Int {
        var (earlier, later, parent) = (first, second, 0)
        while earlier != 0 && later != 0 {
            let (one, other) = (nodes[earlier].timer, nodes[later].timer)
            if (other.time, other.serial) < (one.time, one.serial) { swap(&earlier, &later) }
            let right = nodes[earlier].right
            nodes[parent].left = earlier
            nodes[earlier].right = nodes[earlier].left
            (parent, earlier) = (earlier, right)
        }
        nodes[parent].left = earlier + later
        return nodes[0].left
    }
}
