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
        fileprivate var appliedSettings = 0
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
    /// SET and RESET statements in order, for links that have not run them.
    private var settings: [(number: Int, sql: String)] = []
    var statements: [String: FlightStatement] = [:]
    /// Arrow messages that wait for their DoGet.
    var results: [(handle: String, messages: [[UInt8]])] = []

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
        }
    }

    func checkRoom(for bytes: Int) throws(LeibrixError) {
        let kept =
            statements.values.map(\.bytes) + results.flatMap(\.messages).map(\.count) + settings.map(\.sql.utf8.count)
        guard kept.reduce(bytes, +) > FlightLimits.sessionBytesMax else { return }
        throw LeibrixError(
            .limitExceeded, "the session would keep over \(FlightLimits.sessionBytesMax) bytes of statements and rows",
            hint: "Close prepared statements, or bind fewer rows at a time.")
    }

    /// Notes a setting that `link` has just made.
    func record(setting sql: String, on link: Link) throws(LeibrixError) {
        let number = (settings.last?.number ?? 0) + 1
        settings.removeAll { $0.sql == sql }
        try checkRoom(for: sql.utf8.count)
        guard settings.count < FlightLimits.settingsMax else {
            throw LeibrixError(.limitExceeded, "the session has run too many different SETs", hint: "Connect again.")
        }
        settings.append((number, sql))
        // A transaction may yet undo it, so its link runs it again afterwards.
        if link.appliedSettings == number - 1, link.sql.status == .idle { link.appliedSettings = number }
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
            for setting in settings where setting.number > link.appliedSettings && link.sql.status == .idle {
                try await link.sql.query(setting.sql)
                link.appliedSettings = setting.number
            }
            return try await body(link)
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
            await loop.sleep(nanos: 2_000_000)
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
