/// Process ids in a cluster. Each worker counts within a block of its own, so an id is unique and names its worker.
public enum SessionNumbers {
    /// Below them are the ids of workers without a block, and above them those of sinks.
    public static let blocks: ClosedRange<Int> = 1...2_000
    /// Ten times the largest max_connections.
    private static let blockSize: Int = 1_000_000

    public static func range(ofBlock block: Int) -> ClosedRange<Int32> {
        Int32(block * blockSize + 1)...Int32((block + 1) * blockSize - 1)
    }

    public static func block(of number: Int32) -> Int { Int(number) / blockSize }

    /// The block that a starting worker is to claim: its last one, an unclaimed one, or that of the worker which
    /// started longest ago. Never one that another running worker reports, since a restored store has no claims.
    ///
    /// - Parameter claims: the oldest first.
    public static func block(for worker: String, claims: [(block: Int, worker: String)], running: [WorkerReport])
        -> Int?
    {
        let inUse: Set<Int> = Set(running.filter { $0.name != worker }.compactMap(\.sessionBlock))
        let claimed: [Int] = claims.map(\.block)
        let own: [Int] = claims.filter { $0.worker == worker }.map(\.block)
        let free: [Int] = Set(blocks).subtracting(claimed).sorted()
        return (own + free + claimed).first { blocks.contains($0) && !inUse.contains($0) }
    }
}
