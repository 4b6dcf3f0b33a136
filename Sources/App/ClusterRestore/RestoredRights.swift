// A restore that keeps the cluster's users and datasets puts older tables and streams beside them. Their rights name
// roles, and a name may have passed to somebody else since. So each role is looked up by its id, before anything is
// served: the rights of one that is gone are removed, and all others are listed.
internal import Backups
internal import Base
internal import Catalog
internal import ControlStore
internal import Coordination
internal import Platform
internal import TableEngine

/// Which of a source's roles a cluster has. No I/O.
struct RoleMapping {
    private let source: [String: UserRecord]
    private let cluster: [String: UserRecord]
    private let tenants: [String: TenantRecord]
    /// The roles of an unrelated server are created again in the cluster, so only their names can match.
    private let comparesIDs: Bool

    init(from source: ControlState, to cluster: ControlState, isOwnArchive: Bool) {
        (self.source, self.cluster, tenants) = (source.users, cluster.users, source.tenants)
        comparesIDs =
            isOwnArchive || source.users.values.contains { $0.id != nil && $0.id == cluster.users[$0.name]?.id }
    }

    func isGone(_ role: String) -> Bool {
        guard role != PrivilegeGrant.everybody, role != UserRecord.adminName else { return false }
        guard let present = UserRecord.named(role, among: cluster, tenants: tenants) else { return true }
        // An archive may get a new role a moment after its first grant.
        guard let earlier = source[role] else { return false }
        return earlier.tenant != present.tenant || comparesIDs && earlier.id != present.id
    }
}

struct RestoredRights {
    private let roles: RoleMapping
    /// One line for each right, with its database.
    private(set) var placed: [String] = []
    private(set) var unplaced: [String] = []

    init(_ roles: RoleMapping) { self.roles = roles }

    /// Changes the staged files and definitions. Throws `duplicateRelation` for a name that is a dataset's by now.
    /// The tables of a server's own directory are not opened, since that would write there. Blocks.
    mutating func map(_ target: RestoreTarget, in staged: inout StagedServer, beside cluster: ControlState)
        throws(LeibrixError)
    {
        let tenant: String = target.home.tenant
        for database in target.databases {
            let place: String = "tenant \(tenant), database \(database ?? RestoreRequest.firstDatabase)"
            let folder: String = DataLayout.folder(of: tenant, database: database, staged.directory)
            var catalog = TableCatalog()
            if staged.isCopy, Files.exists(folder + "/tables") {
                var earlier: [RoleRight] = []
                try TableEngine.editDefinitions(in: folder) { [roles] stored in
                    (earlier, catalog) = (stored.rights, stored.removingRoles(where: roles.isGone))
                    return catalog
                }
                note(earlier, in: place, isKept: Set(catalog.rights).contains)
            }
            guard database == nil else { continue }
            let streams: [String] = mapStreams(of: tenant, in: &staged, place)
            for record in cluster.datasets.values where record.spec.tenant == tenant && record.spec.isNamed {
                let name: DatasetName = record.spec.qualifiedName
                let isStream: Bool = name.schema == TableCatalog.publicSchema && streams.contains(name.name)
                guard isStream || catalog.lookup(schema: name.schema, exactly: name.name) != nil else { continue }
                throw LeibrixError(
                    .duplicateRelation,
                    "tenant \(tenant) has a dataset \(name), and the source a relation of that name",
                    hint: "Rename or drop the dataset, and run the restore again.")
            }
        }
    }

    /// Returns their names. A stream whose owner is gone gets one that nobody can be, so it reads nothing.
    private mutating func mapStreams(of tenant: String, in staged: inout StagedServer, _ place: String) -> [String] {
        var names: [String] = []
        for (key, text) in staged.streamDefinitions(of: tenant).sorted(by: <) {
            guard let json = try? JSON.parse(text), let name = json["name"]?.string, let owner = json["owner"]?.string,
                !owner.isEmpty
            else { continue }
            if json["kind"]?.string != "SINK" { names.append(name) }
            let grants: [PrivilegeGrant] = (json["privileges"]?.array ?? []).compactMap { PrivilegeGrant(coded: $0) }
            let object: String = "\(json["kind"]?.string?.lowercased() ?? "") \(name)"
            note(RoleRight.all(on: object, owner: owner, grants), in: place) { [roles] in !roles.isGone($0.role) }
            let newOwner: String = roles.isGone(owner) && !owner.contains("\t") ? "dropped\t\(owner)" : owner
            let kept: [PrivilegeGrant] = grants.removingRoles(where: roles.isGone, grantor: newOwner)
            guard newOwner != owner || kept != grants else { continue }
            let others: [JSON.Member] = (json.members ?? []).filter { !["owner", "privileges"].contains($0.name) }
            let mapped = [
                JSON.Member("owner", .string(newOwner)), JSON.Member("privileges", .array(kept.map(\.coded))),
            ]
            staged.state.settings[key] = JSON.object(others + mapped).text()
        }
        return names
    }

    private mutating func note(_ rights: [RoleRight], in place: String, isKept: (RoleRight) -> Bool) {
        for right in rights where right.role != UserRecord.adminName {
            let role: String = right.role == PrivilegeGrant.everybody ? "PUBLIC" : right.role
            let line: String = "  \(role): \(right.description) (\(place))"
            if isKept(right) { placed.append(line) } else { unplaced.append(line) }
        }
    }
}
