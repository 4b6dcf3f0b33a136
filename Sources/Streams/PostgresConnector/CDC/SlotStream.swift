// Reads a slot, and tells the server how far its log is durable here.
//
// A reader that reports a flushed position is a standby, and `synchronous_standby_names = '*'` makes the source's commits
// wait for it, and count it as their second copy. Under that setting this reports none. It closes its connection now and
// then instead, and advances the slot by a statement.
internal import Base
internal import Catalog
internal import Mirrors
internal import Platform

final class SlotStream {
    private static let statusNanos: UInt64 = 1_000_000_000
    /// Keepalives tell that the end of a range is reached, and others wait for that.
    private static let hurriedStatusNanos: UInt64 = 20_000_000
    private static let advanceNanos: UInt64 = 30_000_000_000

    let slot: String
    private let server: SourceServer
    private let publication: String
    private let encoding: SourceEncoding
    private var connection: SourceConnection?
    private var decoder: PgOutputDecoder
    /// A message that was received and is not decoded yet.
    private var unread: [UInt8]?
    private var events: ArraySlice<ChangeEvent> = []
    private var firstAnchor: LogAnchor?
    /// Zero reports nothing. A server that shuts down waits until one of the two has reached the end of its log.
    private var written: UInt64 = 0
    private var flushed: UInt64 = 0
    private var status: (due: UInt64, period: UInt64)
    private var advanced: (position: UInt64, due: UInt64)

    /// nil until it knows a later one than the range's.
    var anchor: LogAnchor? { decoder.anchor ?? firstAnchor }

    init(
        _ server: SourceServer, slot: String, _ facts: SlotFacts, _ options: SlotOptions, _ tables: [FollowedTable],
        _ range: LogRange
    ) throws(LeibrixError) {
        let encoding = SourceEncoding(facts.encoding) { (sql) throws(LeibrixError) in try server.ask(sql) }
        (self.server, self.slot, publication, self.encoding) = (server, slot, options.publication ?? slot, encoding)
        decoder = PgOutputDecoder(tables, until: range.until, encoding)
        status = (0, range.until == nil ? Self.statusNanos : Self.hurriedStatusNanos)
        advanced = (facts.confirmed, 0)
        var alteration: String?
        if let wanted = options.followsFailover, wanted != facts.followsFailover {
            alteration = "ALTER_REPLICATION_SLOT \(slot) (FAILOVER \(wanted))"
        }
        guard let anchor = range.anchor, range.after == range.applied else {
            try start(at: range.after, after: alteration)
            return
        }
        var history = LogHistory(anchor, confirmed: facts.confirmed, startTime: facts.startTime)
        try start(at: min(history.start, range.after), after: alteration)
        if history.start < range.after { try reread(until: range.after, into: &history) }
        if history.isConfirmed { return }
        // Beyond what the slot of the earlier history was confirmed to, in case that one comes back.
        firstAnchor = LogHistory.anchor(at: range.after, startTime: facts.startTime)
        let reason = "the source's log may lack the last applied commit, as after a restore or a failover"
        events += tables.indices.map { ChangeEvent.doubted(table: $0, reason: reason) }
        events.append(.commit(position: range.after, micros: nil))
    }

    private func start(at position: UInt64, after statement: String?) throws(LeibrixError) {
        let new = try server.connectForReplication(silenceSeconds: SourceServer.replicationSilenceSeconds)
        if let statement { try new.rows(statement) }
        if !encoding.isUTF8 { try new.rows("SET client_encoding = \(sqlString(encoding.name))") }
        try new.rows(
            "START_REPLICATION SLOT \(slot) LOGICAL \(Self.text(of: position)) "
                + "(proto_version '1', publication_names '\(sqlIdentifier(publication))')")
        connection = new
    }

    private static func text(of position: UInt64) -> String {
        [position >> 32, position & 0xFFFF_FFFF].map { String($0, radix: 16) }.joined(separator: "/")
    }

    /// Skips the transactions that are applied already.
    private func reread(until end: UInt64, into history: inout LogHistory) throws(LeibrixError) {
        let period = exchange(&status.period, with: Self.hurriedStatusNanos)
        defer { status.period = period }
        while unread == nil {
            guard let message = try receive(waits: true) else { continue }
            // A table is described only once on each connection.
            if PgOutputDecoder.isRelation(message) { events += try decoder.events(in: message) }
            guard let progress = try PgOutputDecoder.progress(in: message) else { continue }
            if progress.position >= end {
                unread = message
            } else if let transaction = progress.begun {
                history.received(transaction)
            }
        }
    }

    func next(waits: Bool) throws(LeibrixError) -> ChangeEvent? {
        while events.isEmpty, !decoder.hasEnded {
            guard let message = try receive(waits: waits) else { return nil }
            events = try decoder.events(in: message)[...]
            if case .redescribed(let table)? = events.first {
                try server.waitForDDL(on: decoder.tables[table].table, by: decoder.transactionID)
            }
        }
        return events.popFirst()
    }

    private func receive(waits: Bool) throws(LeibrixError) -> [UInt8]? {
        if let message = unread.take() { return message }
        // Also inside a long transaction, or the server would time the connection out.
        if Clock.system.monotonicNanos() >= status.due { try sendStatus() }
        return try connection?.receive(waits: waits)
    }

    /// Between two transactions, with the position of the last event.
    func confirm(_ position: UInt64) throws(LeibrixError) {
        written = position
        let abstains = try server.withControl { (control) throws(LeibrixError) in try control.takesAnyStandby() }
        let now = Clock.system.monotonicNanos()
        if !abstains {
            flushed = position
        } else if flushed > 0 || position > advanced.position && now >= advanced.due {
            // The server remembers a flushed position for as long as the connection lasts.
            (connection, unread, flushed, advanced) = (nil, nil, 0, (position, now + Self.advanceNanos))
            try server.waitUntilInactive(slot)
            try start(
                at: position, after: "SELECT pg_replication_slot_advance('\(slot)', '\(Self.text(of: position))')")
        }
        try sendStatus()
    }

    /// r · written u64 · flushed u64 · applied u64 · time u64 · 1, which asks for a keepalive
    private func sendStatus() throws(LeibrixError) {
        status.due = Clock.system.monotonicNanos() + status.period
        let numbers = [written, flushed, flushed, 0].flatMap { number in
            (1...8).map { UInt8(truncatingIfNeeded: number >> (64 - 8 * $0)) }
        }
        try connection?.send([UInt8(ascii: "r")] + numbers + [1])
    }
}
