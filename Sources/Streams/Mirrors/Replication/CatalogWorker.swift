internal import Backoff
internal import Base
internal import Catalog
internal import Platform
internal import TableEngine

/// The threads that work on a catalog's mirrors: one follows the log, one takes the snapshots and verifications that
/// are due, one imports views, and others run statements. `CatalogState` has the locks that order them.
final class CatalogWorker: Sendable {
    private struct Control {
        var isStopping = false
        /// Each PAUSE abandons the work that had begun before it.
        var pauses = 0
    }

    private static let statementsMax = 8

    let shared = CatalogState()
    private let catalog: String
    private let configuration: MirrorEngine.Configuration
    private let follower = BlockingPool(name: "mirror", threads: 1)
    private let background = BlockingPool(name: "mirror-task", threads: 1)
    private let viewer = BlockingPool(name: "mirror-views", threads: 1)
    private let statements = BlockingPool(name: "mirror-sql", threads: statementsMax)
    private let control = Lock(Control())
    private let followerDue = Doorbell()
    private var tables: TableEngine { configuration.tables }
    private var isStopping: Bool { control.withLock { $0.isStopping } }

    init(_ catalog: String, _ configuration: MirrorEngine.Configuration) {
        (self.catalog, self.configuration) = (catalog, configuration)
        follower.start { [self] in followLog() }
        background.start { [self] in runTasks() }
        viewer.start { [self] in followViews() }
    }

    /// Runs a snapshot, a verification, or something that must not run beside one.
    func runTask<T: Sendable>(
        check: @escaping CancellationCheck = {}, _ body: @escaping @Sendable (Replication) throws -> T
    )
        async throws(LeibrixError) -> T
    {
        try await statements.run { [self] () throws(LeibrixError) -> T in
            defer { followerDue.ring() }
            return try holding(shared.task, check: check, body)
        }
    }

    /// See `ViewImport.run`. Waits for the first loads of the datasets that views may read.
    func importDefinitions(_ request: DefinitionRequest, check: @escaping CancellationCheck) async throws(LeibrixError)
        -> DefinitionReport
    {
        try await statements.run { [self] () throws(LeibrixError) -> DefinitionReport in
            defer {
                followerDue.ring()
                shared.viewsDue.ring()
            }
            return try holding(shared.viewImport, check: check) { replication in
                while request.base != .mirrors, replication.datasets.contains(where: \.isLoading) {
                    try replication.check()
                    Pause.milliseconds(100)
                }
                replication.source.leaveSessionUnchanged()
                return try ViewImport(replication, isOverDatasets: request.base == .datasets).run(request)
            }
        }
    }

    /// For questions about the source's definitions.
    func ask<Answer: Sendable>(
        check: @escaping CancellationCheck,
        _ body: @escaping @Sendable (any ChangeSource) throws(LeibrixError) -> Answer
    ) async throws(LeibrixError) -> Answer {
        try await statements.run { [self] () throws(LeibrixError) -> Answer in
            try holding(shared.viewImport, check: check) { replication in
                replication.source.leaveSessionUnchanged()
                return try body(replication.source)
            }
        }
    }

    func setPaused(_ isPaused: Bool) async throws(LeibrixError) {
        if isPaused { control.withLock { $0.pauses += 1 } }
        try await statements.run { [self] () throws(LeibrixError) in
            defer { followerDue.ring() }
            try holding(shared.log, isPausable: false) { try $0.setPaused(isPaused) }
        }
    }

    /// Gives up slots that could not be dropped. Needs no source.
    func forget(_ marks: [SlotMark]) async throws(LeibrixError) {
        try await statements.run { [self] () throws(LeibrixError) in for mark in marks { try mark.forget(in: tables) } }
    }

    /// Ends the following of schemas. Needs no source.
    func forgetSchemas() async throws(LeibrixError) {
        try await statements.run { [self] () throws(LeibrixError) in
            if SchemaFollowing(of: catalog, in: tables).schemas.isEmpty { return }
            let outcome = try? shared.log.hold(check: {}) {
                var following = SchemaFollowing(of: catalog, in: tables)
                following.schemas = []
                return Result { () throws(LeibrixError) in try following.store(in: tables) }
            }
            try outcome?.get()
        }
    }

    /// Returns when all threads have left the table engine. Blocks.
    func stop() {
        retire()
        for pool in [follower, background, viewer] {
            let done = Doorbell()
            pool.start { done.ring() }
            done.wait()
        }
        for turn in [shared.task, shared.viewImport, shared.log] { try? turn.hold(check: {}, {}) }
    }

    /// The same without waiting, for a catalog that has no mirrors.
    func retire() {
        control.withLock { $0.isStopping = true }
        followerDue.ring()
        shared.taskDue.ring()
        shared.viewsDue.ring()
    }

    /// Whether there is a log to follow, or a schema to watch.
    private var hasWork: Bool {
        SlotMark.all(in: tables).contains { $0.catalog == catalog }
            || !SchemaFollowing(of: catalog, in: tables).schemas.isEmpty
            || tables.catalog.tables.contains {
                $0.mirror?.catalog == catalog && MirroredTable($0)?.state.awaitsSource == true
            }
    }

    private func followLog() {
        var retryMS = MirrorLimits.retryMS.lowerBound
        while !isStopping {
            guard hasWork else {
                followerDue.wait(milliseconds: MirrorLimits.idleMS)
                continue
            }
            do throws(LeibrixError) {
                try holding(shared.log) { try $0.follow() }
                retryMS = MirrorLimits.retryMS.lowerBound
            } catch {
                if [.shuttingDown, .cancelled].contains(error.code) { continue }
                Log.warning("mirrors.retry", .text("catalog", catalog), .text("error", error.message))
                let wasStreaming = shared.status.withLock { status in
                    defer {
                        status = MirrorStatus(state: .retrying, error: error.message, failures: status.failures + 1)
                    }
                    return status.state == .streaming
                }
                if wasStreaming { retryMS = MirrorLimits.retryMS.lowerBound }
                followerDue.wait(milliseconds: retryMS)
                retryMS = Backoff(MirrorLimits.retryMS).wait(after: retryMS)
            }
        }
    }

    /// After a failure the next check of the source asks for another attempt.
    private func followViews() {
        var checkedNanos: UInt64 = Clock.system.monotonicNanos()
        while !isStopping {
            shared.viewsDue.wait(milliseconds: min(datasetCheckMS ?? .max, MirrorLimits.definitionCheckMSMax))
            do throws(LeibrixError) {
                if let version = shared.views.withLock({ $0.dueVersion.take() }) {
                    _ = try holding(shared.viewImport) { try ViewImport($0, isOverDatasets: false).run() }
                    shared.views.withLock { $0.importedVersion = version }
                }
                let now: UInt64 = Clock.system.monotonicNanos()
                guard let periodMS = datasetCheckMS, (now - checkedNanos) / 1_000_000 >= periodMS else { continue }
                checkedNanos = now
                try holding(shared.viewImport) { try checkDefinitions(overDatasetsOf: $0) }
            } catch {
                if [.shuttingDown, .cancelled].contains(error.code) { continue }
                Log.warning("mirrors.views_failed", .text("catalog", catalog), .text("error", error.message))
            }
        }
    }

    /// No log announces changes to the definitions over datasets, so the source is asked as the datasets ask it. nil
    /// where there are none, or no dataset refreshes.
    private var datasetCheckMS: Int? {
        let datasets: [LocalDataset] = configuration.server.statements.withLock { $0 }?.datasets(of: catalog) ?? []
        guard let shortest = datasets.compactMap(\.record.spec.refreshMS).min(),
            tables.catalog.hasDefinitions(overDatasetsOf: catalog)
        else { return nil }
        return max(Int(shortest), 1_000) * MirrorLimits.refreshesPerDefinitionCheck
    }

    private func checkDefinitions(overDatasetsOf replication: Replication) throws {
        replication.source.leaveSessionUnchanged()
        let version: Int = try replication.definitionsVersion()
        guard shared.withViews(overDatasets: true, { $0.importedVersion }) != version else { return }
        try ViewImport(replication, isOverDatasets: true).run()
        shared.withViews(overDatasets: true) { $0.importedVersion = version }
    }

    private func runTasks() {
        var schedule = TaskSchedule()
        while !isStopping {
            let mirrors = shared.mirrors(of: catalog, in: tables.catalog)
            let (clock, start) = (Clock.system, Clock.system.monotonicNanos())
            guard !tables.isPaused(mirrors),
                let task = schedule.next(of: mirrors, nanos: start, micros: clock.wallMicros())
            else {
                shared.taskDue.wait(milliseconds: MirrorLimits.idleMS)
                continue
            }
            do throws(LeibrixError) {
                try run(task)
                schedule.ended(task, hasFailed: false, start...clock.monotonicNanos())
                followerDue.ring()
            } catch {
                if [.shuttingDown, .cancelled].contains(error.code) { continue }
                Log.warning("mirrors.task_failed", .text("catalog", catalog), .text("error", error.message))
                shared.failures.withLock { failures in for id in task.ids { failures[id] = error.message } }
                schedule.ended(task, hasFailed: true, start...clock.monotonicNanos())
            }
        }
    }

    /// A task ends when its mirrors are dropped. A verification also gives way to statements.
    private func run(_ task: TaskSchedule.Task) throws(LeibrixError) {
        let (tables, shared) = (tables, shared)
        let isRunning = Lock(false)
        let check: CancellationCheck = { () throws(LeibrixError) in
            let givesWay = task.isVerification && isRunning.withLock { $0 } && shared.task.isWanted
            if givesWay || task.ids.contains(where: { tables.catalog.table($0) == nil }) {
                throw LeibrixError(.cancelled, "the task was abandoned")
            }
        }
        try holding(shared.task, check: check) { replication in
            isRunning.withLock { $0 = true }
            // A statement may have done the work meanwhile.
            let mirrors = replication.running.filter {
                task.ids.contains($0.id) && $0.isFollowed == task.isVerification
            }
            guard let first = mirrors.first else { return }
            if task.isVerification { return try replication.verifyInBackground(first.id) }
            try replication.snapshot(SnapshotRequest(ids: Set(mirrors.map(\.id))))
        }
    }

    private func holding<T>(
        _ turn: Turn, isPausable: Bool = true, check caller: @escaping CancellationCheck = {},
        _ body: (Replication) throws -> T
    ) throws(LeibrixError) -> T {
        let pauses = control.withLock { $0.pauses }
        let check: CancellationCheck = { [self] () throws(LeibrixError) in
            let now = control.withLock { $0 }
            if now.isStopping { throw LeibrixError(.shuttingDown, "the server is shutting down") }
            if isPausable, now.pauses != pauses {
                throw LeibrixError(.cancelled, "the mirrors of catalog \"\(catalog)\" are paused")
            }
            try caller()
        }
        do {
            return try turn.hold(check: check) {
                let source = try configuration.makeSource(catalog, check)
                defer { source.close() }
                source.use(shared.mirrors(of: catalog, in: tables.catalog).first?.state.settings.slot ?? SlotOptions())
                let server = BlockingStatements(base: configuration.server.statements.withLock { $0 }, check: check)
                return try body(
                    Replication(
                        catalog: catalog, engine: tables, source: source, shared: shared,
                        readers: configuration.readers, statements: server,
                        clock: .system, check: check))
            }
        } catch {
            throw error as? LeibrixError ?? LeibrixError(.internal, "\(error)")
        }
    }
}
