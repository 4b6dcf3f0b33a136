internal import Base
internal import Catalog
internal import Columnar
internal import DatasetEngine
internal import SQLSyntax
internal import SessionCore

/// One IMPORT DATASETS. Each table is a statement of its own: it stays, or fails, whatever becomes of the others.
struct DatasetImport {
    let context: StatementContext
    let datasets: any DatasetDefinitions
    let request: DatasetStatement.Import

    private var catalog: String { request.source.parts[0].name }
    private var options: [SpecOption] {
        let given = request.options.map(\.spec)
        return given.contains { $0.name.lowercased() == "dialect" }
            ? given : given + [SpecOption("dialect", "postgres")]
    }

    /// A row for each table.
    func run(_ control: StatementControl) async throws(LeibrixError) -> [[String?]] {
        // A wrong option is the statement's error, not every table's.
        _ = try DatasetSpec.make(
            tenant: context.user.tenant, name: catalog, source: [catalog, catalog], options: options)
        let tables = try await datasets.tables(in: request.source)
        let plan = ImportPlan(
            datasets.catalog(catalog)?.type ?? .files, namespace: request.source.parts.dropFirst().map(\.name),
            schema: request.schema.flatMap { $0.name == "main" ? nil : $0.name } ?? TableCatalog.publicSchema,
            keepsNamespaces: request.schema == nil)
        var pending = try plan.items(
            tables, limitTo: request.limitTo.map { $0.parts.map(\.name) },
            except: request.except.map { $0.parts.map(\.name) })
        let enums = Dictionary(grouping: try await datasets.enums(of: catalog), by: \.table)
        var report: [[String?]] = []
        while !pending.isEmpty {
            try control.check()
            let (table, name) = pending.removeFirst()
            let names: [String?] = [([catalog] + table).joined(separator: "."), name.description]
            do throws(LeibrixError) {
                let exists = datasets.definition(of: name.key)?.source == [catalog] + table
                if !exists {
                    try await create(name, from: table)
                    for type in enums[table.count == 1 ? ["public"] + table : table] ?? [] {
                        try await create(type, beside: name)
                    }
                }
                let spec = datasets.definition(of: name.key)
                let note: String? = exists ? nil : spec?.privacyNotice(options: options)?.message
                report.append(
                    names + [exists ? "EXISTS" : "CREATED", spec?.timeColumn, spec?.granularity?.description, note])
            } catch {
                try control.check()
                // A folder of unrelated files has turned out to be a namespace.
                if error.code == .ambiguousName, let inside = try? await datasets.tables(of: catalog, in: table),
                    !inside.isEmpty
                {
                    pending = try plan.items(inside) + pending
                } else {
                    datasets.noteFailedImport(of: [catalog] + table, as: name, error)
                    let status: String = error.level == .warning ? "SKIPPED" : "FAILED"
                    report.append(names + [status, nil, nil, error.message + (error.hint.map { ". " + $0 } ?? "")])
                }
            }
        }
        return report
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
        try await context.run(["CREATE TYPE \(sqlIdentifier(schema)).\(sqlIdentifier(type.name)) AS ENUM (\(labels))"])
    }

    private func create(_ name: DatasetName, from table: [String]) async throws(LeibrixError) {
        if !context.tableCatalog.hasSchema(name.schema) {
            // The datasets' own grants decide who reads them, as in the schema public.
            let schema = sqlIdentifier(name.schema)
            try await context.run([
                "CREATE SCHEMA IF NOT EXISTS \(schema)", "GRANT USAGE ON SCHEMA \(schema) TO PUBLIC",
            ])
        }
        try context.names.requireFree(name, at: request.source.position)
        try await datasets.importDataset(name.key, source: [catalog] + table, options: options)
    }
}

extension DatasetSpec {
    /// For a new dataset that is private although its options did not ask for that.
    func privacyNotice(options: [SpecOption]) -> LeibrixError? {
        guard !access.revoked.isEmpty, !options.contains(where: { $0.name.lowercased() == "private" }) else {
            return nil
        }
        return LeibrixError(
            .permissionDenied, "dataset \"\(qualifiedName)\" is private, since its source has row-level security",
            hint: "Repeat the source's policies with CREATE POLICY, and then GRANT SELECT.", sqlState: "00000")
    }
}
