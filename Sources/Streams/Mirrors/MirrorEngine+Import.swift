package import Base
package import Catalog
internal import Platform
internal import TableEngine

/// IMPORT MIRRORS
extension MirrorEngine {
    /// With the mirror that each has already. Throws where the source is not set up for mirrors. In a followed schema,
    /// a table that was excepted or whose mirror was dropped is not implied.
    package func importableTables(of catalog: String, options: [SpecOption], check: @escaping CancellationCheck)
        async throws(LeibrixError) -> [(path: [String], isImplied: Bool, isView: Bool, mirror: DatasetName?)]
    {
        let options = try MirrorOptions(options, isNew: false)
        return try await runTask(of: catalog, check: check) { replication in
            _ = try replication.prepare(options)
            let known = SchemaFollowing(of: catalog, in: replication.engine).known
            let names = replication.localNames
            return try replication.source.tables().map { table -> Importable in
                let (isView, name) = (table.isView && options.keepsDefinitions, names[table.path])
                return (
                    table.path, (table.isImplied || isView) && (name != nil || known[table.path] == nil), isView, name
                )
            }
        }
    }

    private typealias Importable = (path: [String], isImplied: Bool, isView: Bool, mirror: DatasetName?)

    /// A column list or a WHERE clause belongs to one table.
    package func checkImport(_ options: [SpecOption], isLimited: Bool) throws(LeibrixError) {
        guard try MirrorOptions(options, isNew: false).followsSchema != nil, isLimited else { return }
        throw LeibrixError(
            .invalidOption, "follow_schema does not go with LIMIT TO", hint: "Leave tables out with EXCEPT.")
    }

    /// After an import: begins or ends following its schema, if its options say so. `source` starts with the catalog.
    package func follow(
        _ source: [String], into schema: String?, except: [[String]], owner: String, options: [SpecOption],
        check: @escaping CancellationCheck
    ) async throws(LeibrixError) {
        let (options, namespace) = (try MirrorOptions(options, isNew: false), Array(source.dropFirst()))
        if options.followsSchema != true, SchemaFollowing(of: source[0], in: tables).schemas.isEmpty { return }
        try await runTask(of: source[0], check: check) { replication in
            try replication.noteMirrors { following in
                for path in except where following.known[path] == nil {
                    following.known[path] = SchemaFollowing.excepted
                }
                guard let follows = options.followsSchema else { return }
                following.schemas.removeAll { $0.namespace == namespace }
                guard follows else { return }
                following.schemas.append(
                    FollowedSchema(
                        namespace: namespace, schema: schema, owner: owner, options: options.sql,
                        importsViews: options.keepsDefinitions))
            }
        }
    }

    /// Returns when the snapshot is committed: for each mirror, why it could not be created.
    package func create(
        _ mirrors: [(table: [String], dataset: DatasetName)], from catalog: String, owner: String,
        options: [SpecOption], sourceIndexes: [[String]: [String]], check: @escaping CancellationCheck
    ) async throws(LeibrixError) -> [LeibrixError?] {
        let options = try MirrorOptions(options, isNew: false)
        let discovered = state(of: catalog)?.discovery.withLock { $0.importing } ?? []
        let wanted = mirrors.map { mirror in
            var empty = emptyTable(mirror.dataset, owner: owner)
            // Nobody has seen what a new table holds, so default privileges do not apply.
            if discovered.contains(mirror.table) { empty.privileges = [] }
            return (empty: empty, source: mirror.table)
        }
        return try await runTask(of: catalog, check: check) { try $0.create(wanted, options, sourceIndexes) }
    }

    /// Of a catalog's mirrors and imported views, by their paths at the source.
    package func localNames(of catalog: String) -> [[String]: DatasetName] {
        let local: TableCatalog = tables.catalog
        return Replication.localNames(
            state(of: catalog)?.mirrors(of: catalog, in: local) ?? [],
            local.views.filter { $0.mirror?.catalog == catalog }.compactMap { ImportedView($0) })
    }

    /// The views over datasets that were dropped since the last call, because their source had dropped them.
    package func takeDroppedViews(of catalog: String) -> [[String]] {
        Array(state(of: catalog)?.withViews(overDatasets: true) { exchange(&$0.dropped, with: []) } ?? [])
    }

    /// Needs none of the source's setup for mirrors.
    package func sourceTables(of catalog: String, check: @escaping CancellationCheck) async throws(LeibrixError)
        -> [ListedTable]
    {
        try await worker(catalog).ask(check: check) { (source) throws(LeibrixError) in try source.tables() }
    }

    package func querySource<Answer: Sendable>(
        of catalog: String, check: @escaping CancellationCheck,
        _ body: @escaping @Sendable (SourceQuery) throws(LeibrixError) -> Answer
    ) async throws(LeibrixError) -> Answer {
        try await worker(catalog).ask(check: check) { (source) throws(LeibrixError) -> Answer in
            try body { (sql, width) throws(LeibrixError) in try source.rows(sql, width: width) }
        }
    }

    package func importDefinitions(_ request: DefinitionRequest, check: @escaping CancellationCheck)
        async throws(LeibrixError) -> DefinitionReport
    {
        try await worker(request.catalog).importDefinitions(request, check: check)
    }

    /// nil until a snapshot of the catalog reads rows, and after it.
    package func progress(of catalog: String) -> SnapshotProgress? { state(of: catalog)?.progress.withLock { $0 } }
}
