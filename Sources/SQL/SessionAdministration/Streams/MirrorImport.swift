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

    let context: StatementContext
    let datasets: any DatasetDefinitions
    let request: DatasetStatement.Import

    private typealias Listed = (path: [String], isImplied: Bool, isView: Bool, mirror: DatasetName?)

    private var catalog: String { request.source.parts[0].name }
    private var namespace: [String] { request.source.parts.dropFirst().map(\.name) }

    /// A row for each table.
    func run(_ control: StatementControl) async throws(LeibrixError) -> [[String?]] {
        let (mirrors, options) = (try MirrorHandler(context).administration(), request.options.map(\.spec))
        try mirrors.checkImport(options, isLimited: !request.limitTo.isEmpty)
        guard context.tables?.hasDefined != true else {
            throw LeibrixError(
                .failedTransaction, "IMPORT MIRRORS cannot follow definitions of tables in one query",
                hint: "Send it as a query of its own.", sqlState: "25001")
        }
        let listed = try await mirrors.importableTables(of: catalog, options: options, check: control.check)
        let items = try plan(listed)
        let existing = Dictionary(listed.compactMap { table in table.mirror.map { (table.path, $0) } }) { $1 }
        var failures: [[String]: LeibrixError] = [:]
        var wanted: [ImportPlan.Item] = []
        if !items.isEmpty { try await context.server.configuration.cluster?.requireHome() }
        for item in items where existing[item.table] == nil {
            try control.check()
            do throws(LeibrixError) {
                try await prepare(item.dataset)
                wanted.append(item)
            } catch { failures[item.table] = error }
        }
        let errors = try await mirrors.create(
            wanted, from: catalog, owner: context.user.name, options: options, check: control.check)
        for (item, error) in zip(wanted, errors) { failures[item.table] = error }
        let chosen = Set(items.map(\.table))
        let others = listed.filter { $0.isImplied && $0.path.starts(with: namespace) && !chosen.contains($0.path) }
        try await mirrors.follow(
            [catalog] + namespace, into: request.schema?.name, except: request.except.isEmpty ? [] : others.map(\.path),
            owner: context.user.name, options: options, check: control.check)
        let views = Set(listed.filter(\.isView).map(\.path))
        return items.map { table, name -> [String?] in
            let source = ([catalog] + table).joined(separator: ".")
            if let mirror = existing[table] { return [source, mirror.description, "EXISTS", nil] }
            guard let error = failures[table] else { return [source, name.description, "CREATED", nil] }
            let status = error.level == .warning ? "CREATED" : views.contains(table) ? "SKIPPED" : "FAILED"
            return [source, name.description, status, error.message + (error.hint.map { ". " + $0 } ?? "")]
        }
    }

    /// For the rows of `run` that were created with a caveat.
    static func notices(for rows: [[String?]]) -> [LeibrixError] {
        rows.compactMap { row in
            guard row[2] == "CREATED", let name = row[1], let caveat = row[3] else { return nil }
            return LeibrixError(.notSupported, "view \"\(name)\" is imported, but \(caveat)", sqlState: "00000")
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
