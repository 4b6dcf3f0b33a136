public import Base
internal import Catalog
internal import ColumnStore
public import Columnar
internal import ControlStore
public import DuckDBKit
internal import Platform
package import RemoteCalls

/// Some datasets as their sources have them, for one statement. It is planned here, where their names have columns and no rows, and run by a
/// loader, which reaches files and networks: whoever sends a client's text there has checked that it reads these names and nothing else.
/// Used by one thread at a time; calls block.
public final class SourceLease: Sendable {
    public let connection: Connection
    private let database: Database
    private let relations: RelationCatalog
    private let loader: Loader
    private let tenant: String
    private let datasets: [DatasetSpec]
    private let reads: JSON
    private let permit: SourceGates.Permit
    private let pool: BlockingPool
    private let heldScope = Lock(SourceScope())
    private let call = LoaderCall()
    private let newer = Lock<[String]>([])
    private let seat = SharedAnswers<SourceRows>.Seat()

    init(_ loader: Loader, datasets: [DatasetSpec], reads: JSON, _ permit: SourceGates.Permit, _ pool: BlockingPool)
        throws(LeibrixError)
    {
        (self.loader, self.datasets, self.reads, self.permit, self.pool) = (loader, datasets, reads, permit, pool)
        tenant = datasets.first?.tenant ?? ""
        (database, relations) = try loader.answerEngines.take(for: tenant)
        connection = try database.connect()
        connection.revive()
    }

    deinit {
        let names = datasets.map(\.relationPath) + scope.views.map { ($0.schema, $0.name) } + [("answer", "rows")]
        guard (try? relations.publish(names.map { .drop(schema: $0.0, name: $0.1) })) != nil else { return }
        pool.start { [loader, database, relations, tenant] in
            loader.answerEngines.giveBack((database, relations), of: tenant)
        }
    }

    /// Set once, before the lease is used.
    package var scope: SourceScope {
        get { heldScope.withLock { $0 } }
        set { heldScope.withLock { $0 = newValue } }
    }

    /// After `answer`: the partial datasets whose source no longer had the snapshot of their epochs.
    package var newerDatasets: [String] { newer.withLock { $0 } }

    /// Asks the sources for their columns, so that a statement can be described on `connection`.
    package func declareRelations(check: @escaping StopCheck = {}) async throws(LeibrixError) {
        try await loader.call(check: check) { [self] (call) throws(LeibrixError) in
            let found = try permit.spend(readsRows: false) { () throws(LeibrixError) in
                try loader.ask(tenant, dataset: datasets.first?.name, ["do": "shapes", "reads": reads], call)
            }
            var changes: [RelationChange] = []
            for (path, shape) in zip(datasets.map(\.relationPath), found["shapes"]?.array ?? []) {
                guard let columns = shape["columns"]?.all({ ColumnDefinition(json: $0) }) else { continue }
                let empty = try RelationSnapshot(
                    columns: columns.map { RelationColumn($0.name, $0.type) }, rowGroups: [])
                changes.append(.put(schema: path.schema, name: path.name, empty))
            }
            let records: [DatasetRecord] = (reads.array ?? []).compactMap {
                DatasetRecord(json: $0["dataset"] ?? .null)
            }
            try scope.install(changes, of: records, into: relations, connection)
        }
    }

    /// After `declareRelations`. Throws 42P21 if the query compares text by one of the collations that this macro defines.
    package func requireByteOrder(
        _ sql: String, _ parameters: [Int: (value: Value, type: DataType)], collations macro: String
    ) async throws(LeibrixError) {
        try await pool.run { [self] () throws(LeibrixError) in
            try connection.makeDialectMacro(macro)
            defer { try? connection.makeDialectMacro("DROP MACRO lbx_collations") }
            connection.setDialect(scope.dialect, scope.dayOrder)
            defer { connection.setDialect(.duckDB) }
            // Some statements are planned only once their parameters have values.
            let query = try connection.prepare("SELECT lbx_require_byte_order() FROM (\(sql)\n) AS query LIMIT 0")
            for (index, name) in query.parameterNames.enumerated() {
                guard let parameter = Int(name).flatMap({ parameters[$0] }) else { continue }
                try query.bind(index, parameter.value, as: parameter.type)
            }
            _ = try query.execute(streaming: false)
        }
    }

    /// Has a query run where the sources are read, its $n bound by number. Returns the query that gives its rows on `connection`, all of which are
    /// there by then, and from one state of each source. `isShared`: the same question, asked by others at the moment, may have the same answer.
    public func answer(
        _ sql: String, _ parameters: [Int: (value: Value, type: DataType)], timeZone: String, isShared: Bool = false
    ) throws(LeibrixError) -> String {
        let bound = parameters.sorted { $0.key < $1.key }.map { number, parameter -> JSON in
            ["number": .integer(Int64(number)), "value": .string(parameter.value.duckDBLiteral), "type": ColumnDefinition("", parameter.type).json]
        }
        let question: [JSON.Member] = [
            .init("do", "answer"), .init("reads", reads), .init("sql", .string(sql)), .init("parameters", .array(bound)), .init("time_zone", .string(timeZone)),
            .init("scope", scope.json),
        ]
        let rows = try permit.spend(readsRows: true) { () throws(LeibrixError) in
            if isShared {
                try loader.answers.answer(tenant + "\u{1}" + JSON.object(question).text(), seat) { () throws(LeibrixError) in try ask(question) }
            } else { try ask(question) }
        }
        newer.withLock { $0 = rows.newer }
        try relations.publish([.put(schema: "answer", name: "rows", RelationSnapshot(columns: rows.places, rowGroups: rows.groups))])
        let list = zip(rows.places, rows.names).map { "\($0.name) AS \(sqlIdentifier($1))" }
        return "SELECT \(list.joined(separator: ", ")) FROM leibrix.answer.rows"
    }

    private func ask(_ question: [JSON.Member]) throws(LeibrixError) -> SourceRows {
        let folder = LoaderDatabase.scratch(in: loader.configuration.dataDirectory) + "/answer-\(String(Random.integer(UInt64.self), radix: 16))"
        let loan = DiskReserve(loader.configuration.dataDirectory).borrowForReading()
        defer { loan?.end() }
        try Files.createDirectory(folder)
        // Files that are mapped stay until they are let go of.
        defer { try? Files.removeTree(folder) }
        let request = JSON.object(question + [.init("folder", .string(folder))])
        let answer = try loader.use(tenant, dataset: datasets.first?.name) { worker throws(LeibrixError) in
            try call.ask(worker, request)
        }
        guard let columns = answer["columns"]?.all({ ColumnDefinition(json: $0) }), let files = answer["files"]?.all({ SegmentRecord(json: $0) }) else {
            throw LeibrixError(.internal, "the loader answered in a way that is not understood")
        }
        let places = columns.enumerated().map { RelationColumn("c\($0)", $1.type) }
        var groups: [RowGroup] = []
        for file in files { groups += try SegmentFile.map(file.path, writtenAs: file.checksum).rowGroups(for: places) }
        return SourceRows(
            names: columns.map(\.name), places: places, groups: groups, newer: answer["newer"]?.names ?? [])
    }

    /// Ends what runs. Any thread.
    public func interrupt() {
        call.interrupt()
        seat.leave()
    }
}

/// What sources have answered: columns c0, c1 and so on, and what they are called.
struct SourceRows: Sendable {
    var names: [String]
    var places: [RelationColumn]
    var groups: [RowGroup]
    var newer: [String]
}
