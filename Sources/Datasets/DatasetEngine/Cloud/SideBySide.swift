internal import Base
internal import Platform

enum SideBySide {
    /// Runs `body` for each item on up to `DatasetLimits.storeRequestsMax` threads, for work that waits for a store.
    /// Throws the first failure, after which no item is begun.
    static func map<Item: Sendable, Output: Sendable>(
        _ items: [Item], _ body: @escaping @Sendable (Item) throws(LeibrixError) -> Output
    ) throws(LeibrixError) -> [Output] {
        guard items.count > 1 else { return try items.map(body) }
        let threads = min(items.count, DatasetLimits.storeRequestsMax)
        let (pool, done) = (BlockingPool(name: "store", threads: threads), Doorbell())
        let state = Lock(Progress<Output>(outputs: items.map { _ in nil }, left: items.count))
        for (place, item) in items.enumerated() {
            pool.start {
                if state.withLock({ $0.failure == nil }) {
                    do throws(LeibrixError) {
                        let output = try body(item)
                        state.withLock { $0.outputs[place] = output }
                    } catch { state.withLock { $0.failure = $0.failure ?? error } }
                }
                let isLast = state.withLock { state in
                    state.left -= 1
                    return state.left == 0
                }
                if isLast { done.ring() }
            }
        }
        withExtendedLifetime(pool) { _ = done.wait() }
        if let failure = state.withLock({ $0.failure }) { throw failure }
        return state.withLock { $0.outputs.compactMap { $0 } }
    }

    private struct Progress<Output: Sendable>: Sendable {
        var outputs: [Output?]
        var left: Int
        var failure: LeibrixError?
    }
}
