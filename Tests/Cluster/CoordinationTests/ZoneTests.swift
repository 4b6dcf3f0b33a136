import Coordination
import Testing

@Suite struct ZoneTests {
    /// A name's first letter is its zone.
    private let workers = ["a1", "a2", "a3", "b1", "b2", "c1"].map {
        PlacementCandidate($0, zone: String($0.prefix(1)))
    }

    private func zones(_ names: [String]) -> Int { Set(names.map(\.first)).count }

    @Test(arguments: PlacementStrategies.names, 2...4) func replicasGoToDifferentZones(name: String, copies: Int) throws
    {
        let strategy = try #require(PlacementStrategies.named(name))
        let units = (0..<20).map { PlacementUnit("u\($0)", copies: copies) }
        let crowded = Dictionary(uniqueKeysWithValues: units.map { ($0.name, ["a1", "a2", "a3"]) })
        for current in [[:], crowded] {
            let placed = strategy.place(units, on: workers, current: current)
            #expect(
                placed.count == 20
                    && placed.values.allSatisfy { Set($0).count == copies && zones($0) == min(copies, 3) })
        }
    }

    @Test(arguments: SpreadStrategy.allCases) func soDoThoseOfAPeriod(strategy: SpreadStrategy) {
        let rows = Dictionary(uniqueKeysWithValues: (0..<60).map { (Int64($0), Int64(10)) })
        for current in [[:], rows.mapValues { _ in ["a1", "a2"] }] {
            let placed = strategy.place(rows, of: "t/d", copies: 2, on: workers, current: current)
            #expect(placed.count == 60 && placed.values.allSatisfy { $0.count == 2 && zones($0) == 2 })
        }
    }

    @Test func aStandbyLeavesItsPrimarysZoneUnlessThatHasFailed() {
        var reports: [String: WorkerReport] = [:]
        for worker in workers.prefix(4) {
            reports[worker.name] = WorkerReport(name: worker.name, address: "")
            reports[worker.name]?.link = ""
            reports[worker.name]?.zone = worker.zone
        }
        let alone = HomeRecord(origin: "o", primary: .init(worker: "a1", id: "1"))
        var home = HomeState(worker: "a1", wantsStandby: true)
        (home.copies, home.opened) = (["1": alone], "1")
        #expect(home.step(alone, tenant: "t", workers: reports) == .copy(alone.with(standby: nil), to: "b1"))

        let near = alone.with(standby: .init(worker: "a2", id: "2"))
        (home.copies, home.feeding) = (["1": near], near.standby)
        #expect(home.step(near, tenant: "t", workers: reports) == .write(near.with(standby: nil)))
        home.unreachable = ["b1"]
        #expect(home.step(near, tenant: "t", workers: reports) == nil)
    }

    @Test func aStoppingWorkerGivesUpItsPeriods() {
        var reports = ["w1", "w2"].map { WorkerReport(name: $0, address: "") }
        reports[0].isStopping = true
        var machine = SpreadMachine(patienceMS: 60_000)
        machine.observe(reports.compactMap { WorkerReport(json: $0.json) }, datasets: ["t/d"], nowMS: 0)
        let dataset = SpreadMachine.Dataset(
            strategy: .roundRobin, copies: 1, token: 1, rows: [1: 1, 2: 1], servedRows: nil)
        let before = SpreadPlacement(holders: [1: ["w1"], 2: ["w2"]], extras: [:])
        #expect(
            machine.decide("t/d", dataset, placement: before, nowMS: 0).placement.holders == [1: ["w2"], 2: ["w2"]])
    }
}
