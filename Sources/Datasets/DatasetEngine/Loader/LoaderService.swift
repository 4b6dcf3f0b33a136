// The loader's side of its link: it holds the connections to sources, DuckDB's extensions and their memory, answers one request after
// another, and writes segment files. It serves nothing. Each request is a message with `do`; the answer, or an error,
// is the last message that goes back.
//
//   do       with                                     answer
//   greet                                             {}
//   credentials                                       credentials: the server's own for AWS
//   tables   catalog, probes                          tables; of files also skipped. Neither for a probe of a bucket
//   poll     catalog, table, snapshot, last, spec     mark, certain
//   polls    catalog, tables                          polls: the same of each, or null
//   check    catalog, spec, suggests                  schema, protection, columns; time_column and granularity, for a large table
//   load     catalog, dataset, ready, now_ms, all     plan; bytes if the engine says `estimate`; then it says `write` with a folder, or ends the request;
//                                                     rows and reserve while it writes; written, disagreement,
//                                                     violation, key_holds, failed_check and unchanged
//   check_key  catalog, dataset, segments             violation: the error of its primary key, or null
//   check_rows catalog, dataset, segments             violation: the error of its checks, or null
//   standing catalog, table, spec, snapshot, served   standing: whether the source has reached that snapshot
//   digest   key, columns, segments                   digest: that of their rows
//   shapes   reads (catalog, table, dataset of each)  shapes: name and columns of each
//   answer   reads, sql, parameters, time_zone, scope, folder  columns, and files of the rows
//
// During any request it may ask `check_catalog`, which the engine answers with {} or an error, and say `throttled`.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import Confinement
internal import DuckDBKit
internal import Platform
internal import ProcessLink

final class LoaderService: Sendable {
    let link: MessageLink
    let configuration: DatasetEngineConfiguration
    let database: LoaderDatabase
    let queries = SourceQueries()
    let sentEpochs: Lock<SentEpochs> = Lock(SentEpochs())
    let segments: SegmentReader
    let listing: RecentListing = RecentListing()
    private let running = Lock<Connection?>(nil)

    init(_ link: MessageLink, _ configuration: DatasetEngineConfiguration) {
        self.link = link
        segments = SegmentReader(dataDirectory: configuration.dataDirectory)
        database = LoaderDatabase(configuration, engine: EngineLine(link))
        var configuration = configuration
        configuration.lakes = database.lakes
        self.configuration = configuration
    }

    var steadyMS: Int64 { Int64(configuration.clock.monotonicNanos() / 1_000_000) }

    /// Answers until the link ends. `trim` returns freed memory to the system.
    func run(trim: () -> Void = {}) {
        while let request = try? link.receive() {
            var answer = attempt(request)
            // Extensions are asked for before the engine hears of a plan, so the request can begin again.
            while database.closeOutgrown(), answer["error"]?.isNull == false { answer = attempt(request) }
            guard (try? link.send(answer)) != nil else { return }
            if !link.waitForMessage(milliseconds: DatasetLimits.loaderTrimMS) { trim() }
        }
    }

    private func attempt(_ request: JSON) -> JSON {
        defer {
            running.withLock { $0 = nil }
            database.clear()
        }
        do throws(LeibrixError) {
            return try AddressGuard.reportingRefusals { () throws(LeibrixError) in try self.answer(request) }
        } catch { return ["error": error.asMessage] }
    }

    /// Ends what runs, for a service that shares its process with the engine.
    func interrupt() { running.withLock { $0 }?.interrupt() }

    /// From here on `interrupt` ends this connection's work.
    func begin(_ connection: Connection) { running.withLock { $0 = connection } }

    private func answer(_ request: JSON) throws(LeibrixError) -> JSON {
        switch request["do"]?.string {
        case "greet": return [:]
        case "credentials":
            let found = try database.lakes.chain.credentials(for: "sources and sinks")
            return ["credentials": .object(found.map { JSON.Member($0.key, .string($0.value)) })]
        case "check_key": return try checkPrimaryKey(request)
        case "check_rows": return try checkRows(request)
        case "digest": return try digest(request)
        case "shapes": return try SourceAnswer(request, self).shapes()
        case "answer": return try SourceAnswer(request, self).run()
        default: return try answerOfOne(request)
        }
    }

    private func answerOfOne(_ request: JSON) throws(LeibrixError) -> JSON {
        guard let catalog = request["catalog"].flatMap({ CatalogSpec(json: $0) }) else { throw Self.unknown(request) }
        let spec: DatasetSpec? =
            request["dataset"].flatMap { DatasetRecord(json: $0)?.spec }
            ?? request["spec"].flatMap { DatasetSpec(json: $0) }
        let adapter = SourceAdapters.make(catalog, configuration, for: spec)
        let table = (request["table"]?.array ?? []).compactMap(\.string)
        let connection = try database.connect(for: adapter, table: table)
        begin(connection)
        do throws(LeibrixError) {
            switch request["do"]?.string {
            case "tables":
                let isProbe = request["probes"]?.bool == true
                if isProbe, try BucketProbe.run(catalog, LoaderFiles(catalog, database.lakes, connection)) {
                    return [:]
                }
                if isProbe, let named = adapter as? MetastoreAdapter {
                    try named.probe()
                    return [:]
                }
                if let files = adapter as? FilesAdapter { return try files.listingMessage(in: table, connection) }
                // A principal that may list nothing has a use for its catalog all the same.
                let rest = isProbe ? adapter as? RESTAdapter : nil
                let tables =
                    if let rest { try rest.permittedTables(in: []) ?? [] } else {
                        try adapter.tables(in: table, connection)
                    }
                return ["tables": .array(tables.map { .array($0.map { .string($0) }) })]
            case "poll":
                let pinned: String? = try spec.flatMap { (spec) throws(LeibrixError) in
                    try pin(of: spec, adapter, connection)
                }
                let poll: SourcePoll = try adapter.poll(
                    table, pinned: pinned ?? request["snapshot"]?.string, wanted: request["wanted"]?.string,
                    last: request["last"]?.string, connection)
                if request["wanted"]?.string == nil { listing.keep(poll, of: table, catalog, nowMS: steadyMS) }
                return Self.json(poll)
            case "polls": return ["polls": .array(try adapter.poll(all: request["tables"]?.all { $0.all(\.string) } ?? [], connection).map(Self.json))]
            case "enums": return ["enums": .array(try (adapter as? ServerAdapter)?.enums(connection) ?? [])]
            case "indexes":
                return ["columns": .array(try (adapter as? ServerAdapter)?.indexedColumns(connection) ?? [])]
            case "standing": return try standing(request, adapter, connection)
            case "check": return try check(request, adapter, table, connection)
            case "load": return try LoadWork(service: self, request: request, adapter: adapter.negotiated(connection), table: table, connection: connection).run()
            default: throw Self.unknown(request)
            }
        } catch { throw adapter.explained(error, table, connection).ofSource(dataDirectory: configuration.dataDirectory) }
    }

    private static func json(_ poll: SourcePoll?) -> JSON { poll.map { ["mark": .string($0.mark), "certain": .bool($0.isCertain)] } ?? .null }

    static func unknown(_ request: JSON) -> LeibrixError {
        LeibrixError(.internal, "the loader does not understand \(request["do"]?.string ?? "a message"): it is of another version")
    }

    /// The source has the table, and the table has the columns that the spec names.
    private func check(
        _ request: JSON, _ adapter: any SourceAdapter, _ table: [String], _ connection: Connection
    ) throws(LeibrixError) -> JSON {
        guard let spec = request["spec"].flatMap({ DatasetSpec(json: $0) }) else { throw Self.unknown(request) }
        let poll = try adapter.poll(table, pinned: pin(of: spec, adapter, connection), connection)
        // It may read every file's footer, which for many files takes as long as a load.
        let renewal = CredentialRenewal(adapter, table, poll, database)
        defer { renewal?.stop() }
        let record = DatasetRecord(spec: spec, createdMicros: 0)
        let found = try adapter.describe(table, poll, for: SourceUse(record), connection)
        let columns = try found.columns(selectedBy: spec)
        if let filter = spec.selection.filter { try RowFilter(columns: found.columns).check(filter, connection) }
        let keys = try EpochKeys(spec: spec, filter: spec.filter, columns: found.columns)
        if let start = spec.filter.startMS, let end = spec.filter.endMS { _ = try keys.keys(from: start, to: end) }
        try keys.encodedTime?.check(found, connection)
        for key in spec.constraints { try key.requireColumns(in: columns) }
        try RowChecks(spec: spec, columns: columns, service: self).requireValid(connection)
        var schema = JSON.null
        if spec.dialect == .postgres {
            var sourceKeys = try (adapter as? ServerAdapter)?.keys(of: table, connection) ?? []
            sourceKeys += try (adapter as? JDBCAdapter)?.keys(of: table, connection) ?? []
            // Shards have no imported keys, so nothing would validate it.
            if !found.identifierColumns.isEmpty, spec.sharding == nil {
                sourceKeys.append(DatasetConstraint(name: "identifier", columns: found.identifierColumns))
            }
            schema = SourceSchema(columns: columns, keys: sourceKeys).json
        }
        let protection: JSON = try (adapter as? ServerAdapter)?.protection(of: table, connection).json ?? .null
        let checked: JSON = SourceColumns(columns, origins: found.columnOrigins(of: columns)).json
        guard request["suggests"]?.bool == true, let advice = try EpochAdvice(found, columns, connection) else {
            return ["schema": schema, "protection": protection, "columns": checked]
        }
        return [
            "schema": schema, "protection": protection, "time_column": .string(advice.column),
            "granularity": .string(advice.granularity), "columns": checked,
        ]
    }
}
