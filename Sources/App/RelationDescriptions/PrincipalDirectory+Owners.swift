package import Catalog
package import ControlStore
package import StreamHost

extension PrincipalDirectory {
    /// All stored roles, and the delegates of the server's administrators that own something here.
    package func users(withOwnersIn catalog: TableCatalog, _ streams: StreamHost?) -> [UserRecord] {
        let owners: [[String]] = [
            catalog.schemas.map(\.owner), catalog.tables.map(\.owner), catalog.views.map(\.owner),
            catalog.functions.map(\.owner), catalog.sequences.map(\.owner), catalog.types.map(\.owner),
            (streams?.namedObjects ?? []).map(\.owner),
        ]
        return users + Set(owners.joined()).sorted().compactMap(user).filter(\.isDelegate)
    }
}
