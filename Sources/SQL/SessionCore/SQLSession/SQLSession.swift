// One client's session: its settings, transaction, prepared statements and cursors. It holds no connection to the
// engine; statements borrow one. Calls come one at a time (the door's promise), so the fields need no lock; what other
// threads read (leibrix.sessions, cancel requests) is in `status`.
public import Base
package import Catalog
public import Columnar
internal import ControlStore
internal import Coordination
package import Platform
internal import SQLSyntax
internal import StreamHost
package import TableEngine
internal import Visitors

public final class SQLSession: DoorSession, @unchecked Sendable {
    public let cancelKey: CancelKey
    package let server: SQLServer
    /// Who has logged in. Other threads read this one.
    package let login: UserRecord
    /// Whose rights count: the same, but after SET ROLE and inside a function with SECURITY DEFINER.
    package var user: UserRecord { didSet { settings.forgetDerived() } }
    /// Set when the client logged in with a token.
    package let token: TokenIdentity?
    package let peer: String
    package let door: String
    package let openedMicros: Int64
    package var settings: SessionSettings { didSet { followRole() } }
    package var transaction = TransactionState()
    var held: HeldExecutor?
    /// The transaction over tables, once something of the block or statement has wanted one.
    package var tables: TableTransaction?
    /// One that has ended and may be begun again.
    var spareTables: TableTransaction?
    let usage: SessionUsage
    /// What the record of statements keeps of this session.
    package let identity: SessionIdentity
    let tracer: StatementTracer?
    package let work = TransactionWork()
    /// Written on the engine's thread while the session waits for it.
    var sequences = SequenceValues()
    /// Advisory locks, written as those are.
    var advisory = AdvisoryState()
    /// Functions that the running query calls.
    package let calls = Lock(CalledFunctions())
    package var nesting = RoutineNesting()
    let staleReads: StaleReads = StaleReads()
    /// The channels it hears, and what its client has not taken yet.
    var listensTo: Set<Bytewise> = []
    let inbox = NotificationInbox()
    var statements = NamedStatements()
    package var cursors: [String: Cursor] = [:]
    /// The executor that ran the last statement: its plans are likely wanted again.
    var lastExecutor: Int?
    /// The execution on the held executor that may still be reading.
    var openOnHeld: SQLExecution?
    var portalRead: PortalRead?
    var recentQuery: RecentQuery?
    /// Set while a statement is planned.
    var planning: PlanningMeter?
    /// The CPU time of planning the statement whose record is opened next.
    var plannedNanos: Int = 0
    /// Set if it answers for a session at another worker.
    let replica: ReplicaSession?
    package let status = Lock(Status())
    let rights: SessionRights

    package struct Status: Sendable {
        package var state = "idle"
        package var text = ""
        package var stateMicros: Int64 = 0
        /// The last point statement, where it came after `text`.
        package var point: PointNote?
        /// Of the last finished statement that was no point statement.
        var route: String?
        package var application = ""
        package var control: StatementControl?
        /// Between a statement's arrival and the end of its implicit transaction: a cancel request that finds nothing running waits.
        var isBusy = false
        var isCancelPending = false
        var isClosed = false
        /// Somebody has asked it to end.
        var isTerminated = false
        /// Nobody waits for answers any more.
        var isAbandoned = false
        /// What its gateway was last told.
        var reportedDigest = ""
    }

    package init(server: SQLServer, opening: SessionOpening, user: UserRecord, key: CancelKey) throws(LeibrixError) {
        var opening = opening
        replica = try ReplicaSession(&opening, server, user)
        self.server = server
        (login, self.user) = (user, user)
        rights = SessionRights(server, tenant: user.tenant)
        cancelKey = key
        peer = opening.peer
        door = opening.door
        identity = SessionIdentity(
            number: key.processID, user: user.name, tenant: user.tenant, door: opening.door,
            subject: opening.token?.subject,
            reader: opening.token?.page.map { PageReader(page: $0, visitor: opening.token?.visitor) },
            connection: opening.removeConnectionSetting(), isReplica: replica != nil)
        token = opening.token
        tracer = StatementTracer(identity)
        usage = SessionUsage(server.queries.usage, server.principals, login: user, tokenRoles: token?.roles ?? [])
        openedMicros = server.clock.wallMicros()
        settings = SessionSettings(
            server.defaults,
            fixed: ["session_authorization": user.name, "is_superuser": user.isAdministrator ? "on" : "off"],
            claims: ClaimsGuard(server, login: user.name, hasToken: token != nil)
        ) { [users = SessionUsers(server: server, work: work, token: token)] (role) throws(LeibrixError) in
            try users.checkRole(role, for: user)
        }
        settings.usage = usage
        if let token { settings.setClaims(token.claims) }
        // A setting that was right once stops nobody from connecting.
        let ofAlias: [String: String] = server.databaseAlias?.settings(for: opening.database) ?? [:]
        for (name, value) in Array(ofAlias) + user.settings { try? settings.start(name, value) }
        do throws(LeibrixError) {
            for (name, value) in opening.settings { try settings.start(name.lowercased(), value) }
        } catch {
            // It may not have heard of a role yet.
            throw replica == nil ? error : ReplicaRefusal.notCurrent.error(error.message)
        }
        followRole()
        noteState("idle")
    }

    package var context: StatementContext { StatementContext(self) }

    package var isOfSink: Bool { door == "sink" }

    public var transactionStatus: TransactionStatus { transaction.status }

    public func takeParameterStatus() -> [(name: String, value: String)] {
        settings.takeReported() + takeSessionDigest()
    }

    public var idleTimeoutMS: (session: Int, inTransaction: Int) {
        // Asked for between any two statements. They depend on no catalog or role, whose versions `derived` compares.
        let derived = settings.derived ?? derived
        return (derived.idleTimeoutMS, derived.idleInTransactionTimeoutMS)
    }

    public func split(_ sql: String) throws(LeibrixError) -> [StatementText] {
        do throws(LeibrixError) {
            let query =
                if let known = recentQuery, known.sql.hasSameBytes(as: sql) { known } else { try RecentQuery(sql) }
            recentQuery = query
            transaction.lastStatementOffset = query.statements.count > 1 ? query.statements.last?.offset : nil
            tracer?.received(sql)
            return query.statements
        } catch {
            transaction.fail()
            countRefusal(of: sql, error)
            throw error
        }
    }

    public func takeForgotten() -> Forgotten {
        defer { statements.forgotten = .nothing }
        return statements.forgotten
    }

    public func note(protocolStatement name: String, _ statement: PreparedStatement?) {
        if let statement {
            statements.protocolStatements[name] = statement
            statements.statementNotes[name] = StatementNote(statement, server.clock.wallMicros(), isSQL: false)
        } else if statements.protocolStatements.removeValue(forKey: name) != nil {
            statements.statementNotes[name] = nil
        }
    }

    public func note(portal name: String, _ statement: PreparedStatement?) {
        statements.portalNotes[name] = statement.map { StatementNote($0, server.clock.wallMicros(), isSQL: false) }
    }

    public func userTypeOID(_ type: DataType) -> UInt32? { context.names.userTypeOID(type) }

    public func transactionStartMicros() -> Int64? { context.moment() }

    public func namedStatement(_ name: String) -> PreparedStatement? { statements.named[name] }

    public func endImplicitTransaction(failed: Bool) -> Step<Void> {
        endingOutdatedLeases(after: endRoundTrip(failed: failed))
    }

    private func endRoundTrip(failed: Bool) -> Step<Void> {
        notBusy()
        if usage.endRoundTrip(failed: failed) { countUnseenFailure() }
        if failed { transaction.fail() }
        suspendPortal()
        (transaction.lastStatementOffset, transaction.hasLaterStatements) = (nil, false)
        if transaction.isBlock { return .done(releaseIdleSnapshot()) }
        guard !failed, held == nil, endReading() else {
            return .goesOn { [self] () async throws(LeibrixError) in
                do throws(LeibrixError) { try await endImplicitWork(failed: failed) } catch {
                    usage.commitFailed(error)
                    server.counters.failed.add()
                    throw error
                }
            }
        }
        endImplicitPhase(committed: true)
        return .done
    }

    /// The next statement of a READ COMMITTED block takes a new snapshot, so only an unfinished query needs this one.
    private func releaseIdleSnapshot() {
        guard let tables, tables.canReleaseSnapshot, work.openQueries.isEmpty else { return }
        // One that has only read need not keep dropped and truncated tables in memory either.
        if tables.mayHoldLocks || work.definitions != 0 || !endReading() { tables.releaseSnapshot() }
    }

    /// Ends a transaction that has nothing to commit; false, with nothing done, for any other.
    private func endReading() -> Bool {
        guard work.pendingRows.isEmpty, work.onCommit.isEmpty, work.deferred.values.isEmpty, work.notifications.isEmpty, advisory.transaction.isEmpty,
            !work.hasControlChanges, work.views.isEmpty
        else { return false }
        guard let running = tables else { return true }
        guard running.endReading() else { return false }
        tables = nil
        spareTables = running
        work.definitions = 0
        return true
    }

    private func endImplicitPhase(committed: Bool) {
        work.undo = PendingUndo()
        guard transaction.phase == .implicit else { return transaction.forgetUnusedMoment() }
        if committed, !cursors.isEmpty { commitCursors() }
        settings.endTransaction(committed: committed)
        work.deferred = DeferredKeys()
        transaction.end()
    }

    private func notBusy() {
        if recentQuery?.isKept == false { recentQuery = nil }
        tracer?.roundTripEnded()
        status.withLock { status in
            status.isBusy = false
            status.isCancelPending = false
        }
    }

    func endImplicitWork(failed: Bool) async throws(LeibrixError) {
        var isCommitted = false
        defer { endImplicitPhase(committed: isCommitted) }
        var failure: LeibrixError?
        do throws(LeibrixError) { if failed { rollBackTables() } else { try await commitTables() } } catch {
            failure = error
        }
        if failed || failure != nil { await closeUncommittedCursors() }
        await releaseHeld()
        if !work.undo.steps.isEmpty || !work.reservedRoles.isEmpty { await undoImmediateChanges() }
        if let failure { throw failure }
        isCommitted = !failed
    }

    /// After a rollback. The client gets the statement's error, so a step that fails leaves its change in place.
    func undoImmediateChanges() async {
        // New roles go as soon as they can: one may own a new stream, or belong to a new tenant.
        for step in work.undo.steps.reversed() {
            await context.users.dropReservedRoles()
            try? await step()
        }
        await context.users.dropReservedRoles()
        work.reservedRoles = []
        rollBackTables()
    }

    public func close() async {
        let first = status.withLock { status in
            defer { status.isClosed = true }
            return !status.isClosed
        }
        guard first else { return }
        abandon()
        for cursor in cursors.values { await cursor.execution.close().finished() }
        cursors = [:]
        await releaseHeld()
        rollBackTables()
        work.undo = PendingUndo()
        await undoImmediateChanges()
        unlockAllAdvisory()
        stopListening()
        await dropTemporaryAtClose()
        server.registry.close(cancelKey.processID)
    }

    /// Ends the running statement. Any thread.
    func cancelRunning() {
        let control = status.withLock { status in
            if status.control == nil, status.isBusy { status.isCancelPending = true }
            return status.control
        }
        control?.stop(.cancelled)
    }

    /// Ends the running statement and every later one. Any thread.
    package func abandon() {
        let control = status.withLock { status in
            status.isAbandoned = true
            return status.control
        }
        control?.stop(.closed)
    }

    /// From here on cancel requests, and the end of the session, reach the statement behind `control`. Returns whom they reached before.
    @discardableResult package func expose(_ control: StatementControl) -> StatementControl? {
        let (outer, isAbandoned, isCancelled) = status.withLock { status in
            defer { (status.control, status.isCancelPending) = (control, false) }
            return (status.control, status.isAbandoned, status.isCancelPending)
        }
        if isAbandoned { control.stop(.closed) } else if isCancelled { control.stop(.cancelled) }
        return outer
    }

    /// Runs `body`; an error makes the block failed. Positions are within the statement: the door, which knows where the
    /// statement lies in the client's query, adds its offset.
    func guarded<T>(_ sql: String, _ body: () async throws(LeibrixError) -> T) async throws(LeibrixError) -> T {
        do throws(LeibrixError) {
            return try await body()
        } catch {
            auditIfDenied(error, sql)
            // A statement around this one may be planned again. Otherwise it fails the block, in `endImplicitTransaction`.
            if !error.changesResultType { failed() }
            throw error
        }
    }

    /// An error makes the block failed.
    func failed() {
        transaction.fail()
        // Nothing can be rolled back to: others need not wait for the client to notice.
        if transaction.isFailed, transaction.savepoints.isEmpty { rollBackTables() }
    }

    func noteState(_ state: String, _ text: String? = nil, micros: Int64? = nil) {
        let micros = micros ?? server.clock.wallMicros()
        let application: String = application
        status.withLock { status in
            status.state = state
            if let text { status.text = text } else if let point = status.point { status.text = point.text }
            status.point = nil
            status.stateMicros = micros
            status.application = application
        }
    }

    package var derived: DerivedSettings {
        let version = planVersion
        // Only read where it can be: every change of `settings` looks at the role again.
        let accessVersion = accessVersion
        if let known = settings.derived, known.basis.version == version, known.accessVersion == accessVersion {
            return known
        }
        let access = (accessVersion, AccessProfile(context))
        return settings.derive(
            catalog: server.configuration.relationCatalog, user: user.name, version: version,
            temporary: context.names.temporaryIfAny, access: access
        ) {
            context.privileges.usableSchemas
        }
    }

    /// Changes whenever the user's `AccessProfile` may have. An administrator's has the policies of views' owners.
    private var accessVersion: UInt64 {
        guard !user.isAdministrator else { return server.principals.version }
        let definitions: UInt64 = server.tables?.catalogVersion ?? 0
        let versions: (datasets: UInt64, principals: UInt64) = rights.definitionVersions(for: user)
        return versions.datasets &+ versions.principals &+ definitions
    }

    var profile: ExecutionProfile {
        var profile = derived.profile
        profile.scanRowsMax = usage.quotas.scanRowsMax
        profile.drafts = work.drafts
        return profile
    }

    /// Lets the snapshot of the transaction go.
    package func releaseHeld() async {
        if let open = openOnHeld { await open.close().finished() }
        openOnHeld = nil
        guard let held else { return }
        self.held = nil
        staleReads.warnings.forgetOverdue()
        let engine = server.engine
        guard held.isBegun else { return }
        await engine.admission.complete { held.end(engine) }
    }
}
