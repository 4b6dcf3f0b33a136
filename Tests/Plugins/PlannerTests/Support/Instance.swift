// A real DuckDB with the planner, the kernels and stored subqueries, and no server around them.
import Acceleration
import Analyzer
import Base
import ColumnStore
import Columnar
import DuckDBKit
import Foundation
import Platform
import SQLSyntax
import Scheduling
import StoredSubqueries

final class Instance: @unchecked Sendable {
    /// With these a few thousand rows reach every fast path.
    static var smallOptions: PlannerOptions {
        var options = PlannerOptions()
        (options.datasetRowsMin, options.joinedSingleEpochRowsMin) = (500, 500)
        (options.derivedRowsMin, options.mergedGroupsMax) = (200, 200)
        (options.lookupRowsMin, options.storedRowsMin) = (500, 500)
        return options
    }

    /// Every statement counts as slow, and a build neither waits nor is stopped.
    private static func eagerLimits(patchesInBackground: Bool) -> StoredLimits {
        var limits = StoredLimits()
        (limits.quietSeconds, limits.gainFactor) = (0, 1_000_000)
        limits.datasetPatchSeconds = patchesInBackground ? 0 : .infinity
        return limits
    }

    struct Answer {
        let rows: [String]
        let facts: QueryFacts?
        var types: [DataType] = []

        var taken: [String] { facts?.rewrites.filter { $0.obstacle == nil }.map(\.name) ?? [] }
        /// What was taken, but for the rules of the normal form.
        var fastPaths: Set<String> { Set(taken).subtracting(PlanRewrite.all.filter { $0.kind == .rule }.map(\.name)) }
        var declined: [String] { facts?.rewrites.compactMap { own in own.obstacle.map { "\(own.name): \($0)" } } ?? [] }
        /// The datasets that DuckDB's own operators read.
        var scanned: [String] { facts?.relations.filter { $0.scanRows.upperBound > 0 }.map(\.name) ?? [] }
    }

    private struct Epoch {
        let id: UInt64
        let columns: [DataType.Field]
        let images: [RowGroupImage]
    }

    let store: SubqueryStore
    var options: PlannerOptions
    var settings = Settings()
    /// After an error with this SQLSTATE the statement runs again without acceleration, as in a server.
    var retriedState: String?
    /// What the accelerator is told of memory.
    var spareBytes: Int? { didSet { announce() } }

    private let directory = "/tmp/leibrix-planner-\(Random.integer(UInt64.self))"
    private let catalog: RelationCatalog
    private let accelerator: Accelerator
    private let writer: Connection
    private let accelerated: Connection
    private let reference: Connection
    private var datasets: [String: (snapshot: RelationSnapshot, status: DatasetStatus)] = [:]
    /// The histories of dimensions' keys belong to the process, so instances must not share ids for other rows.
    private static let lastEpoch = Lock<UInt64>(0)
    /// By dataset and query.
    private var keptEpochs: [[String]: Epoch] = [:]

    /// With `patchesInBackground` a refresh starts a patch at once, and whether the next statement reads the patched
    /// rows depends on timing. Without it only statements patch.
    init(options: PlannerOptions = Instance.smallOptions, patchesInBackground: Bool = true) throws {
        self.options = options
        let database = try Database(DatabaseConfiguration(threads: 2))
        writer = try database.connect()
        try writer.installDialectForDatasets()
        try writer.installFacts()
        catalog = try RelationCatalog(attachingTo: writer, name: "lbx")
        (accelerated, reference) = (try database.connect(), try database.connect())
        accelerated.collectFacts()
        try reference.execute("SET VARIABLE lbx_reference_mode = true")
        accelerator = Accelerator(directory: directory, learns: false)
        let limits = Self.eagerLimits(patchesInBackground: patchesInBackground)
        store = SubqueryStore(database: database, accelerator: accelerator, limits: limits, options: options)
        accelerator.scheduler.account(of: "").restore(earnedNanos: 600_000_000_000)
    }

    deinit {
        store.close()
        accelerator.stop()
        try? Files.removeTree(directory)
    }

    /// Publishes the rows of a query in DuckDB's dialect, in their order, with one row group in each epoch.
    func publish(dataset name: String, timeColumn: String? = nil, epochRows: Int = 1_000, _ query: String) throws {
        let (columns, images) = try rowGroups(of: query, rows: epochRows)
        let epochs = images.map { Epoch(id: nextEpochID(), columns: columns, images: [$0]) }
        try publish(name, columns, epochs, timeColumn: timeColumn, isPostgres: true)
    }

    /// Publishes one epoch for each query. An epoch whose query is as before keeps its id, as it does in a refresh.
    func publish(dataset name: String, timeColumn: String?, epochs: [String], groupRows: Int, isPostgres: Bool) throws {
        for query in epochs where keptEpochs[[name, query]] == nil {
            let (columns, images) = try rowGroups(of: query, rows: groupRows)
            keptEpochs[[name, query]] = Epoch(id: nextEpochID(), columns: columns, images: images)
        }
        let all = epochs.compactMap { keptEpochs[[name, $0]] }
        try publish(name, all[0].columns, all, timeColumn: timeColumn, isPostgres: isPostgres)
    }

    private func nextEpochID() -> UInt64 {
        Self.lastEpoch.withLock { last in
            last += 1
            return last
        }
    }

    private func rowGroups(of query: String, rows: Int) throws -> ([DataType.Field], [RowGroupImage]) {
        try writer.execute("CREATE OR REPLACE TEMP TABLE staged AS \(query)")
        let columns = try writer.query("FROM staged LIMIT 0").columns
        let builder = try RowGroupBuilder(types: columns.map(\.type), packs: true)
        var images: [RowGroupImage] = []
        while true {
            var result = try writer.query("FROM staged LIMIT \(rows) OFFSET \(images.count * rows)")
            while let batch = try result.next() { _ = try builder.append(batch) }
            guard let image = builder.seal() else { return (columns, images) }
            images.append(image)
        }
    }

    private func publish(
        _ name: String, _ columns: [DataType.Field], _ epochs: [Epoch], timeColumn: String?, isPostgres: Bool
    ) throws {
        let images = epochs.flatMap(\.images)
        let snapshot = try RelationSnapshot(
            columns: columns.map { RelationColumn($0.name, $0.type) }, rowGroups: images.map { $0.rowGroup() })
        var identity = DatasetIdentity(id: name, timeColumn: timeColumn)
        identity.epochs = epochs.map { ($0.id, $0.images.count) }
        snapshot.identify(as: identity)
        if isPostgres { snapshot.setPostgresDialect() }
        try catalog.publish([.put(schema: "public", name: name, snapshot)])
        var status = DatasetStatus(id: name, tenant: "default", name: name)
        (status.snapshot, status.bytes) = (snapshot, images.reduce(0) { $0 + $1.bytes })
        datasets[name] = (snapshot, status)
        announce()
    }

    /// Runs a statement in DuckDB's dialect that prepares what datasets are published from.
    func stage(_ statement: String) throws { try writer.execute(statement) }

    func publish(view name: String, _ query: String) throws {
        settings.views.insert(name)
        try catalog.publish([.view(schema: "public", name: name, query: try Self.engineText(query))])
    }

    private func announce() { accelerator.update(datasets.values.map(\.status), spareBytes: spareBytes) }

    static func engineText(_ sql: String) throws(LeibrixError) -> String {
        try SQLText(sql).forEngine().assemble(session: { _ in "NULL" }).sql
    }

    /// As a client's statement runs. With `teaches` it counts as slow unless it reads a stored subquery.
    func run(_ sql: String, teaches: Bool = false) throws -> Answer {
        let statement = TestStatement(sql: try Self.engineText(sql), settings: settings)
        var (rows, facts, plans): ([String], QueryFacts?, [AggregatePlan]) = ([], nil, [])
        defer { for plan in plans { accelerator.finish(plan) } }
        var options = options
        options.verifies = true
        let admission = accelerator.makeAdmission(options: options, stored: store.stored)
        var columns: [DataType.Field] = []
        do throws(LeibrixError) {
            columns = try statement.run(on: accelerated, admission: admission) { bound in
                (facts, plans) = (bound, bound.aggregates.map(accelerator.plan))
                plans.forEach(accelerator.start)
            } consume: { batch, _ in
                rows += Self.lines(of: batch)
            }
        } catch {
            guard "\(error.sqlState)" == retriedState else { throw error }
            accelerated.setAdmission(nil)
            var result = try accelerated.query(statement.sql)
            (rows, columns) = ([], result.columns)
            while let batch = try result.next() { rows += Self.lines(of: batch) }
        }
        if teaches, let facts {
            let nanos = facts.readsStoredSubquery ? 1_000_000 : 1_000_000_000
            store.observe(
                SubqueryUse(facts.subqueries, shape: 0, constants: sql.hashValue, nanos: nanos), of: statement)
        }
        return Answer(rows: rows, facts: facts, types: columns.map(\.type))
    }

    /// Without our fast paths, and without DuckDB's optional rules.
    func referenceRows(_ sql: String) throws -> [String] { try referenceAnswer(sql).rows }

    func referenceAnswer(_ sql: String) throws -> Answer {
        try settings.apply(to: reference)
        var result = try reference.query(try Self.engineText(sql))
        let types = result.columns.map(\.type)
        var rows: [String] = []
        while let batch = try result.next() { rows += Self.lines(of: batch) }
        return Answer(rows: rows, facts: nil, types: types)
    }

    private static func lines(of batch: Batch) -> [String] {
        (0..<batch.rowCount).map { batch.row($0).map(text).joined(separator: " | ") }
    }

    private static func text(_ value: Value) -> String {
        switch value {
        case .null: return "NULL"
        case .string(let text): return text
        case .integer(let number): return String(number)
        case .hugeInt(let number): return String(number)
        // The order of additions decides the last digits.
        case .double(let number): return String(format: "%.10g", number)
        case .list(let values): return "{" + values.map(text).joined(separator: ",") + "}"
        case .timestamp(let micros): return Date(timeIntervalSince1970: Double(micros) / 1e6).ISO8601Format()
        case .date(let days): return String(text(.timestamp(Int64(days) * 86_400_000_000)).prefix(10))
        case .decimal:
            return String(value.duckDBLiteral.split(separator: "'").first { $0.contains(where: \.isNumber) } ?? "")
        default: return value.duckDBLiteral
        }
    }
}

/// What a session would bring.
struct Settings: Sendable {
    var timeZone = "UTC"
    /// Conditions by dataset.
    var policies: [String: String] = [:]
    var hasTrustedSQL = false
    var views: Set<String> = []

    func apply(to connection: Connection) throws(LeibrixError) {
        try connection.execute("SET search_path = 'lbx.public'; SET TimeZone = '\(timeZone)'")
        connection.setDialect(.automatic)
        var own: [RowPolicy] = []
        for (name, condition) in policies {
            own.append(RowPolicy(schema: "public", name: name, condition: try Instance.engineText(condition)))
        }
        var trust: Trust = Trust()
        trust.hasTrustedSQL = hasTrustedSQL
        if !hasTrustedSQL { trust.views = Trust.Views(names: views.map { "\"public\".\"\($0)\"" }) { $0 } }
        connection.setRowPolicies(own, trust: own.isEmpty ? Trust() : trust)
    }
}

final class TestQuery: SampleQuery {
    private let query: PreparedQuery

    init(_ query: consuming PreparedQuery) { self.query = query }

    func execute() throws(LeibrixError) -> QueryResult { try query.execute() }
    func settle() { query.settle() }
    func keep(for patcher: Patcher) -> String? { query.keep(for: patcher) }
}

struct TestStatement: SampleStatement {
    let sql: String
    let settings: Settings
    var tenant: String { "default" }
    var maxStalenessSeconds: Double { 0 }

    func prepare(on connection: Connection, admission: AggregateAdmission) throws(LeibrixError) -> (
        query: any SampleQuery, facts: QueryFacts
    ) {
        try settings.apply(to: connection)
        connection.setAdmission(admission)
        var facts: QueryFacts?
        let query = try connection.noteFacts(in: &facts) { () throws(LeibrixError) in try connection.prepare(sql) }
        guard let facts else { throw LeibrixError(.internal, "the bind has left no facts") }
        return (TestQuery(query), facts)
    }

    func run(
        on connection: Connection, admission: AggregateAdmission, start: (QueryFacts) throws(LeibrixError) -> Void,
        consume: (Batch, [DataType.Field]) throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> [DataType.Field] {
        defer { connection.releaseStoredRows() }
        let (query, facts) = try prepare(on: connection, admission: admission)
        try start(facts)
        var result = try query.execute()
        let columns = result.columns
        while let batch = try result.next() { try consume(batch, columns) }
        return columns
    }
}

/// The sizes of seeded tests. LEIBRIX_SEED gives other statements, and LEIBRIX_SOAK or LEIBRIX_QUERIES more of them.
enum Seeded {
    private static let environment = ProcessInfo.processInfo.environment
    static let seed = environment["LEIBRIX_SEED"].flatMap { UInt64($0) } ?? 1

    static func count(_ usual: Int) -> Int {
        environment["LEIBRIX_QUERIES"].flatMap { Int($0) } ?? (environment["LEIBRIX_SOAK"] == nil ? usual : 10 * usual)
    }
}
