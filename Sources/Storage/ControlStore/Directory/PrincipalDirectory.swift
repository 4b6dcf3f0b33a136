// Users and tenants in memory, written through to the store. A fresh store has tenant `default` and administrator `admin`
// without a password, whom loopback trusts.
//
// Other processes may follow a directory: each has one of its own over a `LinkedControlStore`, hears every change in order, and asks for changes by the
// number of the state that it made them of. One that was made of an older state is made again.
public import Base
public import Catalog
internal import Columnar
internal import Platform
internal import Synchronization

/// The directory that another one follows.
protocol PrincipalSource: Sendable {
    func principals() throws(LeibrixError) -> (records: [ControlRecord], version: UInt64)
    /// `follower` hears of every change, each with the number that the directory has after it, one after the other.
    func follow(_ follower: @escaping @Sendable ([ControlWrite], UInt64) -> Void)
    /// False when the directory has changed since `basis`; the follower has heard how.
    func commit(_ writes: [ControlWrite], basis: UInt64) throws(LeibrixError) -> Bool
}

/// Who may log in, and on whose account.
public final class PrincipalDirectory: Sendable {
    struct State {
        var tenants: [String: TenantRecord]
        var users: [String: UserRecord]
        /// Of the directory that this one follows.
        var version: UInt64 = 0
    }

    public let store: any ControlStore
    let state: Lock<State>
    private let changeCount = Atomic<UInt64>(0)
    /// Held over a change, so that its check and its commit are one.
    private let changes = Lock(())
    /// Held while a change is applied and announced, so that followers get changes in order.
    private let announcing = Lock(())
    private let source: (any PrincipalSource)?
    /// Told of each change before whoever made it: they hand it on, and wait for nobody.
    private let followers = Lock<[Int: @Sendable ([ControlWrite], UInt64) -> Void]>([:])
    private let gates: Lock<[String: CommitGate]> = Lock([:])

    /// Blocks: reads the store, and writes the first tenant and user of a fresh one.
    public init(store: any ControlStore) throws(LeibrixError) {
        self.store = store
        source = store as? any PrincipalSource
        if let source {
            let (records, version) = try source.principals()
            var state = State(tenants: [:], users: [:], version: version)
            for record in records { Self.apply(.put(record), &state) }
            self.state = Lock(state)
            source.follow { [weak self] in self?.heard($0, $1) }
            return
        }
        let loaded = try store.load(.definitions)
        var state = State(tenants: loaded.tenants, users: loaded.users)
        if state.users.isEmpty {
            let tenant = TenantRecord(name: TenantRecord.defaultName)
            let admin = UserRecord(name: UserRecord.adminName, tenant: tenant.name, isAdministrator: true)
            try store.commit([.put(.tenant(tenant)), .put(.user(admin))])
            state.tenants[tenant.name] = tenant
            state.users[admin.name] = admin
        }
        self.state = Lock(state)
    }

    public var users: [UserRecord] { state.withLock { $0.users.values.sorted { $0.name < $1.name } } }
    public var tenants: [TenantRecord] { state.withLock { $0.tenants.values.sorted { $0.name < $1.name } } }
    public func user(_ name: String) -> UserRecord? { state.withLock { $0.user(name) } }
    public func tenant(_ name: String) -> TenantRecord? { state.withLock { $0.tenants[name] } }
    /// Another number after every change: what was asked before holds as long as it is the same. No lock.
    public var version: UInt64 { changeCount.load(ordering: .acquiring) }
    /// Whether every user proves a password: what listening beyond loopback asks for.
    public var allHavePasswords: Bool { state.withLock { $0.users.values.allSatisfy { $0.password != nil || !$0.mayLogIn } } }

    /// Sessions that a tenant may have of `all`: its bound, and where others have a part in the server three quarters at most.
    public func connectionsMax(of name: String, in all: Int) -> Int {
        state.withLock { state in
            let share = state.tenants.count > 1 ? max(1, all / 4 * 3) : all
            return min(state.tenants[name]?.connections.map { Int(clamping: $0) } ?? share, all)
        }
    }

    /// A user with all roles that it is a member of, directly or through others. O(roles).
    public func roles(of name: String) -> Set<String> { state.withLock { $0.roles(of: name) } }

    /// The one of a tenant's sessions in this process.
    package func gate(of tenant: String) -> CommitGate {
        gates.withLock { gates in
            let gate: CommitGate = gates[tenant] ?? CommitGate()
            gates[tenant] = gate
            return gate
        }
    }

    /// Blocks. Throws `duplicateObject`, `undefinedObject` (no such tenant), `invalidName`.
    public func createUser(_ user: UserRecord) throws(LeibrixError) { try apply(.create(user)) }

    /// Blocks. Replaces a user's record. Throws `undefinedObject`.
    public func alterUser(_ name: String, _ body: (inout UserRecord) -> Void) throws(LeibrixError) {
        try change { (state: State) throws(LeibrixError) in try state.altering(name, body) }
    }

    /// Blocks. The last administrator stays. Throws `undefinedObject`, `objectInUse`.
    public func dropUser(_ name: String) throws(LeibrixError) { try apply(.drop(name)) }

    /// Blocks. Throws `duplicateObject`.
    public func createTenant(_ tenant: TenantRecord) throws(LeibrixError) {
        try change { (state: State) throws(LeibrixError) in
            guard state.tenants[tenant.name] == nil else {
                throw LeibrixError(.duplicateObject, "tenant \"\(tenant.name)\" already exists", hint: "ALTER TENANT changes it.")
            }
            return .put(.tenant(tenant))
        }
    }

    /// Blocks. Throws `undefinedObject`, `invalidOption`.
    public func alterTenant(_ name: String, options: [SpecOption]) throws(LeibrixError) {
        try change { (state: State) throws(LeibrixError) in
            .put(.tenant(try Self.tenant(name, state).altered(by: options)))
        }
    }

    /// Undoes `alterTenant`. Blocks.
    package func restoreOptions(of earlier: TenantRecord) throws(LeibrixError) {
        try change { (state: State) throws(LeibrixError) in
            let now: TenantRecord = try Self.tenant(earlier.name, state)
            var tenant: TenantRecord = earlier
            (tenant.databases, tenant.firstDatabasePrivileges) = (now.databases, now.firstDatabasePrivileges)
            tenant.sourceCollations = now.sourceCollations
            return .put(.tenant(tenant))
        }
    }

    /// Blocks. Throws `undefinedObject`.
    public func setPlaces(of name: String, _ places: TenantPlaces) throws(LeibrixError) {
        try change { (state: State) throws(LeibrixError) in
            var tenant = try Self.tenant(name, state)
            tenant.places = places
            return .put(.tenant(tenant))
        }
    }

    /// Blocks. Throws `undefinedObject`.
    package func setDatabaseAlias(of name: String, _ alias: DatabaseAlias) throws(LeibrixError) {
        try change { (state: State) throws(LeibrixError) in
            var tenant: TenantRecord = try Self.tenant(name, state)
            tenant.databaseAlias = alias
            return .put(.tenant(tenant))
        }
    }

    /// Blocks. Throws `undefinedObject`.
    package func setSourceCollations(of name: String, _ encoded: String) throws(LeibrixError) {
        try change { (state: State) throws(LeibrixError) in
            var tenant: TenantRecord = try Self.tenant(name, state)
            tenant.sourceCollations = encoded
            return .put(.tenant(tenant))
        }
    }

    /// Blocks. Throws `undefinedObject`, and what `body` throws.
    public func alterDatabases(
        of name: String, _ body: (inout [DatabaseRecord]) throws(LeibrixError) -> Void
    ) throws(LeibrixError) {
        try change { (state: State) throws(LeibrixError) in
            var tenant = try Self.tenant(name, state)
            try body(&tenant.databases)
            return .put(.tenant(tenant))
        }
    }

    /// Blocks. Throws `undefinedObject`, and `objectInUse` while users belong to it.
    public func dropTenant(_ name: String) throws(LeibrixError) {
        try change { (state: State) throws(LeibrixError) in
            _ = try Self.tenant(name, state)
            if let user = state.users.values.first(where: { $0.tenant == name }) {
                throw LeibrixError(
                    .objectInUse, "tenant \"\(name)\" still has user \"\(user.name)\"", hint: "Drop or move its users first.")
            }
            guard name != TenantRecord.defaultName else {
                throw LeibrixError(.objectInUse, "tenant \"\(name)\" is the default tenant and stays")
            }
            return .delete(.tenant(name))
        }
    }

    /// Takes over what others changed; it is in the store already.
    public func follow(_ writes: [ControlWrite]) {
        let own: [ControlWrite] = writes.filter(\.key.isPrincipal)
        if !own.isEmpty { announce(own) }
    }

    static func user(_ name: String, _ state: State) throws(LeibrixError) -> UserRecord {
        guard let user = state.users[name] else {
            throw LeibrixError(.undefinedObject, "user \"\(name)\" does not exist", hint: "SELECT name FROM leibrix.users lists them.")
        }
        return user
    }

    static func tenant(_ name: String, _ state: State) throws(LeibrixError) -> TenantRecord {
        guard let tenant = state.tenants[name] else {
            throw LeibrixError(
                .undefinedObject, "tenant \"\(name)\" does not exist", hint: "SELECT name FROM leibrix.tenants lists them.")
        }
        return tenant
    }

    func change(_ body: (State) throws(LeibrixError) -> ControlWrite) throws(LeibrixError) {
        try changeAll { (state: State) throws(LeibrixError) in [try body(state)] }
    }

    /// One commit of the store, which may have other records too.
    func changeAll(_ body: (State) throws(LeibrixError) -> [ControlWrite]) throws(LeibrixError) {
        if let source {
            while true {
                let now = state.withLock { $0 }
                if try source.commit(try body(now), basis: now.version) { return }
            }
        }
        let result: Result<Void, LeibrixError> = changes.withLock { _ in
            do throws(LeibrixError) { return .success(try commit(try body(state.withLock { $0 }))) } catch { return .failure(error) }
        }
        try result.get()
    }

    /// While `changes` is held.
    private func commit(_ writes: [ControlWrite]) throws(LeibrixError) {
        guard !writes.isEmpty else { return }
        // The cluster's store takes one write for a key. Followers get all, since a drop ends the user's sessions.
        var seen: Set<ControlKey> = []
        try store.commit(Array(writes.reversed().filter { seen.insert($0.key).inserted }.reversed()))
        follow(writes)
    }

    private func announce(_ writes: [ControlWrite]) {
        announcing.withLock { _ in
            state.withLock { for write in writes { Self.apply(write, &$0) } }
            let version = changeCount.wrappingAdd(1, ordering: .sequentiallyConsistent).newValue
            for follower in followers.withLock({ Array($0.values) }) { follower(writes, version) }
        }
    }

    // MARK: Followers

    private func heard(_ writes: [ControlWrite], _ version: UInt64) {
        let isNew: Bool = state.withLock { state in
            guard version > state.version else { return false }
            for write in writes { Self.apply(write, &state) }
            state.version = version
            return true
        }
        let count: UInt64 = changeCount.wrappingAdd(1, ordering: .sequentiallyConsistent).newValue
        if isNew { for follower in followers.withLock({ Array($0.values) }) { follower(writes, count) } }
    }

    /// Until `unfollow` with the number it returns. `follower` runs while changes wait for it.
    public func follow(_ follower: @escaping @Sendable ([ControlWrite], UInt64) -> Void) -> Int {
        followers.withLock { followers in
            let number = (followers.keys.max() ?? 0) + 1
            followers[number] = follower
            return number
        }
    }

    public func unfollow(_ number: Int) { _ = followers.withLock { $0.removeValue(forKey: number) } }

    /// All records, and the number of this state.
    func snapshot() -> (records: [ControlRecord], version: UInt64) {
        announcing.withLock { _ in
            let now = state.withLock { $0 }
            return (now.tenants.values.map { .tenant($0) } + now.users.values.map { .user($0) }, version)
        }
    }

    /// A follower's change, made of the state that has the number `basis`; false for any other state. `check` gets each
    /// write with the user or tenant that it replaces.
    func commit(
        _ writes: [ControlWrite], basis: UInt64,
        _ check: (ControlWrite, UserRecord?, TenantRecord?) throws(LeibrixError) -> Void
    ) throws(LeibrixError) -> Bool {
        let result: Result<Bool, LeibrixError> = changes.withLock { _ in
            guard version == basis else { return .success(false) }
            var now = state.withLock { $0 }
            do throws(LeibrixError) {
                for write in writes {
                    switch write.key {
                    case .user(let name): try check(write, now.users[name], nil)
                    case .tenant(let name): try check(write, nil, now.tenants[name])
                    default: try check(write, nil, nil)
                    }
                    Self.apply(write, &now)
                }
                try commit(writes)
                return .success(true)
            } catch { return .failure(error) }
        }
        return try result.get()
    }

    static func apply(_ write: ControlWrite, _ state: inout State) {
        switch write {
        case .put(.user(let user)): state.users[user.name] = user
        case .put(.tenant(let tenant)): state.tenants[tenant.name] = tenant
        case .delete(.user(let name)): state.users[name] = nil
        case .delete(.tenant(let name)): state.tenants[name] = nil
        default: break
        }
    }
}
