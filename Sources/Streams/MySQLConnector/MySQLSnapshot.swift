// A consistent snapshot with its exact position in the binlog, without any lock.
//
// MariaDB and Percona Server report that position. MySQL does not, and writes a transaction to the binlog before it
// becomes visible. But it commits in the binlog's order, and counts the transactions that are committing:
//
// 1. Read the log's end A, then that count N. All transactions before A but the last N are visible by now.
// 2. Open the snapshot, and read the log's end B. No transaction after B is in it.
// 3. Read the uncertain transactions, up to B, from the log. Their last image of each key replaces the snapshot's row.
//
// The result is the table at B. Rows without a key cannot be replaced: there the steps are repeated until no uncertain
// transaction changes the table.
internal import Base
internal import Catalog
internal import Columnar
internal import Mirrors
internal import Platform

final class MySQLSnapshot {
    private typealias Transaction = (end: UInt64, isCounted: Bool, changes: [ChangeEvent])

    private static let probeNanos: UInt64 = 250_000_000

    private let server: MySQLServer
    private let connection: MySQLConnection
    private(set) var position: UInt64 = 0
    /// By table and key; nil for a deleted row.
    private var replacements: [[String]: [[Value]: [Value]?]] = [:]
    private var scanned: Set<String> = []

    init(_ server: MySQLServer, of tables: [SourceTable], waitMS: Int) throws(LeibrixError) {
        (self.server, connection) = (server, try MySQLConnection.make(server.catalog))
        let timeouts =
            try server.isMariaDB()
            ? ["max_statement_time", "idle_transaction_timeout", "idle_readonly_transaction_timeout"]
            : ["max_execution_time"]
        try connection.rows("SET SESSION " + timeouts.map { $0 + " = 0" }.joined(separator: ", "))
        try connection.rows("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ")
        try connection.rows("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        let reported = try connection.rows("SHOW STATUS LIKE 'binlog_snapshot_%'", width: 2)
        func status(_ name: String) -> String? {
            reported.first { $0[0].lowercased() == "binlog_snapshot_" + name }?[1]
        }
        if let file = status("file"), let offset = status("position").flatMap({ UInt64($0) }), offset > 0 {
            position = BinlogPosition(file: file, offset: offset).packed
        } else {
            try openAtKnownPosition(tables, waitMS: waitMS)
        }
    }

    private func openAtKnownPosition(_ tables: [SourceTable], waitMS: Int) throws(LeibrixError) {
        let deadline = Clock.system.monotonicNanos() + UInt64(waitMS) * 1_000_000
        let isOrdered = try server.variable("binlog_order_commits") == "ON"
        let stream = try server.stream(tables.map { FollowedTable(table: $0, after: 0) }, at: try server.logEnd())
        var (transactions, changes) = ([Transaction](), [ChangeEvent]())
        repeat {
            let (before, committing) = (try server.logEnd().packed, try committingCount())
            try connection.rows("START TRANSACTION WITH CONSISTENT SNAPSHOT")
            position = try server.logEnd().packed
            try stream.read(to: position) { event in
                guard case .commit(let end, let micros) = event else { return changes.append(event) }
                if micros != nil || !changes.isEmpty { transactions.append((end, micros != nil, changes)) }
                changes = []
            }
            let earlier = transactions.indices.filter { transactions[$0].isCounted && transactions[$0].end <= before }
            if earlier.count >= committing, isOrdered || committing == 0 {
                transactions.removeFirst(earlier.suffix(committing).first ?? transactions.count { $0.end <= before })
                if replace(transactions.flatMap(\.changes) + changes, in: tables) { return }
            }
            Pause.milliseconds(1)
        } while Clock.system.monotonicNanos() < deadline
        throw LeibrixError(
            .lockNotAvailable, "the source was never quiet enough to open a snapshot without a lock",
            hint: "Give a table that is written constantly a primary key, and keep binlog_order_commits on.")
    }

    /// A transaction owns its GTID, or counts as anonymous, from before it is logged until it is visible.
    private func committingCount() throws(LeibrixError) -> Int {
        let owned = try server.ask("SELECT @@global.gtid_owned").first?[0].count { $0 == "#" } ?? 0
        guard let anonymous = try server.status("Ongoing_anonymous_transaction_count").flatMap({ Int($0) }) else {
            throw LeibrixError(.notSupported, "a mirror needs MySQL 5.7 or later, or MariaDB")
        }
        return owned + anonymous
    }

    /// Step 3. False where the changes cannot be replayed by key.
    private func replace(_ changes: [ChangeEvent], in tables: [SourceTable]) -> Bool {
        replacements = [:]
        for change in changes {
            guard case .row(let number, let old, let new, _) = change, !tables[number].key.isEmpty else {
                return false
            }
            let (table, key) = (tables[number], tables[number].keyPlaces)
            if let old, Self.mayCascade(from: table, old: old, new: new, among: tables) { return false }
            for (image, isKept) in [(old, false), (new, true)] {
                guard let row = image?.map({ $0 ?? Value.null }) else { continue }
                replacements[table.path, default: [:]].updateValue(isKept ? row : nil, forKey: key.map { row[$0] })
            }
        }
        return true
    }

    private static func mayCascade(from table: SourceTable, old: [Value?], new: [Value?]?, among tables: [SourceTable])
        -> Bool
    {
        let referenced = tables.flatMap(\.cascades).filter { $0.parent == table.path }.flatMap(\.parentColumns)
        return table.columns.indices.contains { place in
            referenced.contains(table.columns[place].name) && new.map { $0[place] != old[place] } ?? true
        }
    }

    func scan(_ table: SourceTable, _ body: ([Value]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        do throws(LeibrixError) { try read(table, body) } catch {
            let altered = [MySQLError.definitionChanged, MySQLError.noTable, MySQLError.noColumn]
            throw altered.contains(connection.errorNumber) ? .scanYielded : error
        }
    }

    private func read(_ table: SourceTable, _ body: ([Value]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        let types = table.columns.map { MySQLType($0.declared) }
        let list = zip(types, table.columns).map { $1.isMirrored ? $0.selecting(sqlIdentifier($1.name)) : "NULL" }
        let (replaced, key) = (replacements[table.path] ?? [:], table.keyPlaces)
        var probeDue: UInt64 = 0
        scanned.insert(table.quotedName)
        try connection.query("SELECT \(list.joined(separator: ", ")) FROM \(table.quotedName)", width: types.count) {
            (texts) throws(LeibrixError) in
            let row = try zip(types, texts).map { (type, text) throws(LeibrixError) in
                try text.map(type.value(selected:)) ?? .null
            }
            if replaced.isEmpty || replaced.index(forKey: key.map { row[$0] }) == nil { try body(row) }
            guard Clock.system.monotonicNanos() >= probeDue else { return }
            if probeDue > 0 { try yieldToSchemaChanges() }
            probeDue = Clock.system.monotonicNanos() + Self.probeNanos
        }
        for case let row? in replaced.values { try body(row) }
    }

    /// DDL waits for the metadata locks of the snapshot, and writers wait behind it. So does this query.
    private func yieldToSchemaChanges() throws(LeibrixError) {
        let select =
            try server.isMariaDB()
            ? "SET STATEMENT lock_wait_timeout = 0 FOR SELECT" : "SELECT /*+ MAX_EXECUTION_TIME(200) */"
        for name in scanned
        where try server.ask(
            "\(select) 1 FROM \(name) LIMIT 0", unless: [MySQLError.lockWaitTimeout, MySQLError.executionTimeout])
            == nil
        {
            throw .scanYielded
        }
    }
}

extension SourceTable {
    fileprivate var keyPlaces: [Int] { key.compactMap { name in columns.firstIndex { $0.name == name } } }
}
