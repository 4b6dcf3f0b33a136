// The binlog, by file and offset. MySQL has no slots: it purges its log by age, whoever reads it. The slot's name
// holds the server's identity, because a position means nothing on another server.
package import Base
package import Catalog
package import Columnar
package import Mirrors
internal import Platform

package final class MySQLChangeSource: ChangeSource {
    private static let heartbeatNanos = 200_000_000

    package let repairsGaps = false
    private let catalog: CatalogSpec
    private var control: MySQLConnection?
    /// Holds the snapshot, or the stream.
    private var reading: MySQLConnection?
    private var decoder: BinlogDecoder?
    private var events: ArraySlice<ChangeEvent> = []

    package init(_ catalog: CatalogSpec) { self.catalog = catalog }

    @discardableResult
    private func ask(_ sql: String, width: Int = 1) throws(LeibrixError) -> [[String]] {
        if control == nil { control = try MySQLConnection.make(catalog) }
        return try control?.rows(sql, width: width) ?? []
    }

    private func variable(_ name: String) throws(LeibrixError) -> String? {
        try ask("SHOW GLOBAL VARIABLES LIKE '\(name)'", width: 2).first?[1]
    }

    package func describe(_ name: [String]) throws(LeibrixError) -> SourceTable? {
        let (schema, table) = (
            sqlString(name.count > 1 ? name[0] : catalog["database"] ?? ""), sqlString(name[name.count - 1])
        )
        let condition = "WHERE table_schema = \(schema) AND table_name = \(table)"
        guard
            let found = try ask(
                "SELECT table_schema, table_name, engine FROM information_schema.tables \(condition)", width: 3
            ).first
        else { return nil }
        // MariaDB hides information_schema's foreign keys from a user who may only SELECT.
        let created = try ask("SHOW CREATE TABLE \(sqlIdentifier(found[0])).\(sqlIdentifier(found[1]))", width: 2)
        let cascades = (created.first?[1] ?? "").parts(between: "\n").filter { line in
            line.contains(" FOREIGN KEY (") && (line.contains(" CASCADE") || line.contains(" SET "))
        }
        guard found[2] == "InnoDB", cascades.isEmpty else {
            let reason =
                cascades.isEmpty
                ? "is not an InnoDB table" : "has a cascading foreign key, whose changes the binlog omits"
            throw LeibrixError(
                .incompatibleSchema, "\(found[0]).\(found[1]) \(reason)", hint: "CREATE DATASET reads any table.")
        }
        let columns = try ask(
            """
            SELECT column_name, concat(coalesce(character_set_name, 'binary'), ' ', column_type)
            FROM information_schema.columns \(condition) ORDER BY ordinal_position
            """, width: 2
        ).map { (row) throws(LeibrixError) in
            SourceTable.Column(name: row[0], type: try MySQLType(row[1]).dataType, declared: row[1])
        }
        let key = try ask(
            """
            SELECT column_name FROM information_schema.statistics \(condition)
            AND index_name = 'PRIMARY' ORDER BY seq_in_index
            """)
        // The binlog shows every rename, so the name is identity enough.
        return SourceTable(schema: found[0], name: found[1], identity: "", columns: columns, key: key.map { $0[0] })
    }

    private func slotPrefix() throws(LeibrixError) -> String {
        let (uuid, id) = (try variable("server_uuid"), try variable("server_id"))
        return "mysql_\((uuid ?? id ?? "").filter(\.isHexDigit))_"
    }

    package func makeSlotName() throws(LeibrixError) -> String { try slotPrefix() + Value.hexadecimal(Random.bytes(4)) }

    /// The binlog's files, oldest first, with the position of each one's end.
    private func files() throws(LeibrixError) -> [(name: String, end: BinlogPosition)] {
        try ask("SHOW BINARY LOGS", width: 2).map { ($0[0], BinlogPosition(file: $0[0], offset: UInt64($0[1]) ?? 0)) }
    }

    package func beginSnapshot(of tables: [SourceTable], slot: String, isNew: Bool) throws(LeibrixError) -> UInt64 {
        for (name, wanted) in [("log_bin", "ON"), ("binlog_format", "ROW"), ("binlog_row_image", "FULL")]
        where try variable(name) != wanted {
            throw LeibrixError(
                .sourceUnavailable, "a mirror needs \(name) = \(wanted) at its source",
                hint: "Change the server's setting.")
        }
        reading = try MySQLConnection.make(catalog)
        try reading?.rows("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ")
        // No transaction commits between the snapshot and the look at the log's end. Rows are read without the lock.
        try ask("FLUSH TABLES WITH READ LOCK")
        try reading?.rows("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        let end = try files().last?.end
        try ask("UNLOCK TABLES")
        guard let end else { throw LogReader.malformed }
        return end.packed
    }

    package func scan(_ table: SourceTable, _ row: ([Value]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        let types = try table.columns.map { (column) throws(LeibrixError) in try MySQLType(column.declared) }
        let list = zip(types, table.columns).map { $0.selecting(sqlIdentifier($1.name)) }.joined(separator: ", ")
        let name = table.path.map(sqlIdentifier).joined(separator: ".")
        try reading?.query("SELECT \(list) FROM \(name)", width: types.count) { (texts) throws(LeibrixError) in
            try row(
                try zip(types, texts).map { (type, text) throws(LeibrixError) in
                    try text.map(type.value(selected:)) ?? .null
                })
        }
    }

    package func follow(_ tables: [FollowedTable], slot: String, after position: UInt64) throws(LeibrixError) {
        let start = BinlogPosition(packed: position)
        guard slot.hasPrefix(try slotPrefix()) else {
            throw LeibrixError(.changesLost, "the catalog now leads to another MySQL server")
        }
        guard let file = try files().first(where: { $0.end.file == start.file && $0.end.offset >= start.offset }) else {
            throw LeibrixError(.changesLost, "binlog file \(start.file) was purged or reset before it was read")
        }
        (decoder, events) = (try BinlogDecoder(tables, at: start), [])
        reading = try MySQLConnection.make(catalog)
        for word in ["master", "source"] {
            try reading?.rows(
                "SET @\(word)_binlog_checksum = 'NONE', @\(word)_heartbeat_period = \(Self.heartbeatNanos)")
        }
        try reading?.rows("SET @mariadb_slave_capability = 4")
        try reading?.requestBinlog(
            file: file.name, offset: start.offset, serverID: Random.integer(UInt32.self) | 1 << 31)
    }

    /// A heartbeat ends every wait.
    package func next(waits: Bool) throws(LeibrixError) -> ChangeEvent? {
        while events.isEmpty {
            guard let reading, waits || reading.isReadable else { return nil }
            events = ArraySlice(try decoder?.events(in: try reading.readEvent()) ?? [])
        }
        return events.popFirst()
    }

    package func bytes(after position: UInt64) throws(LeibrixError) -> Int64 {
        let start = BinlogPosition(packed: position)
        return max(
            0,
            try files().filter { $0.end.file >= start.file }.reduce(-Int64(start.offset)) { $0 + Int64($1.end.offset) })
    }

    /// The server keeps nothing for a reader.
    package func confirm(_ position: UInt64) {}
    package func dropSlot(_ slot: String) {}

    package func close() { (control, reading) = (nil, nil) }
}

/// The file's number in the upper 28 bits, and the offset in it.
struct BinlogPosition {
    private static let offsetMask: UInt64 = 1 << 36 - 1
    var packed: UInt64

    init(packed: UInt64) { self.packed = packed }

    init(file name: String, offset: UInt64) {
        packed = (name.split(separator: ".").last.flatMap { UInt64($0) } ?? 0) << 36 | offset & Self.offsetMask
    }

    var file: UInt64 { packed >> 36 }
    var offset: UInt64 { packed & Self.offsetMask }

    mutating func advance(to offset: UInt64) { packed = max(packed, file << 36 | offset) }
}
