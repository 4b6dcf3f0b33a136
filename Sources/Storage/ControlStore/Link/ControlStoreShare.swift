// What the server lets one tenant's process read and write of the control store: the tenant's own records. Of other tenants' users it hears the names,
// which nobody may take twice, and of itself the bounds, which others set.
public import Base
internal import Catalog

public final class ControlStoreShare: Sendable {
    private let principals: PrincipalDirectory
    package let tenant: String
    /// What the names of the tenant's settings begin with.
    private let settings: [String]
    private var store: any ControlStore { principals.store }

    public init(_ principals: PrincipalDirectory, tenant: String, settings: String...) {
        self.principals = principals
        self.tenant = tenant
        self.settings = settings
    }

    /// Answers a call of `LinkedControlStore`; nil for any other. Blocks.
    public func answer(_ name: String, _ argument: JSON) throws(LeibrixError) -> JSON? {
        switch name {
        case "store.load": return try load(hasEpochs: argument.bool ?? true)
        case "store.version": return .integer(try store.nextVersion())
        case "store.commit":
            let writes: [ControlWrite] = try Self.writes(argument)
            for write in writes where !isOwn(write.key) { throw denied(write.key) }
            return .integer(try store.commit(writes))
        case "principals.load":
            let (records, version) = principals.snapshot()
            return ["records": .array(records.compactMap { shown(.put($0))?.json }), "version": .integer(Int64(version))]
        case "principals.commit":
            let (writes, basis) = (try Self.writes(argument["writes"]), argument["basis"]?.integer ?? 0)
            return .bool(try principals.commit(writes, basis: UInt64(clamping: basis), check))
        default: return nil
        }
    }

    private static func writes(_ json: JSON?) throws(LeibrixError) -> [ControlWrite] {
        let writes: [ControlWrite] = (json?.array ?? []).compactMap { ControlWrite(json: $0) }
        guard writes.count == json?.array?.count else {
            throw LeibrixError(.invalidValue, "a write that cannot be read")
        }
        return writes
    }

    /// A change of the directory as the process is told of it.
    public func note(_ writes: [ControlWrite], _ version: UInt64) -> JSON {
        ["writes": .array(writes.map { (shown($0) ?? $0).json }), "version": .integer(Int64(version))]
    }

    private func load(hasEpochs: Bool) throws(LeibrixError) -> JSON {
        let all = try store.load(ControlScope(tenant: tenant, settings: settings, hasEpochs: hasEpochs))
        var records: [ControlRecord] = all.catalogs.values.map { .catalog($0) } + all.datasets.values.map { .dataset($0) } + all.epochs.map { .epoch($0) }
        records += all.settings.map { .setting(name: $0.key, value: $0.value) }
        let own: [JSON] = records.filter { isOwn($0.key) }.map { ControlWrite.put($0).json }
        return ["revision": .integer(all.revision), "records": .array(own)]
    }

    package func isOwn(_ key: ControlKey) -> Bool {
        switch key {
        case .catalog(let name), .dataset(let name), .epoch(let name, _, _): name.tenant == tenant
        case .setting(let name): settings.contains { name.hasPrefix($0) }
        case .user, .tenant: false
        }
    }

    /// nil for what is nothing to the process.
    private func shown(_ write: ControlWrite) -> ControlWrite? {
        switch write {
        case .put(.user(let user)) where user.tenant != tenant: .put(.user(user.forOtherTenants))
        case .put(.tenant(let other)) where other.name != tenant: .put(.tenant(TenantRecord(name: other.name)))
        default: write
        }
    }

    /// `user` and `own` are the records there are, of the user that is written and of the tenant.
    private func check(_ write: ControlWrite, _ user: UserRecord?, _ own: TenantRecord?) throws(LeibrixError) {
        switch write {
        case .put(.user(let made)) where made.tenant == tenant && user?.tenant ?? tenant == tenant: return
        case .delete(.user) where user?.tenant == tenant: return
        case .put(.tenant(var made)) where made.name == tenant:
            // Its databases are its own, its bounds are not.
            made.databases = own?.databases ?? []
            made.firstDatabasePrivileges = own?.firstDatabasePrivileges ?? []
            made.sourceCollations = own?.sourceCollations
            if made == own { return }
        default: if isOwn(write.key) { return }
        }
        throw denied(write.key)
    }

    private func denied(_ key: ControlKey) -> LeibrixError {
        LeibrixError(.permissionDenied, "the process of tenant \"\(tenant)\" may not write \(key.path)", hint: "It is another tenant's, or the server's.")
    }
}

extension ControlWrite {
    package var key: ControlKey {
        switch self {
        case .put(let record): record.key
        case .delete(let key): key
        }
    }
}

extension ControlKey {
    package var isPrincipal: Bool {
        switch self {
        case .user, .tenant: true
        default: false
        }
    }

    /// The tenant of a catalog or dataset; nil for other records.
    package var definingTenant: String? {
        switch self {
        case .catalog(let name), .dataset(let name): name.tenant
        default: nil
        }
    }
}
