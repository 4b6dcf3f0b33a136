internal import Platform

/// Runs asynchronous work, and blocks until it is done. For the threads of C, which are outside the cooperative pool.
@discardableResult
func blocking<T: Sendable>(_ body: @escaping @Sendable () async throws -> T) throws -> T {
    let outcome = Lock<Result<T, any Error>?>(nil)
    let done = Doorbell()
    Task {
        let result: Result<T, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        outcome.withLock { $0 = result }
        done.ring()
    }
    while true {
        done.wait()
        if let result = outcome.withLock({ $0 }) { return try result.get() }
    }
}
