public import Base
public import Catalog
public import Coordination

extension HomeRecord {
    /// The views and schemas of a tenant that has no home.
    public func sharedCatalog() throws(LeibrixError) -> TableCatalog {
        var catalog = TableCatalog()
        guard let views else { return catalog }
        guard catalog.apply(try JSON.parse(views)) else {
            throw LeibrixError(.io, "the tenant's views cannot be read", hint: "Bring all workers to one release.")
        }
        return catalog
    }

    /// The number of the last `ViewsCommit` among the changes of its views, or 0.
    package var viewsCommit: Int64 {
        guard let views, views.hasPrefix(Self.commitPrefix) else { return 0 }
        return Int64(views.dropFirst(Self.commitPrefix.count).prefix(while: \.isNumber)) ?? 0
    }

    package mutating func setViews(_ catalog: TableCatalog, commit: Int64) {
        views = JSON.object([JSON.Member("commit", .integer(commit))] + (catalog.coded.members ?? [])).text()
    }

    /// Every tick asks for the number, so it stands first and is read without parsing the views.
    private static let commitPrefix: String = "{\"commit\":"
}
