internal import Base
internal import Platform
internal import TableEngine

struct MirrorStatus: Sendable {
    enum State: String { case connecting, snapshotting, streaming, retrying, paused }

    var state = State.connecting
    var lagBytes: Int64?
    /// From the source's commit of the last applied transaction to its commit here.
    var lagMicros: Int64?
    var error: String?
}

/// The one thread that works on a catalog's mirrors. It follows the log, and yields to statements between commits.
final class CatalogWorker: Sendable {
    let status = Lock(MirrorStatus())
    private let catalog: String
    private let configuration: MirrorEngine.Configuration
    private let pool = BlockingPool(name: "mirror", threads: 1)
    private let isStopping = Lock(false)

    init(_ catalog: String, _ configuration: MirrorEngine.Configuration) {
        (self.catalog, self.configuration) = (catalog, configuration)
        schedule(retryMS: MirrorLimits.retryMS.lowerBound)
    }

    func perform(check: @escaping CancellationCheck = {}, _ body: @escaping @Sendable (Replication) throws -> Void)
        async throws(LeibrixError)
    {
        try await pool.run { [self] () throws(LeibrixError) in try withReplication(check: check, body) }
    }

    /// Gives up slots that could not be dropped. Needs no source.
    func forget(_ marks: [SlotMark]) async throws(LeibrixError) {
        try await pool.run { [self] () throws(LeibrixError) in
            for mark in marks { try configuration.tables.forget(mark) }
        }
    }

    /// Returns when the thread has left the table engine. Blocks.
    func stop() {
        isStopping.withLock { $0 = true }
        let done = Doorbell()
        pool.start { done.ring() }
        done.wait()
    }

    /// The same without waiting, for a catalog that has no mirrors.
    func retire() { isStopping.withLock { $0 = true } }

    private var shouldYield: Bool { pool.queued > 0 || isStopping.withLock { $0 } }

    private func schedule(retryMS: Int) {
        pool.start { [self] in
            if isStopping.withLock({ $0 }) { return }
            do throws(LeibrixError) {
                try follow()
                schedule(retryMS: MirrorLimits.retryMS.lowerBound)
            } catch {
                if error.code == .shuttingDown { return }
                Log.warning("mirrors.retry", .text("catalog", catalog), .text("error", error.message))
                let waitMS = status.withLock { status in
                    defer { status = MirrorStatus(state: .retrying, error: error.message) }
                    return status.state == .streaming ? MirrorLimits.retryMS.lowerBound : retryMS
                }
                rest(waitMS)
                schedule(retryMS: min(waitMS * 2, MirrorLimits.retryMS.upperBound))
            }
        }
    }

    private func follow() throws(LeibrixError) {
        guard SlotMark.all(in: configuration.tables).contains(where: { $0.catalog == catalog }) else {
            return rest(MirrorLimits.idleMS)
        }
        try withReplication { replication in
            try replication.dropUnusedSlots()
            try replication.follow { shouldYield }
            while replication.isPaused, !shouldYield { rest(MirrorLimits.idleMS) }
        }
    }

    private func rest(_ milliseconds: Int) {
        for _ in 0..<milliseconds / 50 where !shouldYield { Pause.milliseconds(50) }
    }

    private func withReplication(
        check statement: @escaping CancellationCheck = {}, _ body: (Replication) throws -> Void
    )
        throws(LeibrixError)
    {
        let check: CancellationCheck = { [self] () throws(LeibrixError) in
            if isStopping.withLock({ $0 }) { throw LeibrixError(.shuttingDown, "the server is shutting down") }
            try statement()
        }
        try check()
        let source = try configuration.makeSource(catalog, check)
        defer { source.close() }
        let replication = Replication(
            catalog: catalog, engine: configuration.tables, source: source, clock: .system, check: check
        ) { [self] change in
            status.withLock { change(&$0) }
        }
        do { try body(replication) } catch { throw error as? LeibrixError ?? LeibrixError(.internal, "\(error)") }
    }
}
