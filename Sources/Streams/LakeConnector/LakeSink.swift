// A commit writes Parquet files, then adds them and the sink's epoch to the table in one atomic step. A crash in
// between leaves files that no version refers to. When another writer commits first, the step is repeated on top.
internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import IcebergWriter

final class LakeSink: TransactionalSink {
    private static let conflictsMax = 20

    let batching: SinkBatching
    private let table: any LakeTable
    private let columns: [DataType.Field]
    private var identity = ""
    private var epoch: Int64?

    init(_ table: any LakeTable, _ spec: ConnectorSpec, _ context: ConnectorContext, _ options: inout OptionReader)
        throws(LeibrixError)
    {
        guard !context.hasChanges else {
            throw LeibrixError(
                .streamConnector, "a lake sink only appends, and this stream changes its rows",
                hint: "Use EMIT ON WINDOW CLOSE.")
        }
        (self.table, columns) = (table, spec.columns)
        batching = try SinkBatching(rowsMax: 122_880, intervalMS: 10_000).overridden(by: &options)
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
        if try !table.refresh() { try table.create(columns.map { DataType.Field($0.name, Self.portable($0.type)) }) }
        _ = try targets()
        (self.identity, epoch) = (identity, table.epoch(of: identity))
        return epoch
    }

    /// Refreshes the table, and returns its column for each of the stream's.
    private func targets() throws(LeibrixError) -> [LakeColumn] {
        try table.requireExisting()
        if let obstacle = table.writeObstacle { throw refusal(obstacle) }
        let known = table.columns
        let targets = try columns.map { (column) throws(LeibrixError) in
            guard let target = known.first(where: { $0.name == column.name }),
                [column.type.base, Self.portable(column.type)].contains(target.type)
            else {
                throw refusal("it has no column \"\(column.name)\" of type \(column.type)")
            }
            return target
        }
        if let missing = known.first(where: { $0.isRequired && !targets.contains($0) }) {
            throw refusal("the stream lacks its required column \"\(missing.name)\"")
        }
        return targets
    }

    private func refusal(_ reason: String) -> LeibrixError {
        LeibrixError(
            .streamSchema, "a sink cannot write to \(table.location): \(reason)",
            hint: "Adapt the stream with CAST and AS, or let the sink create a table.")
    }

    func commit(_ parts: [SinkRows], epoch new: Int64) throws(LeibrixError) {
        let written = try targets()
        let data = try write(parts.flatMap { part in (0..<part.batch.rowCount).map(part.batch.row) }, to: written)
        for _ in 0..<Self.conflictsMax {
            guard table.epoch(of: identity) ?? 0 <= epoch ?? 0 else { break }
            if try table.append(data, writer: identity, epoch: new) {
                epoch = new
                return
            }
            guard try targets() == written else { break }
        }
        throw LeibrixError(.streamRejected, "the commit to \(table.location) conflicts with another writer's")
    }

    private func write(_ rows: [[Value]], to targets: [LakeColumn]) throws(LeibrixError) -> IcebergAppend {
        for (position, target) in targets.enumerated()
        where target.isRequired && rows.contains(where: \.[position].isNull) {
            throw refusal("its required column \"\(target.name)\" would be NULL")
        }
        let fields = targets.map { DataType.Field($0.name, $0.type ?? .varchar) }
        let list = fields.map { "CAST(r.\(sqlIdentifier($0.name)) AS \($0.type)) AS \(sqlIdentifier($0.name))" }.joined(
            separator: ", ")
        let (storage, ids) = (table.storage, targets.enumerated().map { $1.fieldID ?? $0 + 1 })
        try storage.createFolder(table.location + "/data")
        let data = try storage.withRelation(rows, columns) { (relation) throws(LeibrixError) in
            try IcebergAppend(
                "SELECT \(list) FROM \(relation) r", columns: fields, ids: ids,
                location: try storage.resolve(table.location), try storage.connection())
        }
        for file in data.files { try storage.sync(file.path) }
        return data
    }

    func close() { table.storage.close() }
}
