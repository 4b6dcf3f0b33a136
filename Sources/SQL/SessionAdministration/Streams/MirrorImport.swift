internal import Base
internal import Catalog
internal import DatasetEngine
internal import QueryExecution
internal import SQLSyntax
internal import SessionCore
internal import SessionDefinitions
internal import TableEngine

/// One IMPORT MIRRORS. The tables that can be mirrored are loaded from one snapshot, and appear together.
struct MirrorImport {
    private static let tablesMax = 1_000
    private static let copyOptions: [String] = [
        "refresh", DatasetSpec.filteredRowsOption, DatasetSpec.schemaChangeOption,
    ]

    let context: StatementContext
    let datasets: any DatasetDefinitions
    let request: DatasetStatement.Import

    private typealias Listed = (path: [String], isImplied: Bool, isView: Bool, mirror: DatasetName?)

    private var catalog: String { request.source.parts[0].name }
    private var namespace: [String] { request.source.parts.dropFirst().map(\.name) }

    /// A row for each table and view, and with `refresh` for each function.
    func run(_ control: StatementControl) async throws(LeibrixError) -> [[String?]] {
        let (mirrors, copier) = (try MirrorHandler(context).administration(), try await makeCopier())
        let options = request.options.map(\.spec).filter {
            $0.name != CollationImport.option && (copier == nil || !Self.copyOptions.contains($0.name))
        }
        try mirrors.checkImport(options, isLimited: !request.limitTo.isEmpty)
        try Self.requireOwnQuery("IMPORT MIRRORS", context)
        var listed = try await mirrors.importableTables(of: catalog, options: options, check: control.check)
        if copier != nil, request.limitTo.isEmpty {
            imply(try await mirrors.sourceTables(of: catalog, check: control.check), in: &listed)
        }
        let items = try plan(listed)
        let existing = Dictionary(listed.compactMap { table in table.mirror.map { (table.path, $0) } }) { $1 }
        let views = Set(listed.filter(\.isView).map(\.path))
        var rows: [[String]: ImportRow] = [:]
        let collations = try await CollationImport(context: context, datasets: datasets, request: request).run(control)
        if !items.isEmpty { try await context.server.configuration.cluster?.requireHome() }
        for item in items {
            try control.check()
            if let name = existing[item.table] {
                rows[item.table] = ImportRow(catalog, (item.table, name), .exists)
            } else if copier?.exists(item) == true {
                rows[item.table] = await copier?.earlierCopy(item)
            } else {
                do throws(LeibrixError) { try await prepare(item.dataset) } catch {
                    let status: ImportRow.Status = views.contains(item.table) ? .skipped : .failed
                    rows[item.table] = ImportRow(catalog, item, status, ImportRow.reason(error))
                }
            }
        }
        let tables: [ImportPlan.Item] = items.filter { rows[$0.table] == nil && !views.contains($0.table) }
        var indexes: [[String]: [String]] = copier?.sourceIndexes ?? [:]
        if copier == nil, !tables.isEmpty { indexes = try await request.sourceIndexes(datasets) }
        let errors = try await mirrors.create(
            tables, from: catalog, owner: context.user.name, options: options, sourceIndexes: indexes,
            check: control.check)
        for (item, error) in zip(tables, errors) {
            if let copier, let error, error.code == .incompatibleSchema {
                rows[item.table] = try await copier.copy(item, because: ImportRow.reason(error), else: .failed, control)
            } else {
                rows[item.table] = ImportRow(
                    catalog, item, error == nil ? .created : .failed, error.map(ImportRow.reason))
            }
        }
        let chosen = Set(items.map(\.table))
        let others = listed.filter { $0.path.starts(with: namespace) && !chosen.contains($0.path) }
        var functions: [ImportRow] = []
        if try request.keepsDefinitions {
            let found = try await DefinitionImport(
                context: context, statement: request, base: copier == nil ? .mirrors : .mirrorsOrDatasets,
                copier: copier, excepted: request.limitTo.isEmpty ? Set(others.map(\.path)) : []
            ).run(items.filter { rows[$0.table] == nil }, control)
            rows.merge(found.views) { $1 }
            if copier != nil { functions = found.functions }
        }
        try await mirrors.follow(
            [catalog] + namespace, into: request.schema?.name,
            except: request.except.isEmpty ? [] : others.filter(\.isImplied).map(\.path),
            owner: context.user.name, options: options, check: control.check)
        return (collations + items.compactMap { rows[$0.table] } + functions).map {
            [$0.source, $0.name, $0.status.rawValue, $0.reason]
        }
    }

    /// Other sessions do an import's work, and would wait for this one's definitions.
    static func requireOwnQuery(_ statement: String, _ context: StatementContext) throws(LeibrixError) {
        guard context.tables?.hasDefined == true else { return }
        throw LeibrixError(
            .failedTransaction, "\(statement) cannot follow definitions of tables in one query",
            hint: "Send it as a query of its own.", sqlState: "25001")
    }

    /// With `refresh`, what can be neither a mirror nor a view becomes a dataset.
    private func makeCopier() async throws(LeibrixError) -> DatasetImport? {
        guard request.options.contains(where: { $0.name.name == "refresh" }) else { return nil }
        guard try request.keepsDefinitions else {
            throw LeibrixError(
                .invalidOption, "option \"refresh\" needs keep_definitions",
                hint: "It is for the views that are loaded as datasets. Mirrors get each change as it commits.")
        }
        return try await DatasetImport(context, datasets, request, optionsNamed: Self.copyOptions)
    }

    /// Partitions and extensions' views are then imported too, as views, and foreign tables as datasets.
    private func imply(_ tables: [ListedTable], in listed: inout [Listed]) {
        let kinds: [[String]: ListedTable.Kind] = Dictionary(tables.map { ($0.path, $0.kind) }) { $1 }
        for place in listed.indices {
            guard let kind = kinds[listed[place].path], [.partition, .extensionView, .other].contains(kind) else {
                continue
            }
            (listed[place].isImplied, listed[place].isView) = (true, kind != .other)
        }
    }

    /// For the rows of `run` that were created with a caveat.
    static func notices(for rows: [[String?]]) -> [LeibrixError] {
        rows.compactMap { row in
            guard row[2] == "CREATED", let name = row[1], let caveat = row[3] else { return nil }
            let kind: String =
                name.hasSuffix("()") ? "function" : caveat.hasPrefix(ImportRow.copied) ? "relation" : "view"
            return LeibrixError(.notSupported, "\(kind) \"\(name)\" is imported, but \(caveat)", sqlState: "00000")
        }
    }

    /// Tables by schema and name, with the names that IMPORT DATASETS would give them.
    private func plan(_ listed: [Listed]) throws(LeibrixError) -> [ImportPlan.Item] {
        let tables = listed.filter { namespace.isEmpty || [$0.path[0]] == namespace }
        guard namespace.isEmpty || !tables.isEmpty else {
            throw LeibrixError(
                .undefinedSourceTable, "\"\(request.source.text)\" is not a schema with tables",
                hint: "SHOW TABLES FROM \(catalog) lists all of them.", position: request.source.position)
        }
        let spec = datasets.catalog(catalog)
        let home = spec?.type == .postgres ? TableCatalog.publicSchema : spec?.options["database"] ?? ""
        let schema = request.schema.flatMap { $0.name == "main" ? nil : $0.name } ?? TableCatalog.publicSchema
        let plan = ImportPlan(
            spec?.type ?? .postgres, namespace: namespace, schema: schema, keepsNamespaces: request.schema == nil)
        func isHome(_ path: [String]) -> Bool { namespace.isEmpty && path.count == 2 && path[0] == home }
        func short(_ path: [String]) -> [String] { isHome(path) ? [path[1]] : path }
        let (limitTo, except) = (
            request.limitTo.map { $0.parts.map(\.name) }, request.except.map { $0.parts.map(\.name) }
        )
        let implied = Set(tables.filter(\.isImplied).map(\.path))
        let chosen = try plan.items(tables.map(\.path), limitTo: limitTo, except: except).map(\.table).filter {
            !limitTo.isEmpty || implied.contains($0)
        }
        guard chosen.count <= Self.tablesMax else {
            throw LeibrixError(
                .limitExceeded, "\(chosen.count) tables are more than the \(Self.tablesMax) that one import mirrors",
                hint: "Choose some with LIMIT TO, or import one schema at a time.")
        }
        return zip(chosen, try plan.items(chosen.map(short))).map { ($0, $1.dataset) }
    }

    /// Throws where the name cannot be had.
    private func prepare(_ name: DatasetName) async throws(LeibrixError) {
        guard !name.schema.hasPrefix("pg_temp") else {
            throw LeibrixError(.notSupported, "a mirror cannot be temporary", hint: "Name another schema.")
        }
        if !context.tableCatalog.hasSchema(name.schema) {
            // In a session of its own, since the snapshot's transaction has to see it.
            let schema = sqlIdentifier(name.schema)
            try await context.server.runInBackground(
                ["CREATE SCHEMA IF NOT EXISTS \(schema)", "GRANT USAGE ON SCHEMA \(schema) TO PUBLIC"],
                as: context.user.name, named: "import mirrors")
            context.tables?.renewDefinitions()
        }
        let parts = [name.schema, name.name].map { Identifier($0, position: request.source.position) }
        _ = try context.names.taken(SQLSyntax.ObjectName(parts), false)
    }
}
