// A commit writes Parquet files, then adds them and the sink's epoch to the table in one atomic step. A crash in
// between leaves files that no version refers to. When another writer commits first, the step is repeated on top.
// Compaction and expiry follow a commit, and their failure never fails it.
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import IcebergWriter

final class LakeSink: ReplacingSink {
    static let options =
        ["primary_key", "partition_by", "replace_rows", "follow_schema"] + SinkBatching.options
        + MaintenanceOptions.names

    let batching: SinkBatching
    let key: [Int]
    let replacesRows: Bool
    let followsSchema: Bool
    private(set) var notice: String?
    private let table: any LakeTable
    private let columns: [DataType.Field]
    private let maintenance: MaintenanceOptions
    private let partitioning: PartitionOption?
    private var hasCheckedPartitioning: Bool
    private let origins: [String: String]
    private let hasUniqueKey: Bool
    private let deletesByKey: Bool
    /// The files of a replacement, batch by batch.
    private var staged: [[DataFile]] = []
    private var identity = ""
    private var epoch: Int64 = 0
    private var commitsUntilMaintenance = 0

    /// `key` has the columns by which rows are upserted.
    init(
        _ table: any LakeTable, key: [Int], _ spec: ConnectorSpec, _ context: ConnectorContext,
        _ options: inout OptionReader
    )
        throws(LeibrixError)
    {
        let isIceberg = table is IcebergTable
        guard key.isEmpty ? !context.hasChanges : isIceberg else {
            throw LeibrixError(
                .streamConnector,
                isIceberg
                    ? "without a key a lake sink only appends, and this stream changes its rows"
                    : "a Delta sink only appends",
                hint: "Use EMIT ON WINDOW CLOSE, or ICEBERG with primary_key = 'column, …'.")
        }
        if let column = key.first(where: { [.real, .double].contains(spec.columns[$0].type.base) }) {
            throw LeibrixError(
                .streamSchema, "Iceberg allows no floating-point key such as \"\(spec.columns[column].name)\"",
                hint: "Cast it to a decimal.")
        }
        (self.table, self.key, columns, hasCheckedPartitioning) = (table, key, spec.columns, !context.isNew)
        deletesByKey = context.deletesByKey
        (origins, hasUniqueKey) = (context.columnOrigins, context.hasUniqueKey)
        replacesRows = try options.replacesRows(key: key)
        followsSchema = try options.boolean("follow_schema") ?? false
        batching = try SinkBatching(rowsMax: 122_880, intervalMS: 10_000).overridden(by: &options)
        maintenance = try MaintenanceOptions(&options)
        partitioning = try PartitionOption.take(&options, among: spec.columns)
        if case .time(_, let transform)? = partitioning, isIceberg ? !key.isEmpty : transform != .identity {
            throw LeibrixError(
                .streamNotSupported,
                isIceberg
                    ? "a sink with a key writes unpartitioned tables only"
                    : "Delta is partitioned by a date column only",
                hint: isIceberg
                    ? "Leave partition_by out." : "Select CAST(ts AS date) AS day, and say partition_by = 'day'.")
        }
    }

    /// The nearest type that both formats have.
    private static func portable(_ type: DataType) -> DataType {
        switch type.base {
        case .tinyInt, .smallInt, .unsignedTinyInt, .unsignedSmallInt: .integer
        case .unsignedInteger: .bigInt
        case .hugeInt, .unsignedBigInt: .decimal(width: 38, scale: 0)
        case .time, .uuid, .interval: .varchar
        case let base: base
        }
    }

    func recover(identity: String) throws(LeibrixError) -> Int64? {
        self.identity = identity
        if try !table.refresh() { try createTable() }
        if followsSchema { try evolve() }
        let spec = try describe().spec
        if !hasCheckedPartitioning, let partitioning, partitioning != PartitionOption(spec) {
            throw refusal("it exists, and is not partitioned as partition_by says")
        }
        hasCheckedPartitioning = true
        return table.epoch(of: identity)
    }

    func resume(after epoch: Int64) throws(LeibrixError) {
        self.epoch = epoch
        try requireLastCommit()
    }

    func hasRows() -> Bool {
        guard let newest = (table as? IcebergTable)?.history.first else { return false }
        return newest["summary"]?["total-records"] != "0"
    }

    private func ownSchema() throws(LeibrixError) -> TableSchema {
        try TableSchema(columns.map { DataType.Field($0.name, Self.portable($0.type)) })
    }

    private func evolve() throws(LeibrixError) {
        let wish = SchemaWish(
            schema: try ownSchema(), inputTypes: columns.map(\.type.base), origins: origins,
            key: key.map { columns[$0].name }, replacesRows: replacesRows)
        try committing { () throws(LeibrixError) in
            try table.requireExisting()
            if let obstacle = table.writeObstacle { throw refusal(obstacle) }
            return try table.evolve(to: wish, by: LakeWriter(identity: identity, schema: wish.schema))
        }
    }

    /// Repeats an attempt while another writer comes first.
    private func committing(_ attempt: () throws(LeibrixError) -> Bool) throws(LeibrixError) {
        for _ in 0..<LakeLimits.conflictsMax where try attempt() { return }
        throw conflict
    }

    private var conflict: LeibrixError {
        LeibrixError(.streamRejected, "the commit to \(table.location) conflicts with another writer's")
    }

    private func createTable() throws(LeibrixError) {
        let schema = try ownSchema()
        var partitioning = partitioning ?? .unpartitioned
        // Among several timestamps, nothing tells which one the rows arrive by.
        let times = schema.fields.filter { PartitionSpec.Transform.hour.applies(to: $0.type) }
        if self.partitioning == nil, key.isEmpty, table is IcebergTable, times.count == 1, let time = times.first,
            schema.field(time.name + "_day") == nil
        {
            partitioning = .time(column: time.name, .day)
        }
        try table.create(for: LakeWriter(identity: identity, schema: schema, spec: partitioning.spec(in: schema)))
    }

    /// Refreshes the table, and finds its column for each of the stream's.
    private func describe() throws(LeibrixError) -> LakeWriter {
        try table.requireExisting()
        if let obstacle = table.writeObstacle { throw refusal(obstacle) }
        let known = table.columns
        let targets = try columns.map { (column) throws(LeibrixError) in
            guard let position = known.firstIndex(where: { $0.name == column.name }),
                let type = known[position].type,
                [column.type.base, Self.portable(column.type)].contains(type)
                    || followsSchema && Self.portable(column.type).isPromoted(to: type)
            else { throw refusal("it has no column \"\(column.name)\" of type \(column.type)") }
            return known[position]
        }
        if let missing = known.first(where: { $0.isRequired && !targets.contains($0) }) {
            throw refusal("the stream lacks its required column \"\(missing.name)\"")
        }
        let schema = try TableSchema(
            targets.map { DataType.Field($0.name, $0.type ?? .varchar) },
            ids: targets.enumerated().map { $1.fieldID ?? $0 + 1 })
        guard let spec = table.partitionSpec(for: schema), key.isEmpty || spec.field == nil else {
            throw refusal(
                key.isEmpty
                    ? "it is partitioned, and not by the time in one of the stream's columns" : "it is partitioned")
        }
        return LakeWriter(
            identity: identity, schema: schema, spec: spec, key: key.map { schema.fields[$0] },
            retention: maintenance.retention(table))
    }

    private func refusal(_ reason: String) -> LeibrixError { table.refusal(reason) }

    /// Going on would leave a gap that nobody sees.
    private func requireLastCommit() throws(LeibrixError) {
        guard epoch > 0, table.hasLost(epoch: epoch, of: identity) else { return }
        throw LeibrixError(
            .streamStateCorrupt,
            "\(table.location) has lost the sink's commit of epoch \(epoch): it was overwritten, rolled back or replaced",
            hint: "Restore that commit, or create the sink again and write the missing rows.")
    }

    func commit(_ parts: [SinkRows], epoch new: Int64) throws(LeibrixError) {
        let writer = try describe()
        try requireLastCommit()
        let files = try write(parts, writer)
        for _ in 0..<LakeLimits.conflictsMax {
            guard table.epoch(of: identity) ?? 0 <= epoch else { break }
            if try table.commit(files, replacing: [], by: writer, epoch: new) {
                epoch = new
                return maintain()
            }
            let current = try describe()
            try requireLastCommit()
            guard current.schema == writer.schema, current.spec == writer.spec else { break }
        }
        throw conflict
    }

    func stage(_ parts: [SinkRows], epoch: Int64) throws(LeibrixError) {
        staged.append(try write(parts, try describe(), isStaged: true))
    }

    func commitReplacement(epoch new: Int64) throws(LeibrixError) {
        guard let iceberg = table as? IcebergTable else { throw refusal("only Iceberg has keys") }
        let (writer, parts) = (try describe(), Compaction(whole: exchange(&staged, with: [])))
        var files = parts.inputs
        // A delete does not apply to the files of its own commit.
        if files.contains(where: \.isDeletes) {
            files = try parts.run(table, writer)
            for file in parts.inputs { try table.storage.remove(file.path) }
        }
        try committing { () throws(LeibrixError) in
            guard try describe().schema == writer.schema else { throw conflict }
            return try iceberg.overwrite(with: files, by: writer, epoch: new)
        }
        epoch = new
    }

    private func write(_ parts: [SinkRows], _ writer: LakeWriter, isStaged: Bool = false) throws(LeibrixError)
        -> [DataFile]
    {
        var rows: [[Value]] = []
        var changes = NetChanges<[Value], [Value]>(deletesByKey: deletesByKey)
        for part in parts {
            for number in 0..<part.batch.rowCount {
                let row = part.batch.row(number)
                if key.isEmpty {
                    rows.append(row)
                } else {
                    changes.add(row, key: key.map { row[$0] }, isDelete: part.isDelete(number))
                }
            }
        }
        rows += changes.all.compactMap(\.after)
        let required = Set(table.columns.filter(\.isRequired).map(\.name))
        for (position, column) in columns.enumerated()
        where required.contains(column.name) && rows.contains(where: \.[position].isNull) {
            throw refusal("its required column \"\(column.name)\" would be NULL")
        }
        var groups: [Int?: [[Value]]] = rows.isEmpty ? [:] : [nil: rows]
        if let field = writer.spec.field, let position = writer.schema.fields.firstIndex(of: field.source) {
            groups = Dictionary(grouping: rows) { field.partition(of: $0[position]) }
        }
        var files: [DataFile] = []
        for (partition, rows) in groups {
            files += try table.storage.withRelation(rows, columns) { (relation) throws(LeibrixError) in
                try table.write(
                    Self.select(writer.schema.fields, from: relation), writer.schema, partition: partition, by: writer)
            }
        }
        // A table without a snapshot has nothing to delete.
        guard !key.isEmpty, isStaged ? !staged.isEmpty : table.version != IcebergTable.noSnapshot else { return files }
        let keys = changes.all.filter { !isStaged || !hasUniqueKey || $0.before != nil }
            .map { change in key.map { change.last[$0] } }
        if keys.isEmpty { return files }
        return try files
            + table.storage.withRelation(keys, key.map { columns[$0] }) { (relation) throws(LeibrixError) in
                try table.write(deletes: Self.select(writer.key, from: relation), by: writer)
            }
    }

    private static func select(_ fields: [TableSchema.Field], from relation: String) -> String {
        let list = fields.map { "CAST(r.\(sqlIdentifier($0.name)) AS \($0.type)) AS \(sqlIdentifier($0.name))" }
        return "SELECT \(list.joined(separator: ", ")) FROM \(relation) r"
    }

    private func maintain() {
        commitsUntilMaintenance -= 1
        guard commitsUntilMaintenance <= 0 else { return }
        var failure: LeibrixError?
        // Each is tried whatever became of the other.
        do throws(LeibrixError) { try compact() } catch { failure = error }
        do throws(LeibrixError) { try table.cleanUp(for: try describe()) } catch { failure = error }
        notice = failure.map { "rows are committed, but the table's maintenance fails: \($0.message)" }
        commitsUntilMaintenance = failure == nil ? 0 : LakeLimits.maintenancePauseCommits
    }

    /// After a conflict the plan is void: the other writer may have deleted rows of its files.
    private func compact() throws(LeibrixError) {
        for _ in 0..<LakeLimits.compactionsPerCommitMax where maintenance.compacts(table) {
            let writer = try describe()
            try requireLastCommit()
            let own = try table.ownFiles(of: writer)
            guard let plan = key.isEmpty ? Compaction(appends: own) : Compaction(upserts: own) else { return }
            let files = try plan.run(table, writer)
            guard try table.commit(files, replacing: plan.inputs, by: writer, epoch: epoch) else { return }
        }
    }

    func close() { table.storage.close() }
}
