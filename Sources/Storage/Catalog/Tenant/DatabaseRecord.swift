/// A database that CREATE DATABASE made beside the tenant's first one: tables of its own, under the tenant's users and bounds.
public struct DatabaseRecord: Sendable, Hashable {
    /// Of the databases of a tenant, the first one not counted. Each takes one sixteenth of the tenant's memory.
    public static let countMax = 12
    public static let shares = 16

    public var name: String
    public var owner: String
    /// In a cluster, the id of the database's own home; nil while it is stored in its tenant's.
    public var homeID: String?
    /// Tells it from earlier databases of its name, in a log archive. nil for one that an older release created.
    public var id: String?
    /// Its default collation, as the engine names it. nil for the order of bytes.
    package var collation: String?

    public init(name: String, owner: String) {
        self.name = name
        self.owner = owner
    }
}
