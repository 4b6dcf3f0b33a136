extension DatasetEngine {
    /// The ids of the loader processes that serve a request now.
    package var busyLoaders: [Int32] { loader.busyWorkers.compactMap(\.processID) }

    /// Ends one of them; its load or query fails, and a load is retried. Blocks until its memory is free.
    package func stopLoaderForMemory(_ processID: Int32) {
        loader.busyWorkers.first { $0.processID == processID }?.stopForMemory()
    }
}
