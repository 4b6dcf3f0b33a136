// Logical replication. A slot has a publication of the same name, or reads one that the tables' owner keeps. Only
// positions that are durable here are confirmed, so a slot that is ahead of ours, or missing, means that changes were
// lost. For any other slot `LogHistory` tells whether its log is the one that was applied.
package import Base
package import Catalog
package import Columnar
package import Mirrors
internal import Platform

package final class PostgresChangeSource: ChangeSource {
    private static let sampleRowsMax = 64
    private static let probeNanos: UInt64 = 250_000_000

    package var anchor: LogAnchor? { stream?.anchor ?? firstAnchor }
    package let lastTransaction: GlobalTransaction? = nil
    private let server: SourceServer
    private var options = SlotOptions()
    /// Whether the catalog has no mirror yet.
    private var isFirst = false
    private var snapshot: SourceConnection?
    private var stream: SlotStream?
    private var firstAnchor: LogAnchor?

    package init(_ catalog: CatalogSpec, fence: SlotFence? = nil, check: @escaping CancellationCheck) {
        let given = catalog.options.merging(catalog.secrets) { $1 }.filter { PostgresAddress.options.contains($0.key) }
        server = SourceServer(PostgresAddress(given), fence: fence, check: check)
    }

    private func withControl<T>(_ body: (SourceConnection) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        try server.withControl(body)
    }

    @discardableResult
    private func ask(_ sql: String) throws(LeibrixError) -> [String] { try server.ask(sql) }

    package func use(_ options: SlotOptions) { self.options = options }

    package func choose(_ wanted: SlotOptions, isFirst: Bool) throws(LeibrixError) -> SlotOptions {
        var chosen = wanted
        try withControl { (connection) throws(LeibrixError) in
            guard wanted.followsFailover != true || connection.serverVersion >= 170_000 else {
                throw LeibrixError(
                    .notSupported, "failover needs PostgreSQL 17 or later",
                    hint: "Leave it out: after a failover the mirrors then take a new snapshot.")
            }
            let offered = OwnersPublication(OwnersPublication.defaultName, connection)
            if isFirst, wanted.publication == nil, try offered.exists() { chosen.publication = offered.name }
        }
        (options, self.isFirst) = (chosen, isFirst)
        return chosen
    }

    package func tables() throws(LeibrixError) -> [ListedTable] {
        try withControl { (connection) throws(LeibrixError) in try connection.tables() }
    }

    package func missingSetup(needsSlot: Bool) throws(LeibrixError) -> [String] {
        let setup = try withControl { (connection) throws(LeibrixError) in try connection.setup() }
        // Hosted services grant replication in ways of their own, so the server is asked instead of its catalog.
        var refusal: LeibrixError?
        do throws(LeibrixError) {
            _ = try server.connectForReplication(silenceSeconds: SourceServer.controlSilenceSeconds)
        } catch { refusal = error }
        try server.check()
        return setup.missing(needsPublication: needsSlot && options.publication == nil, replicationRefusal: refusal)
    }

    package func hasRowSecurity(_ table: SourceTable) throws(LeibrixError) -> Bool {
        try withControl { (connection) throws(LeibrixError) in try connection.rowSecurity(of: table.path).isProtected }
    }

    package func comments(of table: SourceTable) throws(LeibrixError) -> SourceComments {
        let sql: String = SourceComments.postgresQuery(schema: table.schema, table: table.name)
        return try withControl { (connection) throws(LeibrixError) in
            SourceComments(try connection.rows(sql, width: 2).map { ($0[0], $0[1]) })
        }
    }

    package func requireSetup(for table: SourceTable) throws(LeibrixError) {
        try withControl { (connection) throws(LeibrixError) in
            try connection.requirePrivileges(on: table, publishes: options.publication == nil, isFirst: isFirst)
        }
    }

    package func describe(_ name: [String], slot: String, keepsDefinitions: Bool) throws(LeibrixError) -> SourceTable? {
        let (schema, table) = (name.count > 1 ? name[0] : "public", name[name.count - 1])
        return try withControl { (connection) throws(LeibrixError) -> SourceTable? in
            guard let publication = options.publication else {
                return try connection.describe(
                    schema: schema, name: table, publication: slot, keepsDefinitions: keepsDefinitions)
            }
            return try OwnersPublication(publication, connection)
                .describe(schema: schema, name: table, keepsDefinitions: keepsDefinitions)
        }
    }

    package func generationExpressions(of table: SourceTable) throws(LeibrixError) -> [Int: String] {
        try withControl { (connection) throws(LeibrixError) in try connection.generationExpressions(of: table) }
    }

    package func sampleRows(of table: SourceTable) throws(LeibrixError) -> [[Value]] {
        var rows: [[Value]] = []
        try Self.yieldingToDDL { () throws(LeibrixError) in
            try withControl { (connection) throws(LeibrixError) in
                try connection.query("\(table.selection) LIMIT \(Self.sampleRowsMax)") { (texts) throws(LeibrixError) in
                    rows.append(try table.row(postgres: texts))
                }
            }
        }
        return rows
    }

    package func viewsVersion() throws(LeibrixError) -> String {
        try withControl { (connection) throws(LeibrixError) in try connection.viewsVersion() }
    }

    package func functions() throws(LeibrixError) -> [SourceFunction] {
        try withControl { (connection) throws(LeibrixError) in try connection.functions() }
    }

    package func types() throws(LeibrixError) -> SourceTypeNames {
        try withControl { (connection) throws(LeibrixError) in try connection.types() }
    }

    package func sessionUse(ofView path: [String]) throws(LeibrixError) -> String? {
        try withControl { (connection) throws(LeibrixError) in try SessionUse(connection).first(inView: path) }
    }

    package func needsOnlyTime(view path: [String], lacking missing: [[String]]) throws(LeibrixError) -> Bool {
        let names: [String] = missing.map { "(\(sqlString($0[0])), \(sqlString($0[1])))" }
        let denied: String = """
            SELECT 1 FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE (nspname, relname) IN (\(names.joined(separator: ", ")))
              AND NOT (has_schema_privilege(n.oid, 'USAGE') AND has_any_column_privilege(c.oid, 'SELECT'))
            """
        return try withControl { (connection) throws(LeibrixError) -> Bool in
            if try connection.rows(denied).isEmpty { return false }
            return try SessionUse(connection, ignoresTime: true).first(inView: path) == nil
        }
    }

    package func leaveSessionUnchanged() { server.mayBePooled = true }

    /// For questions about its catalog. NULL is the empty text.
    package func rows(_ sql: String, width: Int) throws(LeibrixError) -> [[String]] {
        try withControl { (connection) throws(LeibrixError) in try connection.rows(sql, width: width) }
    }

    /// For stored expressions: their texts with the same meaning here, and why their values can differ all the same.
    /// `present` are the OIDs of the collations that this server has.
    package func checkCollations(of expressions: [(tree: String, sql: String)], present: Set<String>)
        throws(LeibrixError) -> [(sql: String, use: String?)]
    {
        let uses: [CollationUse] = try withControl { (connection) throws(LeibrixError) in
            try connection.collationUses(ofExpressions: expressions.map { $0.tree }, present: present)
        }
        return zip(expressions, uses).map { (sql: $1.adapted($0.sql), use: $1.rows) }
    }

    package func describeView(_ path: [String]) throws(LeibrixError) -> SourceView? {
        try withControl { (connection) throws(LeibrixError) in try connection.describeView(path) }
    }

    package func versions(of paths: [[String]]) throws(LeibrixError) -> [String] {
        try withControl { (connection) throws(LeibrixError) -> [String] in
            let versions = try connection.versions(of: paths)
            guard let publication = options.publication else { return versions }
            let common = try OwnersPublication(publication, connection).version()
            return versions.map { $0.isEmpty ? $0 : $0 + common }
        }
    }

    package func path(ofRenamed table: SourceTable) throws(LeibrixError) -> [String]? {
        try withControl { (connection) throws(LeibrixError) in try connection.path(of: table.oid) }
    }

    /// The log has no DDL.
    package func schemaHorizon() -> UInt64? { nil }

    package func makeSlotName() -> String { "leibrix_" + Value.hexadecimal(Random.bytes(8)) }

    package func beginSnapshot(of tables: [SourceTable], slot: String, isNew: Bool, waitMS: Int) throws(LeibrixError)
        -> UInt64
    {
        snapshot = nil
        let connection = try server.connectForReplication(
            silenceSeconds: SourceServer.replicationSilenceSeconds + waitMS / 1_000)
        // The server itself has to give up: while it waits for a lock, it does not notice that its client has gone.
        try connection.rows(
            """
            SET row_security = off; SET lock_timeout = \(waitMS);
            SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN
              ('statement_timeout', 'transaction_timeout', 'idle_in_transaction_session_timeout', 'idle_session_timeout')
            """)
        // The publication comes first: the log is decoded with the catalog as it was at each position.
        if options.publication == nil { try publish(tables, in: slot, isNew: isNew, on: connection) }
        try connection.rows("BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ")
        // Only a new slot gives a snapshot with its exact position.
        let name = isNew ? slot : makeSlotName() + " TEMPORARY"
        let made = try connection.rows("CREATE_REPLICATION_SLOT \(name) LOGICAL pgoutput USE_SNAPSHOT")
        let halves = made.first?.dropFirst().first?.split(separator: "/").compactMap { UInt64($0, radix: 16) }
        guard let halves, halves.count == 2 else { throw LogReader.malformed }
        snapshot = connection
        return halves[0] << 32 | halves[1]
    }

    private func publish(_ tables: [SourceTable], in slot: String, isNew: Bool, on connection: SourceConnection)
        throws(LeibrixError)
    {
        if isNew, try ask("SELECT 1 FROM pg_publication WHERE pubname = '\(slot)'").isEmpty {
            try ask(OwnersPublication.createStatement(slot))
        }
        try checkPublication(slot)
        let published = try published(in: slot)
        for table in tables where published[table.oid] == nil {
            try Self.yieldingToDDL { () throws(LeibrixError) in
                try connection.rows("ALTER PUBLICATION \(slot) ADD TABLE \(table.relation)")
            }
        }
    }

    package func scan(_ table: SourceTable, _ row: ([Value]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        try scanning(table) { (snapshot) throws(LeibrixError) in try read(table, where: "", snapshot, row) }
    }

    /// Through the table above it, since the user may have privileges on that alone.
    package func scan(partition: String, of table: SourceTable, _ row: ([Value]) throws(LeibrixError) -> Void)
        throws(LeibrixError)
    {
        try scanning(table) { (snapshot) throws(LeibrixError) in
            let bounds = try snapshot.rows("SELECT pg_get_partition_constraintdef(\(UInt32(partition) ?? 0))")
            try read(table, where: bounds.first?[0] ?? "", snapshot, row)
        }
    }

    private func read(
        _ table: SourceTable, where condition: String, _ snapshot: SourceConnection,
        _ row: ([Value]) throws(LeibrixError) -> Void
    ) throws(LeibrixError) {
        let yieldToWaiters = try waiterProbe(snapshot)
        let query = table.selection + (condition.isEmpty ? "" : " WHERE " + condition)
        try snapshot.query(query) { (texts) throws(LeibrixError) in
            try row(try table.row(postgres: texts))
            try yieldToWaiters()
        }
    }

    package func scanBatches(_ table: SourceTable, places: [Int], _ batch: (Batch) throws(LeibrixError) -> Void)
        throws(LeibrixError) -> Bool
    {
        guard let batches = SnapshotBatches(places.map { table.columns[$0] }) else { return false }
        try scanning(table) { (snapshot) throws(LeibrixError) in
            let yieldToWaiters = try waiterProbe(snapshot)
            try unsafe snapshot.copyOut(batches.statement(reading: table.relation)) { (message) throws(LeibrixError) in
                try unsafe batches.add(message, batch)
                try yieldToWaiters()
            }
        }
        try batches.flush(batch)
        return true
    }

    /// Throws `scanYielded` unless the table's rows are still those that the snapshot was opened on.
    private func scanning(_ table: SourceTable, _ body: (SourceConnection) throws(LeibrixError) -> Void)
        throws(LeibrixError)
    {
        guard let snapshot else { throw LeibrixError(.internal, "a table was scanned without a snapshot") }
        try Self.yieldingToDDL { () throws(LeibrixError) in
            try snapshot.rows("LOCK TABLE \(table.relation) IN ACCESS SHARE MODE")
            if try snapshot.isRewritten(table) { throw .scanYielded }
            do throws(LeibrixError) { try body(snapshot) } catch {
                guard SourceEncoding.isUntranslatable(error) else { throw error }
                throw LeibrixError(.incompatibleSchema, "\(table.text) has text without a UTF-8 form: \(error.message)")
            }
        }
    }

    /// A table or column that was just described is gone, or has a type that cannot be cast to the described one.
    private static func yieldingToDDL(_ body: () throws(LeibrixError) -> Void) throws(LeibrixError) {
        do throws(LeibrixError) { try body() } catch {
            let isOfDDL = error.code == .sourceUnavailable && ["42P01", "42703", "42846"].contains(error.sqlState)
            throw isOfDDL ? .scanYielded : error
        }
    }

    /// To be called for each row of a scan. Now and then it checks whether DDL waits for it, and throws `scanYielded`.
    private func waiterProbe(_ snapshot: SourceConnection) throws(LeibrixError) -> () throws(LeibrixError) -> Void {
        let process = try snapshot.rows("SELECT pg_backend_pid()").first.flatMap { Int($0[0]) } ?? 0
        let waiters = "SELECT 1 FROM pg_locks WHERE NOT granted AND \(process) = ANY (pg_blocking_pids(pid))"
        var probeDue = Clock.system.monotonicNanos() + Self.probeNanos
        return { [self] () throws(LeibrixError) in
            guard Clock.system.monotonicNanos() >= probeDue else { return }
            guard try ask(waiters).isEmpty else { throw .scanYielded }
            probeDue = Clock.system.monotonicNanos() + Self.probeNanos
        }
    }

    package func endSnapshot() { snapshot = nil }

    package func follow(_ tables: [FollowedTable], slot: String, _ range: LogRange) throws(LeibrixError) {
        (stream, firstAnchor) = (nil, range.anchor)
        try server.waitUntilInactive(slot)
        let found = try withControl { (connection) throws(LeibrixError) in
            try connection.slot(slot, having: range.after)
        }
        guard let found else {
            throw LeibrixError(.changesLost, "replication slot \(slot) is missing, invalidated, or at another position")
        }
        try checkPublication(slot)
        // Earlier releases stored no anchor.
        if range.anchor == nil || range.after > range.applied {
            firstAnchor = LogHistory.anchor(at: max(range.after, 1) - 1, startTime: found.startTime)
        }
        if range.until == range.after { return }
        stream = try SlotStream(server, slot: slot, found, options, tables, range)
    }

    package func next(waits: Bool) throws(LeibrixError) -> ChangeEvent? { try stream?.next(waits: waits) }

    package func confirm(_ position: UInt64) throws(LeibrixError) { try stream?.confirm(position) }

    package func bytes(after position: UInt64) throws(LeibrixError) -> Int64 {
        if let stream { try checkPublication(stream.slot) }
        return try ask("SELECT greatest(0, pg_current_wal_flush_lsn() - '0/0' - \(position))").first.flatMap {
            Int64($0)
        } ?? 0
    }

    package func position(after transaction: GlobalTransaction, movedFrom slot: String) -> UInt64? { nil }

    package func endFollowing() {
        firstAnchor = anchor
        stream = nil
    }

    package func capture(only tables: [SourceTable], slot: String) throws(LeibrixError) {
        let wanted = Set(tables.map(\.oid))
        for (oid, name) in try published(in: slot) where !wanted.contains(oid) {
            do throws(LeibrixError) { try ask("ALTER PUBLICATION \(slot) DROP TABLE ONLY \(name)") } catch {
                // Somebody has the table locked: the next check tries again.
                guard error.code == .lockNotAvailable else { throw error }
            }
        }
    }

    /// The publication goes first, since it is what can make the source refuse writes.
    package func dropSlot(_ slot: String) throws(LeibrixError) {
        try ask("DROP PUBLICATION IF EXISTS \(slot)")
        try server.waitUntilInactive(slot)
        try ask("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '\(slot)'")
    }

    package func close() {
        (snapshot, stream) = (nil, nil)
        server.close()
    }

    /// The names of a publication's tables, by OID.
    private func published(in slot: String) throws(LeibrixError) -> [UInt64: String] {
        let found = try withControl { (connection) throws(LeibrixError) in
            try connection.rows(
                """
                SELECT prrelid, prrelid::regclass FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid
                WHERE pubname = '\(slot)'
                """, width: 2)
        }
        return Dictionary(found.map { (UInt64($0[0]) ?? 0, $0[1]) }) { $1 }
    }

    /// The slot's own. An owner's is checked with each table.
    private func checkPublication(_ slot: String) throws(LeibrixError) {
        guard options.publication == nil else { return }
        let whole = try ask(
            """
            SELECT 1 FROM pg_publication p WHERE pubname = '\(slot)'
            AND pubinsert AND pubupdate AND pubdelete AND pubtruncate AND pubviaroot AND NOT EXISTS (
              SELECT FROM pg_publication_rel r WHERE prpubid = p.oid
              AND coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NOT NULL)
            """)
        if whole.isEmpty { throw LeibrixError(.changesLost, "publication \(slot) was dropped or restricted") }
    }
}
