// The source's views as views over its mirrors. Each check of the source computes a version of all that they depend on,
// there and here. When it changes, all views are described again, and those whose query or inputs differ are replaced
// by an ordinary CREATE VIEW. One that cannot be replaced is suspended, so that it never answers with an outdated query.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import TableEngine

struct WantedView: Sendable {
    let path: [String]
    let name: DatasetName
    let owner: String
}

/// What is known of a catalog's views. It is found again after a restart.
struct ViewProgress: Sendable {
    struct Failure: Sendable {
        let reason: String
        /// Of the attempt. nil where another one may succeed although nothing has changed.
        var signature: String?
    }

    var dueVersion: Int?
    var importedVersion: Int?
    var failures: [[String]: Failure] = [:]
    /// How views that are imported can differ from the source's.
    var caveats: [[String]: String] = [:]
}

extension Replication {
    var importedViews: [ImportedView] {
        engine.catalog.views.filter { $0.mirror?.catalog == catalog }.compactMap { ImportedView($0) }
    }

    /// Of the source's tables and views that are here.
    var localNames: [[String]: DatasetName] {
        var names: [[String]: DatasetName] = [:]
        for view in importedViews { names[view.path] = view.name }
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
        let local = engine.catalog
        let schemas = SchemaFollowing(of: catalog, in: engine).schemas.filter(\.importsViews)
        guard !schemas.isEmpty || local.views.contains(where: { $0.mirror?.catalog == catalog }) else {
            return shared.views.withLock { ($0.failures, $0.caveats) = ([:], [:]) }
        }
        var hasher = Hasher()
        hasher.combine(try source.viewsVersion())
        hasher.combine(tableVersions)
        hasher.combine(schemas.map(\.namespace))
        hasher.combine(isSettling)
        for table in local.tables where !table.isTemporary {
            hasher.combine([table.schema, table.name])
            if table.mirror != nil { hasher.combine(table.columns) }
        }
        for view in local.views where !view.schema.hasPrefix("pg_temp") {
            hasher.combine([view.schema, view.name, view.sql])
        }
        let version = hasher.finalize()
        shared.views.withLock { $0.dueVersion = $0.importedVersion == version ? nil : version }
        shared.viewsDue.ring()
    }
}

/// One pass over a catalog's views, while `shared.viewImport` is held.
final class ViewImport {
    private let replication: Replication
    private var earlier: [[String]: ViewProgress.Failure]
    private var failures: [[String]: ViewProgress.Failure] = [:]
    private var caveats: [[String]: String] = [:]
    /// Those that are yet to be imported.
    private var wanted: [[String]: WantedView] = [:]
    /// Those that were here when the pass began.
    private var existing: [[String]: TableID] = [:]
    /// What a view can read.
    private var readable: [[String]: DatasetName] = [:]
    /// Why a view over a mirror would answer differently than at the source.
    private var obstacles: [[String]: String] = [:]
    private var catalog: TableCatalog { replication.engine.catalog }

    init(_ replication: Replication) {
        self.replication = replication
        earlier = replication.shared.views.withLock { $0.failures }
    }

    /// Returns why views are left out, and warnings for those that can differ.
    func run(adding new: [WantedView]) throws -> [[String]: LeibrixError] {
        let listed = try replication.source.tables().filter(\.isView).map(\.path)
        let (present, imported) = (Set(listed), replication.importedViews)
        let following = SchemaFollowing(of: replication.catalog, in: replication.engine)
        for path in listed where following.known[path] == nil {
            guard let schema = following.schema(of: path), schema.importsViews else { continue }
            if wanted.count + imported.count < MirrorLimits.followedViewsMax {
                wanted[path] = WantedView(path: path, name: schema.name(ofView: path), owner: schema.owner)
            } else {
                failures[path] = .init(reason: "the catalog has \(MirrorLimits.followedViewsMax) views")
            }
        }
        for view in new { (wanted[view.path], earlier[view.path]) = (view, nil) }
        for view in imported where present.contains(view.path) {
            wanted[view.path] = WantedView(path: view.path, name: view.name, owner: view.definition.owner)
            existing[view.path] = view.definition.id
        }
        for mirror in replication.mirrors where !mirror.isDroppedAtSource {
            readable[mirror.source.path] = DatasetName(schema: mirror.table.schema, name: mirror.table.name)
            let subject = "it reads \(mirror.source.text), whose mirror"
            if mirror.state.filter != nil {
                obstacles[mirror.source.path] = "\(subject) has a WHERE clause"
            } else if !mirror.source.keepsDefinitions {
                obstacles[mirror.source.path] = "\(subject) was created without keep_definitions"
            }
        }
        // First, since a new view may take the name.
        try drop(imported.filter { !present.contains($0.path) })
        for path in listed { try importView(path) }
        try replication.noteMirrors()
        replication.shared.views.withLock { [failures, caveats] in ($0.failures, $0.caveats) = (failures, caveats) }
        let warnings = caveats.mapValues { caveat in
            var warning = LeibrixError(.notSupported, caveat, sqlState: "01000")
            warning.level = .warning
            return warning
        }
        return failures.mapValues { LeibrixError(.notSupported, $0.reason) }.merging(warnings) { $1 }
    }

    /// After the views that it reads.
    private func importView(_ path: [String]) throws {
        guard let view = wanted.removeValue(forKey: path), let described = try replication.source.describeView(path)
        else { return }
        for relation in described.relations { try importView(relation) }
        let old = catalog.lookup(schema: view.name.schema, exactly: view.name.name).flatMap { catalog.view($0.id) }
            .flatMap { ImportedView($0) }.flatMap {
                $0.path == path && $0.origin.catalog == replication.catalog ? $0 : nil
            }
        // A user has dropped or renamed it during this pass, which must not bring it back.
        if old == nil, let id = existing[path] {
            readable[path] = catalog.view(id).map { DatasetName(schema: $0.schema, name: $0.name) }
            return
        }
        var signature: String?
        do throws(LeibrixError) {
            let query = try described.localQuery(relations: readable) {
                catalog.importedType($0, of: replication.catalog)
            }
            if let obstacle = described.relations.compactMap({ obstacles[$0] }).first {
                throw LeibrixError(.notSupported, obstacle)
            }
            if let use = described.collations.rows, old?.isCollationChecked != false {
                throw LeibrixError(.notSupported, "it \(use)")
            }
            if let reason = described.bypassedPolicies, old?.isRowSecurityChecked != false {
                throw LeibrixError(.notSupported, reason)
            }
            let current = self.signature(of: query, described)
            if old?.signature != current {
                // A user's view may be in the way of a replacement, and anything in that of a new name.
                let isFree = old == nil && catalog.lookup(schema: view.name.schema, name: view.name.name) == nil
                if isFree { signature = current }
                if let failure = earlier[path], isFree, failure.signature == current {
                    throw LeibrixError(.notSupported, failure.reason)
                }
                if let old, !Set(ids(of: described.relations)).isSubset(of: old.reads) {
                    try revokeGrants(above: old.definition.id)
                }
                try create(view, columns: described.columns, query: query, signature: current, replacing: old)
            }
            readable[path] = view.name
            caveats[path] =
                described.bypassedPolicies.map { "it shows rows that the source hides: \($0)" }
                ?? described.collations.rows.map { "its rows can differ: it \($0)" }
                ?? described.collations.order.map { "the order of its rows can differ: it \($0)" }
        } catch {
            guard error.isOfStatement else { throw error }
            failures[path] = ViewProgress.Failure(reason: error.message, signature: signature)
            // Until the mirrors have followed a migration, the old query is the one that fits them.
            let isRefused: Bool = described.refusal != nil || described.bypassedPolicies != nil
            if let old, isRefused || !replication.isSettling { try suspend(old, because: error.message) }
        }
    }

    private func ids(of relations: [[String]]) -> [TableID] {
        relations.compactMap { readable[$0] }.compactMap { catalog.lookup(schema: $0.schema, exactly: $0.name)?.id }
    }

    /// Before a view reads something new: the imported views above it would pass that on to their users.
    private func revokeGrants(above id: TableID) throws(LeibrixError) {
        let all = replication.importedViews
        var reached: Set<TableID> = [id]
        while let reader = all.first(where: {
            !reached.contains($0.definition.id) && !reached.isDisjoint(with: $0.reads)
        }) {
            reached.insert(reader.definition.id)
        }
        let granted = all.map(\.definition).filter { $0.id != id && reached.contains($0.id) && !$0.privileges.isEmpty }
        if granted.isEmpty { return }
        let transaction = try MirrorTransaction(replication.engine)
        for view in granted {
            try transaction.statement { (base) throws(LeibrixError) in
                guard var stored = base.catalog.view(view.id) else { return .done }
                stored.privileges = []
                return try base.put(stored)
            }
        }
        try transaction.commit()
    }

    private func signature(of query: String, _ view: SourceView) -> String {
        var shapes = [query] + view.columns
        for id in ids(of: view.relations) {
            shapes += [String(id.rawValue)] + (catalog.columns(of: id) ?? []).map { "\($0.name) \($0.type)" }
            shapes += (catalog.table(id)?.columns ?? []).map { String($0.userType?.rawValue ?? 0) }
        }
        return "\(TableID.derived(from: shapes)) \(TableID.derived(from: shapes.reversed()))"
    }

    private func create(
        _ view: WantedView, columns: [String], query: String, signature: String, replacing old: ImportedView?
    )
        throws(LeibrixError)
    {
        let (local, sourceCatalog, schema) = (catalog, replication.catalog, sqlIdentifier(view.name.schema))
        let list = columns.map(sqlIdentifier).joined(separator: ", ")
        let sql = "CREATE VIEW \(schema).\(sqlIdentifier(view.name.name)) (\(list)) AS \(query)"
        try replication.statements.wait { (server) async throws(LeibrixError) in
            if !local.hasSchema(view.name.schema) {
                _ = try await server.run(
                    ["CREATE SCHEMA IF NOT EXISTS \(schema)", "GRANT USAGE ON SCHEMA \(schema) TO PUBLIC"],
                    as: view.owner)
            }
            try await server.createView(sql, named: view.name, replacing: old?.definition.id, as: view.owner) {
                (made) throws(LeibrixError) in
                if let old { try local.requireReadersFit(made.columns, replacing: old.definition) }
                return ImportedView(made, path: view.path, catalog: sourceCatalog, signature: signature, replacing: old)
                    .stored
            }
        }
    }

    private func suspend(_ view: ImportedView, because reason: String) throws(LeibrixError) {
        guard view.origin.failure != reason else { return }
        let transaction = try MirrorTransaction(replication.engine)
        try transaction.statement { (base) throws(LeibrixError) in
            guard let current = base.catalog.view(view.definition.id).flatMap({ ImportedView($0) }) else {
                return .done
            }
            return try base.put(current.suspended(because: reason))
        }
        try transaction.commit()
    }

    /// Views that the source has dropped. One that another view still reads is suspended instead.
    private func drop(_ gone: [ImportedView]) throws {
        for view in gone { try suspend(view, because: "the source has dropped it") }
        let read = Set(catalog.views.flatMap(\.reads))
        let unread = gone.filter { !read.contains($0.definition.id) }
        if unread.isEmpty { return }
        try replication.shared.log.hold(check: replication.check) {
            // Or they would count as dropped by a user, and be left out from then on.
            var following = SchemaFollowing(of: replication.catalog, in: replication.engine)
            for view in unread where following.known[view.path] == view.definition.id.rawValue {
                following.known[view.path] = nil
            }
            try following.store(in: replication.engine)
            let transaction = try MirrorTransaction(replication.engine)
            for view in unread {
                try transaction.statement { (base) throws(LeibrixError) in try base.drop(view.definition.id) }
            }
            try transaction.commit()
        }
    }
}

extension TableCatalog {
    /// Throws where a user's view reads a column that an imported view is about to lose or retype.
    fileprivate func requireReadersFit(_ columns: [ColumnDefinition], replacing old: ViewDefinition)
        throws(LeibrixError)
    {
        let changes = ColumnChange.all(from: old.columns, to: columns).filter { change in
            if case (.enumeration, .enumeration?) = (change.old, change.new) { false } else { true }
        }
        for view in views where view.mirror == nil && view.reads.contains(old.id) {
            let reads = ColumnReads(view, in: self)
            let read = changes.first { reads.reads($0.name, at: $0.place, of: old.id, width: view.columns.count) }
            guard let read else { continue }
            throw LeibrixError(
                .notSupported, "its column \"\(read.name)\" has changed, and view \(view.name) depends on it")
        }
    }
}
