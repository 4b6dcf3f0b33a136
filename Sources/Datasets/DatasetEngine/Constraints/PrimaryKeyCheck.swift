// Looks for rows that violate a primary key, in a loader. It reads the dataset's segments where those have all its
// rows, and the source where epochs are evicted or at other workers.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import ProcessLink

struct PrimaryKeyCheck {
    private let key: DatasetConstraint
    private let dataset: DatasetName
    private let columns: [ColumnDefinition]
    private let service: LoaderService

    /// Throws `undefinedColumn`.
    init(_ key: DatasetConstraint, of spec: DatasetSpec, columns: [ColumnDefinition], _ service: LoaderService)
        throws(LeibrixError)
    {
        try key.requireColumns(in: columns)
        (self.key, self.columns, self.service) = (key.resolved(in: columns) ?? key, columns, service)
        dataset = spec.wholeName
    }

    /// `paths` are those of segment files. They are read in an instance of its own, which may spill to disk.
    func violation(inSegments paths: [String]) throws(LeibrixError) -> LeibrixError? {
        let limits = service.configuration
        let scratch = LoaderDatabase.scratch(in: limits.dataDirectory)
        let folder = "\(scratch)/\(String(Random.integer(UInt64.self), radix: 16))"
        try Files.createDirectory(scratch)
        defer { try? Files.removeTree(folder) }
        let configuration = DatabaseConfiguration(
            threads: limits.loaderThreads, memoryLimit: limits.loaderMemoryBytes,
            settings: ["preserve_insertion_order": "false", "temp_directory": folder])
        let connection = try Database(configuration).connect()
        service.begin(connection)
        let shape = columns.filter { key.columns.contains($0.name) }.map { RelationColumn($0.name, $0.type) }
        var groups: [RowGroup] = []
        for path in paths { groups += try SegmentFile.map(path).rowGroups(for: shape) }
        let relations = try RelationCatalog(attachingTo: connection, name: "served")
        try relations.publish([
            .put(schema: "public", name: "rows", RelationSnapshot(columns: shape, rowGroups: groups))
        ])
        return try withExtendedLifetime(relations) { () throws(LeibrixError) in
            try violation(in: "served.public.rows", connection)
        }
    }

    /// Among all rows that the dataset takes from the plan's snapshot, those of other shards included.
    func violation(atSourceOf plan: LoadPlan, _ spec: DatasetSpec, _ connection: Connection) throws(LeibrixError)
        -> LeibrixError?
    {
        try violation(in: plan.unshardedRelation(of: spec), connection)
    }

    private func violation(in relation: String, _ connection: Connection) throws(LeibrixError) -> LeibrixError? {
        let names = key.columns.map(sqlIdentifier)
        let sql = """
            SELECT \(names.map { "CAST(\($0) AS VARCHAR)" }.joined(separator: ", ")) FROM \(relation)
            GROUP BY \(names.joined(separator: ", "))
            HAVING count(*) > 1 OR \(names.map { "\($0) IS NULL" }.joined(separator: " OR ")) LIMIT 1
            """
        guard let values = try connection.rows(sql).first?.map(\.text) else { return nil }
        let subject = "primary key \"\(key.name)\" of dataset \"\(dataset)\""
        let hint = "Correct the source's rows, or do without the key: ALTER DATASET … DROP PRIMARY KEY."
        if let place = values.firstIndex(of: nil) {
            return LeibrixError(
                .constraint, "column \"\(key.columns[place])\" of \(subject) contains null values", hint: hint,
                sqlState: "23502")
        }
        let shown = values.map { ($0 ?? "").prefix(60) }.joined(separator: ", ")
        return LeibrixError(
            .constraint, "duplicate key value violates \(subject)",
            detail: "Key (\(key.columns.joined(separator: ", ")))=(\(shown)) is duplicated.", hint: hint,
            sqlState: "23505")
    }
}

extension LoadPlan {
    /// A FROM item with all rows that the dataset takes from the plan's snapshot, those of other shards included.
    func unshardedRelation(of spec: DatasetSpec) throws(LeibrixError) -> String {
        var (plan, whole) = (self, spec)
        whole.sharding = nil
        plan.keys = try EpochKeys(spec: whole, filter: keys.filter, columns: table.columns)
        return "(\(try plan.wholeQuery()))"
    }
}

extension LoaderService {
    /// For ALTER DATASET. Without `segments`, the source's newest snapshot is read.
    func checkPrimaryKey(_ request: JSON) throws(LeibrixError) -> JSON {
        guard let record = request["dataset"].flatMap({ DatasetRecord(json: $0) }), let key = record.spec.primaryKey
        else { throw Self.unknown(request) }
        if let paths = request["segments"]?.names {
            let check = try PrimaryKeyCheck(key, of: record.spec, columns: record.columns, self)
            return ["violation": try check.violation(inSegments: paths)?.asMessage ?? .null]
        }
        return try violationAtSource(of: record, request) { (plan, connection) throws(LeibrixError) in
            try PrimaryKeyCheck(key, of: record.spec, columns: plan.columns, self)
                .violation(atSourceOf: plan, record.spec, connection)
        }
    }

    /// Answers with what `find` says of a plan for all rows of the source's newest snapshot.
    func violationAtSource(
        of record: DatasetRecord, _ request: JSON, _ find: (LoadPlan, Connection) throws(LeibrixError) -> LeibrixError?
    ) throws(LeibrixError) -> JSON {
        guard let catalog = request["catalog"].flatMap({ CatalogSpec(json: $0) }) else { throw Self.unknown(request) }
        let (adapter, table) = (
            SourceAdapters.make(catalog, configuration, for: record.spec), Array(record.spec.source.dropFirst())
        )
        let connection = try database.connect(for: adapter, table: table)
        begin(connection)
        do throws(LeibrixError) {
            let poll = try adapter.poll(table, pinned: pin(of: record.spec, adapter, connection), connection)
            if adapter.readsInTransaction { try connection.execute("BEGIN TRANSACTION READ ONLY") }
            let nowMS = configuration.clock.wallMicros() / 1_000
            let found = try adapter.readable(table, poll, for: record, nowMS: nowMS, connection)
            let plan = try LoadPlanner(record: record, ready: [], nowMS: nowMS, reloadsAll: true).plan(
                found, connection)
            let violation: LeibrixError? = try find(plan, connection)
            if adapter.readsInTransaction { try connection.execute("COMMIT") }
            return ["violation": violation?.asMessage ?? .null]
        } catch {
            throw adapter.explained(error, table, connection).ofSource(dataDirectory: configuration.dataDirectory)
        }
    }
}
