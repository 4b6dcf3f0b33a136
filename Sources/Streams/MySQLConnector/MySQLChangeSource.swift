// The binlog, by file and offset. MySQL has no slots: it purges its log by age, whoever reads it. The slot's name
// holds the server's identity, because a position means nothing on another server. After a reset of the log it means
// nothing on the same one: the anchor tells that. After a failover the last applied GTID leads to the new position.
package import Base
package import Catalog
package import Columnar
package import Mirrors
internal import Platform

package final class MySQLChangeSource: ChangeSource {
    private let server: MySQLServer
    private var snapshot: MySQLSnapshot?
    private var stream: BinlogStream?
    private var lookahead = BinlogLookahead([])
    private var end = UInt64.max
    private var firstAnchor: LogAnchor?
    package private(set) var lastTransaction: GlobalTransaction?
    private var events: ArraySlice<ChangeEvent> = []

    package init(_ catalog: CatalogSpec, check: @escaping CancellationCheck) {
        server = MySQLServer(catalog, check: check)
    }

    package func use(_ options: SlotOptions) {}

    package func choose(_ options: SlotOptions, isFirst: Bool) throws(LeibrixError) -> SlotOptions {
        guard options == SlotOptions() else {
            throw LeibrixError(
                .invalidOption, "publication and failover are options for PostgreSQL",
                hint: "Leave them out. A mirror of MySQL follows a failover by GTIDs.")
        }
        return options
    }

    package func tables() throws(LeibrixError) -> [ListedTable] { try server.tables() }

    package func missingSetup(needsSlot: Bool) throws(LeibrixError) -> [String] { try server.missingSetup() }

    package func hasRowSecurity(_ table: SourceTable) -> Bool { false }

    package func comments(of table: SourceTable) throws(LeibrixError) -> SourceComments {
        let sql: String = SourceComments.mysqlQuery(schema: table.schema, table: table.name)
        return SourceComments(try server.ask(sql, width: 2).map { ($0[0], $0[1]) })
    }

    package func requireSetup(for table: SourceTable) throws(LeibrixError) {
        try server.requirePrivileges(on: table)
        try server.requireReadableRows(of: table)
    }

    package func describe(_ name: [String], slot: String, keepsDefinitions: Bool) throws(LeibrixError) -> SourceTable? {
        guard var table = try server.describe(name) else { return nil }
        for place in table.columns.indices where keepsDefinitions {
            let type = MySQLType(table.columns[place].declared).name
            if ["enum", "set", "inet"].contains(type) { table.columns[place].lostType = type }
        }
        return table
    }

    package func viewsVersion() throws(LeibrixError) -> String {
        try server.tables().filter(\.isView).flatMap(\.path).joined(separator: " ")
    }

    package func describeView(_ path: [String]) -> SourceView? {
        var view = SourceView()
        view.refusal = "it is written in MySQL's dialect"
        return view
    }

    package func versions(of paths: [[String]]) throws(LeibrixError) -> [String] { try server.versions(of: paths) }

    package func path(ofRenamed table: SourceTable) -> [String]? { nil }

    package func schemaHorizon() throws(LeibrixError) -> UInt64? { try server.logEnd().packed }

    package func isAltered(table: Int, after position: UInt64) throws(LeibrixError) -> Bool {
        try lookahead.isAltered(table: table, after: position, server)
    }

    package func redescribe(table: Int, as description: SourceTable?) { stream?.redescribe(table, as: description) }

    private func slotPrefix() throws(LeibrixError) -> String {
        let (uuid, id) = (try server.variable("server_uuid"), try server.variable("server_id"))
        return "mysql_\((uuid ?? id ?? "").filter(\.isHexDigit))_"
    }

    package func makeSlotName() throws(LeibrixError) -> String { try slotPrefix() + Value.hexadecimal(Random.bytes(4)) }

    package func beginSnapshot(of tables: [SourceTable], slot: String, isNew: Bool, waitMS: Int) throws(LeibrixError)
        -> UInt64
    {
        snapshot = nil
        try server.requireRowLog()
        let opened = try MySQLSnapshot(server, of: tables, waitMS: waitMS)
        snapshot = opened
        return opened.position
    }

    package func scan(_ table: SourceTable, _ row: ([Value]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        guard let snapshot else { throw LeibrixError(.internal, "a table was scanned without a snapshot") }
        try snapshot.scan(table, row)
    }

    package func endSnapshot() { snapshot = nil }

    package func follow(_ tables: [FollowedTable], slot: String, _ range: LogRange) throws(LeibrixError) {
        let start = BinlogPosition(packed: range.after)
        guard slot.hasPrefix(try slotPrefix()) else {
            throw LeibrixError(.changesLost, "the catalog now leads to another MySQL server")
        }
        (stream, events, end, lookahead) = (nil, [], range.until ?? .max, BinlogLookahead(tables))
        firstAnchor = try checked(range.anchor, before: start)
        lastTransaction = range.lastTransaction
        // A bounded range has transactions of its own, and others wait for it.
        if lastTransaction == nil, (range.until ?? range.after) == range.after {
            lastTransaction = try server.transaction(before: start)
        }
        stream = try server.stream(tables, at: start)
    }

    package func position(after transaction: GlobalTransaction, movedFrom slot: String) throws(LeibrixError) -> UInt64?
    {
        if slot.hasPrefix(try slotPrefix()) { return nil }
        return try server.position(after: transaction)
    }

    /// Without an anchor, or with one in a file that was read to its end and purged, the file's first event is the next.
    private func checked(_ anchor: LogAnchor?, before start: BinlogPosition) throws(LeibrixError) -> LogAnchor? {
        let files = try server.files().map(\.end)
        guard let anchor, case let place = BinlogPosition(packed: anchor.position), place.file >= files.first?.file ?? 0
        else { return try server.statements(of: [], at: start.fileStart).readAnchor() }
        guard files.contains(where: { $0.file == place.file && $0.offset > place.offset }),
            try server.statements(of: [], at: place).readAnchor() == anchor
        else { throw BinlogStream.rewound }
        return anchor
    }

    package func next(waits: Bool) throws(LeibrixError) -> ChangeEvent? {
        while events.isEmpty {
            guard let stream else { return nil }
            if stream.decoder.position.packed >= end {
                endFollowing()
                return .commit(position: end, micros: nil)
            }
            lookahead.closeIfIdle()
            guard waits || stream.isReadable else { return nil }
            events = try stream.read()[...]
            // The log may be busy with other tables for long.
            if events.isEmpty { try server.check() }
        }
        if case .commit? = events.first, let stream, stream.decoder.transactionCount > 0 {
            lastTransaction = stream.decoder.transaction
        }
        return events.popFirst()
    }

    package var anchor: LogAnchor? { stream?.decoder.anchor ?? firstAnchor }

    package func bytes(after position: UInt64) throws(LeibrixError) -> Int64 {
        let start = BinlogPosition(packed: position)
        let files = try server.files().filter { $0.end.file >= start.file }
        return max(0, files.reduce(-Int64(start.offset)) { $0 + Int64($1.end.offset) })
    }

    package func endFollowing() {
        firstAnchor = anchor
        (stream, lookahead) = (nil, BinlogLookahead([]))
    }

    /// The server keeps nothing for a reader.
    package func confirm(_ position: UInt64) {}
    package func capture(only tables: [SourceTable], slot: String) {}
    package func dropSlot(_ slot: String) {}

    package func close() {
        (snapshot, stream, lookahead) = (nil, nil, BinlogLookahead([]))
        server.close()
    }
}
