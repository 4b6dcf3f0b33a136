// The definitions that a cluster has after a restore, and the writes that lead there. No I/O.
internal import Archive
internal import Base
internal import Catalog
internal import ControlStore

struct RestoreDefinitions {
    private(set) var state: ControlState
    private let present: ControlState

    /// Whether nobody has defined anything in a cluster.
    static func isNew(_ cluster: ControlState) -> Bool {
        cluster.tenants.values.allSatisfy { $0.name == TenantRecord.defaultName && $0.databases.isEmpty }
            && cluster.users.keys.allSatisfy { $0 == UserRecord.adminName } && cluster.catalogs.isEmpty
    }

    /// All of a source's. `saved` has the layouts of datasets, which a single server's records lack. Each database gets
    /// a home with the id `partID`.
    init(replacing cluster: ControlState, with source: ControlState, saved: ControlState?, partID: String) {
        present = cluster
        state = ControlState()
        state.settings = cluster.settings
        for (key, record) in ControlSnapshot(source).records where !UploadedFiles.isList(key) { state.add(record) }
        for (name, tenant) in state.tenants {
            for place in tenant.databases.indices { state.tenants[name]?.databases[place].homeID = partID }
        }
        // Gateways beyond loopback rely on it.
        if state.users[UserRecord.adminName]?.password == nil {
            state.users[UserRecord.adminName]?.password = cluster.users[UserRecord.adminName]?.password
        }
        for var record in Self.sharded(in: saved).compactMap({ Self.laidOut(as: $0, in: state) }) {
            for spec in [record.spec] + record.spec.shards {
                record.spec = spec
                state.add(.dataset(record))
            }
        }
    }

    static func sharded(in state: ControlState?) -> [DatasetRecord] {
        state?.datasets.values.filter { $0.spec.isNamed && $0.spec.isSharded } ?? []
    }

    /// nil if the dataset has been replaced since it was saved.
    private static func laidOut(as saved: DatasetRecord, in state: ControlState) -> DatasetRecord? {
        guard
            var record = state.datasets.values.first(where: { $0.spec.tenant == saved.spec.tenant && $0.id == saved.id }
            ),
            record.spec.version == saved.spec.version
        else { return nil }
        record.spec.sharding = saved.spec.sharding
        return record
    }

    /// A cluster's own, with the databases that it has lost of those that are `wanted` from a source.
    init(
        keeping cluster: ControlState, adding source: ControlState, _ roles: RoleMapping, partID: String,
        wanted: (DatabaseName) -> Bool
    ) throws(LeibrixError) {
        (present, state) = (cluster, cluster)
        for tenant in source.tenants.values {
            guard var own = cluster.tenants[tenant.name] else { continue }
            for var database in tenant.databases where wanted(DatabaseName(tenant, database: database.name)) {
                if let place = own.databases.firstIndex(where: { $0.name == database.name }) {
                    // It may have been created again since. Its tables order their text as the source's did.
                    own.databases[place].collation = database.collation
                    continue
                }
                database.homeID = partID
                if roles.isGone(database.owner) { database.owner = UserRecord.adminName }
                database.privileges = database.privileges.removingRoles(where: roles.isGone, grantor: database.owner)
                own.databases.append(database)
            }
            guard own.databases.count <= DatabaseRecord.countMax else {
                throw LeibrixError(
                    .limitExceeded, "tenant \"\(own.name)\" would have more than \(DatabaseRecord.countMax) databases",
                    hint: "DROP DATABASE one, or choose one to restore with --database.")
            }
            state.tenants[own.name] = own
        }
    }

    /// In an order in which no record refers to one that is missing.
    var writes: [ControlWrite] {
        let (old, new) = (Self.records(of: present), Self.records(of: state))
        let (known, kept) = (Set(old), Set(new.map(\.key)))
        return old.reversed().filter { !kept.contains($0.key) }.map { .delete($0.key) }
            + new.filter { !known.contains($0) }.map { .put($0) }
    }

    private static func records(of state: ControlState) -> [ControlRecord] {
        let kinds: [[ControlRecord]] = [
            state.tenants.values.map { .tenant($0) }, state.users.values.map { .user($0) },
            state.catalogs.values.map { .catalog($0) }, state.datasets.values.map { .dataset($0) },
            state.settings.map { .setting(name: $0, value: $1) },
        ]
        return kinds.flatMap { $0.sorted { $0.key.path < $1.key.path } }
    }
}
