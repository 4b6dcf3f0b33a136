// The loaders of an engine. Each serves one tenant, because attachments and keys of object stores are found by name and place, and one
// request at a time; idle ones are kept for the next.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import RemoteCalls

final class Loader: Sendable {
    private struct Idle {
        var worker: LoaderWorker
        var sinceMS: Int64
    }

    private struct State {
        var idle: [Idle] = []
        /// Which loader read each dataset last.
        var readers: [TenantName: ObjectIdentifier] = [:]
        /// By tenant; grows when a catalog goes, whose keys and attachments the loaders before it know.
        var generations: [String: Int] = [:]
    }

    let configuration: DatasetEngineConfiguration
    private let state = Lock(State())
    let answers = SharedAnswers<SourceRows>()
    let gates = SourceGates()
    /// Called whenever a loader gets a request.
    let busyObserver = Lock<Callback<@Sendable () -> Void>?>(nil)
    let imports = ImportLog()
    let answerEngines = AnswerEngines()
    private let deadlines = Deadlines()
    private let statements = BlockingPool(name: "dataset-source", threads: DatasetLimits.sourceCallsMax)
    private let watches = Lock<[ObjectIdentifier: LoaderWorker]>([:])

    init(_ configuration: DatasetEngineConfiguration) { self.configuration = configuration }

    private var nowMS: Int64 { Int64(configuration.clock.monotonicNanos() / 1_000_000) }

    /// Runs `body` with a loader that nobody else uses. One that met an error is not used again: its connections may be dead.
    /// For a `dataset`, the one that read it last is preferred: it knows its footers and manifests.
    func use<T>(_ tenant: String, dataset: String? = nil, _ body: (LoaderWorker) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        var (known, generation) = idle(of: tenant, dataset)
        // One that was killed meanwhile is no reason for a load to fail.
        while let worker = known, !worker.isThere { (known, generation) = idle(of: tenant, dataset) }
        let worker: LoaderWorker
        if let known { worker = known } else { worker = try LoaderWorker(tenant: tenant, generation: generation, configuration) }
        watches.withLock { $0[ObjectIdentifier(worker)] = worker }
        ProcessUsage.own.add(1, to: .busyLoaders)
        busyObserver.withLock { $0 }?.call()
        defer {
            ProcessUsage.own.add(-1, to: .busyLoaders)
            _ = watches.withLock { $0.removeValue(forKey: ObjectIdentifier(worker)) }
        }
        do throws(LeibrixError) {
            let value = try body(worker)
            if let dataset { state.withLock { $0.readers[TenantName(tenant, dataset)] = ObjectIdentifier(worker) } }
            giveBack(worker)
            return value
        } catch {
            worker.interrupt()
            throw error
        }
    }

    /// Those that serve a request now.
    var busyWorkers: [LoaderWorker] { watches.withLock { Array($0.values) } }

    /// For tests.
    var idleProcesses: [Int32] { state.withLock { $0.idle.compactMap(\.worker.processID) } }

    private func idle(of tenant: String, _ dataset: String?) -> (LoaderWorker?, generation: Int) {
        state.withLock { state in
            let last = dataset.flatMap { state.readers[TenantName(tenant, $0)] }
            let place = state.idle.lastIndex { $0.worker.tenant == tenant && ObjectIdentifier($0.worker) == last } ?? state.idle.lastIndex { $0.worker.tenant == tenant }
            return (place.map { state.idle.remove(at: $0).worker }, state.generations[tenant, default: 0])
        }
    }

    /// One question that needs no reading of rows.
    func ask(_ catalog: CatalogSpec, _ request: JSON, _ call: LoaderCall = LoaderCall())
        throws(LeibrixError) -> JSON
    {
        try configuration.check(catalog)
        return try ask(catalog.tenant, request, call)
    }

    func ask(_ tenant: String, dataset: String? = nil, _ request: JSON, _ call: LoaderCall) throws(LeibrixError) -> JSON
    {
        try use(tenant, dataset: dataset) { worker throws(LeibrixError) in
            _ = worker.takeThrottling()
            let armed: [UInt64] = (1...DatasetLimits.throttledAnswersMax).map { round in
                deadlines.arm(milliseconds: round * DatasetLimits.answerMS) {
                    guard !worker.takeThrottling() || round == DatasetLimits.throttledAnswersMax else { return }
                    worker.giveUp(afterMS: round * DatasetLimits.answerMS)
                }
            }
            defer { armed.forEach(deadlines.disarm) }
            return try call.ask(worker, request)
        }
    }

    /// Runs a statement's questions to a source on a thread for such calls. When `check` throws, their loader is ended.
    func call<T: Sendable>(
        check: @escaping StopCheck, _ body: @escaping @Sendable (LoaderCall) throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        let call = LoaderCall()
        let work: @Sendable () throws(LeibrixError) -> T = { () throws(LeibrixError) in try body(call) }
        return try await RemoteCall.run(on: statements, check: check, interrupt: call.interrupt, work)
    }

    /// Ends the loaders at work that can reach something which the tenant no longer has.
    func interruptWithdrawn(of tenant: String) {
        for worker in watches.withLock({ Array($0.values) }) where worker.tenant == tenant && worker.hasWithdrawnAccess
        {
            worker.interrupt()
        }
    }

    private func giveBack(_ worker: LoaderWorker) {
        guard worker.countRequest() else { return }
        let now = nowMS
        let surplus = state.withLock { state -> [Idle] in
            guard state.generations[worker.tenant, default: 0] == worker.generation else { return [] }
            state.idle.append(Idle(worker: worker, sinceMS: now))
            let count = max(state.idle.count - DatasetLimits.idleLoadersMax, 0)
            defer { state.idle.removeFirst(count) }
            return Array(state.idle.prefix(count))
        }
        withExtendedLifetime(surplus) {}
    }

    /// A catalog is gone, or a tenant: nothing that knows its keys stays.
    func forget(tenant: String) {
        gates.closeBreakers(of: tenant)
        let gone = state.withLock { state in
            state.generations[tenant, default: 0] += 1
            defer { state.idle.removeAll { $0.worker.tenant == tenant } }
            return state.idle.filter { $0.worker.tenant == tenant }
        }
        withExtendedLifetime(gone) {}
    }

    /// When `tidy` next has something to do.
    var nextTidyMS: Int64? {
        let now: Int64 = nowMS
        if watches.withLock({ !$0.isEmpty }) { return now + DatasetLimits.stallMS / 10 }
        let since: [Int64] = state.withLock { $0.idle.map(\.sinceMS) }
        let limits: [Int64] = [DatasetLimits.idleLoaderMS, DatasetLimits.lastLoaderMS]
        return since.flatMap { since in limits.map { since + $0 + 1 } }.filter { $0 > now }.min()
    }

    /// Ends those that nobody has used for a while, and those that wait for their source for too long.
    func tidy() {
        let now = nowMS
        for worker in watches.withLock({ Array($0.values) }) where worker.isStalled(now) { worker.giveUp(afterMS: Int(DatasetLimits.stallMS)) }
        let gone = state.withLock { state in
            let last = Dictionary(state.idle.map { ($0.worker.tenant, ObjectIdentifier($0.worker)) }, uniquingKeysWith: { $1 })
            let isDue = { (idle: Idle) in
                let isLast = last[idle.worker.tenant] == ObjectIdentifier(idle.worker)
                return now - idle.sinceMS > (isLast ? DatasetLimits.lastLoaderMS : DatasetLimits.idleLoaderMS)
            }
            if state.readers.count > DatasetLimits.readersRememberedMax { state.readers = [:] }
            defer { state.idle.removeAll(where: isDue) }
            return state.idle.filter(isDue)
        }
        withExtendedLifetime(gone) {}
    }
}

extension Loader {
    /// With `isProbe` it matters only that the source accepts the catalog's options.
    func tables(_ catalog: CatalogSpec, in namespace: [String] = [], isProbe: Bool = false, _ call: LoaderCall)
        throws(LeibrixError) -> [[String]]
    {
        let request: JSON = [
            "do": "tables", "catalog": catalog.json, "table": .array(namespace.map { .string($0) }),
            "probes": .bool(isProbe),
        ]
        let answer = try ask(catalog, request, call)
        guard let tables = answer["tables"]?.all({ $0.all(\.string) }) else { return [] }
        if namespace.isEmpty {
            let skipped = answer["skipped"]?.all(\.string) ?? []
            imports.listed(catalog.key, tables: tables, skipped: skipped, atMicros: configuration.clock.wallMicros())
        }
        return tables
    }

    /// With `suggestsEpochs`, returns the options that cut a large table into epochs.
    /// Only a dataset in PostgreSQL's dialect gets a schema.
    func check(_ spec: DatasetSpec, _ catalog: CatalogSpec, suggestsEpochs: Bool = false, _ call: LoaderCall)
        throws(LeibrixError) -> (
            epochOptions: [SpecOption], schema: SourceSchema?, protection: SourceProtection, columns: SourceColumns
        )
    {
        try configuration.check(catalog)
        if let name = spec.selection.files.values.keys.min(), catalog.type != .files {
            throw LeibrixError(
                .invalidOption, "option \"\(name)\" needs a catalog of type files", hint: "Leave it out.")
        }
        try SourceProtection.checkOption(of: spec, catalog)
        try spec.checkStatisticsOption(catalog)
        try spec.checkPostgresOptions(catalog)
        guard spec.selection.refreshWindow == nil || [.postgres, .mysql].contains(catalog.type) else {
            throw LeibrixError(
                .invalidOption, "option \"refresh_window\" needs a catalog of type postgres or mysql",
                hint: "Leave it out.")
        }
        let answer = try use(catalog.tenant, dataset: spec.name) { worker throws(LeibrixError) in
            try call.ask(
                worker,
                [
                    "do": "check", "catalog": catalog.json, "table": Self.table(spec), "spec": spec.json,
                    "suggests": .bool(suggestsEpochs),
                ])
        }
        let options = ["time_column", "granularity"].compactMap { name in
            answer[name]?.string.map { SpecOption(name, .string($0)) }
        }
        guard let columns = answer["columns"].flatMap({ SourceColumns(json: $0) }) else {
            throw LeibrixError(.internal, "the loader told of no columns")
        }
        return (
            options, answer["schema"].flatMap { SourceSchema(json: $0) }, SourceProtection(json: answer["protection"]),
            columns
        )
    }

    /// The source's mark, and whether another one proves that something changed.
    typealias Poll = (mark: String, isCertain: Bool)

    func poll(all specs: [DatasetSpec], _ catalog: CatalogSpec) throws(LeibrixError) -> [Poll?] {
        let answer = try ask(catalog, ["do": "polls", "catalog": catalog.json, "tables": .array(specs.map(Self.table))])
        return (answer["polls"]?.array ?? []).map { poll in poll["mark"]?.string.map { ($0, poll["certain"]?.bool ?? true) } }
    }

    func poll(_ spec: DatasetSpec, _ catalog: CatalogSpec, wanted: String? = nil, last: String? = nil)
        throws(LeibrixError) -> Poll
    {
        let request: JSON = [
            "do": "poll", "catalog": catalog.json, "table": Self.table(spec), "snapshot": .optional(spec.snapshot),
            "wanted": .optional(wanted), "last": .optional(last),
            "spec": catalog.type == .glue || spec.selection.ref != nil ? spec.json : .null,
        ]
        let answer = try ask(catalog, request)
        return (answer["mark"]?.string ?? "", answer["certain"]?.bool ?? true)
    }

    static func table(_ spec: DatasetSpec) -> JSON { .array(spec.source.dropFirst().map { .string($0) }) }
}
