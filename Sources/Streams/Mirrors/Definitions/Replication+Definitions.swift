// When a catalog's definitions are imported again: each check of the source computes a version of all that they depend
// on, there and here.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import TableEngine

/// What is known of a catalog's views. It is found again after a restart.
struct ViewProgress: Sendable {
    struct Failure: Sendable {
        let reason: String
        /// Of the attempt. nil where another one may succeed although nothing has changed.
        var signature: String?
        var missing: [[String]] = []
    }

    var dueVersion: Int?
    var importedVersion: Int?
    var failures: [[String]: Failure] = [:]
    /// How views that are imported can differ from the source's.
    var caveats: [[String]: String] = [:]
    /// Why functions are left out, or how they can differ.
    var functionNotes: [[String]: String] = [:]
    /// Views over datasets that have gone with their source's, until `takeDroppedViews`.
    var dropped: Set<[String]> = []
}

extension Replication {
    var importedViews: [ImportedView] { importedViews(overDatasets: false) }
    var datasets: [LocalDataset] { statements.base?.datasets(of: catalog) ?? [] }

    /// A catalog may have both kinds, and each is imported by passes of its own.
    func importedViews(overDatasets: Bool) -> [ImportedView] {
        engine.catalog.views.filter { $0.mirror?.catalog == catalog }.compactMap { ImportedView($0) }
            .filter { ($0.base == .datasets) == overDatasets }
    }

    /// Of the source's tables and views that are here.
    var localNames: [[String]: DatasetName] { Self.localNames(mirrors, importedViews) }

    static func localNames(_ mirrors: [MirroredTable], _ views: [ImportedView]) -> [[String]: DatasetName] {
        var names: [[String]: DatasetName] = [:]
        for view in views { names[view.path] = view.name }
        for mirror in mirrors {
            for path in mirror.source.paths {
                names[path] = DatasetName(schema: mirror.table.schema, name: mirror.table.name)
            }
        }
        return names
    }

    /// Whether mirrors are about to appear, or to get other columns.
    var isSettling: Bool {
        shared.claim.withLock { $0 != nil } || shared.discovery.withLock { !$0.importing.isEmpty }
            || mirrors.contains { $0.isRunning && !$0.isFollowed }
    }

    /// Asks for an import of views if one may have changed. A view's text also changes with its tables' names and columns.
    func checkViews(tableVersions: [String]) throws(LeibrixError) {
        let schemas = SchemaFollowing(of: catalog, in: engine).schemas.filter(\.importsViews)
        guard !schemas.isEmpty || engine.catalog.importOrigins.contains(where: { $0.catalog == catalog }) else {
            return shared.views.withLock { ($0.failures, $0.caveats) = ([:], [:]) }
        }
        let version: Int = try definitionsVersion(with: [tableVersions] + schemas.map(\.namespace))
        shared.views.withLock { $0.dueVersion = $0.importedVersion == version ? nil : version }
        shared.viewsDue.ring()
    }

    func definitionsVersion(with others: [[String]] = []) throws(LeibrixError) -> Int {
        let local = engine.catalog
        var hasher = Hasher()
        hasher.combine(try source.viewsVersion())
        hasher.combine(others)
        hasher.combine(isSettling)
        for table in local.tables where !table.isTemporary {
            hasher.combine([table.schema, table.name])
            if table.mirror != nil { hasher.combine(table.columns) }
        }
        for view in local.views where !view.schema.hasPrefix("pg_temp") {
            hasher.combine([view.schema, view.name, view.sql])
        }
        for function in local.functions where !function.schema.hasPrefix("pg_temp") { hasher.combine(function) }
        for type in local.types { hasher.combine(type.labels) }
        for dataset in datasets.sorted(by: { $0.record.spec.name < $1.record.spec.name }) {
            hasher.combine([dataset.record.spec.name, String(dataset.record.spec.revision), String(dataset.isLoading)])
            hasher.combine(dataset.record.columns)
            hasher.combine(dataset.record.origins)
        }
        return hasher.finalize()
    }
}

extension TableCatalog {
    /// Of the imported views and functions.
    var importOrigins: [MirrorOrigin] { views.compactMap(\.mirror) + functions.compactMap(\.mirror) }

    func hasDefinitions(overDatasetsOf catalog: String) -> Bool {
        importOrigins.contains { $0.catalog == catalog && $0.base == .datasets }
    }
}
