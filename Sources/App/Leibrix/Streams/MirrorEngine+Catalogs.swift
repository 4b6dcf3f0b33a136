internal import Base
internal import Catalog
internal import ControlStore
internal import Mirrors
internal import MySQLConnector
internal import PostgresConnector
internal import Session
internal import TableEngine

extension MirrorEngine: MirrorAdministration {
    /// Mirrors of the tenant's catalogs, within the hosts that it may reach.
    convenience init(_ tables: TableEngine, tenant: String, store: any ControlStore, _ rules: PlaceRules) {
        self.init(tables) { (name, check) throws(LeibrixError) -> any ChangeSource in
            guard let catalog = try store.load().catalogs[TenantName(tenant, name)] else {
                throw LeibrixError(
                    .undefinedCatalog, "catalog \"\(name)\" does not exist", hint: "SHOW CATALOGS lists them.")
            }
            for place in try catalog.places() { try rules.check(place, of: tenant) }
            switch catalog.type {
            case .postgres: return PostgresChangeSource(catalog, check: check)
            case .mysql: return MySQLChangeSource(catalog)
            default:
                throw LeibrixError(
                    .notSupported, "a mirror needs a postgres or mysql catalog",
                    hint: "CREATE DATASET reads the others.")
            }
        }
    }
}
