// One SQL layer a tenant: an engine of its own with its own memory and threads, its own relations, plans and answers. What
// belongs to the process is shared: users, sessions by number, the record of statements, admission's deadlines.
internal import Audit
public import Base
public import Catalog
internal import ControlStore
internal import Coordination
internal import Platform
internal import SQLSyntax
internal import Visitors

/// A tenant's database: nil is its first.
public struct TenantPlace: Hashable, Sendable {
    public let tenant: String
    public let database: String?
    /// On a worker: the engines that answer queries for the first database while its home is at another worker.
    public let isReplica: Bool

    public init(_ tenant: String, database: String? = nil, isReplica: Bool = false) {
        self.isReplica = isReplica
        self.tenant = tenant
        self.database = database
    }
}

/// The doors' view of all tenants: a session is opened in its user's. Whose tenant nobody has asked for yet waits until it is open.
public final class TenantServers: DoorService {
    /// Makes what serves a place, or finds it made. Blocks.
    public typealias Opener = @Sendable (TenantPlace) throws(LeibrixError) -> SQLServer
    /// The process that serves a tenant; nil for one that this process serves. Starts it where it does not run.
    public typealias Finder = @Sendable (_ tenant: String) async throws(LeibrixError) -> (any ConnectionTaker)?

    public let home: SQLServer
    private let others = Lock<[TenantPlace: SQLServer]>([:])
    private let opener = Lock<Callback<Opener>?>(nil)
    private let finder = Lock<Callback<Finder>?>(nil)
    private let verifier = Lock<(any TokenVerifier)?>(nil)
    private let homePlace: TenantPlace
    private let isOnWorker: Bool
    private let pool = BlockingPool(name: "open-tenant", threads: 4)

    /// `home` serves the first database of the process's first tenant: "default", whose users may see everything, or the only one.
    public init(home: SQLServer, tenant: String = TenantRecord.defaultName, isOnWorker: Bool = false) {
        self.home = home
        self.isOnWorker = isOnWorker
        homePlace = TenantPlace(tenant)
    }

    public var tokens: (any TokenVerifier)? {
        get { verifier.withLock { $0 } }
        set { verifier.withLock { $0 = newValue } }
    }

    public var clientsAreGateways: Bool { home.configuration.gateways != nil }

    public func setFinder(_ finder: @escaping Finder) { self.finder.withLock { $0 = Callback(finder) } }

    public func setOpener(_ opener: @escaping Opener) { self.opener.withLock { $0 = Callback(opener) } }
    public func put(_ server: SQLServer, at place: TenantPlace) { others.withLock { $0[place] = server } }
    /// What it held ends after the lock: that takes a while, and sessions of others go on opening.
    public func remove(_ place: TenantPlace) { _ = others.withLock { $0.removeValue(forKey: place) } }

    /// Where a user's sessions in a database are; names of none mean the first, which knows what else it is called.
    private func place(_ user: String, _ database: String) -> TenantPlace? {
        guard let user = home.principals.user(user) ?? Visitor.user(user) else { return nil }
        let isOwn = home.principals.tenant(user.tenant)?.database(database) != nil
        let isReplica = !isOwn && isOnWorker && database == ReplicaProtocol.database
        return TenantPlace(user.tenant, database: isOwn ? database : nil, isReplica: isReplica)
    }

    /// What serves a place now; nil where it has to be opened.
    private func known(_ place: TenantPlace) -> SQLServer? {
        place == homePlace ? home : others.withLock { $0[place] }
    }

    /// Sessions there are, of all tenants.
    public var sessionCount: Int { home.sessionCount }

    public func authentication(
        user: String, database: String, isLoopback: Bool, isEncrypted: Bool
    ) throws(LeibrixError) -> Authentication {
        try home.authentication(user: user, database: database, isLoopback: isLoopback, isEncrypted: isEncrypted)
    }

    public func prepare(user: String, database: String) async throws(LeibrixError) {
        guard let place = place(user, database), known(place) == nil, let opener = opener.withLock({ $0 }) else { return }
        _ = try await pool.run { () throws(LeibrixError) in try opener.call(place) }
    }

    public func taker(for opening: SessionOpening) async throws(LeibrixError) -> (any ConnectionTaker)? {
        let user = home.principals.user(opening.user) ?? Visitor.user(opening.user)
        guard let finder = finder.withLock({ $0 }), let user, user.tenant != homePlace.tenant else { return nil }
        return try await finder.call(user.tenant)
    }

    /// Blocks when `prepare` has not been called.
    public func openSession(_ opening: SessionOpening) throws(LeibrixError) -> SQLSession {
        guard let place = place(opening.user, opening.database) else { return try home.openSession(opening) }
        var opening = opening
        if place.isReplica { opening.database = "" }
        while true {
            let server: SQLServer
            if let known = known(place) {
                server = known
            } else if let opener = opener.withLock({ $0 }) {
                server = try opener.call(place)
            } else {
                throw LeibrixError(
                    .notReady, "tenant \"\(place.tenant)\" is not ready to serve", hint: "It is being made or altered: connect again.")
            }
            do throws(LeibrixError) { return try server.openSession(opening) } catch {
                // An idle tenant was closed meanwhile: it is opened again.
                guard error.code == .shuttingDown, !home.isStopping, known(place) !== server else { throw error }
            }
        }
    }

    public func cancel(_ key: CancelKey) { home.cancel(key) }
    public func abandon(_ key: CancelKey) { home.abandon(key) }
}

extension TenantServers {
    public func loginFailed(_ opening: SessionOpening) { home.loginFailed(opening) }
}
