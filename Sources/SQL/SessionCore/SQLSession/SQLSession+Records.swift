internal import Base
internal import Catalog
internal import Columnar
internal import Coordination
internal import Platform
internal import SQLSyntax

extension SQLSession {
    /// Opens the record of a statement in leibrix.queries.
    package func begin(_ parsed: ParsedQuery, sinceNanos: UInt64? = nil, shown: String? = nil) -> QueryRecord {
        let micros = server.clock.wallMicros()
        let nanos = sinceNanos ?? server.clock.monotonicNanos()
        let text = shown.map { ParsedQuery.shortened($0) } ?? parsed.shownText
        noteState("active", text, micros: micros)
        let record = server.queries.begin { id in
            QueryRecord(
                id: id, session: cancelKey.processID, user: user.name, tenant: user.tenant, door: door,
                subject: identity.subject, text: text,
                fingerprint: parsed.shape, micros: micros, nanos: nanos, reader: identity.reader)
        }
        let planningNanos = exchange(&plannedNanos, with: 0)
        record.update { $0.planningNanos = planningNanos }
        tracer?.began(record, parsed) { settings.value($0) }
        return record
    }

    /// Shows the session as active while the engine plans a statement that has not begun, so that others can find
    /// and cancel it.
    func showingPlanning<T>(of parsed: ParsedQuery, _ body: () async throws(LeibrixError) -> T)
        async throws(LeibrixError) -> T
    {
        let before: String = status.withLock { $0.state }
        guard before != "active" else { return try await body() }
        noteState("active", parsed.shownText)
        defer { noteState(before) }
        return try await body()
    }

    /// Keeps a point statement that has ended; the session is idle again.
    func note(_ statement: PointStatement, _ shown: String?, _ start: PointStart, rows: Int, bytes: Int, error: LeibrixError? = nil) {
        let note = PointNote(
            session: identity, parsed: statement.parsed, shown: shown.map { ParsedQuery.shortened($0) }, startedMicros: start.micros,
            nanos: server.clock.monotonicNanos() &- start.nanos, rows: rows, bytes: bytes, error: error)
        server.queries.note(note)?.flush(into: server.counters)
        tracer?.ended(note) { settings.value($0) }
        if error != nil { usage.isFailureLogged = true }
        let state = idleState
        let application = derived.application
        status.withLock { status in
            status.state = state
            status.point = note
            status.application = application
        }
    }

    /// It depends on no catalog or role, whose versions `derived` compares.
    var application: String { (settings.derived ?? derived).application }

    /// `statement` is nil for one within another.
    func countFailure(_ statement: SessionUsage.Statement?, of sql: String, _ error: LeibrixError) {
        guard let statement else { return }
        guard ReplicaRefusal(rawValue: error.sqlState) == nil else { return usage.disregard() }
        usage.isRunning = false
        usage.end(statement, error: error)
        guard !usage.isFailureLogged else { return }
        (error.sqlState == "57014" ? server.counters.cancelled : server.counters.failed).add()
        server.queries.noteRefusal(of: sql, error, identity, server.clock)
    }

    /// For a statement that could not be split or planned. One that cannot even be parsed counts as a query.
    func countRefusal(of sql: String, _ error: LeibrixError) {
        let kind: StatementKind = (try? server.parsed.parse(sql))?.kind ?? .query
        countFailure(usage.begin(kind, application: application), of: sql, error)
    }

    /// For a statement that its protocol has refused, as for a malformed parameter.
    func countUnseenFailure() {
        usage.countUnseenFailure(application: application)
        server.counters.failed.add()
    }

    public var lastRoute: String? { status.withLock { $0.point == nil ? $0.route : "point" } }

    var idleState: String {
        transaction.isBlock ? (transaction.isFailed ? "idle in transaction (aborted)" : "idle in transaction") : "idle"
    }

    /// What happens when an execution ends: its record is closed, its timeout disarmed, the session idle again.
    package func ending(
        _ record: QueryRecord?, _ deadline: UInt64? = nil, _ control: StatementControl? = nil
    ) -> @Sendable (SQLExecution.End) -> Void {
        { [self] end in
            deadline.map(server.deadlines.disarm)
            if let control {
                status.withLock { status in
                    if status.control === control { status.control = nil }
                }
            }
            if let error = end.error {
                // The statement may be started again. If it is not, the block fails when the error reaches the client.
                if RestartCause(of: error) == nil { transaction.fail() }
                record?.update { $0.error = error.description }
            }
            guard let record else { return }
            let micros = server.clock.wallMicros()
            close(record, end, micros, control)
            noteState(idleState, micros: micros)
        }
    }

    private func close(_ record: QueryRecord, _ end: SQLExecution.End, _ micros: Int64, _ control: StatementControl?) {
        guard server.queries.end(record) else { return }
        let nanos = server.clock.monotonicNanos() &- record.startedNanos
        let isCancelled = end.error.map { $0.code == .cancelled || $0.code == .statementTimeout } ?? false
        record.update { progress in
            progress.outcome = end.error == nil ? .finished : isCancelled ? .cancelled : .failed
            progress.endedMicros = micros
            progress.nanos = nanos
            progress.rows = end.rows
            progress.bytes = end.bytes
            (progress.peakMemoryBytes, progress.cpuNanos) = (control?.peakMemoryBytes, control?.cpuNanos)
            progress.scannedRows = control?.scannedRows
        }
        let progress = record.current
        status.withLock { $0.route = progress.route }
        tracer?.ended(record, error: end.error)
        if end.error != nil { usage.isFailureLogged = true }
        let counters = server.counters
        (end.error == nil ? counters.finished : isCancelled ? counters.cancelled : counters.failed).add()
        if let route = Route(rawValue: progress.route) { counters.routes[route]?.add() }
        counters.rows.add(end.rows)
        counters.bytes.add(end.bytes)
        counters.seconds.record(nanos: nanos)
    }
}
