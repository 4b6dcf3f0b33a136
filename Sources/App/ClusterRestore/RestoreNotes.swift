// What an operator must be told of a restore: all that the cluster does not get, or does not go on with.
internal import Archive
internal import Backups
package import Base
package import Catalog
internal import ControlStore
internal import Coordination
internal import Platform
package import ServerConfiguration

struct RestoreNotes {
    let request: RestoreRequest
    let staged: StagedServer
    /// The cluster's definitions afterwards.
    let cluster: ControlState

    /// Of every restore.
    func ofHomes(_ targets: [RestoreTarget]) -> [String] {
        var notes: [String] = staged.outcomes.compactMap { outcome in
            outcome.refusal.map { "\(outcome.name.description) was left out: \($0.message)." }
        }
        for tenant in staged.state.tenants.keys.sorted() where cluster.tenants[tenant] == nil && request.tenant == nil {
            notes.append(
                "Tenant \(tenant) was left out, since it has been dropped. Create it, and restore with --tenant.")
        }
        for target in targets where target.home.part == nil {
            for json in streams(of: target.home.tenant)
            where json["sharding"] != nil && json["kind"]?.string == "SOURCE" {
                let name: String = json["name"]?.string ?? ""
                notes.append("The tasks of source \(name) of \(target.home) were not restored: create it again.")
            }
        }
        return notes
    }

    private func streams(of tenant: String) -> [JSON] {
        staged.streamDefinitions(of: tenant).sorted(by: <).compactMap { try? JSON.parse($0.value) }
    }

    /// The sources and sinks that reach other systems, as "sink out".
    private func connectors(of tenant: String) -> [(title: String, json: JSON)] {
        streams(of: tenant).filter { $0["connector"]?.string != nil }.map {
            ("\($0["kind"]?.string?.lowercased() ?? "") \($0["name"]?.string ?? "")", $0)
        }
    }

    /// Only the home's files tell whether one has mirrors.
    private func catalogsWithSlots(of tenant: String) -> [String] {
        cluster.catalogs.values.filter { $0.tenant == tenant && [.postgres, .mysql].contains($0.type) }.map(\.name)
            .sorted()
    }

    /// What would compete with the source's original, if that still runs. A cluster has no pause for a trial.
    func ofSharedSystems(_ targets: [RestoreTarget]) -> [String] {
        targets.filter { $0.home.part == nil }.compactMap { target in
            let tenant: String = target.home.tenant
            let users: [String] =
                connectors(of: tenant).map(\.title) + catalogsWithSlots(of: tenant).map { "any mirror of \($0)" }
            guard !users.isEmpty else { return nil }
            return "Of \(target.home), these start at once: \(users.joined(separator: ", ")). They use the same slots "
                + "and targets as the original, which must have stopped. For a trial, use leibrix restore."
        }
    }

    func ofDroppedRoles(_ targets: [RestoreTarget], _ rights: RestoredRights) -> [String] {
        let heading: String =
            "These rights are left out, since their roles were dropped, also where another has the name now. "
            + "What such a role owned is admin's, its views without their grants:"
        return (rights.unplaced.isEmpty ? [] : [heading] + rights.unplaced) + ofUnmappedTables(targets)
    }

    /// The tables of a server's own directory are sent as they are.
    private func ofUnmappedTables(_ targets: [RestoreTarget]) -> [String] {
        let tenants: Set<String> = Set(targets.map(\.home.tenant))
        let names: [String] = staged.state.users.values
            .filter { tenants.contains($0.tenant) && cluster.users[$0.name]?.tenant != $0.tenant }.map(\.name).sorted()
        guard !staged.isCopy, !names.isEmpty else { return [] }
        return [
            "The source has roles that the cluster lacks: \(names.joined(separator: ", ")). "
                + "Whoever gets such a name gets what it owned and was granted."
        ]
    }

    /// Of a restore that keeps the cluster's definitions, which may be later than the homes.
    func ofEarlierTime(_ targets: [RestoreTarget], _ rights: RestoredRights) -> [String] {
        var notes: [String] = ofDroppedRoles(targets, rights)
        guard request.untilMicros != nil || !request.isArchive, !targets.isEmpty else { return notes }
        notes.append("Grants and policies of tables, views and schemas went back too: repeat any later REVOKE.")
        notes += rights.placed
        for target in targets where target.home.part == nil {
            for name in catalogsWithSlots(of: target.home.tenant)
            where cluster.catalogs[TenantName(target.home.tenant, name)]?.type == .postgres {
                notes.append("If catalog \(name) got its first mirror later, drop that replication slot at the source.")
            }
        }
        return notes
    }

    /// What the source's machine gave to its connectors.
    private var ofConnectors: [String] {
        var notes: [String] = []
        for tenant in cluster.tenants.keys.sorted() {
            for (title, json) in connectors(of: tenant) {
                let values: [String] = (json["options"]?.array ?? []).compactMap { $0["value"]?.string }
                // Other values may be secrets.
                let needs: [String] =
                    (json["options"]?.array ?? []).filter { $0["name"]?.string == "path" }
                    .compactMap { $0["value"]?.string }.filter { !Place.isURL($0) }
                    + values.filter { $0.hasPrefix("${") && $0.hasSuffix("}") }
                guard !needs.isEmpty else { continue }
                notes.append(
                    "Every worker must have \(needs.joined(separator: " and ")), for \(title) of tenant \(tenant).")
            }
        }
        return notes
    }

    /// Of a restore that brings the definitions too.
    func ofDefinitions(saved: ControlState?) -> [String] {
        var notes: [String] = []
        for catalog in cluster.catalogs.values.sorted(by: { $0.key < $1.key }) {
            let subject: String = "Catalog \(catalog.name) of tenant \(catalog.tenant)"
            if UploadCatalogs.uploadPath(of: catalog) != nil {
                notes.append(
                    "\(subject) reads uploaded files, which a cluster does not hold. Move them, and ALTER CATALOG.")
            } else if case .file(let path)? = (try? catalog.places())?.first {
                notes.append("\(subject) reads \(path), which every worker must have.")
            } else if case .host(let host, _)? = (try? catalog.places())?.first,
                ListenAddress(host: host, port: 0).isLoopback
            {
                notes.append(
                    "\(subject) connects to \(host), which is each worker's own machine now. See ALTER CATALOG.")
            }
        }
        notes += ofConnectors
        let sharded: Set<Int64> = Set(RestoreDefinitions.sharded(in: cluster).map(\.id))
        for record in RestoreDefinitions.sharded(in: saved) where !sharded.contains(record.id) {
            guard cluster.datasets[TenantName(record.spec.tenant, record.spec.name)] != nil else { continue }
            notes.append("Dataset \(record.spec.qualifiedName) has changed since it was saved, and has no shards now.")
        }
        if request.isArchive, saved == nil, !cluster.datasets.isEmpty {
            notes.append(
                "No dataset has shards or is spread: an archive does not record that, and --saved was not given.")
        }
        if Files.exists(staged.directory + "/audit") {
            notes.append("The audit log stays in \(staged.directory)/audit.")
        }
        return notes + ofUp
            + (request.takesOver ? [] : ["Do not run the old server again: it would use the same slots and sinks."])
    }

    private var ofUp: [String] {
        guard let source = UpRecord.source.text(in: cluster) else { return [] }
        var notes: [String] = []
        if UpRecord.importing.text(in: cluster) == nil, !source.contains(" --live") {
            notes.append(
                "New tables of \(source) are not imported, since an earlier release ran up. Use IMPORT DATASETS.")
        }
        guard source.hasSuffix(" --drop-in") else { return notes }
        if UpRecord.rights.text(in: cluster) == nil {
            notes.append("Rights do not follow the source, since up has not recorded them.")
        } else {
            notes.append("access.sql is now written in the data directory of the default tenant's home.")
        }
        return notes + ["Passwords and settings that change at the source are not copied. Use ALTER USER."]
    }
}

/// What an archive can tell of a home that is given up.
package enum ArchivedLoss {
    /// nil without `archive.url`, and where that has nothing of the database. Blocks.
    package static func describe(_ database: String?, of tenant: TenantRecord, _ configuration: Configuration)
        throws(LeibrixError) -> String?
    {
        guard let url = configuration.integrations.archive.url else { return nil }
        let bucket: any Bucket = try configuration.integrations.archive.bucket(at: url)
        let name = DatabaseName(tenant, database: database)
        return try ArchiveRestore(bucket).end { $0 == name }.databases[name].map {
            "The archive has \($0.commit) commits of it, up to \(timeText($0.micros)): leibrix cluster restore "
                + "\(bucket.location) brings them back."
        }
    }
}
