internal import Base
internal import Platform
internal import Testing

@testable internal import StreamEngine

@Suite struct NUMAPlacementTests {
    @Test func pinsToTheFirstNodeThatIsAllowed() async throws {
        let processor: Int = try #require(Cores.current)
        let seen: [Int?] = try await BlockingPool(name: "pinned", threads: 1).run {
            NUMAPlacement([[Int32(processor)], [100_000]], turn: 1).pin(avoiding: -1)
            return [Cores.count, Cores.current]
        }
        #expect(seen == [1, processor])
    }

    @Test(.enabled(if: Files.exists("/sys/devices/system/node/node0"), "this machine shows no NUMA nodes"))
    func readsTheTopology() throws {
        let processor: Int32 = Int32(try #require(Cores.current))
        #expect(NUMAPlacement.system.count { $0.contains(processor) } == 1)
    }
}
