internal import Base
package import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import StreamEngine

/// A dataset's renamed columns: what they are called now, by the folded names that have gone.
package typealias DatasetRenames = @Sendable (DatasetName) -> [String: String]

extension StreamHost {
    /// Before the host is opened.
    package func followDatasets(by renames: @escaping DatasetRenames) {
        lookups.datasetRenames.withLock { $0 = Callback(renames) }
    }
}

/// Rows by key of a relation in DuckDB's catalog, a table or a dataset, as last committed. A chunk's keys are one query.
final class RelationLookup: ConvertingLookup {
    let convertsKeys: Bool = true
    private let database: Database
    private let library: EngineFunctions
    private let relation: String
    private let columns: [DataType.Field]
    /// The select list. It has NULL for the columns that the query does not read, whatever becomes of them.
    private let list: String
    /// Connections that nobody uses, by whether they have the stream's zone and dialect, which conversions need.
    private let idle: Lock<[Bool: [Connection]]> = Lock([:])
    private let findRenames: @Sendable () -> [String: String]

    init(_ input: LookupInput, of reader: StreamObject, _ host: StreamHost) throws(LeibrixError) {
        (database, library) = (host.database, host.library(reader))
        relation = "lbx.\(sqlIdentifier(input.schema)).\(sqlIdentifier(input.name))"
        columns = input.columns
        let renames: DatasetRenames? = input.table == nil ? host.lookups.datasetRenames.withLock { $0 }?.call : nil
        findRenames = { renames?(DatasetName(schema: input.schema, name: input.name)) ?? [:] }
        let references: ColumnReferences = try ColumnReferences(serialized: host.parser.parse(reader).serialized)
        let mayRound: Bool = reader.meaning?.planVersion.isAtLeast(.sixth) != true
        list = input.columns.map {
            references.mayRead($0.name, of: input.name)
                ? Self.value(of: $0, mayBeRetyped: input.table == nil, mayRound: mayRound) : "NULL"
        }.joined(separator: ", ")
    }

    /// A column in the type that the stream was planned with. A dataset may have been replaced since.
    private static func value(of column: DataType.Field, mayBeRetyped: Bool, mayRound: Bool) -> String {
        let name: String = "r.\(sqlIdentifier(column.name))"
        let cast: String = "CAST(\(name) AS \(column.type))"
        switch column.type {
        // A numeric of any size is a decimal to a stream.
        case DataType.numeric.followed where !mayRound:
            let message: String = sqlString(
                "column \"\(column.name)\" has a value with more than 10 decimals: give it a type numeric(p, s)")
            return "CASE WHEN \(cast) <> \(name) THEN error(\(message)) ELSE \(cast) END"
        case .decimal: return cast
        case _ where !mayBeRetyped, .alias: return name
        case .tinyInt, .smallInt, .integer, .bigInt, .date:
            let message: String = sqlString("column \"\(column.name)\" is no longer of type \(column.type)")
            return "CASE WHEN \(cast) <> \(name) THEN error(\(message)) ELSE \(cast) END"
        default: return cast
        }
    }

    func lookUp(_ values: Batch, by keys: [LookupColumn]) throws(LeibrixError) -> LookupAnswer {
        let converts: Bool = keys.contains { $0.conversion != nil }
        let connection: Connection
        if let free = idle.withLock({ $0[converts]?.popLast() }) {
            connection = free
        } else {
            connection = try converts ? library.connect() : database.connect()
        }
        let parameters: [Value] = keys.indices.map { place in
            .list((0..<values.rowCount).map { values.value(row: $0, column: place) })
        }
        let rows: [[Value]] = try connection.rows(query(keys, count: values.rowCount), parameters)
        idle.withLock { $0[converts, default: []].append(connection) }
        let keyRows = rows.map { row -> Int32 in
            guard case .integer(let key)? = row.first else { return 0 }
            return Int32(truncatingIfNeeded: key)
        }
        return LookupAnswer(rows: Batch.rows(rows.map { Array($0.dropFirst()) }, columns), keyRows: keyRows)
    }

    /// The relation, in which renamed columns also have the names that the stream was planned with.
    private var source: String {
        let renames: [String: String] = findRenames()
        let former: [String] = columns.compactMap { column in
            renames[ColumnDefinition.folded(column.name)].map {
                "\(sqlIdentifier($0)) AS \(sqlIdentifier(column.name))"
            }
        }
        return former.isEmpty ? relation : "(SELECT \(former.joined(separator: ", ")), * FROM \(relation))"
    }

    private func query(_ keys: [LookupColumn], count: Int) -> String {
        var unnested: [String] = ["unnest(range(\(count))) AS i"]
        var conditions: [String] = []
        for (place, key) in keys.enumerated() {
            let column: DataType.Field = columns[key.column]
            // A key that the column's type cannot hold has no partner, and must not block the rows behind it.
            let type: DataType = key.conversion?.expression.type ?? column.type
            unnested.append("unnest(TRY_CAST($\(place + 1) AS \(type)[])) AS k\(place)")
            var value: String = "r.\(sqlIdentifier(column.name))"
            if let sql = key.conversion?.sql {
                // The lambda gives the column the name that the conversion knows.
                value = "list_extract(list_transform([TRY_CAST(\(value) AS \(column.type))], lambda c0: \(sql)), 1)"
            }
            conditions.append("\(value) = k.k\(place)")
        }
        return "SELECT k.i, \(list) FROM (SELECT \(unnested.joined(separator: ", "))) k "
            + "JOIN \(source) r ON \(conditions.joined(separator: " AND ")) ORDER BY ALL"
    }
}
