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
    /// GRANT CREATE ON DATABASE.
    package var privileges: [PrivilegeGrant] = []

    public init(name: String, owner: String) {
        self.name = name
        self.owner = owner
    }
}

extension TenantRecord {
    /// Who may create schemas in a database, besides its owner and administrators. Any other name means the first.
    package subscript(privilegesOnDatabase name: String) -> [PrivilegeGrant] {
        get { database(name)?.privileges ?? firstDatabasePrivileges }
        set {
            if let place = databases.firstIndex(where: { $0.name == name }) {
                databases[place].privileges = newValue
            } else {
                firstDatabasePrivileges = newValue
            }
        }
    }

    package func owner(ofDatabase name: String) -> String { database(name)?.owner ?? UserRecord.adminName }
}
