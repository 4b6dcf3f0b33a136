// The statements that run and those that ran: leibrix.queries. Finished ones are kept in rings, one for some of the sessions.
package import Base
package import Columnar
internal import Platform
internal import Synchronization

/// One statement's record. Its counts are updated while it runs.
package final class QueryRecord: Sendable {
    package enum Outcome: String, Sendable { case running, finished, failed, cancelled }

    package struct Progress: Sendable {
        package var outcome = Outcome.running
        package var endedMicros: Int64?
        package var nanos: UInt64 = 0
        package var rows = 0
        package var bytes = 0
        package var peakMemoryBytes: Int?
        package var cpuNanos: Int?
        /// For a statement without a report.
        package var scannedRows: Int?
        package var planningNanos: Int = 0
        package var route = "local"
        var report: RouteReport?
        package var isPlanCached: Bool?
        /// The router does not see every statement that has one.
        package var hasGenericPlan: Bool = false
        package var error: String?
    }

    package let id: UInt64
    package let session: Int32
    let user: String
    package let tenant: String
    let door: String
    let subject: String?
    let reader: PageReader?
    let text: String
    let fingerprint: String
    let startedMicros: Int64
    package let startedNanos: UInt64
    private let progress = Lock(Progress())

    package init(
        id: UInt64, session: Int32, user: String, tenant: String, door: String, subject: String?, text: String,
        fingerprint: String, micros: Int64, nanos: UInt64, reader: PageReader?
    ) {
        self.subject = subject
        self.reader = reader
        self.id = id
        self.session = session
        self.user = user
        self.tenant = tenant
        self.door = door
        self.text = text
        self.fingerprint = fingerprint
        startedMicros = micros
        startedNanos = nanos
    }

    package func note(_ routed: RoutedQuery) {
        let report = RouteReport(routed)
        let route = report.decision.route.rawValue
        progress.withLock { ($0.report, $0.route) = (report, route) }
    }

    package var current: Progress { progress.withLock { $0 } }
    package func update(_ body: (inout sending Progress) -> Void) { progress.withLock { body(&$0) } }
}

/// The published page that a session's token is confined to, and `TokenIdentity.visitor`.
package struct PageReader: Sendable {
    package let page: String
    package let visitor: String?

    package init(page: String, visitor: String?) { (self.page, self.visitor) = (page, visitor) }
}

/// Whose statements they are.
package final class SessionIdentity: Sendable {
    let number: Int32
    package let user: String
    package let tenant: String
    package let door: String
    /// `TokenIdentity.subject`; nil without a token.
    package let subject: String?
    package let reader: PageReader?
    /// See `SessionOpening.connectionSetting`.
    package let connection: String?
    /// It answers for a session at another worker.
    package let isReplica: Bool

    package init(
        number: Int32, user: String, tenant: String, door: String, subject: String? = nil, reader: PageReader? = nil,
        connection: String? = nil, isReplica: Bool = false
    ) {
        (self.connection, self.isReplica) = (connection, isReplica)
        self.reader = reader
        self.subject = subject
        self.number = number
        self.user = user
        self.tenant = tenant
        self.door = door
    }
}

/// A statement that ran where it was called and never waited: nobody sees it running, so it is written once.
package struct PointNote: Sendable {
    package let session: SessionIdentity
    package let parsed: ParsedQuery
    /// The client's text, shortened, where constants were lifted out of it.
    package let shown: String?
    package let startedMicros: Int64
    package let nanos: UInt64
    package let rows: Int
    package let bytes: Int
    package let error: LeibrixError?

    package init(
        session: SessionIdentity, parsed: ParsedQuery, shown: String?, startedMicros: Int64, nanos: UInt64, rows: Int,
        bytes: Int, error: LeibrixError?
    ) {
        (self.session, self.parsed, self.shown, self.startedMicros, self.nanos, self.rows, self.bytes, self.error) = (
            session, parsed, shown, startedMicros, nanos, rows, bytes, error
        )
    }

    package var text: String { shown ?? parsed.shownText }
    package var endedMicros: Int64 { startedMicros + Int64(nanos / 1_000) }
}

/// When a point statement began.
package struct PointStart {
    package let micros: Int64
    package let nanos: UInt64

    package init(micros: Int64, nanos: UInt64) {
        (self.micros, self.nanos) = (micros, nanos)
    }
}

package final class QueryLog: Sendable {
    package let usage = UsageLog()

    package init() {}
    private enum Finished: Sendable {
        case record(QueryRecord)
        case note(UInt64, PointNote)

        var id: UInt64 {
            switch self {
            case .record(let record): record.id
            case .note(let id, _): id
            }
        }
    }

    private struct State {
        var running: [UInt64: QueryRecord] = [:]
        var finished: [Finished] = []
        var oldest = 0
        var tally = PointTally()

        mutating func keep(_ statement: Finished) {
            if finished.count < SessionLimits.finishedQueriesMax {
                finished.append(statement)
            } else {
                finished[oldest] = statement
                oldest = oldest + 1 == SessionLimits.finishedQueriesMax ? 0 : oldest + 1
            }
        }
    }

    /// One of several parts, so that sessions on different processors seldom meet in one.
    private final class Part: Sendable {
        let state = Lock(State())
    }

    private let next = Atomic<UInt64>(0)
    private let parts = (0..<SessionLimits.queryLogParts).map { _ in Part() }

    private func makeID() -> UInt64 { next.wrappingAdd(1, ordering: .relaxed).newValue }
    private func part(_ session: Int32) -> Part { parts[Int(truncatingIfNeeded: session) & (SessionLimits.queryLogParts - 1)] }

    package func begin(_ make: (UInt64) -> QueryRecord) -> QueryRecord {
        let record = make(makeID())
        part(record.session).state.withLock { $0.running[record.id] = record }
        return record
    }

    /// Moves a record to the finished ones. False if it was there already.
    package func end(_ record: QueryRecord) -> Bool {
        part(record.session).state.withLock { state in
            guard state.running.removeValue(forKey: record.id) != nil else { return false }
            state.keep(.record(record))
            return true
        }
    }

    /// Keeps a statement that has ended. What it adds to the counters is gathered, and returned when it is time to add that.
    package func note(_ note: PointNote) -> PointTally? {
        let id = makeID()
        return part(note.session.number).state.withLock { state -> PointTally? in
            state.keep(.note(id, note))
            state.tally.add(note)
            guard state.tally.count >= SessionLimits.tallyMax else { return nil }
            defer { state.tally = PointTally() }
            return state.tally
        }
    }

    /// What has not been added to the counters yet.
    package func takeTally() -> PointTally {
        var whole = PointTally()
        for part in parts {
            part.state.withLock { state in
                whole.add(state.tally)
                state.tally = PointTally()
            }
        }
        return whole
    }

    /// Those that run, and the last finished ones, in the order of their beginnings.
    package var all: [QueryRecord] {
        var running: [QueryRecord] = []
        var finished: [Finished] = []
        for part in parts {
            part.state.withLock { state in
                running += state.running.values
                finished += state.finished
            }
        }
        finished.sort { $0.id < $1.id }
        let last = finished.suffix(SessionLimits.finishedQueriesMax).map { statement in
            switch statement {
            case .record(let record): record
            case .note(let id, let note): QueryRecord(id: id, note)
            }
        }
        return (last + running).sorted { $0.id < $1.id }
    }
}

/// What point statements add to the counters.
package struct PointTally: Sendable {
    private(set) var count = 0
    private(set) var failed = 0
    private(set) var rows = 0
    private(set) var bytes = 0
    private(set) var times = Histogram.Tally()

    mutating func add(_ note: PointNote) {
        count += 1
        if note.error != nil { failed += 1 }
        rows += note.rows
        bytes += note.bytes
        times.add(nanos: note.nanos)
    }

    mutating func add(_ other: PointTally) {
        count += other.count
        failed += other.failed
        rows += other.rows
        bytes += other.bytes
        times.add(other.times)
    }

    package func flush(into counters: ServerCounters) {
        guard count > 0 else { return }
        counters.finished.add(count - failed)
        counters.failed.add(failed)
        counters.rows.add(rows)
        counters.bytes.add(bytes)
        counters.seconds.record(times)
    }
}

extension QueryRecord {
    /// A note as the record it stands for.
    convenience init(id: UInt64, _ note: PointNote) {
        self.init(
            id: id, session: note.session.number, user: note.session.user, tenant: note.session.tenant, door: note.session.door,
            subject: note.session.subject, text: note.text, fingerprint: note.parsed.shape,
            micros: note.startedMicros, nanos: 0, reader: note.session.reader)
        update { progress in
            progress.outcome = note.error == nil ? .finished : .failed
            progress.endedMicros = note.endedMicros
            progress.nanos = note.nanos
            progress.rows = note.rows
            progress.bytes = note.bytes
            progress.route = "point"
            progress.error = note.error?.description
        }
    }
}

extension QueryRecord {
    package static let columns: [DataType.Field] = [
        .init("query_id", .bigInt), .init("session", .bigInt), .init("user", .varchar), .init("door", .varchar),
        .init("state", .varchar), .init("query", .varchar), .init("fingerprint", .varchar), .init("started_at", .timestampTZ),
        .init("ended_at", .timestampTZ), .init("elapsed_ms", .double), .init("rows", .bigInt), .init("bytes", .bigInt),
        .init("route", .varchar), .init("plan_cached", .boolean), .init("error", .varchar),
        .init("progress", .double), .init("tenant", .varchar), .init("peak_memory", .bigInt),
        .init("route_reason", .varchar), .init("snapshot", .varchar), .init("snapshot_age_ms", .bigInt),
        .init("estimated_rows", .bigInt), .init("scanned_rows", .bigInt), .init("cpu_ms", .double),
        .init("subject", .varchar), .init("protocol", .varchar),
        .init("fast_paths", .varchar), .init("answer_check", .varchar), .init("staleness_ms", .bigInt),
        .init("page", .varchar), .init("visitor", .varchar),
    ]

    /// `progress` is how far a running statement is, 0 to 1.
    package func row(nowNanos: UInt64, progress: Double? = nil) -> [Value] {
        let now = current
        let nanos = now.outcome == .running ? nowNanos &- startedNanos : now.nanos
        let cpu: Value = now.cpuNanos.map { .double(Double($0 + now.planningNanos) / 1e6) } ?? .null
        let fastPaths: String? = now.report?.fastPathNames ?? (now.hasGenericPlan ? FastPaths.genericPlan : nil)
        let checks: [Value] = [.optional(fastPaths), .optional(now.report?.answerCheck)]
        let last: [Value] = [cpu, .optional(subject), .string(door)] + checks + [.optional(now.report?.stalenessMS)]
        return [
            .integer(Int64(id)), .integer(Int64(session)), .string(user), .string(door), .string(now.outcome.rawValue),
            .string(text), .string(fingerprint), .timestampTZ(startedMicros), .optional(micros: now.endedMicros),
            .double(Double(nanos) / 1e6), .integer(Int64(now.rows)), .integer(Int64(now.bytes)),
            .string(now.route),
            now.isPlanCached.map { .boolean($0) } ?? .null, .optional(now.error), progress.map { .double($0) } ?? .null, .string(tenant),
            .optional(now.peakMemoryBytes.map { Int64($0) }),
        ] + routeValues(now) + last + readerValues
    }

    private var readerValues: [Value] { [.optional(reader?.page), .optional(reader?.visitor)] }

    private func routeValues(_ now: Progress) -> [Value] {
        let report: RouteReport? = now.report
        let scanned: Int? = report?.isRouted == true ? report?.scannedRows : now.scannedRows
        let rows: [Value] = [report?.estimatedRows, scanned].map { .optional($0.map(Int64.init)) }
        return [
            .optional(report?.reasons), .optional(report?.snapshots), .optional(report?.ageMS(atMicros: startedMicros)),
        ] + rows
    }
}
