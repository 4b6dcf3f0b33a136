// One load on the loader's side: poll, plan, and once the engine has taken the plan, the segment files.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import ProcessLink
internal import TextFiles

struct LoadWork {
    let service: LoaderService
    let request: JSON
    let adapter: any SourceAdapter
    let table: [String]
    let connection: Connection

    private var isFull: Bool { request["full"]?.bool == true }

    func run() throws(LeibrixError) -> JSON {
        guard let record = request["dataset"].flatMap({ DatasetRecord(json: $0) }), let nowMS = request["now_ms"]?.integer,
            let changes = request["ready"],
            let ready = service.sentEpochs.withLock({ $0.receive(changes, of: record.spec.key) })
        else { throw LoaderService.unknown(request) }
        if isFull { TextTable.forgetFiles() }
        let poll: SourcePoll = try poll(record)
        let renewal = CredentialRenewal(adapter, table, poll, service.database)
        defer { renewal?.stop() }
        if adapter.readsInTransaction { try connection.execute("BEGIN TRANSACTION READ ONLY") }
        let found = try adapter.readable(table, poll, for: record, nowMS: nowMS, connection)
        let usual = (threads: service.configuration.loaderThreads, bytes: service.configuration.loaderMemoryBytes)
        let (threads, bytes) = Self.resources(columns: found.columns.count, usual)
        if (threads, bytes) != usual { try setResources(threads: threads, bytes: bytes) }
        defer { if (threads, bytes) != usual { try? setResources(threads: usual.threads, bytes: usual.bytes) } }
        var planner = LoadPlanner(
            record: record, ready: ready, nowMS: nowMS, reloadsAll: request["all"]?.bool ?? false, dataDirectory: service.configuration.dataDirectory)
        planner.mayAppend = request["partial"]?.bool != true
        planner.usesWindow = ServerAdapter.hasSameStorage(poll.mark, as: record.polledMark)
        let mustRead: Bool = request["forced"]?.bool == true || record.spec.postgres.followsClock
        planner.trustsMarks = adapter.marksAreExact || adapter.marksShowEveryChange && !mustRead
        planner.hasAllEpochs = request["complete"]?.bool == true
        planner.followed = request["followed"]?.string.map { SpreadMark($0) }
        let isConfined = service.database.isConfined(record.spec.tenant)
        let comparison: EpochComparison = EpochComparison(
            segments: service.segments, threads: threads, isConfined: isConfined,
            expectsChange: poll.isCertain && poll.mark != record.polledMark)
        planner.comparison = comparison
        var plan = try planner.plan(found, connection)
        try service.link.send(["plan": plan.outline.json])
        var answer = try service.link.receive()
        while answer?["do"]?.string == "estimate" {
            let sample = SizeSample(plan: plan, isConfined: isConfined, connection: connection)
            try service.link.send(["bytes": .integer(sample.estimatedBytes())])
            answer = try service.link.receive()
        }
        guard let answer, answer["do"]?.string == "write", let folder = answer["folder"]?.string else { return [:] }
        if let only = answer["only"]?.all(\.integer).map(Set.init) {
            // The files of kept epochs may have been evicted meanwhile.
            (plan.loads, plan.kept, plan.isPartial) = (plan.loads.filter { only.contains($0.key) }, [], true)
        }
        let writer = EpochWriter(
            plan: plan, threads: threads, memoryBytes: bytes, segments: service.segments,
            directory: folder, isConfined: isConfined, engine: EngineLine(service.link))
        let files = try writer.write(connection)
        let key = try keyVerdict(plan, files, record)
        let failedCheck: LeibrixError? = try checkViolation(plan, files, record)
        try recheck(found, poll, record)
        let reason = try disagreement(plan, files)
        if adapter.readsInTransaction { try connection.execute("COMMIT") }
        return [
            "written": .array(files.map { .array([.integer($0.key), .array($0.value.map(Self.json))]) }),
            "disagreement": .optional(reason), "violation": key.violation?.asMessage ?? .null,
            "key_holds": .bool(key.isValidated && key.violation == nil),
            "failed_check": failedCheck?.asMessage ?? .null,
            "unchanged": .bool(comparison.isUnchanged(plan, written: files.values.joined().map(\.path))),
        ]
    }

    private func poll(_ record: DatasetRecord) throws(LeibrixError) -> SourcePoll {
        let wanted: String? = request["wanted"]?.string
        let polled: String? = isFull || wanted != nil ? nil : request["polled"]?.string
        if let listed = service.listing.take(mark: polled, of: table, adapter.catalog, nowMS: service.steadyMS) {
            return listed
        }
        let pinned: String? = try service.pin(of: record.spec, adapter, connection)
        return try adapter.poll(
            table, pinned: pinned, wanted: wanted, last: isFull ? nil : record.polledMark, connection)
    }

    private func checkViolation(_ plan: LoadPlan, _ files: [Int64: [SegmentSummary]], _ record: DatasetRecord)
        throws(LeibrixError) -> LeibrixError?
    {
        guard !record.spec.quality.checks.isEmpty else { return nil }
        let checks = RowChecks(spec: record.spec, columns: plan.columns, service: service)
        defer { service.begin(connection) }
        // No worker loads a partial dataset's evicted epochs, so only the source has their rows.
        if plan.isPartial, !record.spec.isSpread, !isAtValidatedSnapshot(plan, record) {
            return try checks.violation(atSourceOf: plan, connection)
        }
        return try checks.violation(
            written: files.values.joined().map(\.path), kept: service.segments.paths(of: plan.keptSegments),
            passed: record.passedChecks)
    }

    /// Epochs move in and out of memory at a snapshot that has been validated.
    private func isAtValidatedSnapshot(_ plan: LoadPlan, _ record: DatasetRecord) -> Bool {
        adapter.marksAreExact && !isFull && record.polledMark == plan.table.mark
    }

    /// Of the primary key, also one that was dropped for its duplicates, among all rows that the dataset will have.
    private func keyVerdict(_ plan: LoadPlan, _ files: [Int64: [SegmentSummary]], _ record: DatasetRecord)
        throws(LeibrixError) -> (isValidated: Bool, violation: LeibrixError?)
    {
        let spec = record.spec.withImportedKey
        // An earlier release has imported keys of columns that the dataset leaves out.
        guard let key = spec.primaryKey, key.resolved(in: plan.columns) != nil else { return (false, nil) }
        let check = try PrimaryKeyCheck(key, of: spec, columns: plan.columns, service)
        // Equal keys are in one shard if the rows are sharded by a column of the key.
        let isLocal = spec.sharding.map { sharding in
            !spec.isSpread
                && key.columns.map(ColumnDefinition.folded).contains(ColumnDefinition.folded(sharding.column))
        }
        guard plan.isPartial || isLocal == false else {
            let kept = service.segments.paths(of: plan.keptSegments)
            defer { service.begin(connection) }
            return (true, try check.violation(inSegments: kept + files.values.joined().map(\.path)))
        }
        if isAtValidatedSnapshot(plan, record) { return (false, nil) }
        return (true, try check.violation(atSourceOf: plan, spec, connection))
    }

    /// Each thread has vectors of all columns, however few rows there are. So a wide table gets fewer threads, and up to
    /// twice the usual memory where even one would not fit.
    private static func resources(columns: Int, _ usual: (threads: Int, bytes: Int)) -> (threads: Int, bytes: Int) {
        let needed = max(columns, 1) * DatasetLimits.threadBytesPerColumn
        return (max(1, min(usual.threads, usual.bytes / needed)), max(usual.bytes, min(needed, 2 * usual.bytes)))
    }

    private func setResources(threads: Int, bytes: Int) throws(LeibrixError) {
        try connection.execute("SET threads = \(threads); SET memory_limit = '\(bytes)B'")
    }

    static func json(_ file: SegmentSummary) -> JSON {
        SegmentRecord(path: file.path, rows: Int64(file.rows), bytes: Int64(file.bytes), checksum: file.checksum).json
    }

    /// Whether what was read is still there, where a source does not keep it for us.
    private func recheck(_ found: SourceTable, _ poll: SourcePoll, _ record: DatasetRecord) throws(LeibrixError) {
        guard adapter.mayChangeWhileReading && poll.format == nil || found.looseIsolation != nil else { return }
        let now = try adapter.poll(table, pinned: record.spec.snapshot, connection)
        if let level = found.looseIsolation {
            guard !poll.isSettled || now.location != poll.location else { return }
            throw SourceAdapters.changedWhileRead(isolation: level)
        }
        // Files that came meanwhile are the next refresh's: a table that is appended to faster than it loads would never be served.
        guard !Set(now.files.map(\.mark)).isSuperset(of: poll.files.map(\.mark)) else { return }
        throw LeibrixError(.validationFailed, "the source's files changed while they were read", hint: "The load is tried again by itself.")
    }

    /// What differs between all rows that the dataset will have and what the source says of its columns; nil when nothing does.
    private func disagreement(_ plan: LoadPlan, _ files: [Int64: [SegmentSummary]]) throws(LeibrixError) -> String? {
        var served = ServedColumns(plan.columns)
        for segment in plan.keptSegments { served.add(try service.segments.statistics(of: segment)) }
        for file in files.values.joined() { served.add(file) }
        return served.disagreement(with: plan.table)
    }
}

/// What a load asks and tells the engine while it writes, from DuckDB's threads.
final class EngineLine: Sendable {
    /// Rows that are worth a message.
    private static let rowsMin = 500_000

    private let link: MessageLink
    private let asking = Lock(())
    private let rows = Lock(0)

    init(_ link: MessageLink) { self.link = link }

    /// Throws what the engine says when its memory does not hold so many bytes more.
    func reserve(_ bytes: Int) throws(LeibrixError) { try ask(["reserve": .integer(Int64(bytes))]) }

    /// Throws the engine's refusal.
    func ask(_ question: JSON) throws(LeibrixError) {
        let answer: Result<JSON?, LeibrixError> = asking.withLock { _ in
            DatasetEngine.caught { () throws(LeibrixError) in
                try link.send(question)
                return try link.receive()
            }
        }
        guard let answer = try answer.get() else { throw LeibrixError(.cancelled, "the engine is gone") }
        if let error = answer["error"] { throw LeibrixError(message: error) }
    }

    /// Waits for a catalog that throttles, and tells the engine so. Throws once the engine has ended the request.
    func waitOutThrottling(milliseconds: Int) throws(LeibrixError) {
        for left in stride(from: milliseconds, to: 0, by: -1_000) {
            try link.send(["throttled": true])
            Pause.milliseconds(min(left, 1_000))
        }
    }

    func tell(rows more: Int) {
        let due = rows.withLock { rows in
            rows += more
            guard rows >= Self.rowsMin else { return 0 }
            defer { rows = 0 }
            return rows
        }
        // Who does not hear it is gone, which the next reservation says.
        if due > 0 { try? link.send(["rows": .integer(Int64(due))]) }
    }
}
