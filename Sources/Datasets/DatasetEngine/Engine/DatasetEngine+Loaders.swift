internal import Platform

extension DatasetEngine {
    /// `observer` is called whenever a loader gets a request, and must not block.
    package func observeLoaders(_ observer: @escaping @Sendable () -> Void) {
        loader.busyObserver.withLock { $0 = Callback(observer) }
    }

    /// The ids of the loader processes that serve a request now.
    package var busyLoaders: [Int32] { loader.busyWorkers.compactMap(\.processID) }

    /// Ends one of them; its load or query fails, and a load is retried. Blocks until its memory is free.
    package func stopLoaderForMemory(_ processID: Int32) {
        loader.busyWorkers.first { $0.processID == processID }?.stopForMemory()
    }
}
