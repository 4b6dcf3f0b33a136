// A program may exit without shutting its databases down. Their threads would then run on while the exit handlers of
// DuckDB, OpenSSL and librdkafka free what they use. Handlers run in reverse order of registration, so one that is
// registered after a database has opened stops it before those.
internal import Glibc
internal import Platform

enum OpenDatabases {
    private struct Entry {
        weak var database: Leibrix?
        /// A forked child has the entries, but none of the threads.
        let processID: Int32
    }

    /// A statement that cannot be cancelled must not keep the program from exiting.
    private static let waitMS = 10_000
    private static let entries = Lock<[Entry]>([])
    private static let handler: Int32 = atexit { OpenDatabases.shutDownAll() }

    static func add(_ database: Leibrix) {
        _ = handler
        entries.withLock { entries in
            entries.removeAll { $0.database == nil }
            entries.append(Entry(database: database, processID: getpid()))
        }
    }

    private static func shutDownAll() {
        let open = entries.withLock { $0.filter { $0.processID == getpid() }.compactMap(\.database) }
        guard !open.isEmpty else { return }
        // Not a task: exit may have been called on the only thread of Swift's pool.
        let (done, pool) = (Doorbell(), BlockingPool(name: "exit", threads: 1))
        pool.start {
            for database in open where database.beginShutdown() { database.finishShutdown() }
            done.ring()
        }
        _ = done.wait(milliseconds: waitMS)
    }
}
