import Base
import Glibc
import Platform
import Testing

@Suite struct RecoverySimulationTests {
    private static let isSoak = unsafe getenv("LEIBRIX_SOAK") != nil
    private static let pool = BlockingPool(name: "simulation", threads: 2)

    @Test(arguments: 0..<UInt64(isSoak ? 2_000 : 12)) func restoresAreExactOrRefused(seed: UInt64) async throws {
        try await Self.pool.run { () throws(LeibrixError) in
            do { try RecoverySimulation(seed: seed).run() } catch {
                throw LeibrixError(.internal, "seed \(seed): \(error)")
            }
        }
    }
}
