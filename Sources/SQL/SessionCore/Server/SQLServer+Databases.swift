package import Catalog
internal import ControlStore
internal import Scheduling

extension SQLServer {
    /// Names that a connection may give to the first database.
    static let reservedDatabases: Set<String> = ["postgres", "template0", "template1"]

    package var databaseAlias: DatabaseAlias? {
        guard configuration.database == SQLServerConfiguration.firstDatabase else { return nil }
        return principals.tenant(engine.background.tenant)?.databaseAlias
    }

    package func isDatabase(_ name: String, _ tenant: TenantRecord?) -> Bool {
        name == SQLServerConfiguration.firstDatabase || SQLServer.reservedDatabases.contains(name)
            || tenant?.database(name) != nil
    }
}
