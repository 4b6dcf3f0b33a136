package import Catalog
internal import Columnar

/// The enum types to which a commit adds labels. A stream's implicit casts have their labels spelled out.
package struct EnumGrowth: Sendable {
    private let spellings: [(old: String, new: String)]

    package init(from base: TableCatalog?, to catalog: TableCatalog) {
        spellings = (base?.types ?? []).compactMap { old in
            guard let new = catalog.type(old.id), Set(new.labels).isStrictSuperset(of: old.labels) else { return nil }
            return (old.storedType.base.description, new.storedType.base.description)
        }
    }

    package var isEmpty: Bool { spellings.isEmpty }

    func applied(to sql: String) -> String { spellings.reduce(sql) { $0.replacing($1.old, with: $1.new) } }
}
