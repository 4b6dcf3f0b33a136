import Base
import Glibc
import Platform
import Testing

@Suite struct RecoverySimulationTests {
    private static let isSoak = unsafe getenv("LEIBRIX_SOAK") != nil
    private static let pool = BlockingPool(name: "simulation", threads: 2)

    /// 233: a copy that is behind meets the number of a lost entry.
    @Test(arguments: isSoak ? Array(UInt64(0)..<2_000) : Array(UInt64(0)..<12) + [233])
    func restoresAreExactOrRefused(seed: UInt64) async throws {
        try await Self.pool.run { () throws(LeibrixError) in
            do { try RecoverySimulation(seed: seed).run() } catch {
                throw LeibrixError(.internal, "seed \(seed): \(error)")
            }
        }
    }
}
