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
}
