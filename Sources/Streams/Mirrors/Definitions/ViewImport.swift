// The source's views as views over its mirrors or datasets. A pass describes all views again, and replaces those whose
// query or inputs differ by an ordinary CREATE VIEW. One that cannot be replaced is suspended, so that it never answers
// with an outdated query.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import SQLSyntax
internal import TableEngine

struct WantedView: Sendable {
    let path: [String]
    let name: DatasetName
    let owner: String
    let base: ImportBase
}

/// One pass over a catalog's views and functions, while `shared.viewImport` is held.
final class ViewImport {
    private static let materializedCaveat: String =
        "it shows the current rows, where the source's materialized view shows those of its last REFRESH"

    private let replication: Replication
    private let isOverDatasets: Bool
    private let listed: [ListedTable]
    private let materialized: Set<[String]>
    private let scope: ImportScope
    private let functions: FunctionImport
    private var earlier: [[String]: ViewProgress.Failure]
    private var failures: [[String]: ViewProgress.Failure] = [:]
    private var caveats: [[String]: String] = [:]
    /// Those that are yet to be imported.
    private var wanted: [[String]: WantedView] = [:]
    /// Those that were here when the pass began.
    private var existing: [[String]: TableID] = [:]
    /// Those of earlier releases that lack security_invoker, and so bypass policies.
    private var bypassing: Set<[String]> = []
    private var catalog: TableCatalog { replication.engine.catalog }

    init(_ replication: Replication, isOverDatasets: Bool) throws(LeibrixError) {
        (self.replication, self.isOverDatasets) = (replication, isOverDatasets)
        (listed, scope) = (try replication.source.tables(), try ImportScope(replication))
        materialized = Set(listed.filter { $0.kind == .materializedView }.map(\.path))
        functions = try FunctionImport(replication, scope, listed, isOverDatasets: isOverDatasets)
        earlier = replication.shared.withViews(overDatasets: isOverDatasets) { $0.failures }
    }

    /// Until the tables here have followed a migration, the old definitions are those that fit them.
    private var isSettling: Bool {
        isOverDatasets ? replication.datasets.contains(where: \.isLoading) : replication.isSettling
    }

    /// On a drop-in server a materialized view has the rows of its last REFRESH, so it is loaded as a dataset.
    private var copiesStoredRows: Bool { replication.statements.base?.standsInForSource == true }

    /// Imports again what is here, and adds what a statement asks for.
    @discardableResult
    func run(_ request: DefinitionRequest? = nil) throws -> DefinitionReport {
        let present: Set<[String]> = Set(listed.filter { $0.kind != .table && $0.kind != .other }.map(\.path))
        let imported: [ImportedView] = replication.importedViews(overDatasets: isOverDatasets)
        if !isOverDatasets { wantFollowedViews(beside: imported.count) }
        if let request {
            for (path, name) in request.views {
                wanted[path] = WantedView(path: path, name: name, owner: request.owner, base: request.base)
                earlier[path] = nil
            }
        }
        for view in imported where present.contains(view.path) {
            wanted[view.path] = WantedView(
                path: view.path, name: view.name, owner: view.definition.owner, base: view.base)
            existing[view.path] = view.definition.id
        }
        // First, since a new view may take the name.
        try drop(imported.filter { !present.contains($0.path) })
        for table in listed { try importView(table.path) }
        try importFunctions(request)
        if !isOverDatasets { try replication.noteMirrors() }
        storeProgress()
        return try request.map(report) ?? DefinitionReport()
    }

    private func wantFollowedViews(beside importedCount: Int) {
        let following = SchemaFollowing(of: replication.catalog, in: replication.engine)
        let copied: Set<[String]> = copiesStoredRows ? Set(replication.datasets.map(\.record.spec.postgresPath)) : []
        for path in listed.filter(\.isView).map(\.path) where following.known[path] == nil && !copied.contains(path) {
            guard let schema = following.schema(of: path), schema.importsViews else { continue }
            if wanted.count + importedCount < MirrorLimits.followedViewsMax {
                wanted[path] = WantedView(
                    path: path, name: schema.name(ofView: path), owner: schema.owner, base: .mirrors)
            } else {
                failures[path] = .init(reason: "the catalog has \(MirrorLimits.followedViewsMax) views")
            }
        }
    }

    private func importFunctions(_ request: DefinitionRequest?) throws {
        for function in functions.imported {
            let importer: FunctionImport.Importer = (function.owner, function.mirror?.base ?? .mirrors)
            try functions.importFunction([function.schema, function.name], by: importer, importView)
        }
        if let request, let namespace = request.functionNamespace {
            for path in functions.described.keys.sorted(by: { $0.lexicographicallyPrecedes($1) })
            where path.starts(with: namespace) {
                try functions.importFunction(path, by: (request.owner, request.base), importView)
            }
        }
        if !isSettling { try functions.dropOutdated() }
    }

    private func storeProgress() {
        var notes: [[String]: String] = replication.shared.withViews(overDatasets: isOverDatasets) { $0.functionNotes }
            .filter { functions.described[$0.key] != nil && functions.local($0.key).isEmpty }
        for (path, outcome) in functions.outcomes where functions.described[path]?.contains(where: \.isPlain) != false {
            switch outcome {
            case .imported(_, _, let caveat): notes[path] = caveat
            case .leftOut(let reason, _, _, _): notes[path] = reason
            }
        }
        replication.shared.withViews(overDatasets: isOverDatasets) { [failures, caveats, notes] in
            ($0.failures, $0.caveats, $0.functionNotes) = (failures, caveats, notes)
        }
    }

    private func report(_ request: DefinitionRequest) throws -> DefinitionReport {
        var report: DefinitionReport = DefinitionReport()
        report.functions = functions.outcomes
        let partitions: Set<[String]> = Set(listed.filter { $0.kind == .partition }.map(\.path))
        for path in request.views.keys {
            if let name = scope.views[path] {
                report.views[path] = .imported(name, isNew: existing[path] == nil, caveat: caveats[path])
                continue
            }
            let failure: ViewProgress.Failure = failures[path] ?? .init(reason: "it was dropped meanwhile")
            var refusal: String?
            if existing[path] != nil {
                refusal = "its view is suspended"
            } else if partitions.contains(path) {
                refusal = failure.missing.isEmpty ? "its table has its rows" : nil
            } else if request.base != .mirrors {
                refusal = try replication.source.sessionUse(ofView: path).map {
                    "its rows can depend on the user, a setting or the clock, through \($0)"
                }
            }
            var followsClock: Bool = false
            if refusal != nil, existing[path] == nil, !partitions.contains(path), !failure.missing.isEmpty {
                followsClock = try replication.source.needsOnlyTime(view: path, lacking: failure.missing)
            }
            report.views[path] = .leftOut(
                failure.reason, missing: failure.missing, copyRefusal: refusal, followsClock: followsClock)
        }
        return report
    }

    /// After the views that it reads, and the functions that it calls.
    private func importView(_ path: [String]) throws {
        guard let view = wanted.removeValue(forKey: path), var described = try replication.source.describeView(path)
        else { return }
        described.use(collations: scope.collations)
        for relation in described.relations { try importView(relation) }
        for function in described.functions where described.refusal == nil {
            if try functions.importFunction(function, by: (view.owner, view.base), importView) { continue }
            described.refusal = "it uses the source's function \(function.joined(separator: "."))"
        }
        let old = catalog.lookup(schema: view.name.schema, exactly: view.name.name).flatMap { catalog.view($0.id) }
            .flatMap { ImportedView($0) }.flatMap { $0.definition.id == existing[path] ? $0 : nil }
        // A user has dropped or renamed it during this pass, which must not bring it back.
        if old == nil, let id = existing[path] {
            scope.views[path] = catalog.view(id).map { DatasetName(schema: $0.schema, name: $0.name) }
            return
        }
        if old?.isRowSecurityChecked == false || !bypassing.isDisjoint(with: described.relations) {
            described.isInvoker = old?.definition.isInvoker ?? false
            described.bypassedPolicies = described.invokerReason ?? described.bypassedPolicies
            if described.invokerReason != nil { bypassing.insert(path) }
        }
        let inputs: [ImportScope.Relation?] = described.relations.map {
            scope.relation($0, view.base, near: view.name.schema)
        }
        var signature: String?
        do throws(LeibrixError) {
            let read: [ImportScope.Relation] = inputs.compactMap(\.self)
            let query: String = try query(of: view, described, reading: read, replacing: old)
            let called: [String] = described.functions.flatMap(functions.local).map { "\($0.id) \($0.macro)" }
            let parts: [[String]] = [
                [query], described.columns, read.flatMap(scope.shape), called, described.isInvoker ? ["invoker"] : [],
                scope.collationMark(of: query), described.isBarrier ? ["barrier"] : [],
            ]
            let current: String = ImportScope.signature(of: Array(parts.joined()))
            if old?.signature != current {
                // A user's view may be in the way of a replacement, and anything in that of a new name.
                let isFree = old == nil && catalog.lookup(schema: view.name.schema, name: view.name.name) == nil
                if isFree { signature = current }
                if let failure = earlier[path], isFree, failure.signature == current {
                    throw LeibrixError(.notSupported, failure.reason)
                }
                try create(view, described, query: query, reading: read, signature: current, replacing: old)
            }
            scope.views[path] = view.name
            caveats[path] =
                described.bypassedPolicies.map { "it shows rows that the source hides: \($0)" }
                ?? (materialized.contains(path) ? Self.materializedCaveat : nil)
                ?? described.collations.rows.map { "its rows can differ: it \($0)" }
                ?? described.collations.order.map { "the order of its rows can differ: it \($0)" }
        } catch {
            guard error.isOfStatement else { throw error }
            let missing: [[String]] = zip(described.relations, inputs).filter { $1 == nil }.map(\.0)
            failures[path] = ViewProgress.Failure(reason: error.message, signature: signature, missing: missing)
            let isRefused: Bool = described.refusal != nil || described.bypassedPolicies != nil
            if let old, isRefused || !isSettling { try suspend(old, because: error.message) }
        }
    }

    /// Throws `notSupported` where it could answer differently than at the source.
    private func query(
        of view: WantedView, _ described: SourceView, reading read: [ImportScope.Relation], replacing old: ImportedView?
    ) throws(LeibrixError) -> String {
        if old == nil, view.base == .mirrorsOrDatasets, materialized.contains(view.path), copiesStoredRows {
            throw LeibrixError(.notSupported, "it is a materialized view")
        }
        let query: String = try described.localQuery(
            relation: { (path) throws(LeibrixError) in try scope.require(path, view.base, near: view.name.schema).name
            },
            type: scope.type)
        try scope.requireSameColumns(described, view.base, near: view.name.schema)
        if let use = described.collations.rows, old?.isCollationChecked != false {
            throw LeibrixError(.notSupported, "it \(use)")
        }
        if let reason = described.bypassedPolicies, old?.isRowSecurityChecked != false {
            throw LeibrixError(.notSupported, reason)
        }
        let datasets: [DatasetSpec] = read.compactMap(\.dataset?.spec)
        guard !datasets.isEmpty else { return query }
        if let type = described.typeLostInDatasets, datasets.contains(where: { !$0.postgres.keepsTypes }) {
            throw LeibrixError(.notSupported, "it reads a column of type \(type), which a dataset has as text")
        }
        if let table = described.securedTable, !described.isInvoker,
            datasets.contains(where: { $0.acceptsFilteredRows != false })
        {
            throw LeibrixError(.notSupported, "it reads all rows of \(table), whose dataset may lack some")
        }
        let text: SQLText = try SQLText(query)
        guard text.tokens.contains(where: { text.isWord($0, "only") }) else { return query }
        throw LeibrixError(.notSupported, "it reads a table with ONLY, and a dataset has the children's rows too")
    }

    /// Before a view reads something new: the imported views above it would pass that on to their users.
    private func revokeGrants(above id: TableID) throws(LeibrixError) {
        let all = replication.importedViews(overDatasets: isOverDatasets)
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

    private func create(
        _ view: WantedView, _ described: SourceView, query: String, reading read: [ImportScope.Relation],
        signature: String, replacing old: ImportedView?
    ) throws(LeibrixError) {
        let (reads, datasets): ([TableID], [DatasetRecord]) = (read.map(\.id), read.compactMap(\.dataset))
        if let old, old.showsMore(reading: reads, isInvoker: described.isInvoker) {
            try revokeGrants(above: old.definition.id)
        }
        try scope.createSchema(view.name.schema, owner: view.owner)
        let (local, sourceCatalog) = (catalog, replication.catalog)
        let list = described.columns.map(sqlIdentifier).joined(separator: ", ")
        let options: String =
            " WITH (security_invoker = \(described.isInvoker), security_barrier = \(described.isBarrier))"
        let sql = "CREATE VIEW \(view.name.sql) (\(list))\(options) AS \(query)"
        try replication.statements.wait { (server) async throws(LeibrixError) in
            try await server.createView(sql, named: view.name, replacing: old?.definition.id, as: view.owner) {
                (made) throws(LeibrixError) in
                try Self.requireUnchanged(datasets, among: server.datasets(of: sourceCatalog))
                if let old { try local.requireReadersFit(made.columns, replacing: old.definition) }
                return ImportedView(
                    made, view, reads: reads, catalog: sourceCatalog, signature: signature, replacing: old
                ).stored
            }
        }
    }

    /// The source's query was checked against these records, and the view is bound to whatever has their names now.
    private static func requireUnchanged(_ checked: [DatasetRecord], among current: [LocalDataset]) throws(LeibrixError)
    {
        for record in checked
        where !current.contains(where: { $0.record.id == record.id && $0.record.lineage.hasIDs(of: record.lineage) }) {
            throw LeibrixError(
                .serializationFailure,
                "dataset \"\(record.spec.name)\" got other columns while its views were imported",
                hint: "Run the import again.")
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
        let paths: [[String]] = isOverDatasets ? unread.map(\.path) : []
        replication.shared.withViews(overDatasets: true) { $0.dropped.formUnion(paths) }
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
