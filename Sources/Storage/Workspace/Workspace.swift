public import Base
internal import Catalog
public import ControlStore
internal import Platform

/// What the users of a tenant keep on the server through the console: saved pages and queries, and uploaded files.
public final class Workspace: Sendable {
    private let principals: PrincipalDirectory
    private let dataDirectory: String
    private let isInCluster: Bool
    private let writeRefusal: @Sendable () -> LeibrixError?
    /// One thread, so that no other write comes between checking a limit and writing.
    private let pool = BlockingPool(name: "workspace", threads: 1)
    /// The contents of saved pages by key. Changed only on the pool's thread, so a read never undoes a later write.
    private let recentPages = Lock<[String: (content: String, expiryNanos: UInt64)]>([:])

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

    /// A saved page's content. Each statement of an embedded page asks, which must not load the control store each time.
    public func recentPage(_ page: String, of name: String) async throws(LeibrixError) -> String? {
        let items = SavedItems(store: principals.store, user: try user(name))
        guard !items.user.isAdministrator else {
            throw LeibrixError(
                .permissionDenied, "an embedded page is not shown as an administrator, whom no row policy restricts",
                hint: "Issue the token for a user who was only granted SELECT.")
        }
        if let content = cachedPage(items.key(.page, page)) { return content }
        return try await pool.run { [self] () throws(LeibrixError) -> String? in
            let key = items.key(.page, page)
            if let content = cachedPage(key) { return content }
            guard let content = try items.find(.page, name: page)?["content"]?.string else { return nil }
            let now = Clock.system.monotonicNanos()
            recentPages.withLock { pages in
                pages = pages.filter { $0.value.expiryNanos > now }
                pages[key] = (content, now + UInt64(WorkspaceLimits.pageCacheMS) * 1_000_000)
            }
            return content
        }
    }

    private func cachedPage(_ key: String) -> String? {
        guard let page = recentPages.withLock({ $0[key] }) else { return nil }
        return Clock.system.monotonicNanos() < page.expiryNanos ? page.content : nil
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
        let keys = try principals.store.load().settings.keys.filter { $0.hasPrefix(prefix) }
        // One at a time, as etcd limits a transaction's operations. Every worker does this; in the same order, a
        // worker that loses a race can stop, because the winner goes on.
        for key in keys.sorted() { try principals.store.commit([.delete(.setting(key))]) }
        if !isInCluster { try Files.removeTree(Uploads.folder(of: tenant, in: dataDirectory)) }
    }

    private func user(_ name: String) throws(LeibrixError) -> UserRecord {
        guard let user = principals.user(name) else {
            throw LeibrixError(.undefinedUser, "user \"\(name)\" does not exist", hint: "Sign in again.")
        }
        return user
    }
}
