package import Catalog
package import StreamHost

/// Every kind of object in a database that has an owner or grants. A role that one of them names cannot be dropped,
/// since a new role of its name would inherit it. `TenantKeeper` adds what belongs to a tenant.
package struct RoleDependents {
    private let catalog: TableCatalog
    private let streams: [StreamObject]
    private let mirrors: (any MirrorAdministration)?

    package init(_ catalog: TableCatalog, streams: [StreamObject], mirrors: (any MirrorAdministration)?) {
        (self.catalog, self.streams, self.mirrors) = (catalog, streams, mirrors)
    }

    /// One that names the role, in words.
    package func object(naming role: String) -> String? {
        if let object = catalog.object(of: role) { return object }
        for stream in streams {
            let title: String = "\(stream.kind.rawValue.lowercased()) \(stream.name)"
            if stream.owner == role { return "owner of \(title)" }
            if stream.privileges.contains(where: { $0.grantee == role }) { return "privileges for \(title)" }
        }
        return mirrors?.followedCatalog(ownedBy: role).map { "owner of the IMPORT MIRRORS that follows catalog \($0)" }
    }
}
