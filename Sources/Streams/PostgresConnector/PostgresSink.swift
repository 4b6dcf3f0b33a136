// Rows and epoch are one PostgreSQL transaction. The epoch lives in leibrix_sink_epochs, beside the target table, and
// is advanced by compare-and-set, which fences a second writer. Rows go by COPY; upserts through a temporary table.
internal import Base
internal import Catalog
internal import Columnar
package import Connectors
internal import DuckDBKit

package enum PostgresSinks {
    package static func add(to registry: ConnectorRegistry) {
        for kind in ["postgres", "postgresql"] {
            registry.addTransactionalSink(
                kind, options: PostgresAddress.options + SinkBatching.options + ["table", "key"], PostgresSink.init)
        }
    }
}

final class PostgresSink: TransactionalSink {
    private static let copyBytes = 256 << 10

    let batching: SinkBatching
    private let address: PostgresAddress
    private let table: String
    private let epochTable: String
    private let names: [String]
    private let key: [Int]
    private var connection: LibPQConnection?
    private var identity = ""
    private var epoch: Int64 = 0

    init(_ spec: ConnectorSpec, _ context: ConnectorContext, _ options: inout OptionReader) throws(LeibrixError) {
        var given: [String: String] = [:]
        for name in PostgresAddress.options { given[name] = try options.text(name) }
        guard spec.format == nil, given["uri"] == nil ? given["host"] != nil : given.count == 1 else {
            throw LeibrixError(
                .streamConnector, "a POSTGRES sink takes one server and no format",
                hint: "Give uri alone, or host, port, user, password and database.")
        }
        address = PostgresAddress(given)
        let path = try options.required("table", of: "POSTGRES", example: "public.totals").parts(between: ".").map(
            sqlIdentifier)
        table = path.joined(separator: ".")
        epochTable = (path.dropLast() + ["leibrix_sink_epochs"]).joined(separator: ".")
        names = spec.columns.map { sqlIdentifier($0.name) }
        key = try options.columns("key", among: spec.columns)
        batching = try SinkBatching(rowsMax: 65_536, intervalMS: 100).overridden(by: &options)
        if context.hasChanges, key.isEmpty {
            throw LeibrixError(
                .streamConnector, "a POSTGRES sink of rows that change needs a key",
                hint: "Say key = 'column, …', the columns of a unique index.")
        }
    }

    private var list: String { names.joined(separator: ", ") }

    private var merge: String {
        let keys = key.map { names[$0] }.joined(separator: ", ")
        let updates = names.indices.filter { !key.contains($0) }.map { "\(names[$0]) = excluded.\(names[$0])" }
        return """
            DELETE FROM \(table) WHERE (\(keys)) IN (SELECT \(keys) FROM leibrix_stage WHERE leibrix_deleted);
            INSERT INTO \(table) (\(list)) OVERRIDING SYSTEM VALUE
            SELECT \(list) FROM leibrix_stage WHERE NOT leibrix_deleted
            ON CONFLICT (\(keys)) DO \(updates.isEmpty ? "NOTHING" : "UPDATE SET " + updates.joined(separator: ", "))
            """
    }

    func recover(identity: String) throws(LeibrixError) -> Int64? {
        let connection = try LibPQConnection(address, timeoutMS: 120_000)
        try connection.rows(
            """
            SET lock_timeout = '10s'; SET statement_timeout = '50s'; SET idle_in_transaction_session_timeout = '50s';
            SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off';
            CREATE TEMP TABLE leibrix_stage ON COMMIT DELETE ROWS
            AS SELECT \(list), true AS leibrix_deleted FROM \(table) WITH NO DATA
            """)
        // Finds a missing unique index now, and not with the first row.
        if !key.isEmpty { try connection.rows("BEGIN; \(merge); ROLLBACK") }
        if try connection.rows("SELECT to_regclass(\(sqlString(epochTable)))") == [[nil]] {
            try connection.rows("CREATE TABLE \(epochTable) (sink text PRIMARY KEY, epoch bigint NOT NULL)")
        }
        // The row lock waits for a commit that an earlier connection still has under way.
        let found = try connection.rows(
            """
            INSERT INTO \(epochTable) AS e VALUES (\(sqlString(identity)), 0)
            ON CONFLICT (sink) DO UPDATE SET epoch = e.epoch RETURNING epoch
            """)
        (self.connection, self.identity, epoch) = (connection, identity, found.first?.first?.flatMap { Int64($0) } ?? 0)
        return epoch == 0 ? nil : epoch
    }

    func commit(_ parts: [SinkRows], epoch new: Int64) throws(LeibrixError) {
        let advance = "UPDATE \(epochTable) SET epoch = \(new) WHERE sink = \(sqlString(identity)) AND epoch = \(epoch)"
        guard let connection, try connection.rows("BEGIN; \(advance) RETURNING 1").count == 1 else {
            throw LeibrixError(.streamRejected, "another writer has advanced the sink's epoch in \(epochTable)")
        }
        try connection.rows("COPY \(key.isEmpty ? "\(table) (\(list))" : "leibrix_stage") FROM STDIN (FORMAT csv)")
        var buffer: [UInt8] = []
        for line in try lines(parts) {
            buffer += line + [10]
            if buffer.count >= Self.copyBytes { try connection.putCopyData(exchange(&buffer, with: [])) }
        }
        try connection.putCopyData(buffer)
        try connection.endCopy()
        try connection.rows(key.isEmpty ? "COMMIT" : "\(merge); COMMIT")
        epoch = new
    }

    /// CSV. With a key: one line per key, which ends in whether it is deleted.
    private func lines(_ parts: [SinkRows]) throws(LeibrixError) -> [[UInt8]] {
        var appended: [[UInt8]] = []
        var changes = NetChanges<[[UInt8]], [UInt8]>()
        for part in parts {
            for row in 0..<part.batch.rowCount {
                let fields = part.batch.row(row).map { $0.isNull ? [] : Array($0.shownText.enclosed(in: "\"").utf8) }
                let line = Array(fields.joined(separator: ",".utf8))
                if let null = key.first(where: { fields[$0].isEmpty }) {
                    throw LeibrixError(
                        .constraint, "key column \(names[null]) is NULL", hint: "Filter such rows out, or use coalesce."
                    )
                }
                if key.isEmpty {
                    appended.append(line)
                } else {
                    changes.add(line, key: key.map { fields[$0] }, isDelete: part.isDelete(row))
                }
            }
        }
        return appended + changes.all.map { ($0.after ?? $0.last) + Array(($0.after == nil ? ",t" : ",f").utf8) }
    }

    func close() { connection = nil }
}
