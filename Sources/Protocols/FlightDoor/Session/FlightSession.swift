// A client's state between calls. gRPC calls are concurrent and a SQL session is not, so a client has several links to
// SQL sessions. A call takes the first free one: a client that makes one call at a time always has the same.
internal import Base
internal import Doorway
internal import RPCDoor
internal import Reactor
internal import SessionLink

/// All its mutable state is used on `loop` alone.
final class FlightSession: @unchecked Sendable {
    final class Link: @unchecked Sendable {
        let sql: RelayedSession
        var transaction: String?
        /// The call that has the link.
        fileprivate var user: RPCStream?
        /// Settings at their default that it has been told of. A custom one is then empty, and no longer unknown.
        fileprivate var knownDefaults: Set<String> = []
        fileprivate var isCancelling = false
        /// Whether the last call left a transaction open, perhaps by BEGIN as SQL.
        fileprivate var isInTransaction = false

        fileprivate init(_ sql: RelayedSession) { self.sql = sql }
    }

    let login: Login
    private let client: Socket
    private let provider: any SessionProvider
    private var links: [Link] = []
    private var connecting = 0
    /// What the client's statements have set, on any link. Each link is brought up to date before it is used.
    private var settings: SettingValues = SettingValues()
    var statements: [String: FlightStatement] = [:]
    /// Rows that wait for their DoGet, oldest first.
    var results: [StoredResult] = []
    /// Queries that have a ticket, and have not begun to answer.
    var pendingQueries: [(handle: String, statement: String?, deadlineNanos: UInt64)] = []
    /// Whether each transaction has written. One whose link is lost stays until the client ends it or begins another.
    var begunTransactions: [String: Bool] = [:]
    /// The session option of this name.
    var ingestInTransaction: Bool = false

    init(_ login: Login, client: Socket, _ provider: any SessionProvider) {
        (self.login, self.client, self.provider) = (login, client, provider)
    }

    var loop: EventLoop { client.loop }
    var user: String { login.opening.user }
    /// Differs between the people who share a user through tokens.
    var viewer: String { user + (login.opening.token.map { "\0" + $0.subject } ?? "") }
    var transactions: [String] { links.filter(\.sql.isOpen).compactMap(\.transaction) }

    /// The transaction whose tables catalog calls should see. They cannot name one themselves.
    var catalogTransaction: String? {
        links.first { $0.user == nil && $0.sql.isOpen && $0.sql.status == .active }?.transaction
    }

    /// Closes the SQL sessions, which rolls their transactions back. From any thread.
    func release() {
        loop.execute { [self] in
            for link in links { link.user?.end() }
            (links, statements, results) = ([], [:], [])
            begunTransactions = [:]
        }
    }

    func checkRoom(for bytes: Int) throws(LeibrixError) {
        let kept: Int = statements.values.reduce(settings.bytes) { $0 + $1.bytes }
        guard kept + bytes > FlightLimits.sessionBytesMax else { return }
        throw LeibrixError(
            .limitExceeded, "the session would keep over \(FlightLimits.sessionBytesMax) bytes of statements and rows",
            hint: "Close prepared statements, or bind fewer rows at a time.")
    }

    /// The transaction for an ingest that names none, as ADBC's never does. Unless the client asks for more, only one
    /// that has written is joined: drivers open one unasked, and a program that only ingests may never commit it.
    func ingestTransaction(isTemporary: Bool) throws(LeibrixError) -> String? {
        let joined: [String] = begunTransactions.filter { $0.value || ingestInTransaction || isTemporary }.map(\.key)
        guard joined.count > 1 else { return joined.first }
        throw LeibrixError(
            .invalidOption, "the ingest could belong to \(joined.count) open transactions",
            hint: "Send a transaction id with it.")
    }

    /// What the only open transaction has set for itself. An ingest that commits beside it must still have its role,
    /// search path and access mode.
    var localSettings: SettingValues {
        let open: [Link] = links.filter { $0.transaction != nil }
        guard open.count == 1, let report = open[0].sql.report else { return SettingValues() }
        var local: SettingValues = report.current.changes(since: report.lasting)
        if report.isReadOnly { local.apply(SettingValues(["transaction_read_only": "on"])) }
        return local
    }

    /// Drivers return from `execute` while their DoGet is still on its way, and the next change must not overtake it.
    /// The wait is limited, since a ticket need never be read.
    func waitForPendingQueries() async {
        let earlier: Set<String> = Set(pendingQueries.map(\.handle))
        while pendingQueries.contains(where: { earlier.contains($0.handle) && $0.deadlineNanos > loop.nowNanos }) {
            await loop.sleep(nanos: FlightLimits.pollNanos)
        }
    }

    private func sendSettings(to link: Link) async throws(LeibrixError) {
        guard link.sql.status != .failed else { return }
        var changes: SettingValues = settings.changes(since: link.sql.report?.lasting ?? SettingValues())
        let defaults: [String: String?] = settings.values.filter { name, value in
            value == nil && link.sql.report?.current.values[name] == nil && !link.knownDefaults.contains(name)
        }
        changes.apply(SettingValues(defaults))
        try await link.sql.apply(changes, isLocal: false)
        link.knownDefaults.formUnion(defaults.keys)
    }

    /// Takes over what a call has done on a link, whose settings were `before`.
    private func noteEffects(on link: Link, since before: SettingValues) async throws(LeibrixError) {
        // A rollback undoes no setting: drivers roll back transactions that the program has never asked for.
        if let after = link.sql.report?.lasting, link.sql.tags.last != "ROLLBACK" {
            settings.apply(after.changes(since: before))
        }
        guard let transaction = link.transaction else { return }
        begunTransactions[transaction] = link.sql.hasWritten
        if link.sql.status == .idle { try await prepare(link) }
    }

    private func prepare(_ link: Link) async throws(LeibrixError) {
        try await sendSettings(to: link)
        // After COMMIT or ROLLBACK as SQL the driver still counts on a transaction.
        if link.transaction != nil, link.sql.status == .idle { try await link.sql.query("BEGIN") }
    }

    /// Runs `body` with a link to itself. A call that ends early has its statement cancelled.
    func withLink<Result>(
        in transaction: String?, for stream: RPCStream, _ body: (Link) async throws(LeibrixError) -> Result
    ) async throws(LeibrixError) -> Result {
        let link = try await acquire(transaction, stream)
        stream.whenOver { [self] in Task(executorPreference: loop) { await self.cancel(link, of: stream) } }
        defer {
            stream.whenOver(nil)
            (link.user, link.isInTransaction) = (nil, link.sql.status != .idle)
            let spare = links.filter { $0.user == nil && $0.sql.status == .idle }.dropFirst(FlightLimits.idleLinksMax)
            links.removeAll { link in spare.contains { $0 === link } }
        }
        do throws(LeibrixError) {
            try await prepare(link)
            let before: SettingValues = link.sql.report?.lasting ?? SettingValues()
            link.sql.warnings = []
            let result: Result = try await body(link)
            stream.sendWarnings(of: link.sql)
            try await noteEffects(on: link, since: before)
            return result
        } catch {
            if link.sql.isRunning {
                stream.end()
                try? await link.sql.drain()
            }
            throw error
        }
    }

    /// Repeats the request, since one that arrives before the statement has begun is ignored.
    private func cancel(_ link: Link, of stream: RPCStream) async {
        while true {
            await loop.sleep(nanos: FlightLimits.cancelNanos)
            link.isCancelling = link.user === stream
            guard link.isCancelling else { return }
            await provider.cancel(link.sql.key, client: client)
        }
    }

    private func acquire(_ transaction: String?, _ stream: RPCStream) async throws(LeibrixError) -> Link {
        let begun = loop.nowNanos
        while true {
            try stream.checkCancellation()
            if let lost = links.firstIndex(where: { !$0.sql.isOpen && $0.user == nil && $0.transaction == transaction })
            {
                // What follows a lost BEGIN must not commit by itself unnoticed.
                guard links.remove(at: lost).sql.status == .idle else { throw Self.noTransaction }
                continue
            }
            let fitting = links.filter { $0.transaction == transaction }
            guard let main = fitting.first else {
                guard transaction == nil else { throw Self.noTransaction }
                break
            }
            // A client that has dropped a result goes on at once, and still expects its temporary tables.
            let isEnding = main.isCancelling || main.user?.isOver == true
            let waits =
                main.isInTransaction || transaction != nil
                || (isEnding && loop.nowNanos - begun < FlightLimits.mainLinkWaitNanos)
            if let free = (waits ? [main] : fitting).first(where: { $0.user == nil && !$0.isCancelling }) {
                free.user = stream
                return free
            }
            guard waits else { break }
            guard loop.nowNanos - begun < FlightLimits.transactionWaitNanos else {
                throw LeibrixError(
                    .objectInUse, "another call is using the transaction", hint: "Read or close its result first.")
            }
            await loop.sleep(nanos: FlightLimits.pollNanos)
        }
        return try await addLink(stream)
    }

    private func addLink(_ stream: RPCStream) async throws(LeibrixError) -> Link {
        links.removeAll { !$0.sql.isOpen && $0.user == nil }
        guard links.count + connecting < FlightLimits.linksMax else {
            throw LeibrixError(
                .tooManyConnections, "the session has \(FlightLimits.linksMax) running calls and open transactions",
                hint: "End some first.")
        }
        connecting += 1
        defer { connecting -= 1 }
        let link = Link(try await RelayedSession(login.opening, client: client, provider))
        try stream.checkCancellation()
        link.user = stream
        links.append(link)
        return link
    }

    static let noTransaction = LeibrixError(
        .noActiveTransaction, "the transaction is unknown or was rolled back", hint: "Begin a new one.")
}

extension RPCStream {
    /// Has an effect only before the call's first message.
    func sendWarnings(of session: RelayedSession) {
        if let value = WarningHeader.value(session.warnings) { sendHeader(WarningHeader.name, value) }
    }
}
