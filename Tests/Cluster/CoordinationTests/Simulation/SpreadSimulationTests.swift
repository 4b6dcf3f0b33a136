// One dataset spread by date, with two copies, under one seed each. Its source gains days and drops old ones; loads and
// news take their time; leaders change; workers join, drain, and go down one at a time, with or without their disks. No
// statement may fail or miss a period, and in the end each period has exactly its copies.
import Coordination
import Foundation
import Testing

@Suite struct SpreadSimulationTests {
    private final class Worker {
        let name: String
        var isUp: Bool
        var isDraining = false
        var isLoading = false
        /// A version of the source, and the periods that it has of it.
        var state: (version: Int, periods: Set<Int64>)?
        /// States that it has left, for statements that still read them.
        var earlier: [Int: Set<Int64>] = [:]

        init(_ name: String, isUp: Bool) { (self.name, self.isUp) = (name, isUp) }
    }

    /// Version n of the source is also its token.
    private struct Store {
        var candidate: Int?
        var served: (version: Int, workers: [String])?
        var placement = SpreadPlacement()
        var reports: [String: WorkerReport] = [:]
    }

    private final class Cluster {
        static let name = "t/d#0"

        let world: World
        let strategy: SpreadStrategy
        let workers: [Worker] = (0..<5).map { Worker("w\($0)", isUp: $0 < 3) }
        var machine = SpreadMachine(patienceMS: 4_000)
        var store = Store()
        /// The store as workers have heard of it.
        var heard = Store()
        var source = 1
        var answers = 0
        var breaches: [String] = []

        init(seed: UInt64) {
            world = World(seed: seed)
            strategy = SpreadStrategy.allCases[Int(seed % 3)]
            every(300, lead)
            every(100, ask)
            every(1_500, disturb)
            every(50) { [self] in world.after(40) { [self, store] in heard = store } }
            for worker in workers { every(200) { [self] in work(worker) } }
        }

        static func rows(_ version: Int) -> [Int64: Int64] {
            Dictionary(uniqueKeysWithValues: (version..<version + 18).map { (Int64($0), Int64(100 + $0 * 37 % 50)) })
        }

        private func every(_ milliseconds: Int, _ body: @escaping () -> Void) {
            world.after(milliseconds / 2 + world.below(milliseconds)) { [self] in
                body()
                every(milliseconds, body)
            }
        }

        private func lead() {
            if world.strikes(oneIn: 60) { machine = SpreadMachine(patienceMS: 4_000) }
            machine.observe(Array(store.reports.values), datasets: [Self.name], nowMS: world.nowMS)
            guard let candidate = store.candidate else { return }
            let dataset = SpreadMachine.Dataset(
                strategy: strategy, copies: 2, token: Int64(candidate), rows: Self.rows(candidate),
                servedRows: store.served?.version == candidate ? nil : store.served.map { Self.rows($0.version) } ?? [:]
            )
            let decision = machine.decide(Self.name, dataset, placement: store.placement, nowMS: world.nowMS)
            if decision.servesCandidate { store.served = (candidate, store.placement.workers) }
            store.placement = decision.placement
        }

        private func work(_ worker: Worker) {
            guard worker.isUp else { return }
            var report = WorkerReport(name: worker.name, address: "", isDraining: worker.isDraining)
            report.periods = [Self.name: worker.state?.periods ?? []]
            if let version = worker.state?.version, version == heard.candidate {
                report.serving = [Self.name: Int64(version)]
            }
            store.reports[worker.name] = report
            guard !worker.isLoading else { return }
            let placed = heard.placement.periods(at: worker.name)
            let mayAdvance = worker.state?.version == heard.candidate && heard.candidate == heard.served?.version
            let version = mayAdvance ? source : heard.candidate ?? source
            let periods = placed.intersection(Self.rows(version).keys)
            guard worker.state?.version != version || worker.state?.periods != periods else { return }
            worker.isLoading = true
            world.after(20 + world.below(900)) { [self] in
                worker.isLoading = false
                // The leader refuses a load that another has overtaken.
                guard worker.isUp, version >= store.candidate ?? 0 else { return }
                store.candidate = version
                if let old = worker.state, old.version != version { worker.earlier[old.version] = old.periods }
                worker.state = (version, periods)
            }
        }

        /// Whether the loss of any one worker leaves a copy of each period, at both states.
        private var isRedundant: Bool {
            guard let version = store.served?.version, version == store.candidate, version == source else {
                return false
            }
            return store.placement.extras.isEmpty && store.placement.holders.count == Self.rows(version).count
                && store.placement.holders.allSatisfy { period, names in
                    names.count == 2
                        && workers.filter { names.contains($0.name) }.allSatisfy {
                            $0.isUp && $0.state?.version == version && $0.state?.periods.contains(period) == true
                        }
                }
        }

        private func disturb() {
            guard world.isHostile else { return }
            let (worker, others) = (workers[world.below(workers.count)], workers.count { $0.isUp && !$0.isDraining })
            if !worker.isUp || worker.isDraining {
                (worker.isUp, worker.isDraining) = (true, false)
            } else if isRedundant, others > 2, world.below(3) == 0 {
                worker.isDraining = true
            } else if isRedundant, others > 2 {
                // It goes down a moment later, perhaps in the middle of a refresh.
                world.after(world.below(700)) { [self] in stop(worker) }
            }
            if world.below(2) == 0 { source += 1 }
        }

        private func stop(_ worker: Worker) {
            (worker.isUp, worker.earlier) = (false, [:])
            if world.below(3) == 0 { worker.state = nil }
            world.after(1_000) { [self] in if !worker.isUp { store.reports[worker.name] = nil } }
        }

        private func ask() {
            guard let (version, former) = heard.served else { return }
            let start = Int64(version + world.below(18))
            let needed = Set(Self.rows(version).keys.filter { $0 >= start })
            let held = heard.reports.mapValues { $0.periods[Self.name] ?? [] }
            var read = SpreadRead(needed: needed, heard.placement, formerWorkers: former, turn: answers)
            var answered: [Int64] = []
            while case .ask(let shares) = read.next(SpreadRead.Cluster(placement: heard.placement, held: held)) {
                for share in shares { answered += answer(share, at: version, &read) }
            }
            answers += 1
            guard answered.filter(needed.contains).sorted() != needed.sorted(), breaches.count < 5 else { return }
            breaches.append("\(world.nowMS) ms: \(answered.sorted()) answer for \(needed.sorted())")
        }

        private func answer(_ share: SpreadRead.Share, at version: Int, _ read: inout SpreadRead) -> [Int64] {
            guard let worker = workers.first(where: { $0.name == share.worker && $0.isUp }) else {
                read.fail(share)
                return []
            }
            let own = worker.state?.version == version ? worker.state?.periods : worker.earlier[version]
            let lacking = Set(share.periods).intersection(Self.rows(version).keys).subtracting(own ?? [])
            guard own != nil, lacking.isEmpty else {
                read.refuse(share, lacking: own == nil ? [] : lacking)
                return []
            }
            return share.periods
        }

        func heal() {
            world.isHostile = false
            world.run(until: world.nowMS + 20_000)
            if !isRedundant { breaches.append("in the end it is at \(store) of \(source)") }
            for worker in workers where worker.isUp {
                if worker.state?.periods ?? [] != store.placement.periods(at: worker.name) {
                    breaches.append("\(worker.name) has other periods than its own in the end")
                }
                if worker.isDraining, store.placement.workers.contains(worker.name) {
                    breaches.append("\(worker.name) is not drained in the end")
                }
            }
        }
    }

    @Test func noStatementFailsOrMissesAPeriodUnderAnySeed() {
        let count: UInt64 = ProcessInfo.processInfo.environment["LEIBRIX_SOAK"] == nil ? 15 : 3_000
        for seed in 0..<count {
            let cluster = Cluster(seed: seed)
            cluster.world.run(until: 60_000)
            cluster.heal()
            #expect(cluster.breaches.isEmpty, "seed \(seed): \(cluster.breaches.joined(separator: "\n"))")
            #expect(cluster.answers > 300 && cluster.source > 5, "seed \(seed)")
        }
    }
}
