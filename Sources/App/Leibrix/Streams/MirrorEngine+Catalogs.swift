internal import Base
internal import Catalog
internal import ControlStore
internal import Mirrors
internal import MySQLConnector
internal import PostgresConnector
internal import Session
internal import StreamHost
internal import TableEngine

extension MirrorEngine: MirrorAdministration {
    /// Mirrors of the tenant's catalogs, within the hosts that it may reach.
    convenience init(
        _ tables: TableEngine, _ streams: StreamHost, tenant: String, store: any ControlStore, _ rules: PlaceRules
    ) {
        let findDependent: FindDependent = { table, column in
            // A stream reads whole rows, so it depends on every column.
            if let object = streams.dependents(on: table).first {
                return "\(object.kind.rawValue.lowercased()) \(object.name)"
            }
            guard let datasets = try? store.load().datasets.values else { return "a policy that could not be read" }
            let policies = datasets.filter { $0.spec.tenant == tenant }.flatMap(\.spec.access.policies)
            return policies.first { $1.condition.mayName(table.name) && $1.condition.mayRead(column: column) }.map {
                "policy \($0.key)"
            }
        }
        self.init(tables, findDependent: findDependent) { (name, stop) throws(LeibrixError) -> any ChangeSource in
            guard let catalog = try store.load().catalogs[TenantName(tenant, name)] else {
                throw LeibrixError(
                    .undefinedCatalog, "catalog \"\(name)\" does not exist", hint: "SHOW CATALOGS lists them.")
            }
            let places = try catalog.places()
            // A source asks this while it runs, so withdrawing its host disconnects it.
            let check: CancellationCheck = { () throws(LeibrixError) in
                try stop()
                for place in places { try rules.check(place, of: tenant) }
            }
            try check()
            switch catalog.type {
            case .postgres: return PostgresChangeSource(catalog, check: check)
            case .mysql: return MySQLChangeSource(catalog, check: check)
            default:
                throw LeibrixError(
                    .notSupported, "a mirror needs a postgres or mysql catalog",
                    hint: "CREATE DATASET reads the others.")
            }
        }
    }
}
