/// Cuts a graph of steps into layers that are transactions and layers that are not, from its end. O(nodes + edges).
enum Layering {
    struct Layer: Equatable {
        let isTransaction: Bool
        var nodes: [Int] = []
    }

    /// `isTransactional` is nil for a node that fits any layer. An edge leads from an earlier node to a later one.
    /// A cycle, as of two functions that call each other, is cut at one of its nodes.
    static func layers(_ isTransactional: [Bool?], _ edges: [(Int, Int)]) -> [Layer] {
        var earlier = [[Int]](repeating: [], count: isTransactional.count)
        var laterCounts = [Int](repeating: 0, count: isTransactional.count)
        var later = earlier
        for (first, second) in edges {
            earlier[second].append(first)
            later[first].append(second)
            laterCounts[first] += 1
        }
        var ready: [Bool?: [Int]] = Dictionary(grouping: laterCounts.indices.filter { laterCounts[$0] == 0 }) {
            isTransactional[$0]
        }
        var isPlaced = [Bool](repeating: false, count: isTransactional.count)
        var (layers, left) = ([Layer(isTransaction: false)], isTransactional.count)
        while left > 0 {
            let isTransaction: Bool = layers[layers.count - 1].isTransaction
            guard let node = ready[nil]?.popLast() ?? ready[isTransaction]?.popLast() else {
                if ready[!isTransaction]?.isEmpty == false {
                    layers.append(Layer(isTransaction: !isTransaction))
                } else if let node = nodeOfCycle(later, isPlaced) {
                    laterCounts[node] = 0
                    ready[isTransactional[node], default: []].append(node)
                }
                continue
            }
            layers[layers.count - 1].nodes.append(node)
            (isPlaced[node], left) = (true, left - 1)
            for first in earlier[node] {
                laterCounts[first] -= 1
                if laterCounts[first] == 0 { ready[isTransactional[first], default: []].append(first) }
            }
        }
        return layers.reversed().map { Layer(isTransaction: $0.isTransaction, nodes: $0.nodes.reversed()) }
            .filter { !$0.nodes.isEmpty }
    }

    /// Every node that is left has a later one that is left, so a walk comes back to one.
    private static func nodeOfCycle(_ later: [[Int]], _ isPlaced: [Bool]) -> Int? {
        var (node, seen) = (isPlaced.lastIndex(of: false), Set<Int>())
        while let current = node, seen.insert(current).inserted { node = later[current].first { !isPlaced[$0] } }
        return node
    }
}
