// Logical replication. A slot and its publication share one name. Only positions that are durable here are confirmed,
// so a slot that is ahead of ours, or missing, means that changes were lost. `LogHistory` tells whether a slot that
// is not has the log that was applied.
package import Base
package import Catalog
package import Columnar
package import Mirrors
internal import Platform

package final class PostgresChangeSource: ChangeSource {
    private static let controlSilenceSeconds = 30
    /// A server that decodes a large transaction of other tables answers rarely.
    private static let replicationSilenceSeconds = 120
    private static let controlLockWaitMS = 500
    private static let sampleRowsMax = 64
    private static let probeNanos: UInt64 = 250_000_000
    private static let hurriedStatusNanos: UInt64 = 20_000_000

    package var anchor: LogAnchor? { decoder.anchor ?? firstAnchor }
    package let lastTransaction: GlobalTransaction? = nil
    private let address: PostgresAddress
    private let check: CancellationCheck
    private var control: SourceConnection?
    private var snapshot: SourceConnection?
    private var stream: SourceConnection?
    private var slot = ""
    private var decoder = PgOutputDecoder([])
    private var firstAnchor: LogAnchor?
    /// A message that was received and is not decoded yet.
    private var unread: [UInt8]?
    private var events: ArraySlice<ChangeEvent> = []
    /// Zero confirms nothing.
    private var confirmed: UInt64 = 0
    private var status: (due: UInt64, period: UInt64) = (0, 0)

    package init(_ catalog: CatalogSpec, check: @escaping CancellationCheck) {
        address = PostgresAddress(
            catalog.options.merging(catalog.secrets) { $1 }.filter { PostgresAddress.options.contains($0.key) })
        self.check = check
    }

    private func withControl<T>(_ body: (SourceConnection) throws(LeibrixError) -> T) throws(LeibrixError) -> T {
        if control == nil {
            let new = try SourceConnection(
                address, isReplication: false, silenceSeconds: Self.controlSilenceSeconds, check: check)
            // The planner overestimates recursive queries, and would compile them each time.
            // Without a search path, expressions and views are written with the schemas of all that is not built in.
            try new.rows("SET lock_timeout = \(Self.controlLockWaitMS); SET jit = off; SET search_path = ''")
            control = new
        }
        // After an error the connection is not kept.
        guard let connection = control.take() else { throw LogReader.malformed }
        let result = try body(connection)
        control = connection
        return result
    }

    /// The first column of a result.
    @discardableResult
    private func ask(_ sql: String) throws(LeibrixError) -> [String] {
        try withControl { (connection) throws(LeibrixError) in try connection.rows(sql).map { $0[0] } }
    }

    package func repairsGap(_ error: LeibrixError) -> Bool { true }

    package func tables() throws(LeibrixError) -> [ListedTable] {
        try withControl { (connection) throws(LeibrixError) in try connection.tables() }
    }

    package func missingSetup(needsSlot: Bool) throws(LeibrixError) -> [String] {
        let setup = try withControl { (connection) throws(LeibrixError) in try connection.setup() }
        // Hosted services grant replication in ways of their own, so the server is asked instead of its catalog.
        var refusal: LeibrixError?
        do throws(LeibrixError) {
            _ = try SourceConnection(
                address, isReplication: true, silenceSeconds: Self.controlSilenceSeconds, check: check)
        } catch { refusal = error }
        try check()
        return setup.missing(needsSlot: needsSlot, replicationRefusal: refusal)
    }

    package func requirePrivileges(on table: SourceTable) throws(LeibrixError) {
        try withControl { (connection) throws(LeibrixError) in try connection.requirePrivileges(on: table) }
    }

    package func describe(_ name: [String], slot: String, keepsDefinitions: Bool) throws(LeibrixError) -> SourceTable? {
        try withControl { (connection) throws(LeibrixError) in
            try connection.describe(
                schema: name.count > 1 ? name[0] : "public", name: name[name.count - 1], publication: slot,
                keepsDefinitions: keepsDefinitions)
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

    package func describeView(_ path: [String]) throws(LeibrixError) -> SourceView? {
        try withControl { (connection) throws(LeibrixError) in try connection.describeView(path) }
    }

    package func versions(of paths: [[String]]) throws(LeibrixError) -> [String] {
        try withControl { (connection) throws(LeibrixError) in try connection.versions(of: paths) }
    }

    package func path(ofRenamed table: SourceTable) throws(LeibrixError) -> [String]? {
        try withControl { (connection) throws(LeibrixError) in try connection.path(of: table.oid) }
    }

    /// The log has no DDL.
    package func schemaHorizon() -> UInt64? { nil }
    package func isAltered(_ table: SourceTable, after position: UInt64) -> Bool { false }

    package func makeSlotName() -> String { "leibrix_" + Value.hexadecimal(Random.bytes(8)) }

    package func beginSnapshot(of tables: [SourceTable], slot: String, isNew: Bool, waitMS: Int) throws(LeibrixError)
        -> UInt64
    {
        snapshot = nil
        let connection = try SourceConnection(
            address, isReplication: true, silenceSeconds: Self.replicationSilenceSeconds + waitMS / 1_000, check: check)
        // The server itself has to give up: while it waits for a lock, it does not notice that its client has gone.
        try connection.rows(
            """
            SET row_security = off; SET lock_timeout = \(waitMS);
            SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN
              ('statement_timeout', 'transaction_timeout', 'idle_in_transaction_session_timeout', 'idle_session_timeout')
            """)
        // The publication comes first: the log is decoded with the catalog as it was at each position.
        if isNew, try ask("SELECT 1 FROM pg_publication WHERE pubname = '\(slot)'").isEmpty {
            try ask("CREATE PUBLICATION \(slot) WITH (publish_via_partition_root = true)")
        }
        try checkPublication(slot)
        let published = try published(in: slot)
        for table in tables where published[table.oid] == nil {
            try Self.yieldingToDDL { () throws(LeibrixError) in
                try connection.rows("ALTER PUBLICATION \(slot) ADD TABLE \(table.relation)")
            }
        }
        try connection.rows("BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ")
        // Only a new slot gives a snapshot with its exact position.
        let name = isNew ? slot : makeSlotName() + " TEMPORARY"
        let made = try connection.rows("CREATE_REPLICATION_SLOT \(name) LOGICAL pgoutput USE_SNAPSHOT")
        let halves = made.first?.dropFirst().first?.split(separator: "/").compactMap { UInt64($0, radix: 16) }
        guard let halves, halves.count == 2 else { throw LogReader.malformed }
        snapshot = connection
        return halves[0] << 32 | halves[1]
    }

    package func scan(_ table: SourceTable, _ row: ([Value]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        try scanning(table) { (snapshot) throws(LeibrixError) in
            let yieldToWaiters = try waiterProbe(snapshot)
            try snapshot.query(table.selection) { (texts) throws(LeibrixError) in
                try row(try table.row(postgres: texts))
                try yieldToWaiters()
            }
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
            try body(snapshot)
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
        let position = range.after
        (stream, self.slot, decoder, events, confirmed) = (
            nil, slot, PgOutputDecoder(tables, until: range.until), [], 0
        )
        unread = nil
        // Keepalives tell that the end of a range is reached, and others wait for that.
        status = (0, range.until == nil ? 1_000_000_000 : Self.hurriedStatusNanos)
        try waitUntilInactive(slot)
        let found = try withControl { (connection) throws(LeibrixError) in try connection.slot(slot, having: position) }
        guard let found else {
            throw LeibrixError(.changesLost, "replication slot \(slot) is missing, invalidated, or at another position")
        }
        try checkPublication(slot)
        firstAnchor = range.anchor
        // Earlier releases stored no anchor.
        if range.anchor == nil || position > range.applied {
            firstAnchor = LogHistory.anchor(at: max(position, 1) - 1, startTime: found.startTime)
        }
        if range.until == position { return }
        guard let anchor = range.anchor, position == range.applied else { return try startStream(at: position) }
        var history = LogHistory(anchor, confirmed: found.confirmed, startTime: found.startTime)
        try startStream(at: min(history.start, position))
        let next = history.start < position ? try reread(until: position, into: &history) : nil
        if !history.isConfirmed {
            let reason = "the source's log may lack the last applied commit, as after a restore or a failover"
            // Beyond what the slot of the earlier history was confirmed to, in case that one comes back.
            firstAnchor = LogHistory.anchor(at: position, startTime: found.startTime)
            events += tables.indices.map { .doubted(table: $0, reason: reason) }
            events.append(.commit(position: position, micros: nil))
        }
        unread = next
    }

    private func startStream(at position: UInt64) throws(LeibrixError) {
        let connection = try SourceConnection(
            address, isReplication: true, silenceSeconds: Self.replicationSilenceSeconds, check: check)
        try connection.rows(
            """
            START_REPLICATION SLOT \(slot) LOGICAL \(Self.text(of: position))
            (proto_version '1', publication_names '\(slot)')
            """)
        stream = connection
    }

    private static func text(of position: UInt64) -> String {
        [position >> 32, position & 0xFFFF_FFFF].map { String($0, radix: 16) }.joined(separator: "/")
    }

    /// Skips the transactions that are applied already. Returns the first message behind them.
    private func reread(until end: UInt64, into history: inout LogHistory) throws(LeibrixError) -> [UInt8] {
        var keepaliveDue: UInt64 = 0
        while true {
            if Clock.system.monotonicNanos() >= keepaliveDue {
                try sendStatus()
                keepaliveDue = Clock.system.monotonicNanos() + Self.hurriedStatusNanos
            }
            guard let message = try stream?.receive(waits: true),
                let progress = try PgOutputDecoder.progress(in: message)
            else { continue }
            if progress.position >= end { return message }
            if let transaction = progress.begun { history.received(transaction) }
        }
    }

    package func next(waits: Bool) throws(LeibrixError) -> ChangeEvent? {
        while events.isEmpty, !decoder.hasEnded {
            // Also inside a long transaction, or the server would time the connection out.
            if Clock.system.monotonicNanos() >= status.due { try sendStatus() }
            if unread == nil { unread = try stream?.receive(waits: waits) }
            guard let message = unread.take() else { return nil }
            events = try decoder.events(in: message)[...]
        }
        return events.popFirst()
    }

    package func confirm(_ position: UInt64) throws(LeibrixError) {
        confirmed = position
        try sendStatus()
    }

    /// r · written u64 · flushed u64 · applied u64 · time u64 · 1, which asks for a keepalive
    private func sendStatus() throws(LeibrixError) {
        status.due = Clock.system.monotonicNanos() + status.period
        let numbers = [confirmed, confirmed, confirmed, 0].flatMap { number in
            (1...8).map { UInt8(truncatingIfNeeded: number >> (64 - 8 * $0)) }
        }
        try stream?.send([UInt8(ascii: "r")] + numbers + [1])
    }

    package func bytes(after position: UInt64) throws(LeibrixError) -> Int64 {
        try checkPublication(slot)
        return try ask("SELECT greatest(0, pg_current_wal_flush_lsn() - '0/0' - \(position))").first.flatMap {
            Int64($0)
        } ?? 0
    }

    package func position(after transaction: GlobalTransaction, movedFrom slot: String) -> UInt64? { nil }

    package func endFollowing() { stream = nil }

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
        try waitUntilInactive(slot)
        try ask("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '\(slot)'")
    }

    package func close() { (control, snapshot, stream) = (nil, nil, nil) }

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

    private func checkPublication(_ slot: String) throws(LeibrixError) {
        let whole = try ask(
            """
            SELECT 1 FROM pg_publication p WHERE pubname = '\(slot)'
            AND pubinsert AND pubupdate AND pubdelete AND pubtruncate AND pubviaroot AND NOT EXISTS (
              SELECT FROM pg_publication_rel r WHERE prpubid = p.oid
              AND coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NOT NULL)
            """)
        if whole.isEmpty { throw LeibrixError(.changesLost, "publication \(slot) was dropped or restricted") }
    }

    /// The server takes a moment to notice that the last connection is closed.
    private func waitUntilInactive(_ slot: String) throws(LeibrixError) {
        for _ in 0..<250 {
            if try ask("SELECT 1 FROM pg_replication_slots WHERE slot_name = '\(slot)' AND active").isEmpty { return }
            Pause.milliseconds(20)
        }
        throw LeibrixError(.sourceUnavailable, "another process is using replication slot \(slot)")
    }
}
