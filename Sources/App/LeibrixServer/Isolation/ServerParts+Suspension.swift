// A tenant's process's side of its suspension.
internal import Archive
package import Base
internal import Catalog
internal import ClusterStore
internal import Columnar
internal import ControlStore
internal import DatasetEngine
internal import Mirrors
internal import Platform
internal import RelationDescriptions
internal import Session
internal import StreamHost
internal import TenantMessages

extension ServerParts {
    /// Sessions and caches end with the process, and so does its log of statements.
    private static let keptTables: [String] = [
        "catalogs", "datasets", "epochs", "loads", "rollups", "file_notes", "imports", "dataset_indexes", "archive",
    ]

    /// The work that would stop if the tenant's process ended, in the words of leibrix.tenants.
    package func keptAwakeBy(tenant: String) -> [String] {
        let objects: [StreamObject] = streams.objects
        let reasons: [(name: String, holds: Bool)] = [
            ("mirrors", home.mirrors?.followedCatalogs.isEmpty == false),
            ("streams", objects.contains { $0.kind != .sink }), ("sinks", objects.contains { $0.kind == .sink }),
            ("archive", archiving != nil && !isArchived(tenant)), ("loads", datasets.hasLoads),
            // A standby must be there to take over, and shards answer for sessions at other workers.
            ("home", tenants.homes?.isEmpty == false), ("shards", tenants.homes != nil && datasets.hasShards),
        ]
        return reasons.filter(\.holds).map(\.name)
    }

    /// On a worker only homes are archived.
    private func isArchived(_ tenant: String) -> Bool {
        guard tenants.homes == nil, archiving?.isPaused != true else { return true }
        // Each database is opened once, since it may have commits from before a crash.
        let places: [TenantPlace] = tenants.places(of: tenant)
        return home.isArchived && places.allSatisfy { tenants.ready($0)?.isArchived ?? true }
            && (principals.tenant(tenant)?.databases ?? []).allSatisfy {
                places.contains(TenantPlace(tenant, database: $0.name))
            }
    }

    /// What `Suspension` is made of. Blocks.
    package func describeForSuspension(tenant: String) throws(LeibrixError) -> JSON {
        var summary = Suspension.Summary()
        (summary.datasets, summary.confirmedMicros) = (
            datasets.datasets(tenant: tenant).count, datasets.confirmedMicros
        )
        summary.segmentFolders = try datasets.segmentFolders()
        if tenants.homes == nil, principals.tenant(tenant)?.databases.isEmpty == true {
            summary.roleObjects = [:]
            for user in principals.users where [tenant, TenantRecord.defaultName].contains(user.tenant) {
                summary.roleObjects?[user.name] = home.object(naming: user.name)
            }
        }
        var tables: [JSON.Member] = []
        for table in home.systemTables where Self.keptTables.contains(table.name) {
            let rows: [[Value]] = try table.rows()
            if !rows.isEmpty { tables.append(JSON.Member(table.name, table.stored(rows))) }
        }
        return ["summary": summary.json, "tables": .object(tables)]
    }

    /// Runs `close`, and returns whether the log archive has got each database's last upload. Blocks.
    package func isArchived(after close: () throws(LeibrixError) -> Void) throws(LeibrixError) -> Bool {
        let statuses: [ArchiveStatus] = tenants.homes == nil ? archiving?.statuses.all ?? [] : []
        let begunMicros: Int64 = Clock.system.wallMicros()
        archiving?.isSuspending.withLock { $0 = true }
        try close()
        return statuses.allSatisfy { $0.figures.failures == 0 && $0.figures.completeMicros ?? 0 >= begunMicros }
    }
}
