// Time, chance and the network of a simulated cluster. Everything that happens is an entry in one queue, drawn by one seed: a failure is found
// again by its number.
import Platform

final class World {
    private struct Entry {
        var atMS: Int64
        var order: Int
        var body: () -> Void
    }

    private(set) var nowMS: Int64 = 0
    private var chance: SeededGenerator
    /// A heap, the next entry first.
    private var entries: [Entry] = []
    private var order = 0
    /// Faults stop when the cluster is to heal.
    var isHostile = true

    init(seed: UInt64) { chance = SeededGenerator(seed: seed) }

    func below(_ bound: Int) -> Int { Int(chance.next() % UInt64(bound)) }
    /// One time in `times`, while there are faults at all.
    func strikes(oneIn times: Int) -> Bool { isHostile && below(times) == 0 }

    func after(_ milliseconds: Int, _ body: @escaping () -> Void) {
        order += 1
        entries.append(Entry(atMS: nowMS + Int64(milliseconds), order: order, body: body))
        var child = entries.count - 1
        while child > 0, isEarlier(child, (child - 1) / 2) {
            entries.swapAt(child, (child - 1) / 2)
            child = (child - 1) / 2
        }
    }

    private func isEarlier(_ a: Int, _ b: Int) -> Bool { (entries[a].atMS, entries[a].order) < (entries[b].atMS, entries[b].order) }

    /// A message: late, lost or doubled as chance has it.
    func send(_ body: @escaping () -> Void) {
        if strikes(oneIn: 30) { return }
        after(1 + below(isHostile && below(20) == 0 ? 8_000 : 15), body)
        if strikes(oneIn: 40) { after(1 + below(500), body) }
    }

    func run(until endMS: Int64) {
        while let first = entries.first, first.atMS <= endMS {
            let last = entries.removeLast()
            if !entries.isEmpty {
                entries[0] = last
                sink()
            }
            nowMS = first.atMS
            first.body()
        }
        nowMS = endMS
    }

    private func sink() {
        var parent = 0
        while true {
            var least = parent
            for child in parent * 2 + 1...parent * 2 + 2 where child < entries.count && isEarlier(child, least) { least = child }
            if least == parent { return }
            entries.swapAt(least, parent)
            parent = least
        }
    }
}
