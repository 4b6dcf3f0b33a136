package import Base
package import Catalog
package import ControlStore
internal import Platform

/// One session's limits, and the counting of its client's statements. Like the session it is used by one thread at a
/// time. The statements of a function are part of the statement that calls it.
package final class SessionUsage: @unchecked Sendable {
    /// A client's statement that has begun.
    package struct Statement: Sendable {
        fileprivate let meter: UsageMeter
        fileprivate let beganNanos: UInt64
        /// The time of its planning.
        fileprivate let earlierNanos: UInt64
        fileprivate let kind: StatementKind

        /// Set if a cpu_quota is used up. The session can still change settings, and end its transaction.
        package var refusal: LeibrixError? { kind == .other ? nil : meter.exhaustedQuota }
    }

    /// What depends on the users' directory and the session's role.
    private final class Known {
        let version: UInt64
        let roles: SessionRoles
        let quotas: SessionQuotas
        /// By kind, for the current application.
        var meters = InlineArray<5, UsageMeter?>(repeating: nil)

        init(_ roles: SessionRoles, version: UInt64, limitsResults: Bool) {
            (self.roles, self.version) = (roles, version)
            quotas = SessionQuotas(tenant: roles.tenant, roles: roles.limiting, limitsResults: limitsResults)
        }
    }

    private let log: UsageLog
    private let principals: PrincipalDirectory
    private let login: UserRecord
    private let tokenRoles: [String]
    private var known: Known?
    private var application: String = ""
    private var kind: StatementKind = .other
    private var plannedNanos: UInt64 = 0
    /// Since the last round trip ended.
    private var hasFailed: Bool = false

    /// The login's name, or that of SET ROLE. SECURITY DEFINER does not change it.
    package var role: String { didSet { known = nil } }
    /// Between `begin` and the return of the statement's execution.
    package var isRunning: Bool = false
    /// leibrix.queries and the server's counters have the running statement's failure.
    package var isFailureLogged: Bool = false
    /// The running query's places within the limits of concurrency, which the queries of its functions share.
    package var places: [ConcurrencyLimit] = []
    /// False while the server itself reads the catalog for the client, which max_result_rows is not meant for.
    package var limitsResults: Bool = true { didSet { known = nil } }
    /// Of the client's statement.
    package let scans = ScanTally()

    package init(_ log: UsageLog, _ principals: PrincipalDirectory, login: UserRecord, tokenRoles: [String]) {
        (self.log, self.principals, self.login, self.tokenRoles) = (log, principals, login, tokenRoles)
        role = login.name
    }

    private var current: Known {
        let version: UInt64 = principals.version
        if let known, known.version == version { return known }
        let roles = SessionRoles(principals, login: login, role: role, tokenRoles: tokenRoles)
        let made = Known(roles, version: version, limitsResults: limitsResults)
        known = made
        return made
    }

    package var quotas: SessionQuotas { current.quotas }

    /// That of the statement that runs, or is being planned.
    package var meter: UsageMeter {
        let known: Known = current
        if let meter = known.meters[kind.rawValue] { return meter }
        let meter: UsageMeter = log.meter(kind, known.roles, application: application)
        known.meters[kind.rawValue] = meter
        return meter
    }

    /// Says what the following work is for, unless a statement is running.
    package func expect(_ kind: StatementKind, application: String) {
        guard !isRunning else { return }
        self.kind = kind
        guard application != self.application else { return }
        self.application = application
        known?.meters = InlineArray(repeating: nil)
    }

    /// The time counts towards the latency of the next statement.
    package func didPlan(nanos: UInt64, cpuNanos: Int) {
        meter.add(cpuNanos: cpuNanos)
        if !isRunning { plannedNanos += nanos }
    }

    /// nil within another statement.
    package func begin(_ kind: StatementKind, application: String) -> Statement? {
        guard !isRunning else { return nil }
        expect(kind, application: application)
        (isRunning, isFailureLogged) = (true, false)
        scans.reset()
        let earlier: UInt64 = exchange(&plannedNanos, with: 0)
        return Statement(meter: meter, beganNanos: Clock.system.monotonicNanos(), earlierNanos: earlier, kind: kind)
    }

    /// Before and after each statement of a function. The engine bounds one query, and this their sum.
    package func requireScanRowsLeft() throws(LeibrixError) {
        guard let limit = quotas.scanRowsMax, scans.rows > limit else { return }
        throw LeibrixError(
            .limitExceeded, "the statement and its functions read more than \(limit) rows, the limit max_scan_rows",
            hint: "Read fewer rows, or ask an administrator to raise the limit.")
    }

    /// For a statement that has succeeded on the calling thread, without any wait.
    package func endInPlace(_ statement: Statement) {
        let nanos: UInt64 = Clock.system.monotonicNanos() - statement.beganNanos
        statement.meter.add(cpuNanos: ThreadTime.charge(elapsedNanos: nanos))
        statement.meter.addStatement(nanos: nanos + statement.earlierNanos)
        isRunning = false
    }

    package func end(_ statement: Statement, error: LeibrixError?) {
        statement.meter.addStatement(
            nanos: Clock.system.monotonicNanos() - statement.beganNanos + statement.earlierNanos)
        ProcessActivity.note()
        guard let error else { return }
        statement.meter.add(failure: error)
        hasFailed = true
    }

    /// For a statement that another worker will run, and count.
    package func disregard() { (isRunning, hasFailed, plannedNanos) = (false, true, 0) }

    /// The commit of a statement that has been counted already.
    package func commitFailed(_ error: LeibrixError) { meter.add(failure: error) }

    /// Returns whether a statement has failed that the session has not seen, such as one with a malformed parameter.
    package func endRoundTrip(failed: Bool) -> Bool {
        isRunning = false
        return !exchange(&hasFailed, with: false) && failed
    }

    /// Its kind is taken to be that of the last statement that was planned or run.
    package func countUnseenFailure(application: String) {
        guard let statement = begin(kind, application: application) else { return }
        end(statement, error: LeibrixError(.protocolViolation, "the protocol has refused the statement"))
        (isRunning, hasFailed) = (false, false)
    }
}

/// The roles whose limits hold for a session, and that its usage is recorded for.
struct SessionRoles {
    let tenantName: String
    let tenant: TenantRecord?
    let role: String
    let isAdministrator: Bool
    /// The login, the role, the token's roles and all that these are members of, sorted by name.
    let all: [UserRecord]

    init(_ principals: PrincipalDirectory, login: UserRecord, role: String, tokenRoles: [String]) {
        (tenantName, tenant, self.role) = (login.tenant, principals.tenant(login.tenant), role)
        // One who is no administrator any more has limits at once.
        let isAdministrator: (String) -> Bool = {
            login.isAdministrator && principals.user($0)?.isAdministrator == true
        }
        self.isAdministrator = isAdministrator(login.name) && isAdministrator(role)
        let names: Set<String> = Set(([login.name, role] + tokenRoles).flatMap { principals.roles(of: $0) + [$0] })
        all = names.sorted().map { principals.user($0) ?? UserRecord(name: $0, tenant: login.tenant) }
    }

    /// An administrator has no limits: a read-only one could never be altered again.
    var limiting: [UserRecord] { isAdministrator ? [] : all }
}
