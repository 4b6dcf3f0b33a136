// A cursor or portal outlives the statement that opened it. As in PostgreSQL, cancel requests and statement_timeout
// reach its query while the client reads from it, and not in between.
internal import Base
internal import Platform

/// The portal of a transaction block that the client is reading from.
struct PortalRead {
    let control: StatementControl
    let deadline: UInt64?
}

extension SQLSession {
    /// Runs `body`, which takes rows from a query that an earlier statement has started.
    func reading<T>(from execution: SQLExecution, _ body: () async throws(LeibrixError) -> T) async throws(LeibrixError)
        -> T
    {
        let control: StatementControl = execution.control
        let deadline: UInt64? = arm(control)
        let outer: StatementControl? = expose(control)
        defer {
            deadline.map(server.deadlines.disarm)
            status.withLock { $0.control = outer === control ? nil : outer }
        }
        return try await body()
    }

    /// Brings the rest of a cursor's or portal's rows into memory.
    func materialize(_ execution: SQLExecution) async throws(LeibrixError) {
        guard execution.hasRowsInEngine else {
            return try await execution.materialize(bytesMax: server.configuration.heldRowsBytesMax)
        }
        try await reading(from: execution) { () async throws(LeibrixError) in
            try await execution.materialize(bytesMax: server.configuration.heldRowsBytesMax)
        }
    }

    /// Makes a query that has just started the one that is being read. Returns what must precede each further read.
    func openPortal(_ control: StatementControl, deadline: UInt64?) -> @Sendable () -> Void {
        replacePortalRead(with: PortalRead(control: control, deadline: deadline))
        return { [self] in
            guard status.withLock({ $0.control !== control }) else { return }
            replacePortalRead(with: PortalRead(control: control, deadline: arm(control)))
            expose(control)
            noteState("active")
        }
    }

    /// At the end of a round trip.
    func suspendPortal() {
        guard let control = portalRead?.control else { return }
        replacePortalRead(with: nil)
        suspend(control)
    }

    private func replacePortalRead(with read: PortalRead?) {
        if let deadline = portalRead?.deadline { server.deadlines.disarm(deadline) }
        portalRead = read
    }

    /// The query stays open, and the session waits for its client.
    func suspend(_ control: StatementControl) {
        status.withLock { if $0.control === control { $0.control = nil } }
        noteState(idleState)
    }
}
