import Base
import Coordination
import Platform
import Testing
import Waiting

@Suite struct SpreadTests {
    private typealias Holders = [Int64: [String]]

    /// Between 120 and 240 days of 500 to 1,500 rows.
    private static func days(seed: UInt64) -> [Int64: Int64] {
        var random = SeededGenerator(seed: seed)
        let days = (0..<Int64(120 + random.next() % 120)).map { (19_000 + $0, Int64(500 + random.next() % 1_000)) }
        return Dictionary(uniqueKeysWithValues: days)
    }

    private func place(
        _ strategy: SpreadStrategy, _ rows: [Int64: Int64], copies: Int, on workers: Range<Int>, from current: Holders
    ) -> Holders {
        strategy.place(
            rows, of: "t/d", copies: copies, on: workers.map { PlacementCandidate("w\($0)") }, current: current)
    }

    /// The worker of each copy that has to be loaded.
    private func loads(_ old: Holders, _ new: Holders) -> [String] {
        new.flatMap { period, workers in workers.filter { old[period]?.contains($0) != true } }
    }

    @Test(arguments: SpreadStrategy.allCases, 1...3)
    func aNewWorkerTakesItsShareAndNothingElseMoves(strategy: SpreadStrategy, copies: Int) {
        for seed in UInt64(0)..<sized(6, soak: 100) {
            let rows = Self.days(seed: seed)
            var placed = place(strategy, rows, copies: copies, on: 0..<copies, from: [:])
            for count in copies + 1...7 {
                let next = place(strategy, rows, copies: copies, on: 0..<count, from: placed)
                let moved = loads(placed, next)
                let share = Double(moved.count * count) / Double(rows.count * copies)
                #expect(Set(moved) == ["w\(count - 1)"], "seed \(seed), \(count) workers")
                #expect(abs(share - 1) < (strategy == .hash ? 0.7 : 0.35), "seed \(seed), \(count) workers")
                #expect(next.count == rows.count && next.values.allSatisfy { Set($0).count == copies })
                #expect(place(strategy, rows, copies: copies, on: 0..<count, from: next) == next, "seed \(seed)")
                placed = next
            }
        }
    }

    /// Also after workers came one by one: of six periods for each worker, none answers for more than twelve.
    @Test(arguments: [SpreadStrategy.roundRobin, .capacity], 1...2)
    func everyRangeIsDivided(strategy: SpreadStrategy, copies: Int) {
        for seed in UInt64(0)..<sized(6, soak: 100) {
            let rows = Self.days(seed: seed)
            var placed: Holders = [:]
            for count in 1...7 {
                placed = place(strategy, rows, copies: copies, on: 0..<count, from: placed)
                let asked = placed.sorted { $0.key < $1.key }.map { $0.value[0] }
                let busiest = (0...asked.count - 6 * count).map { start in
                    Dictionary(asked[start..<start + 6 * count].map { ($0, 1) }, uniquingKeysWith: +).values.max() ?? 0
                }
                #expect(busiest.allSatisfy { $0 <= 12 }, "seed \(seed), \(count) workers")
            }
        }
    }

    @Test(arguments: SpreadStrategy.allCases, 1...2)
    func aLossMovesWhatWasThere(strategy: SpreadStrategy, copies: Int) {
        let rows = Self.days(seed: 1)
        let placed = place(strategy, rows, copies: copies, on: 0..<5, from: [:])
        let moved = loads(placed, place(strategy, rows, copies: copies, on: 1..<5, from: placed))
        #expect(moved.count == placed.values.count { $0.contains("w0") } && Set(moved).count == 4)
    }

    @Test(arguments: SpreadStrategy.allCases)
    func aMovingWindowMovesNoPeriod(strategy: SpreadStrategy) {
        var rows = Self.days(seed: 2)
        var placed = place(strategy, rows, copies: 2, on: 0..<4, from: [:])
        for step in Int64(0)..<60 {
            rows[19_000 + step + Int64(rows.count)] = rows.removeValue(forKey: 19_000 + step)
            let next = place(strategy, rows, copies: 2, on: 0..<4, from: placed)
            #expect(loads(placed, next).count == 2)
            placed = next
        }
    }

    @Test func capacityDecidesTheShare() {
        let rows = Self.days(seed: 3)
        func shares(copies: Int) -> [Double] {
            let workers = zip(0..., [1, 3, 12]).map { PlacementCandidate("w\($0)", capacityBytes: $1 << 30) }
            let placed = SpreadStrategy.capacity.place(rows, of: "t/d", copies: copies, on: workers, current: [:])
            return workers.map { worker in
                let own = rows.filter { placed[$0.key]?.contains(worker.name) == true }
                return Double(own.values.reduce(0, +)) / Double(rows.values.reduce(0, +))
            }
        }
        #expect(zip(shares(copies: 1), [0.0625, 0.1875, 0.75]).allSatisfy { abs($0 - $1) < 0.02 })
        // The largest can hold each period only once.
        #expect(zip(shares(copies: 2), [0.25, 0.75, 1]).allSatisfy { abs($0 - $1) < 0.03 })
    }

    @Test func placementsAndReportsAreReadAsWritten() throws {
        let holders: Holders = [SpreadPlacement.undated: ["b", "a"], -3: ["a"], 20_000: ["c"]]
        let placement = SpreadPlacement(holders: holders, extras: [20_000: ["a"]])
        #expect(SpreadPlacement(json: try JSON.parse(placement.json.text())) == placement)
        var report = WorkerReport(name: "a", address: "")
        report.periods = ["t/d#0": placement.periods(at: "a")]
        #expect(WorkerReport(json: try JSON.parse(report.json.text()))?.periods == ["t/d#0": [.min, -3, 20_000]])
    }

    @Test func aStatementAsksTheHoldersOfItsRangeAndThenTheirReplicas() {
        let placement = SpreadPlacement(holders: [1: ["a", "b"], 2: ["b", "c"], 3: ["c", "a"], 4: ["a", "c"]])
        let held = Dictionary(uniqueKeysWithValues: placement.workers.map { ($0, placement.periods(at: $0)) })
        let cluster = SpreadRead.Cluster(placement: placement, held: held)
        func shares(_ read: inout SpreadRead) -> [SpreadRead.Share] {
            if case .ask(let shares) = read.next(cluster) { shares } else { [] }
        }
        var read = SpreadRead(needed: [1, 2], placement)
        let first = shares(&read)
        #expect(first.map(\.worker) == ["a", "b"] && first.map(\.periods) == [[1, 4], [2]])
        read.fail(first[0])
        let second = shares(&read)
        #expect(second.map(\.worker) == ["b"] && second.map(\.periods) == [[1]])
        read.refuse(second[0], lacking: [1])
        read.refuse(shares(&read)[0], lacking: [1])
        #expect(read.next(cluster) == .unserved(period: 1, mayPass: true))

        var today = SpreadRead(needed: [4], placement, turn: 1)
        #expect(shares(&today).map(\.worker) == ["c"])
    }
}
