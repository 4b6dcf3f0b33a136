// Logical replication. A slot and its publication share one name. Only positions that are durable here are confirmed,
// so a slot that is ahead of ours, or missing, means that changes were lost.
package import Base
package import Catalog
package import Columnar
package import Mirrors
internal import Platform

package final class PostgresChangeSource: ChangeSource {
    private static let statusNanos: UInt64 = 1_000_000_000

    package let repairsGaps = true
    private let address: PostgresAddress
    private let check: CancellationCheck
    private var control: LibPQConnection?
    /// Holds the snapshot, or the stream.
    private var replication: LibPQConnection?
    private var slot = ""
    private var decoder = PgOutputDecoder([])
    private var events: ArraySlice<ChangeEvent> = []
    private var confirmed: UInt64 = 0
    private var statusDue: UInt64 = 0

    package init(_ catalog: CatalogSpec, check: @escaping CancellationCheck) {
        address = PostgresAddress(
            catalog.options.merging(catalog.secrets) { $1 }.filter { PostgresAddress.options.contains($0.key) })
        self.check = check
    }

    private func connection() throws(LeibrixError) -> LibPQConnection {
        if let control { return control }
        let new = try LibPQConnection(address, check: check)
        control = new
        return new
    }

    /// The first column of a result, without its NULLs.
    @discardableResult
    private func ask(_ sql: String) throws(LeibrixError) -> [String] {
        try connection().rows(sql).compactMap { $0.first ?? nil }
    }

    package func describe(_ name: [String]) throws(LeibrixError) -> SourceTable? {
        try connection().describe(schema: name.count > 1 ? name[0] : "public", name: name[name.count - 1])
    }

    package func makeSlotName() -> String { "leibrix_" + Value.hexadecimal(Random.bytes(8)) }

    package func beginSnapshot(of tables: [SourceTable], slot: String, isNew: Bool) throws(LeibrixError) -> UInt64 {
        // The publication comes first: the log is decoded with the catalog as it was at each position.
        if isNew { try ask("CREATE PUBLICATION \(slot) WITH (publish_via_partition_root = true)") }
        let published = try published(in: slot)
        for table in tables where !published.contains(table.oid) {
            try ask("ALTER PUBLICATION \(slot) ADD TABLE \(table.relation)")
        }
        let connection = try LibPQConnection(address, isReplication: true, check: check)
        replication = connection
        try connection.rows("SET row_security = off; SET statement_timeout = 0")
        try connection.rows("BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ")
        // Only a new slot gives a snapshot with its exact position.
        let name = isNew ? slot : makeSlotName() + " TEMPORARY"
        let made = try connection.rows("CREATE_REPLICATION_SLOT \(name) LOGICAL pgoutput USE_SNAPSHOT")
        let halves = (made.first?.dropFirst().first ?? nil)?.split(separator: "/").compactMap { UInt64($0, radix: 16) }
        guard let halves, halves.count == 2 else { throw LogReader.malformed }
        return halves[0] << 32 | halves[1]
    }

    package func scan(_ table: SourceTable, _ row: ([Value]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        let list = table.columns.map { sqlIdentifier($0.name) }.joined(separator: ", ")
        try replication?.query("SELECT \(list) FROM \(table.relation)") { (texts) throws(LeibrixError) in
            guard texts.count == table.columns.count else { throw LogReader.malformed }
            try row(
                try zip(table.columns, texts).map { (column, text) throws(LeibrixError) in
                    try text.map(column.value(postgres:)) ?? .null
                })
        }
    }

    package func follow(_ tables: [FollowedTable], slot: String, after position: UInt64) throws(LeibrixError) {
        (replication, self.slot, decoder, events, confirmed) = (nil, slot, PgOutputDecoder(tables), [], position)
        try waitUntilInactive(slot)
        let usable = try ask(
            """
            SELECT 1 FROM pg_replication_slots WHERE slot_name = '\(slot)' AND wal_status <> 'lost'
            AND \(position) BETWEEN confirmed_flush_lsn - '0/0' AND pg_current_wal_insert_lsn() - '0/0'
            """)
        if usable.isEmpty {
            throw LeibrixError(.changesLost, "replication slot \(slot) is missing, invalidated, or at another position")
        }
        for oid in try checkPublication() {
            for name in try ask("SELECT \(oid)::regclass") {
                try ask("ALTER PUBLICATION \(slot) DROP TABLE ONLY \(name)")
            }
        }
        let start = [position >> 32, position & 0xFFFF_FFFF].map { String($0, radix: 16) }.joined(separator: "/")
        replication = try LibPQConnection(address, isReplication: true, check: check)
        try replication?.rows(
            "START_REPLICATION SLOT \(slot) LOGICAL \(start) (proto_version '1', publication_names '\(slot)')")
    }

    package func next(waits: Bool) throws(LeibrixError) -> ChangeEvent? {
        while events.isEmpty {
            // Also inside a long transaction, or the server would time the connection out.
            if Clock.system.monotonicNanos() >= statusDue { try confirm(confirmed) }
            guard let message = try replication?.copyData(waits: waits) else { return nil }
            events = try decoder.events(in: message)[...]
        }
        return events.popFirst()
    }

    /// r · written u64 · flushed u64 · applied u64 · time u64 · 1, which asks for a keepalive
    package func confirm(_ position: UInt64) throws(LeibrixError) {
        (confirmed, statusDue) = (position, Clock.system.monotonicNanos() + Self.statusNanos)
        let numbers = [position, position, position, 0].flatMap { number in
            (1...8).map { UInt8(truncatingIfNeeded: number >> (64 - 8 * $0)) }
        }
        try replication?.putCopyData([UInt8(ascii: "r")] + numbers + [1])
    }

    package func bytes(after position: UInt64) throws(LeibrixError) -> Int64 {
        _ = try checkPublication()
        return try ask("SELECT greatest(0, pg_current_wal_flush_lsn() - '0/0' - \(position))").first.flatMap {
            Int64($0)
        } ?? 0
    }

    package func dropSlot(_ slot: String) throws(LeibrixError) {
        try waitUntilInactive(slot)
        try ask("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '\(slot)'")
        try ask("DROP PUBLICATION IF EXISTS \(slot)")
    }

    package func close() { (control, replication) = (nil, nil) }

    private func published(in slot: String) throws(LeibrixError) -> Set<UInt64> {
        let found = try connection().rows(
            "SELECT prrelid FROM pg_publication p LEFT JOIN pg_publication_rel ON prpubid = p.oid WHERE pubname = '\(slot)'"
        )
        if found.isEmpty { throw LeibrixError(.changesLost, "publication \(slot) was dropped") }
        return Set(found.joined().compactMap { $0.flatMap { UInt64($0) } })
    }

    /// Returns the published tables that nobody follows any more.
    private func checkPublication() throws(LeibrixError) -> Set<UInt64> {
        let (published, followed) = (try published(in: slot), decoder.tables.map(\.table.oid))
        guard published.isSuperset(of: followed) else {
            throw LeibrixError(.changesLost, "a table was removed from publication \(slot)")
        }
        return published.subtracting(followed)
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
