public import Base
public import Catalog
public import ControlStore
internal import Platform
public import Visitors

/// What the users of a tenant keep on the server through the console: saved pages and queries, and uploaded files.
public final class Workspace: Sendable {
    private let principals: PrincipalDirectory
    private let dataDirectory: String
    private let isInCluster: Bool
    private let writeRefusal: @Sendable () -> LeibrixError?
    /// One thread, so that no other write comes between checking a limit and writing.
    private let pool = BlockingPool(name: "workspace", threads: 1)
    /// Published pages by key. Changed only on the pool's thread, so a read never undoes a later write.
    private let recentPages = Lock<[String: (page: PublishedPage, expiryNanos: UInt64)]>([:])
    public let keyVerdicts: KeyVerdicts = KeyVerdicts()

    /// `writeRefusal` says why the server takes no writes at the moment.
    public init(
        _ principals: PrincipalDirectory, dataDirectory: String, isInCluster: Bool,
        writeRefusal: @escaping @Sendable () -> LeibrixError? = { nil }
    ) {
        self.writeRefusal = writeRefusal
        self.principals = principals
        self.dataDirectory = dataDirectory
        self.isInCluster = isInCluster
    }

    /// Throws on a server that is fenced or a follower.
    public func requireWritable() throws(LeibrixError) { if let refusal = writeRefusal() { throw refusal } }

    /// Runs `body` with the saved items of the user's tenant.
    public func withSavedItems<T: Sendable>(
        of name: String, _ body: @escaping @Sendable (SavedItems) throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        let items = SavedItems(store: principals.store, user: try user(name))
        return try await pool.run { [self] () throws(LeibrixError) in
            recentPages.withLock { $0.removeAll() }
            return try body(items)
        }
    }

    /// nil unless the page is published. Each statement of a token asks, which must not load the control store each time.
    public func recentPage(_ name: String, tenant: String) async throws(LeibrixError) -> PublishedPage? {
        let items = items(of: tenant)
        let key = items.key(.page, name)
        if let page = cachedPage(key) { return page }
        return try await pool.run { [self] () throws(LeibrixError) -> PublishedPage? in
            if let page = cachedPage(key) { return page }
            guard let page = try items.publishedPage(name, try items.load()) else { return nil }
            let now = Clock.system.monotonicNanos()
            recentPages.withLock { pages in
                pages = pages.filter { $0.value.expiryNanos > now }
                pages[key] = (page, now + UInt64(WorkspaceLimits.pageCacheMS) * 1_000_000)
            }
            return page
        }
    }

    private func cachedPage(_ key: String) -> PublishedPage? {
        guard let cached = recentPages.withLock({ $0[key] }) else { return nil }
        return Clock.system.monotonicNanos() < cached.expiryNanos ? cached.page : nil
    }

    /// Publishes the pages that a release without publishing has saved for an administrator, as their relations are
    /// now. Returns the names of its other pages. Blocks.
    public func adoptEarlierPages(of tenant: String, _ inspector: any RelationInspector) throws(LeibrixError)
        -> [String]
    {
        guard writeRefusal() == nil else { return [] }
        return try items(of: tenant).adoptEarlierPages(inspector, isComplete: !isInCluster)
    }

    /// As a user who owns none of them.
    private func items(of tenant: String) -> SavedItems {
        SavedItems(store: principals.store, user: UserRecord(name: Visitor.userName(in: tenant), tenant: tenant))
    }

    /// Runs `body` with the uploads of the user's tenant. Only administrators have access, as only they add datasets.
    public func withUploads<T: Sendable>(
        of name: String, _ body: @escaping @Sendable (Uploads) throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        let user = try user(name)
        guard user.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "only administrators may manage uploads", hint: "Ask one of your tenant.")
        }
        guard !isInCluster else {
            throw LeibrixError(
                .notSupported, "a cluster takes no uploads, because a file on one worker is not on the others",
                hint: "Put the file in a bucket or a shared folder, and create a catalog of type files for it.")
        }
        let uploads = Uploads(folder: Uploads.folder(of: user.tenant, in: dataDirectory))
        return try await pool.run { () throws(LeibrixError) in try body(uploads) }
    }

    /// Deletes what a dropped tenant had, so that a new one of its name starts empty. Blocks.
    public func remove(tenant: String) throws(LeibrixError) {
        guard principals.tenant(tenant) == nil else { return }
        let prefix = SavedItems.keyPrefix(tenant)
        let keys = try principals.store.load(.definitions).settings.keys.filter { $0.hasPrefix(prefix) }
        // One at a time, as etcd limits a transaction's operations. Every worker does this; in the same order, a
        // worker that loses a race can stop, because the winner goes on.
        for key in keys.sorted() { try principals.store.commit([.delete(.setting(key))]) }
        if !isInCluster { try Files.removeTree(Uploads.folder(of: tenant, in: dataDirectory)) }
    }

    /// Gives a user's saved items another owner. Blocks.
    package func reassignItems(of user: UserRecord, to owner: String) throws(LeibrixError) {
        for (key, item) in try items(of: user.tenant).load() where item["owner"]?.string == user.name {
            let members: [JSON.Member] = (item.members ?? []).map {
                $0.name == "owner" ? .init("owner", .string(owner)) : $0
            }
            try principals.store.commit([.put(.setting(name: key, value: JSON.object(members).text()))])
        }
    }

    /// A user of the tenant whom no row policy restricts.
    public func administrator(of tenant: String) -> String? {
        principals.users.filter { $0.tenant == tenant && $0.isAdministrator }.map(\.name).min()
    }

    /// Throws `undefinedUser`.
    public func user(_ name: String) throws(LeibrixError) -> UserRecord {
        guard let user = principals.user(name) else {
            throw LeibrixError(.undefinedUser, "user \"\(name)\" does not exist", hint: "Sign in again.")
        }
        return user
    }
}
