public import Base
public import Catalog

/// What the composition does when tenants come, change and go. Called on a pool's thread, after the change is recorded; blocks.
public protocol TenantKeeper: AnyObject, Sendable {
    /// The `auto_suspend` of a new tenant whose statement names none.
    func defaultAutoSuspendMS(for tenant: TenantRecord) -> Int64?
    /// Before a tenant is made or altered: throws for bounds that it cannot have.
    func check(_ tenant: TenantRecord) throws(LeibrixError)
    func tenantAltered(_ tenant: TenantRecord) throws(LeibrixError)
    /// Before the tenant is taken out of the records: throws `objectInUse` while something is its.
    func tenantWillDrop(_ name: String) throws(LeibrixError)
    func tenantDropped(_ name: String)
    /// Makes a database and its record, or nothing. `source`, a database of the tenant that nobody is connected to, is copied.
    func createDatabase(_ database: DatabaseRecord, of tenant: String, copying source: String?) throws(LeibrixError)
    /// Throws `objectInUse` while somebody is connected to it, unless they are to be sent away.
    func dropDatabase(_ name: String, of tenant: String, isForced: Bool) throws(LeibrixError)
    /// Something that a user or role owns or was granted something on, in words, in any database that may name it; nil for nothing.
    func object(naming user: UserRecord, amongDatasets: Bool) throws(LeibrixError) -> String?
    /// Before a user is created. Saved items and databases do not keep their owner from being dropped, since no
    /// statement transfers them. Those of an earlier user of this name go to `heir`.
    func reassignOrphans(namedLike user: UserRecord, to heir: String) throws(LeibrixError)
}
