internal import Base
internal import Catalog
internal import Session

/// The part of a database's definitions that replicas have: its schemas, and the views that need nothing else of it.
struct SharedCatalog: Sendable {
    private(set) var catalog: TableCatalog = TableCatalog()
    private(set) var digest: String = ""

    init() {}

    /// `previous` is reused if it has the same definitions.
    init(of whole: TableCatalog, routines: RoutineNames, previous: SharedCatalog) {
        let schemas = whole.schemas.filter { !Self.isTemporary($0.name) }
        var views = whole.views.filter {
            !Self.isTemporary($0.schema) && $0.partition == nil && $0.triggers.isEmpty && $0.rowSecurity.isEmpty
                && !routines.mayBeUsed(in: $0.sql)
        }
        while case let ids = Set(views.map(\.id)), views.contains(where: { !ids.isSuperset(of: $0.reads) }) {
            views.removeAll { !ids.isSuperset(of: $0.reads) }
        }
        self = previous
        guard digest.isEmpty || catalog.schemas != schemas || catalog.views != views else { return }
        catalog = TableCatalog()
        for schema in schemas { catalog.put(schema) }
        for view in views { catalog.put(view) }
        digest = ReadState.digest(catalog.coded.text())
    }

    init?(coded: JSON?, digest: String) {
        guard let coded, !coded.isNull, catalog.apply(coded) else { return nil }
        self.digest = digest
    }

    static func isTemporary(_ schema: String) -> Bool { schema.hasPrefix(ReadPermit.temporarySchema) }

    func hasDefinitions(of other: TableCatalog) -> Bool {
        catalog.schemas == other.schemas && catalog.views == other.views
    }
}
