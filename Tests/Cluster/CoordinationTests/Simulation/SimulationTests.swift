// Three masters, four workers and a gateway under one seed each: clocks that run apart, messages that are late, lost and doubled, processes that
// freeze, die and come back without their disks, sources that move and lie. Then everything heals, and all must be served.
import Coordination
import Foundation
import Testing

@Suite struct SimulationTests {
    static let units = ["a", "b", "c"]
    static let datasets = ["a/x", "a/y", "b/x", "c/x"]
    static let replicas = ["a/x": 1, "a/y": 3, "b/x": 2, "c/x": 2]

    final class Cluster {
        let world: World
        let store: SimulatedStore
        let masters: [SimulatedMaster]
        let workers: [SimulatedWorker]
        let sources: [String: SimulatedSource]
        var map = RoutingMap()
        var answers = 0

        init(seed: UInt64) {
            let world = World(seed: seed)
            let store = SimulatedStore(world)
            var sources = Dictionary(uniqueKeysWithValues: SimulationTests.datasets.map { ($0, SimulatedSource()) })
            for name in SimulatedShards.names { sources[name] = sources["c/x"] }
            let masters = (0..<3).map { SimulatedMaster("m\($0)", world, store, units: SimulationTests.units) }
            self.world = world
            self.store = store
            self.sources = sources
            self.masters = masters
            workers = (0..<4).map { SimulatedWorker("w\($0)", world, store, masters, sources) }
            hear()
            move()
            ask()
        }

        /// The gateway's map is some time old, and older while it is cut off.
        private func hear() {
            world.after(100) { [self] in
                if !world.strikes(oneIn: 4) {
                    let seen = store.snapshot()
                    var map = RoutingMap()
                    for report in seen.reports { map.worker(report) }
                    for (unit, names) in seen.assignments { map.assign(unit, names) }
                    for (dataset, set) in seen.sets { map.ready(String(dataset.prefix { $0 != "/" }), dataset: dataset, token: set.ready.token) }
                    world.after(world.below(300)) { [self] in self.map = map }
                }
                hear()
            }
        }

        private func move() {
            world.after(1_000 + world.below(4_000)) { [self] in
                if world.isHostile { sources[SimulationTests.datasets[world.below(4)]]?.advance() }
                move()
            }
        }

        private func ask() {
            world.after(250) { [self] in
                for unit in SimulationTests.units { check(unit) }
                ask()
            }
        }

        /// What a client is answered is a whole set that was READY, or the source's own rows.
        private func check(_ unit: String) {
            guard let report = map.route(unit, turn: answers).first(where: { route in workers.contains { $0.name == route.name && $0.isUp } }),
                let worker = workers.first(where: { $0.name == report.name })
            else { return }
            answers += 1
            for dataset in SimulationTests.datasets where dataset.hasPrefix(unit + "/") {
                guard let held = worker.held[dataset] else { continue }
                if !(store.history[dataset]?.contains(held.version) ?? false) {
                    store.breach("\(worker.name) answers \(dataset) from \(held.version), which was never READY")
                }
                if held.rows != SimulatedSource.rows(held.version) { store.breach("\(worker.name) answers a part of \(dataset)") }
            }
        }

        func heal() {
            world.isHostile = false
            world.run(until: world.nowMS + 40_000)
            if masters.filter(\.isLeading).count != 1 { store.breach("\(masters.filter(\.isLeading).count) masters lead in the end") }
            SimulatedShards.checkHealed(store, workers, newest: sources["c/x"]?.version)
            for unit in SimulationTests.units {
                let best = map.route(unit, turn: 0).first
                for dataset in SimulationTests.datasets where dataset.hasPrefix(unit + "/") {
                    let names = store.assignments[dataset] ?? []
                    if names.count != SimulationTests.replicas[dataset] { store.breach("\(dataset) is held by \(names) in the end") }
                    if !names.contains(best?.name ?? "") { store.breach("no worker has all of \(unit), or it is routed past that one") }
                    if Set(map.rank(unit, datasets: [dataset]).best.map(\.name)) != Set(names) { store.breach("not all copies of \(dataset) are asked") }
                    let newest = sources[dataset]?.version
                    let versions = workers.filter { names.contains($0.name) }.map { $0.held[dataset]?.version }
                    if !versions.allSatisfy({ $0 == newest }) { store.breach("\(dataset) is at \(versions) in the end, its source at \(newest ?? 0)") }
                }
            }
        }
    }

    @Test func nothingForbiddenHappensUnderAnySeed() {
        var refusals = 0
        let count: UInt64 = ProcessInfo.processInfo.environment["LEIBRIX_SOAK"] == nil ? 150 : 10_000
        for seed in 0..<count {
            let cluster = Cluster(seed: seed)
            cluster.world.run(until: 25_000)
            cluster.heal()
            refusals += cluster.store.refusals
            #expect(cluster.store.breaches.isEmpty, "seed \(seed): \(cluster.store.breaches.joined(separator: "\n"))")
            #expect(cluster.answers > 20, "seed \(seed)")
        }
        // Leaders that were none any more have tried.
        #expect(refusals > 0)
    }
}
