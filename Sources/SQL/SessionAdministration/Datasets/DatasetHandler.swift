internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore
internal import SessionDefinitions

/// Statements that explore a catalog, or change a catalog or a dataset in place.
struct DatasetHandler: StatementWork {
    let context: StatementContext

    /// Empty for a statement without rows.
    static func columns(of statement: DatasetStatement) -> [ResultColumn] {
        let names: [String] =
            switch statement {
            case .showTables: ["namespace", "name", "source", "datasets"]
            case .showCreate: ["name", "create_statement"]
            case .importDatasets: ["source", "dataset", "status", "time_column", "granularity", "reason"]
            case .importMirrors: ["source", "mirror", "status", "reason"]
            default: []
            }
        return names.map { ResultColumn($0, .varchar) }
    }

    static func plan(_ statement: DatasetStatement, _ parsed: ParsedQuery, _ text: StatementText) -> PreparedStatement {
        PreparedStatement(
            text: text, parameterTypes: [], outcome: .rows(columns(of: statement)), plan: StatementPlan.local(parsed))
    }

    func perform(_ statement: DatasetStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        let columns = Self.columns(of: statement)
        let options: [StatementOption] =
            switch statement {
            case .replace(let create): create.options
            case .importDatasets(let request): request.options
            default: []
            }
        let warnings = context.wanted(options.compactMap(\.retentionWarning))
        guard !columns.isEmpty else {
            return try await context.administering(parsed, tag: statement.tag) { () async throws(LeibrixError) in
                if case .changeKey(let name, let change) = statement {
                    return try await DatasetKeyHandler(context: context).alter(
                        name, change, definitions(for: statement))
                }
                try await apply(statement)
                return warnings
            }
        }
        let rows = try await context.recorded(parsed, route: "control") { control async throws(LeibrixError) in
            try await self.rows(of: statement, control)
        }
        let fields = columns.map { DataType.Field($0.name, $0.type) }
        let batches = stride(from: 0, to: rows.count, by: 1_024).map { start in
            Batch.rows(rows[start...].prefix(1_024).map { $0.map(Value.optional) }, fields)
        }
        var notices = warnings
        if case .importMirrors = statement { notices += context.wanted(MirrorImport.notices(for: rows)) }
        return SQLExecution(columns: columns, batches: batches, tag: .fixed(statement.tag), notices: notices)
    }

    /// The engine, once the user may run the statement.
    private func definitions(for statement: DatasetStatement) throws(LeibrixError) -> any DatasetDefinitions {
        try AdministrationHandler(context).authorize(.dataset(statement))
        if let definitions = try context.datasets(for: .dataset(statement)) as? any DatasetDefinitions {
            return definitions
        }
        return try context.requireDatasetDefinitions()
    }

    private func rows(of statement: DatasetStatement, _ control: StatementControl) async throws(LeibrixError)
        -> [[String?]]
    {
        let datasets = try definitions(for: statement).stoppable(by: control.check)
        switch statement {
        case .showCreate(let name):
            let dataset = try context.names.requireDataset(name)
            return [[dataset.name, datasets.definition(of: dataset.key)?.createStatement]]
        case .showTables(let source):
            let readers = Dictionary(grouping: datasets.datasetNames.compactMap(datasets.definition), by: \.source)
            return try await datasets.tables(in: source).map { table in
                let path = [source.parts[0].name] + table
                return [
                    table.count > 1 ? table.dropLast().joined(separator: ".") : nil, table.last,
                    path.map(sqlIdentifierIfNeeded).joined(separator: "."),
                    readers[path]?.map(\.qualifiedName.description).joined(separator: ", "),
                ]
            }
        case .importDatasets(let request):
            return try await DatasetImport(context, datasets, request).run(control)
        case .importMirrors(let request):
            return try await MirrorImport(context: context, datasets: datasets, request: request).run(control)
        default: return []
        }
    }

    func apply(_ statement: DatasetStatement) async throws(LeibrixError) {
        let datasets = try definitions(for: statement)
        try await context.stoppable(waitsForLoad: true) { (check) async throws(LeibrixError) in
            try await apply(statement, datasets.stoppable(by: check))
        }
    }

    private func apply(_ statement: DatasetStatement, _ datasets: any DatasetDefinitions) async throws(LeibrixError) {
        switch statement {
        case .alterCatalog(let name, let options):
            try await datasets.alterCatalog(name.name, options: options.map(\.spec), replacesAll: false)
        case .replaceCatalog(let name, let options) where datasets.catalog(name.name) == nil:
            try await datasets.createCatalog(name.name, options: options.map(\.spec))
        case .replaceCatalog(let name, let options):
            try await datasets.alterCatalog(name.name, options: options.map(\.spec), replacesAll: true)
        case .replace(let create):
            if let key = try await replace(create, datasets), context.work.creates(dataset: key) {
                try context.showOwnRelations()
            }
        case .rename, .move:
            if let move = try checkedMove(statement) { try await rename(move, datasets) }
        case .comment(let name, let column, let text):
            try await datasets.comment(on: context.names.requireDataset(name).key, column: column?.name, text: text)
        case .showTables, .showCreate, .importDatasets, .importMirrors, .changeKey: break
        }
    }

    /// See `Rehearsal`. `datasets` have a draft, which the caller takes back.
    func rehearse(_ statement: DatasetStatement, _ datasets: any DatasetDefinitions) async throws(LeibrixError) {
        switch statement {
        case .replace(let create): _ = try await replace(create, datasets)
        case .rename, .move: _ = try checkedMove(statement)
        case .importDatasets(let request):
            _ = try DatasetImport.checkedOptions(of: request, named: nil, context, datasets)
            _ = try await DatasetImport.listing(for: request, datasets)
        case .importMirrors(let request) where datasets.catalog(request.source.parts[0].name) == nil:
            _ = try await datasets.tables(in: request.source)
        default: break
        }
    }

    /// Returns the dataset's key, unless it is a new one.
    private func replace(_ create: CreateDataset, _ datasets: any DatasetDefinitions) async throws(LeibrixError)
        -> String?
    {
        let key = try context.names.createdDataset(create.name).key
        let (source, options) = (
            create.source.parts.map(\.name), try DatasetKeyHandler(context: context).options(of: create)
        )
        try context.names.requireTail(create.options)
        guard datasets.definition(of: key) != nil else {
            try await datasets.createDataset(key, source: source, options: options, tenant: context.user.tenant)
            return nil
        }
        try await datasets.replaceDataset(key, source: source, options: options)
        return key
    }

    private typealias Move = (old: DatasetName, new: DatasetName, policies: [AccessChange])

    /// Of RENAME or SET SCHEMA; nil if the dataset stays where it is.
    private func checkedMove(_ statement: DatasetStatement) throws(LeibrixError) -> Move? {
        let (old, new, position): (DatasetName, DatasetName, Int)
        switch statement {
        case .rename(let name, let other):
            old = try context.names.requireDataset(name)
            (new, position) = (DatasetName(schema: old.schema, name: other.name), other.position)
        case .move(let name, let schema):
            old = try context.names.requireDataset(name)
            new = DatasetName(schema: schema.name == "main" ? "public" : schema.name, name: old.name)
            position = schema.position
            if new == old { return nil }
        default: return nil
        }
        try context.names.requireFree(new, at: position)
        try context.names.requireFreeIndexNames(of: old, in: new.schema)
        try DatasetReaders(context: context, dataset: old).requireNoStreams()
        return (old, new, try PolicyGuard(context).changes(renaming: old, to: new))
    }

    private func rename(_ move: Move, _ datasets: any DatasetDefinitions) async throws(LeibrixError) {
        let (old, new, policies) = move
        let claimed: ClaimedNames = try context.claim(dataset: new)
        defer { claimed.release() }
        if context.datasetDirectory.dataset(schema: old.schema, name: old.name)?.spec.access.filtersRows == true {
            // A published page's running statement must notice the rename, even if the name is given back meanwhile.
            try await context.server.datasets?.changeAccess(old.key) { $0.version += 1 }
        }
        try await DatasetReaders(context: context, dataset: old).follow(to: new)
        try await datasets.renameDataset(old.key, to: new.key)
        try await AccessHandler(context).store(policies)
    }
}

extension DatasetDefinitions {
    /// Throws `undefinedSourceTable` for a namespace without tables, which is likely misspelt.
    func tables(in source: SQLSyntax.ObjectName) async throws(LeibrixError) -> [[String]] {
        let (catalog, namespace) = (source.parts[0].name, source.parts.dropFirst().map(\.name))
        let found = try await tables(of: catalog, in: namespace)
        guard found.isEmpty, !namespace.isEmpty else { return found }
        throw LeibrixError(
            .undefinedSourceTable, "\"\(source.text)\" is not a namespace with tables",
            hint: "SHOW TABLES FROM \(catalog) lists all of them.", position: source.position)
    }
}
