// Rows and epoch are one PostgreSQL transaction. The epoch lives in leibrix_sink_epochs, beside the target table, and
// is advanced by compare-and-set, which fences a second writer. Rows go by COPY; upserts through a temporary table.
// A sink without a key has two more rows there, IDENTITY/rows and IDENTITY/digest, which are its `SinkTally`.
internal import Base
internal import Catalog
internal import Columnar
package import Connectors
internal import DuckDBKit

package enum PostgresSinks {
    package static func add(to registry: ConnectorRegistry) {
        for kind in ["postgres", "postgresql"] {
            let options = PostgresAddress.options + SinkBatching.options + SinkDeadLetters.options + ["table", "key"]
            registry.addTransactionalSink(kind, options: options + ["replace_rows"], PostgresSink.init)
        }
    }
}

final class PostgresSink: ReplacingSink, TallyingSink {
    /// A row of CSV for COPY, and where its values are.
    private struct Line: Equatable {
        var bytes: [UInt8]
        let part: Int
        let row: Int

        static func == (left: Line, right: Line) -> Bool { left.bytes == right.bytes }
    }

    private static let copyBytes = 256 << 10

    let batching: SinkBatching
    private let address: PostgresAddress
    private let table: String
    private let epochTable: String
    private let names: [String]
    let key: [Int]
    private let deletesByKey: Bool
    let replacesRows: Bool
    let followsSchema = false
    /// Whether the transaction of a replacement is open.
    private var isStaging = false
    private let deadLetters: SinkDeadLetters?
    private var session: (connection: LibPQConnection, target: PostgresTarget)?
    private var replacement: String?
    private var identity = ""
    private var epoch: Int64 = 0
    private(set) var tally: SinkTally?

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
        replacesRows = try options.replacesRows(key: key)
        batching = try SinkBatching(rowsMax: 65_536, intervalMS: 100).overridden(by: &options)
        deadLetters = try SinkDeadLetters(spec, context, &options)
        deletesByKey = context.deletesByKey
        if context.hasChanges, key.isEmpty {
            throw LeibrixError(
                .streamConnector, "a POSTGRES sink of rows that change needs a key",
                hint: "Say key = 'column, …', the columns of a unique index.")
        }
    }

    private var list: String { names.joined(separator: ", ") }
    private var keyList: String { key.map { names[$0] }.joined(separator: ", ") }

    var notice: String? { deadLetters?.notice ?? replacement }

    func recover(identity: String) throws(LeibrixError) -> Int64? {
        let connection = try LibPQConnection(address, timeoutMS: 120_000)
        try connection.rows(
            """
            SET lock_timeout = '10s'; SET statement_timeout = '50s'; SET idle_in_transaction_session_timeout = '50s';
            SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off';
            CREATE TEMP TABLE leibrix_stage ON COMMIT DELETE ROWS
            AS SELECT \(list), true AS leibrix_deleted FROM \(table) WITH NO DATA
            """)
        let target = try PostgresTarget(table, names: names, key: key, connection)
        // Finds a missing unique index now, and not with the first row.
        if !key.isEmpty { try connection.rows("BEGIN; \(target.merge); ROLLBACK") }
        if try connection.rows("SELECT to_regclass(\(sqlString(epochTable)))") == [[nil]] {
            try connection.rows("CREATE TABLE \(epochTable) (sink text PRIMARY KEY, epoch bigint NOT NULL)")
        }
        // The row lock waits for a commit that an earlier connection still has under way.
        let found = try connection.rows(
            """
            INSERT INTO \(epochTable) AS e VALUES (\(sqlString(identity)), 0)
            ON CONFLICT (sink) DO UPDATE SET epoch = e.epoch RETURNING epoch
            """)
        (session, self.identity) = ((connection, target), identity)
        epoch = found.first?.first?.flatMap { Int64($0) } ?? 0
        if key.isEmpty {
            let values = tallyNames.map { "(SELECT epoch FROM \(epochTable) WHERE sink = \($0))" }
            let numbers = try connection.rows("SELECT \(values[0]), \(values[1])").joined().map { Int64($0 ?? "") ?? 0 }
            tally = SinkTally(rows: numbers.first ?? 0, digest: numbers.last ?? 0)
        }
        return epoch == 0 ? nil : epoch
    }

    private var tallyNames: [String] { ["rows", "digest"].map { sqlString("\(identity)/\($0)") } }

    func tally(of parts: [SinkRows]) throws(LeibrixError) -> SinkTally {
        guard let target = session?.target else { throw LeibrixError(.internal, "the sink is not connected") }
        return Self.tally(of: try lines(parts, target))
    }

    /// The hash is stored, so it must not change: FNV-1a, with a last step that spreads it over the low bits of a sum.
    private static func tally(of lines: [Line]) -> SinkTally {
        var sum: UInt64 = 0
        for line in lines {
            var hash: UInt64 = 0xCBF2_9CE4_8422_2325
            for byte in line.bytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01B3 }
            sum &+= (hash ^ hash >> 32) &* 0x9E37_79B9_7F4A_7C15
        }
        return SinkTally(rows: Int64(lines.count), digest: Int64(bitPattern: sum))
    }

    func hasRows() throws(LeibrixError) -> Bool {
        try session?.connection.rows("SELECT 1 FROM \(table) LIMIT 1").isEmpty == false
    }

    func commit(_ parts: [SinkRows], epoch new: Int64) throws(LeibrixError) {
        let (connection, target) = try advance(to: new, after: "BEGIN;")
        let lines = try write(parts, epoch: new, connection, target)
        let total = tally.map { $0 + Self.tally(of: lines) }
        let count = total.map { total in
            """
            INSERT INTO \(epochTable) VALUES (\(tallyNames[0]), \(total.rows)), (\(tallyNames[1]), '\(total.digest)')
            ON CONFLICT (sink) DO UPDATE SET epoch = excluded.epoch;
            """
        }
        try connection.rows((count ?? "") + "COMMIT")
        (epoch, tally) = (new, total)
    }

    /// The rows are upserted in one open transaction. Deleting all of them first would cascade, and fire triggers.
    func stage(_ parts: [SinkRows], epoch new: Int64) throws(LeibrixError) {
        let start = "BEGIN; CREATE TEMP TABLE leibrix_kept ON COMMIT DROP AS SELECT \(keyList) FROM leibrix_stage;"
        let (connection, target) = try advance(to: new, after: isStaging ? "" : start)
        (isStaging, epoch) = (true, new)
        try write(parts, epoch: new, connection, target)
        try connection.rows("DELETE FROM leibrix_stage")
    }

    func commitReplacement(epoch new: Int64) throws(LeibrixError) {
        try stage([], epoch: new)
        let matches = key.map { "k.\(names[$0]) = t.\(names[$0])" }.joined(separator: " AND ")
        try session?.connection.rows(
            "ANALYZE leibrix_kept; DELETE FROM \(table) t WHERE NOT EXISTS (SELECT FROM leibrix_kept k WHERE \(matches)); COMMIT"
        )
        isStaging = false
    }

    private func advance(to new: Int64, after start: String) throws(LeibrixError) -> (LibPQConnection, PostgresTarget) {
        let advance = "UPDATE \(epochTable) SET epoch = \(new) WHERE sink = \(sqlString(identity)) AND epoch = \(epoch)"
        guard let (connection, target) = session, try connection.rows("\(start) \(advance) RETURNING 1").count == 1
        else {
            throw LeibrixError(.streamRejected, "another writer has advanced the sink's epoch in \(epochTable)")
        }
        return (connection, target)
    }

    /// Returns the lines, those that were rejected included.
    @discardableResult
    private func write(_ parts: [SinkRows], epoch: Int64, _ connection: LibPQConnection, _ target: PostgresTarget)
        throws(LeibrixError) -> [Line]
    {
        deadLetters?.discard()
        let lines = try lines(parts, target)
        guard let deadLetters else {
            try write(lines[...], connection, target)
            return lines
        }
        try connection.rows("SET CONSTRAINTS ALL IMMEDIATE")
        try writeAccepted(lines[...], connection, target) { line, error in
            deadLetters.add(parts[line.part].batch.row(line.row), reason: error.message)
        }
        try deadLetters.write(epoch: epoch)
        return lines
    }

    private func write(_ lines: ArraySlice<Line>, _ connection: LibPQConnection, _ target: PostgresTarget)
        throws(LeibrixError)
    {
        try connection.rows("COPY \(key.isEmpty ? "\(table) (\(list))" : "leibrix_stage") FROM STDIN (FORMAT csv)")
        var buffer: [UInt8] = []
        for line in lines {
            buffer += line.bytes + [10]
            if buffer.count >= Self.copyBytes { try connection.putCopyData(exchange(&buffer, with: [])) }
        }
        try connection.putCopyData(buffer)
        try connection.endCopy()
        if key.isEmpty { return }
        if isStaging { try connection.rows("INSERT INTO leibrix_kept SELECT \(keyList) FROM leibrix_stage") }
        guard let reinsert = target.reinsert else {
            try connection.rows(target.merge)
            return
        }
        let conflict = try attempt("merging", connection, catching: ["23505", "23P01"]) { () throws(LeibrixError) in
            try connection.rows(target.merge)
        }
        if conflict != nil { try connection.rows("\(reinsert); \(target.merge)") }
    }

    /// The server does not say which row it rejects, so the lines are tried in halves until that row is alone.
    private func writeAccepted(
        _ lines: ArraySlice<Line>, _ connection: LibPQConnection, _ target: PostgresTarget,
        reject: (Line, LeibrixError) -> Void
    ) throws(LeibrixError) {
        // Data exceptions, violated constraints, values too large for an index, and RAISE in a trigger.
        let error = try attempt("writing", connection, catching: ["22", "23", "54000", "P0001"]) {
            () throws(LeibrixError) in
            try write(lines, connection, target)
            if !key.isEmpty { try connection.rows("DELETE FROM leibrix_stage") }
        }
        guard let error else { return }
        guard let first = lines.first else { throw error }
        if lines.count == 1 { return reject(first, error) }
        try writeAccepted(lines.prefix(lines.count / 2), connection, target, reject: reject)
        try writeAccepted(lines.dropFirst(lines.count / 2), connection, target, reject: reject)
    }

    /// Runs `body` under a savepoint. An error whose SQLSTATE begins with one of `states` undoes it, and is returned.
    private func attempt(
        _ savepoint: String, _ connection: LibPQConnection, catching states: [String],
        _ body: () throws(LeibrixError) -> Void
    )
        throws(LeibrixError) -> LeibrixError?
    {
        try connection.rows("SAVEPOINT \(savepoint)")
        do throws(LeibrixError) { try body() } catch {
            guard states.contains(where: error.sqlState.hasPrefix) else { throw error }
            try connection.discardResults()
            try connection.rows("ROLLBACK TO \(savepoint); RELEASE \(savepoint)")
            return error
        }
        try connection.rows("RELEASE \(savepoint)")
        return nil
    }

    /// With a key: one line per key, which ends in whether it is deleted.
    private func lines(_ parts: [SinkRows], _ target: PostgresTarget) throws(LeibrixError) -> [Line] {
        var appended: [Line] = []
        var changes = NetChanges<[[UInt8]], Line>(deletesByKey: deletesByKey)
        for (number, part) in parts.enumerated() {
            for row in 0..<part.batch.rowCount {
                guard let fields = try fields(part.batch.row(row), target) else { continue }
                let line = Line(bytes: Array(fields.joined(separator: ",".utf8)), part: number, row: row)
                if key.isEmpty {
                    appended.append(line)
                } else {
                    changes.add(line, key: key.map { fields[$0] }, isDelete: part.isDelete(row))
                }
            }
        }
        return appended
            + changes.all.map { change in
                var line = change.after ?? change.last
                line.bytes += (change.after == nil ? ",t" : ",f").utf8
                return line
            }
    }

    /// nil for a row that has gone to the dead letters.
    private func fields(_ row: [Value], _ target: PostgresTarget) throws(LeibrixError) -> [[UInt8]]? {
        if let null = key.first(where: { row[$0].isNull }) {
            let error = LeibrixError(
                .constraint, "key column \(names[null]) is NULL", hint: "Filter such rows out, or use coalesce.")
            guard let deadLetters else { throw error }
            deadLetters.add(row, reason: error.message)
            return nil
        }
        return row.indices.map { column in
            if row[column].isNull { return [] }
            var hadNUL = false
            let text = target.columns[column].text(of: row[column], hadNUL: &hadNUL)
            if hadNUL {
                replacement = "PostgreSQL cannot store U+0000: column \(names[column]) has U+FFFD in its place"
            }
            return Array(text.enclosed(in: "\"").utf8)
        }
    }

    func close() { (session, isStaging) = (nil, false) }
}
