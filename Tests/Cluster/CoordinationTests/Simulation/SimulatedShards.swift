import Coordination

/// One dataset in three shards of two copies each.
enum SimulatedShards {
    static let whole = "s/x"
    static let names = (0..<3).map { "\(whole)#\($0)" }

    static func unit(_ name: String, token: Int64?) -> MasterMachine.Unit {
        var unit = MasterMachine.Unit(copies: 2, ready: token.map { [name: $0] } ?? [:], parent: "s//3.\(name.suffix(1))")
        unit.family = "s//3"
        return unit
    }

    /// The version that a dataset's next load reads; nil for the newest.
    static func wanted(_ name: String, _ store: SimulatedStore, isImpatient: Bool) -> Int? {
        guard names.contains(name) else { return nil }
        let mark = ShardRule.wanted(isFirst: name == names[0], first: store.sets[names[0]]?.ready.mark, whole: store.sets[whole]?.ready.mark, isImpatient: isImpatient)
        return mark.flatMap { Int($0) }
    }

    /// In the transaction that made a set READY.
    static func complete(_ store: SimulatedStore) {
        guard ShardRule.completes(names.map { store.sets[$0]?.ready.mark }, whole: store.sets[whole]?.ready.mark), var set = store.sets[names[0]] else { return }
        if names.contains(where: { store.sets[$0]?.version != set.version }) { store.breach("\(whole) is READY with shards of several versions") }
        set.ready.token = (store.sets[whole]?.ready.token ?? 0) + 1
        store.publish(whole, set)
    }

    static func checkHealed(_ store: SimulatedStore, _ workers: [SimulatedWorker], newest: Int?) {
        if store.sets[whole]?.version != newest { store.breach("\(whole) is not at its source's version in the end") }
        for name in names where workers.compactMap({ $0.held[name]?.version }) != [newest, newest] { store.breach("\(name) has not its two copies in the end") }
        if workers.contains(where: { worker in names.allSatisfy { worker.held[$0] != nil } }) { store.breach("one worker holds all shards in the end") }
    }
}
