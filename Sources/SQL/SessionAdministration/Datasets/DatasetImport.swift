internal import Base
internal import Catalog
internal import Columnar
internal import DatasetEngine
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

/// One IMPORT DATASETS. Each table is a statement of its own: it stays, or fails, whatever becomes of the others.
struct DatasetImport {
    let context: StatementContext
    let datasets: any DatasetDefinitions
    let request: DatasetStatement.Import
    /// Of each dataset.
    private var options: [SpecOption]
    private let keepsDefinitions: Bool
    /// Whether the datasets of earlier imports get `keep_types` too.
    private var addsTypes: Bool = false
    private(set) var isRefreshed: Bool = false
    private var isCopy: Bool = false
    private var enums: [[String]: [SourceEnum]] = [:]
    /// Indexed columns by their table's path.
    private(set) var sourceIndexes: [[String]: [String]] = [:]

    private var catalog: String { request.source.parts[0].name }

    /// Only the statement's options that are `named` are the datasets'; with nil, all.
    init(
        _ context: StatementContext, _ datasets: any DatasetDefinitions, _ request: DatasetStatement.Import,
        optionsNamed named: [String]? = nil
    ) async throws(LeibrixError) {
        (self.context, self.datasets, self.request) = (context, datasets, request)
        keepsDefinitions = try request.keepsDefinitions
        let (checked, asked) = try Self.checkedOptions(of: request, named: named, context, datasets)
        options = checked
        isRefreshed = asked.refreshMS != nil
        if keepsDefinitions, asked.dialect == .postgres,
            !options.contains(where: { $0.name == PostgresOptions.typesOption })
        {
            options.append(SpecOption(PostgresOptions.typesOption, true))
            addsTypes = true
        }
        enums = Dictionary(grouping: try await datasets.enums(of: catalog), by: \.table)
        sourceIndexes = try await request.sourceIndexes(datasets)
    }

    /// The options of each dataset, and what they come to. A wrong one is the statement's error, not every table's.
    static func checkedOptions(
        of request: DatasetStatement.Import, named: [String]?, _ context: StatementContext,
        _ datasets: any DatasetDefinitions
    ) throws(LeibrixError) -> ([SpecOption], DatasetSpec) {
        let catalog: String = request.source.parts[0].name
        let ofImport: [String] = ["keep_definitions", DatasetSpec.sourceIndexesOption, CollationImport.option]
        var options = request.options.map(\.spec).filter { named?.contains($0.name) ?? !ofImport.contains($0.name) }
        if !options.contains(where: { $0.name == "dialect" }) { options.append(SpecOption("dialect", "postgres")) }
        let asked: DatasetSpec = try DatasetSpec.make(
            tenant: context.user.tenant, name: catalog, source: [catalog, catalog], options: options)
        guard try request.keepsDefinitions, let type = datasets.catalog(catalog)?.type, type != .postgres else {
            return (options, asked)
        }
        throw LeibrixError(
            .invalidOption, "option \"\(named?.first ?? "keep_definitions")\" needs a catalog of type postgres",
            hint: "Leave it out.")
    }

    /// The source's tables, and those that the statement chooses.
    static func listing(for request: DatasetStatement.Import, _ datasets: any DatasetDefinitions)
        async throws(LeibrixError) -> (tables: [[String]], plan: ImportPlan, items: [ImportPlan.Item])
    {
        let tables = try await datasets.tables(in: request.source)
        let plan = ImportPlan(
            datasets.catalog(request.source.parts[0].name)?.type ?? .files,
            namespace: request.source.parts.dropFirst().map(\.name),
            schema: request.schema.flatMap { $0.name == "main" ? nil : $0.name } ?? TableCatalog.publicSchema,
            keepsNamespaces: request.schema == nil)
        let items: [ImportPlan.Item] = try plan.items(
            tables, limitTo: request.limitTo.map { $0.parts.map(\.name) },
            except: request.except.map { $0.parts.map(\.name) })
        return (tables, plan, items)
    }

    /// A row for each table, and with keep_definitions for each function.
    func run(_ control: StatementControl) async throws(LeibrixError) -> [[String?]] {
        let (tables, plan, items) = try await Self.listing(for: request, datasets)
        let viewPaths: Set<[String]> = keepsDefinitions ? try await viewPaths(control) : []
        func isView(_ item: ImportPlan.Item) -> Bool { viewPaths.contains(DefinitionImport.path(item.table)) }
        var rows: [ImportRow] = try await CollationImport(context: context, datasets: datasets, request: request).run(
            control)
        rows += try await importTables(items.filter { !isView($0) }, plan, control)
        if keepsDefinitions {
            let others: Set<[String]> = request.except.isEmpty ? [] : Set(tables).subtracting(items.map(\.table))
            let (views, functions) = try await DefinitionImport(
                context: context, statement: request, base: .datasets, copier: self,
                excepted: Set(others.map(DefinitionImport.path))
            ).run(items.filter(isView), control)
            rows += items.compactMap { views[$0.table] } + functions
        }
        return rows.map {
            [
                $0.source, $0.name, $0.status.rawValue, $0.dataset?.timeColumn, $0.dataset?.granularity?.description,
                $0.reason,
            ]
        }
    }

    /// What becomes a view here. A materialized view does not: its stored rows are its answer.
    private func viewPaths(_ control: StatementControl) async throws(LeibrixError) -> Set<[String]> {
        try MirrorImport.requireOwnQuery("IMPORT DATASETS with keep_definitions", context)
        try await context.server.configuration.cluster?.requireHome()
        let listed: [ListedTable] = try await MirrorHandler(context).administration()
            .sourceTables(of: catalog, check: control.check)
        return Set(listed.filter { [.view, .extensionView, .partition].contains($0.kind) }.map(\.path))
    }

    private func importTables(_ items: [ImportPlan.Item], _ plan: ImportPlan, _ control: StatementControl)
        async throws(LeibrixError) -> [ImportRow]
    {
        var (pending, report): ([ImportPlan.Item], [ImportRow]) = (Self.lowerCaseFirst(items), [])
        while !pending.isEmpty {
            try control.check()
            let item: ImportPlan.Item = pending.removeFirst()
            do throws(LeibrixError) { report.append(try await importTable(item)) } catch {
                try control.check()
                // A folder of unrelated files has turned out to be a namespace.
                if error.code == .ambiguousName, let inside = try? await datasets.tables(of: catalog, in: item.table),
                    !inside.isEmpty
                {
                    pending = try plan.items(inside) + pending
                } else {
                    datasets.noteFailedImport(of: [catalog] + item.table, as: item.dataset, error)
                    let status: ImportRow.Status = error.level == .warning ? .skipped : .failed
                    report.append(ImportRow(catalog, item, status, ImportRow.reason(error)))
                }
            }
        }
        return report
    }

    /// Of names that differ only in case, one can be a dataset. It has to be the one that a name without quotes means.
    private static func lowerCaseFirst(_ items: [ImportPlan.Item]) -> [ImportPlan.Item] {
        let names: Set<String> = Set(items.map { $0.dataset.key })
        func yields(_ item: ImportPlan.Item) -> Bool {
            let folded: String = TableCatalog.folded(item.dataset.key)
            return folded != item.dataset.key && names.contains(folded)
        }
        return items.filter { !yields($0) } + items.filter(yields)
    }

    func exists(_ item: ImportPlan.Item) -> Bool {
        datasets.definition(of: item.dataset.key)?.source == [catalog] + item.table
    }

    private func importTable(_ item: ImportPlan.Item) async throws(LeibrixError) -> ImportRow {
        var row: ImportRow = ImportRow(catalog, item, exists(item) ? .exists : .created)
        if row.status == .created { try await create(item.dataset, from: item.table) }
        // One that follows its source may have gained a column of a new type.
        if row.status == .created || datasets.definition(of: item.dataset.key)?.onSchemaChange == .follow {
            for type in enums[DefinitionImport.path(item.table)] ?? [] { try await create(type, beside: item.dataset) }
        }
        let indexed: [String] = sourceIndexes[item.table] ?? []
        if datasets.definition(of: item.dataset.key)?.sourceIndexes != indexed {
            // While a new version loads, the definition cannot change. The next import tries again.
            do throws(LeibrixError) { try await datasets.setSourceIndexes(indexed, of: item.dataset.key) } catch {
                guard [.objectInUse, .serializationFailure].contains(error.code) else { throw error }
            }
        }
        row.dataset = datasets.definition(of: item.dataset.key)
        if row.status == .created { row.reason = row.dataset?.privacyNotice(options: options)?.message }
        if row.status == .exists { row.reason = await renewTypes(of: item) }
        return row
    }

    /// The row of a view or table that an earlier import has loaded as a dataset.
    func earlierCopy(_ item: ImportPlan.Item) async -> ImportRow {
        let followsClock: Bool = datasets.definition(of: item.dataset.key)?.postgres.followsClock == true
        let reasons: [String?] = [
            ImportRow.copied, followsClock ? ImportRow.clockCaveat : nil, await renewTypes(of: item),
        ]
        return ImportRow(catalog, item, .exists, reasons.compactMap(\.self).joined(separator: ". "))
    }

    /// Gives an earlier dataset a version with a mirror's types. Returns why it keeps its own.
    private func renewTypes(of item: ImportPlan.Item) async -> String? {
        guard addsTypes, let spec = datasets.definition(of: item.dataset.key), spec.dialect == .postgres,
            !spec.postgres.keepsTypes
        else { return nil }
        do throws(LeibrixError) {
            let option = SpecOption(PostgresOptions.typesOption, true)
            try await context.server.datasets?.alterDataset(item.dataset.key, options: [option])
            return nil
        } catch { return "Its ranges and addresses stay text: " + ImportRow.reason(error) }
    }

    /// Loads what cannot be a view or a mirror. Like those, it starts without grants.
    func copy(
        _ item: ImportPlan.Item, because reason: String, else status: ImportRow.Status, followsClock: Bool = false,
        _ control: StatementControl
    )
        async throws(LeibrixError) -> ImportRow
    {
        var closed: DatasetImport = self
        closed.isCopy = true
        if followsClock { closed.options.append(SpecOption(PostgresOptions.clockOption, true)) }
        if !options.contains(where: { $0.name == "private" }) { closed.options.append(SpecOption("private", true)) }
        do throws(LeibrixError) {
            var row: ImportRow = try await closed.importTable(item)
            row.reason = "\(ImportRow.copied): \(reason)" + (followsClock ? ". " + ImportRow.clockCaveat : "")
            return row
        } catch {
            try control.check()
            return ImportRow(catalog, item, status, "\(reason). As a dataset: \(ImportRow.reason(error))")
        }
    }

    /// Views are created by other sessions, which see only what is committed.
    private func define(_ statements: [String]) async throws(LeibrixError) {
        guard keepsDefinitions else { return try await context.run(statements) }
        try await context.server.runInBackground(statements, as: context.user.name, named: "import datasets")
        context.tables?.renewDefinitions()
    }

    /// Queries can then cast to it. If its name is taken, the dataset's column has only the labels.
    private func create(_ type: SourceEnum, beside dataset: DatasetName) async throws(LeibrixError) {
        let known = context.tableCatalog
        let schema = type.schema != type.table[0] && known.hasSchema(type.schema) ? type.schema : dataset.schema
        let name = type.name.lowercased()
        guard !known.types.contains(where: { $0.schema == schema && $0.name.lowercased() == name }),
            known.lookup(schema: schema, name: type.name) == nil, !type.labels.contains(""),
            (try? ColumnType(TypeName(name: name, position: request.source.position))) == nil
        else { return }
        let labels = type.labels.map(sqlString).joined(separator: ", ")
        try await define(["CREATE TYPE \(sqlIdentifier(schema)).\(sqlIdentifier(type.name)) AS ENUM (\(labels))"])
    }

    private func create(_ name: DatasetName, from table: [String]) async throws(LeibrixError) {
        if !context.tableCatalog.hasSchema(name.schema) {
            // The datasets' own grants decide who reads them, as in the schema public.
            let schema = sqlIdentifier(name.schema)
            try await define([
                "CREATE SCHEMA IF NOT EXISTS \(schema)", "GRANT USAGE ON SCHEMA \(schema) TO PUBLIC",
            ])
        }
        try context.names.requireFree(name, at: request.source.position)
        let claimed: ClaimedNames = try context.claim(dataset: name)
        defer { claimed.release() }
        let readers = DatasetSpec.readersOption(in: name.schema, creator: context.user.name, context.tableCatalog)
        try await datasets.importDataset(
            name.key, source: [catalog] + table, options: options + [readers], dependsOnRowsOnly: isCopy)
    }
}

extension DatasetSpec {
    /// For a new dataset that is private although its options did not ask for that.
    func privacyNotice(options: [SpecOption]) -> LeibrixError? {
        guard access.isPrivate, !options.contains(where: { $0.name.lowercased() == "private" }) else {
            return nil
        }
        return LeibrixError(
            .permissionDenied, "dataset \"\(qualifiedName)\" is private, since its source has row-level security",
            hint: "Repeat the source's policies with CREATE POLICY, and then GRANT SELECT.", sqlState: "00000")
    }
}
