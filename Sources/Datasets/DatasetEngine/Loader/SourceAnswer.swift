// A statement on datasets whose sources are read for it.
//
// It runs in a database of its own that holds one view a dataset, each over one snapshot of its source. The view is made from the same plan as a
// load is: the same columns, the same rows (filter, dimensions, retention), and the survey has compared the source's rows with its metadata.
// So the answer is what the dataset would give were it READY now, or an error. Resident epochs stand in only
// for the very snapshot that they were made of (see SplitRead).
// An engine for large queries is not
// surveyed: it gets as much of the statement as it can run.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit
internal import Platform

struct SourceAnswer {
    /// One dataset that the statement reads.
    private struct Read {
        let adapter: any SourceAdapter
        let table: [String]
        let record: DatasetRecord
        /// Of a partial dataset.
        let epochs: JSON?

        init(_ json: JSON, _ configuration: DatasetEngineConfiguration) throws(LeibrixError) {
            guard let catalog = json["catalog"].flatMap({ CatalogSpec(json: $0) }), let record = json["dataset"].flatMap({ DatasetRecord(json: $0) }) else {
                throw LoaderService.unknown(json)
            }
            adapter = SourceAdapters.make(catalog, configuration, for: record.spec)
            table = (json["table"]?.array ?? []).compactMap(\.string)
            self.record = record
            epochs = json["epochs"]?.members == nil ? nil : json["epochs"]
        }

        /// A partial dataset asks for the snapshot of its epochs, and gets the newest if that is gone.
        func poll(_ service: LoaderService, _ connection: Connection) throws(LeibrixError) -> SourcePoll {
            let wanted = epochs == nil ? nil : record.polledMark
            let pinned: String? = try service.pin(of: record.spec, adapter, connection)
            return try adapter.poll(
                table, pinned: pinned, wanted: wanted, last: record.polledMark, connection)
        }

        /// Rights and views know the columns that the dataset has accepted, whatever the source has done since.
        func requireAcceptedColumns(_ found: SourceTable) throws(LeibrixError) {
            guard let accepted = record.acceptedColumns else { return }
            let migration = SourceMigration(
                before: accepted, after: try found.sourceColumns(selectedBy: record.spec), of: record.spec,
                in: adapter.catalog.type)
            if let change = migration.changeOfMeaning(isRestricted: record.spec.access.isRestricted) {
                throw .migrated(record.spec, change)
            }
        }

        func key(_ poll: SourcePoll, _ connection: Connection) throws(LeibrixError) -> SourceQueries.Key {
            .init(
                catalog: adapter.catalog, record: record, mark: poll.mark,
                notes: try LoaderDatabase.notes(of: connection))
        }
    }

    private let reads: [Read]
    private let request: JSON
    private let service: LoaderService
    private let connection: Connection

    init(_ request: JSON, _ service: LoaderService) throws(LeibrixError) {
        self.request = request
        self.service = service
        let reads = try (request["reads"]?.array ?? []).map { (item) throws(LeibrixError) in try Read(item, service.configuration) }
        guard let first = reads.first else { throw LoaderService.unknown(request) }
        self.reads = reads
        let isOwn = reads.contains { service.database.needsOwnInstance($0.adapter) }
        connection = try service.database.connect(tenant: first.record.spec.tenant, isOwn: isOwn)
        service.begin(connection)
    }

    /// The columns that each dataset would have.
    func shapes() throws(LeibrixError) -> JSON {
        var shapes: [JSON] = []
        for read in reads {
            try asking(read) { () throws(LeibrixError) in
                try service.database.prepare(connection, for: read.adapter, table: read.table)
                let pinned: String? = try service.pin(of: read.record.spec, read.adapter, connection)
                let poll = try read.adapter.poll(read.table, pinned: pinned, connection)
                if let known = service.queries[try read.key(poll, connection)] {
                    return shapes.append([
                        "name": .string(read.record.spec.name), "columns": .array(known.columns.map(\.json)),
                    ])
                }
                let found = try read.adapter.describe(read.table, poll, for: SourceUse(read.record, delegates: true), connection)
                let columns = try LoadPlanner(record: read.record, ready: [], nowMS: 0, reloadsAll: false).columns(found).columns
                shapes.append(["name": .string(read.record.spec.name), "columns": .array(columns.map(\.json))])
            }
        }
        return ["shapes": .array(shapes)]
    }

    func run() throws(LeibrixError) -> JSON {
        do throws(LeibrixError) { return try run(delegates: true) } catch  where mayBeOfDelegation(error) {
            // Servers and their releases differ in their functions, but all can be scanned.
            Log.warning("source.delegated", .text("error", error.message))
            try connection.execute("SET TimeZone = 'UTC'")
            return try run(delegates: false)
        }
    }

    private func mayBeOfDelegation(_ error: LeibrixError) -> Bool {
        let types = reads.map(\.adapter.catalog.type)
        let isRefused = types.contains(.postgres) && EngineCause(of: error) == .refusedByPostgres
        return isRefused || error.code == .io && types.contains { $0 == .starrocks || $0 == .mysql }
    }

    private func run(delegates: Bool) throws(LeibrixError) -> JSON {
        guard let sql = request["sql"]?.string, let folder = request["folder"]?.string,
            let scope = request["scope"].flatMap({ SourceScope(json: $0) })
        else { throw LoaderService.unknown(request) }
        defer {
            try? connection.execute("USE memory")
            try? connection.execute("DETACH DATABASE IF EXISTS leibrix")
        }
        var (marks, remote, datasets): ([String], [RemoteTable], [RelationChange]) = ([], [], [])
        let relations = try RelationCatalog(attachingTo: connection, name: "leibrix")
        var newer: [String] = []
        for (place, read) in reads.enumerated() {
            let (view, path) = ("temp.main.lbx_source_\(place)", read.record.spec.relationPath)
            try asking(read) { () throws(LeibrixError) in
                var found = try self.query(read, delegates)
                if let epochs = read.epochs, read.adapter.marksAreExact {
                    if found.mark != read.record.polledMark {
                        newer.append("\(read.record.spec.qualifiedName)")
                    } else if scope.splits {
                        found.sql = try split(found.sql, read.record, epochs, relations)
                    }
                }
                try connection.execute("CREATE OR REPLACE TEMPORARY VIEW \(view) AS \(found.sql)")
                marks.append(found.mark)
                if let table = found.remote { remote.append(table) }
            }
            let policy = scope.policies[read.record.spec.name].map {
                " WHERE lbx_policy((\($0)\n))" + SQLDialect.postgres.viewMark
            }
            let query = "SELECT * FROM \(view) AS \(sqlIdentifier(path.name))" + (policy ?? SQLDialect.duckDB.viewMark)
            datasets.append(.view(schema: path.schema, name: path.name, query: query))
        }
        try scope.install(datasets, of: reads.map(\.record), into: relations, connection)
        try connection.execute("SET TimeZone = \(sqlString(request["time_zone"]?.string ?? "UTC"))")
        let answer = try write(sql, in: scope, over: remote, folder)
        for (read, mark) in zip(reads, marks) where read.adapter.mayChangeWhileReading { try check(read, mark) }
        return .object((answer.members ?? []) + [JSON.Member("newer", JSON(names: newer))])
    }

    /// The same rows as `sql`, with those of resident epochs read from their segments.
    private func split(_ sql: String, _ record: DatasetRecord, _ epochs: JSON, _ relations: RelationCatalog)
        throws(LeibrixError) -> String
    {
        guard let read = try? SplitRead(epochs, of: record, dataDirectory: service.configuration.dataDirectory)
        else { return sql }
        // No statement can guess the name, and so get around a row policy.
        let name = "resident_\(Random.integer(UInt64.self))"
        try relations.publish([.put(schema: "public", name: name, read.resident)])
        return read.query(resident: "leibrix.public." + name, source: sql)
    }

    private func asking<T>(_ read: Read, _ body: () throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        do throws(LeibrixError) { return try body() } catch {
            throw read.adapter.explained(error, read.table, connection).ofSource(dataDirectory: service.configuration.dataDirectory)
        }
    }

    /// The query of the dataset's rows, and the mark of what it reads.
    private func query(_ read: Read, _ delegates: Bool) throws(LeibrixError) -> (
        sql: String, mark: String, remote: RemoteTable?
    ) {
        try service.database.prepare(connection, for: read.adapter, table: read.table)
        let poll = try read.poll(service, connection)
        let key = try read.key(poll, connection)
        if let known = service.queries[key] {
            try known.restoreNotes()
            return (known.pruned(on: connection), poll.mark, nil)
        }
        let found = try read.adapter.describe(read.table, poll, for: SourceUse(read.record, delegates: delegates), connection)
        try read.requireAcceptedColumns(found)
        let planner = LoadPlanner(record: read.record, ready: [], nowMS: service.configuration.clock.wallMicros() / 1_000, reloadsAll: false)
        if let rows = try found.remote?.rows(of: read.record.spec, nowMS: planner.nowMS, connection) {
            return (
                "SELECT \(LoadPlan.selection(try planner.columns(found).columns, of: found)) FROM \(rows)", poll.mark,
                found.remote
            )
        }
        let plan = try planner.plan(read.adapter.fetched(found, read.table, poll, connection), connection)
        let query = try SourceQueries.Query(plan)
        let sql = query.pruned(on: connection)
        // Temporary tables and vended keys go with the request, and a retention window moves with the clock.
        let isPassing =
            ["__lbx", "temp."].contains { sql.contains($0) } || read.adapter.catalog.isREST
            || read.record.spec.retain != nil
        if read.adapter.marksAreExact, poll.isSettled, !isPassing {
            try service.queries.keep(query, for: key)
        }
        return (sql, poll.mark, nil)
    }

    private func execute(_ sql: String, _ replan: ReplanOptions, over remote: [RemoteTable]) throws(LeibrixError)
        -> QueryResult
    {
        let query = try connection.prepare(sql, replan)
        for (index, name) in query.parameterNames.enumerated() {
            guard let parameter = request["parameters"]?.array?.first(where: { $0["number"]?.integer == Int64(name) }),
                let literal = parameter["value"]?.string, let type = parameter["type"].flatMap({ ColumnDefinition(json: $0) })?.type
            else { throw LeibrixError(.undefinedParameter, "there is no value for parameter $\(name)", hint: "Bind one value a parameter.") }
            try query.bind(index, try connection.rows("SELECT \(literal)").first?.first ?? .null, as: type)
        }
        do throws(LeibrixError) { return try RemoteTable.execute(query, over: remote, connection) } catch let first {
            guard let next = ReplanOptions(against: first, after: replan) else { throw first }
            do throws(LeibrixError) { return try execute(sql, next, over: remote) } catch { throw first }
        }
    }

    /// The rows in the order in which the query gives them.
    private func write(_ sql: String, in scope: SourceScope, over remote: [RemoteTable], _ folder: String)
        throws(LeibrixError) -> JSON
    {
        try connection.execute("SET SESSION parquet_metadata_cache = true")
        connection.setDialect(scope.dialect, scope.dayOrder)
        defer { connection.setDialect(.duckDB) }
        var result = try execute(sql, ReplanOptions(), over: remote)
        let columns = result.columns.map { ColumnDefinition($0.name, $0.type) }
        var options = SegmentWriterOptions()
        options.isDurable = false
        let places = columns.enumerated().map { RelationColumn("c\($0)", $1.type) }
        let writer = try SegmentWriter(directory: folder, name: "rows", columns: places, options: options)
        let lane = try writer.makeLane()
        while let batch = try result.next() { try lane.consume(batch) }
        try lane.finish()
        let files = try writer.finish().filter { $0.rows > 0 }
        return ["columns": .array(columns.map(\.json)), "files": .array(files.map(LoadWork.json))]
    }

    private func check(_ read: Read, _ mark: String) throws(LeibrixError) {
        guard try read.poll(service, connection).mark == mark else {
            throw LeibrixError(
                .validationFailed, "the source's files of dataset \"\(read.record.spec.name)\" changed while they were read", hint: "Run the statement again.")
        }
    }
}
