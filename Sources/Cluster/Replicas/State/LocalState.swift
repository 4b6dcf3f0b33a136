internal import Base
internal import Catalog
package import ControlStore
package import DatasetEngine
package import DuckDBKit
internal import Platform
package import Session
package import StreamHost
package import TableEngine

/// Reads the `ReadState` of a tenant's first database from its engines.
package final class LocalState: Sendable {
    struct Reading: Sendable {
        let version: UInt64
        let state: ReadState
        let digest: String
        let takenMS: Int64
    }

    /// A source's mark may move without a new version, when no row has changed.
    private static let ageMSMax: Int64 = 500

    let tenant: String
    let tables: TableEngine
    private let datasets: DatasetEngine
    private let relations: RelationCatalog
    private let streams: StreamHost?
    private let principals: PrincipalDirectory
    private let cluster: (any ClusterCoordinator)?
    private let last = Lock<Reading?>(nil)

    package init(
        _ tenant: String, _ datasets: DatasetEngine, _ relations: RelationCatalog, _ tables: TableEngine,
        _ streams: StreamHost?, _ principals: PrincipalDirectory, _ cluster: (any ClusterCoordinator)?
    ) {
        (self.tenant, self.datasets, self.relations, self.tables) = (tenant, datasets, relations, tables)
        (self.streams, self.principals, self.cluster) = (streams, principals, cluster)
    }

    /// All three only grow.
    var version: UInt64 {
        datasets.awaitPublication()
        return relations.version &+ tables.catalogVersion &+ principals.version
    }

    /// nil if it has to be computed.
    var knownDigest: String? {
        let version = version
        return last.withLock { $0?.version == version ? $0?.digest : nil }
    }

    var datasetKeys: [TenantName] { datasets.datasets(tenant: tenant).map(\.spec.key) }

    /// Linear in datasets, definitions and users, unless it is known.
    func read() -> Reading {
        while true {
            let (before, known) = (version, last.withLock { $0 })
            if let known, known.version == before, steadyMS() - known.takenMS < Self.ageMSMax { return known }
            let state = compute(previous: known?.state.shared ?? SharedCatalog())
            guard version == before else { continue }
            let reading = Reading(version: before, state: state, digest: state.digest, takenMS: steadyMS())
            last.withLock { $0 = reading }
            return reading
        }
    }

    private func compute(previous: SharedCatalog) -> ReadState {
        var state = ReadState()
        let (catalog, stale) = (tables.catalog, Set(cluster?.staleDatasets ?? []))
        let versions = datasets.versions(tenant: tenant)
        for (name, group) in Dictionary(grouping: versions, by: { $0.spec.relationPath.name.lowercased() }) {
            let isStale = group.contains { stale.contains($0.spec.name) }
            state.datasets[name] = isStale ? "" : ReadState.digest(group.map(\.version).sorted().joined())
        }
        state.principals = principalsDigest
        state.routines.functions = Set(catalog.functions.map { $0.name.lowercased() })
        state.routines.types = Set(catalog.types.map { $0.name.lowercased() })
        state.shared = SharedCatalog(of: catalog, routines: state.routines, previous: previous)
        // Other names cannot be bound at a replica, so most tables come and go without changing the state.
        let readable = Set(state.datasets.keys).union(state.shared.catalog.views.map { $0.name.lowercased() })
        var own: [(schema: String, name: String)] = catalog.tables.map { ($0.schema, $0.name) }
        own += catalog.sequences.map { ($0.schema, $0.name) }
        own += catalog.views.filter { state.shared.catalog.view($0.id) == nil }.map { ($0.schema, $0.name) }
        own += (streams?.namedObjects ?? []).map { (TableCatalog.publicSchema, $0.name) }
        for (schema, name) in own where readable.contains(name.lowercased()) {
            let shown = SharedCatalog.isTemporary(schema) ? ReadPermit.temporarySchema : schema.lowercased()
            state.shadows[name.lowercased(), default: []].insert(shown)
        }
        return state
    }

    private var principalsDigest: String {
        let users: [JSON] = principals.users.filter { $0.tenant == tenant }.map { user in
            let roles = JSON.array(user.memberOf.sorted().map { .string($0) })
            let settings = JSON.array(user.settings.sorted { $0.key < $1.key }.map { .string("\($0.key)=\($0.value)") })
            let flags = JSON.array([user.isAdministrator, user.maySetClaims, user.mayLogIn].map { .bool($0) })
            return [.string(user.name), flags, roles, settings]
        }
        return ReadState.digest(JSON.array([principals.tenant(tenant)?.json ?? .null] + users).text())
    }
}

func steadyMS() -> Int64 { Int64(Clock.system.monotonicNanos() / 1_000_000) }
