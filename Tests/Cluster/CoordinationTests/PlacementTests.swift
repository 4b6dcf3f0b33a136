import Coordination
import Testing

@Suite struct PlacementTests {
    static let units = (0..<60).map { PlacementUnit("t\($0)", copies: 2, bytes: Int64($0) * 100) }

    func workers(_ names: Range<Int>) -> [PlacementCandidate] { names.map { PlacementCandidate("w\($0)", capacityBytes: 10_000) } }

    func moved(_ old: [String: [String]], _ new: [String: [String]]) -> Int {
        new.reduce(0) { $0 + Set($1.value).subtracting(old[$1.key] ?? []).count }
    }

    @Test(arguments: PlacementStrategies.names)
    func everyCopyHasAWorkerOfItsOwn(name: String) throws {
        let strategy = try #require(PlacementStrategies.named(name))
        let placed = strategy.place(Self.units, on: workers(0..<5), current: [:])
        #expect(placed.count == 60 && placed.values.allSatisfy { Set($0).count == 2 })
        let few = strategy.place(Self.units, on: workers(0..<1), current: placed)
        #expect(few.values.allSatisfy { $0 == ["w0"] })
        #expect(strategy.place(Self.units, on: workers(0..<5), current: placed) == placed)
    }

    /// One of six workers has a sixth of all copies: 20. Nothing else has to move.
    @Test(arguments: PlacementStrategies.names)
    func aNewcomerMovesLittle(name: String) throws {
        let strategy = try #require(PlacementStrategies.named(name))
        let old = strategy.place(Self.units, on: workers(0..<5), current: [:])
        let new = strategy.place(Self.units, on: workers(0..<6), current: old)
        let count = moved(old, new)
        #expect(count > 5 && count < 40)
        #expect(new.values.joined().filter { $0 == "w5" }.count >= count - 2)
    }

    @Test(arguments: PlacementStrategies.names)
    func aLossMovesWhatWasThere(name: String) throws {
        let strategy = try #require(PlacementStrategies.named(name))
        let old = strategy.place(Self.units, on: workers(0..<5), current: [:])
        let lost = old.values.joined().filter { $0 == "w0" }.count
        #expect(moved(old, strategy.place(Self.units, on: workers(1..<5), current: old)) <= lost + 2)
    }

    @Test func capacityCounts() {
        let workers = [PlacementCandidate("small", capacityBytes: 1_000), PlacementCandidate("large", capacityBytes: 9_000)]
        let units = (0..<100).map { PlacementUnit("t\($0)", copies: 1, bytes: 10) }
        let placed = LeastLoaded(byCapacity: true).place(units, on: workers, current: [:])
        #expect((5...15).contains(placed.values.filter { $0 == ["small"] }.count))
    }
}
