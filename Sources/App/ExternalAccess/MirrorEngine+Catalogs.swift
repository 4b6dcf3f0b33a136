internal import Base
internal import Catalog
internal import Columnar
package import ControlStore
package import Mirrors
internal import MySQLConnector
internal import PostgresConnector
internal import Reactor
internal import Session
package import StreamHost
package import TableEngine

/// The home in a cluster at which mirrors run.
package struct MirrorHome: Sendable {
    fileprivate let fence: SlotFence

    /// `confirmPrimary` throws unless the cluster's store names this copy as the primary now.
    package init(secret: String, tenant: String, confirmPrimary: @escaping CancellationCheck) {
        let digest: [UInt8] = Digest.hmacSHA256(key: Array(secret.utf8), Array("mirrors of \(tenant)".utf8))
        fence = SlotFence(home: digest.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }, confirmPrimary: confirmPrimary)
    }
}

extension MirrorEngine: MirrorAdministration {
    /// Mirrors of the tenant's catalogs, within the hosts that it may reach.
    package convenience init(
        _ tables: TableEngine, _ streams: StreamHost, tenant: String, store: any ControlStore, _ rules: PlaceRules,
        home: MirrorHome?
    ) {
        let readers = HostReaders(streams, tenant: tenant, store: store)
        self.init(tables, readers: readers) { (name, stop) throws(LeibrixError) -> any ChangeSource in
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
            case .postgres: return PostgresChangeSource(catalog, fence: home?.fence, check: check)
            case .mysql: return MySQLChangeSource(catalog, check: check)
            default:
                throw LeibrixError(
                    .notSupported, "a mirror needs a postgres or mysql catalog",
                    hint: "CREATE DATASET reads the others.")
            }
        }
    }
}
