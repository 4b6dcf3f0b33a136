internal import Catalog
package import Coordination

extension TenantRecord {
    /// The home that has a database's files; nil names the first database.
    package func home(of database: String?) -> HomeID {
        HomeID(name, database.flatMap { self.database($0) }.flatMap(\.part))
    }
}

extension DatabaseRecord {
    /// nil while it is stored in its tenant's home.
    package var part: HomePart? { homeID.map { HomePart.database(name, id: $0) } }
}
