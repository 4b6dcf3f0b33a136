internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore
internal import SessionDefinitions

/// Keys and checks in CREATE DATASET and ALTER DATASET: their names, and what they reference.
struct DatasetKeyHandler: StatementWork {
    let context: StatementContext

    private var specs: [DatasetSpec] { context.datasetDirectory.all.map(\.spec) }

    /// The options of a definition, with its keys and its checks as two of them. A preview's foreign key may
    /// reference what is yet to be created.
    func options(of create: CreateDataset, isPreview: Bool = false) throws(LeibrixError) -> [SpecOption] {
        let dataset = try context.names.createdDataset(create.name)
        let readers = DatasetSpec.readersOption(in: dataset.schema, creator: context.user.name, context.tableCatalog)
        let options: [SpecOption] = create.options.map(\.spec) + [readers]
        guard !create.keys.isEmpty else { return options }
        // The primary key comes first, since a foreign key may reference it.
        let isPrimary = { (key: ConstraintSyntax) in if case .primaryKey = key.kind { true } else { false } }
        var keys: [DatasetConstraint] = []
        for key in create.keys.filter(isPrimary) + create.keys.filter({ !isPrimary($0) && $0.checkText == nil }) {
            keys.append(try resolve(key, of: dataset, beside: keys, isPreview: isPreview))
        }
        var checks: [DatasetCheck] = []
        for syntax in create.keys {
            let taken: [String] = keys.map(\.name) + checks.map(\.name) + create.keys.compactMap(\.name?.name)
            if let check = Self.check(syntax, of: dataset, taken: taken) { checks.append(check) }
        }
        return options + [DatasetConstraint.option(keys), DatasetCheck.option(checks)]
    }

    /// Returns notices.
    func alter(_ name: SQLSyntax.ObjectName, _ change: DatasetStatement.KeyChange, _ datasets: any DatasetDefinitions)
        async throws(LeibrixError) -> [LeibrixError]
    {
        let dataset = try context.names.requireDataset(name)
        let spec: DatasetSpec? = datasets.definition(of: dataset.key)
        let (keys, names) = (spec?.allConstraints ?? [], spec?.constraintNames ?? [])
        switch change {
        case .add(let syntax):
            let isImmediate: Bool = context.isOnlyChange
            try await context.stoppable(waitsForLoad: true) { (check) async throws(LeibrixError) in
                let datasets: any DatasetDefinitions = datasets.stoppable(by: check)
                if let new = Self.check(syntax, of: dataset, taken: names) {
                    return try await datasets.addCheck(new, to: dataset.key)
                }
                let key: DatasetConstraint = try resolve(syntax, of: dataset, beside: keys)
                try await datasets.addConstraint(key, to: dataset.key)
                if isImmediate { dropOnFailure(key, of: dataset) }
            }
        case .drop(let written?, _) where spec?.quality.checks.contains { $0.name == written.name } == true:
            try await datasets.dropCheck(written.name, of: dataset.key)
        case .drop(let written, let ifExists):
            guard let key = keys.first(where: { written == nil ? $0.isPrimary : $0.name == written?.name }) else {
                let what = written.map { "constraint \"\($0.name)\"" } ?? "the primary key"
                let message = "\(what) of dataset \"\(dataset)\" does not exist"
                if ifExists { return [LeibrixError(.undefinedObject, message + ", skipping", sqlState: "00000")] }
                let hint = names.isEmpty ? "It has no keys." : "It has: \(names.joined(separator: ", "))."
                throw LeibrixError(.undefinedObject, message, hint: hint, position: written?.position)
            }
            try await datasets.dropConstraint(key.name, of: dataset.key)
        }
        return []
    }

    /// A pipeline may go on, and fail.
    private func dropOnFailure(_ key: DatasetConstraint, of dataset: DatasetName) {
        context.work.undo.steps.append { [stored = context.server.datasets] () async throws(LeibrixError) in
            try await (stored as? any DatasetDefinitions)?.dropConstraint(key.name, of: dataset.key)
        }
    }

    /// nil for a key.
    private static func check(_ syntax: ConstraintSyntax, of dataset: DatasetName, taken: [String]) -> DatasetCheck? {
        syntax.checkText.map { condition in
            let name: String = syntax.name?.name ?? freeName(MadeName([], "check"), for: dataset, taken.contains)
            return DatasetCheck(name: name, condition: condition)
        }
    }

    /// `siblings` are the dataset's other keys.
    private func resolve(
        _ syntax: ConstraintSyntax, of dataset: DatasetName, beside siblings: [DatasetConstraint],
        isPreview: Bool = false
    ) throws(LeibrixError) -> DatasetConstraint {
        switch syntax.kind {
        case .primaryKey(let columns):
            // It is shown with an index of its name, which is unique in the schema.
            let neighbours = specs.filter { $0.qualifiedName.schema == dataset.schema && $0.name != dataset.key }
            let isTaken = { (name: String) in
                context.names.isTaken(name, in: dataset.schema) || neighbours.contains { $0.primaryKey?.name == name }
            }
            if let name = syntax.name, isTaken(name.name) {
                throw LeibrixError(
                    .duplicateRelation, "relation \"\(name.name)\" already exists", hint: "Choose another name.",
                    position: name.position)
            }
            let name = syntax.name?.name ?? Self.freeName(MadeName([], "pkey"), for: dataset, isTaken)
            return DatasetConstraint(name: name, columns: columns.map(\.name))
        case .foreignKey(let columns, let target):
            let made = MadeName(columns.map(\.name), "fkey")
            let name = syntax.name?.name ?? Self.freeName(made, for: dataset, siblings.map(\.name).contains)
            var (table, referenced): ([String], [String])
            do throws(LeibrixError) {
                (table, referenced) = try referencedKey(target, from: dataset, siblings.first(where: \.isPrimary))
            } catch  where isPreview {
                let (schema, last) = try context.names.split(target.table)
                table = [schema ?? TableCatalog.publicSchema, last.name]
                referenced = target.columns.isEmpty ? columns.map { _ in "" } : target.columns.map(\.name)
            }
            return DatasetConstraint(
                name: name, columns: columns.map(\.name), referencedTable: table, referencedColumns: referenced)
        default: throw LeibrixError(.internal, "a dataset has only primary and foreign keys")
        }
    }

    private static func freeName(_ wanted: MadeName, for dataset: DatasetName, _ isTaken: (String) -> Bool) -> String {
        var (name, number) = (wanted.spelled(for: dataset.name), 0)
        while isTaken(name) {
            number += 1
            name = wanted.spelled(for: dataset.name, number: number)
        }
        return name
    }

    /// The schema and name of a dataset or table, and the columns of one of its keys.
    private func referencedKey(_ target: ForeignKeySyntax, from dataset: DatasetName, _ ownKey: DatasetConstraint?)
        throws(LeibrixError) -> (table: [String], columns: [String])
    {
        let written = target.columns.map(\.name)
        let (schema, last) = try context.names.split(target.table)
        let isSelf = DatasetName(schema: schema ?? TableCatalog.publicSchema, name: last.name) == dataset
        let parent = try context.names.unshadowedDataset(target.table)
        let path: [String]
        let found: [String]?
        if parent == nil, case .table(let id)? = try context.names.lookup(target.table),
            let table = context.tableCatalog.table(id), !table.isTemporary
        {
            path = [table.schema, table.name]
            found =
                written.isEmpty
                ? table.primaryKey.map { table.columnNames($0.columns) } : table.key(on: written).map { _ in written }
        } else if let parent = parent ?? (isSelf ? dataset : nil) {
            path = [parent.schema, parent.name]
            let key = parent == dataset ? ownKey : specs.first { $0.name == parent.key }?.primaryKey
            let folded = { (names: [String]) in names.map(ColumnDefinition.folded).sorted() }
            found = written.isEmpty ? key?.columns : folded(key?.columns ?? []) == folded(written) ? written : nil
        } else {
            throw LeibrixError(
                .undefinedRelation, "there is no dataset or permanent table \"\(target.table.text)\"",
                hint: "A foreign key references a dataset, a table or a mirror.", position: target.table.position)
        }
        guard let columns = found else {
            let what = written.isEmpty ? "primary key" : "unique constraint matching given keys"
            throw LeibrixError(
                .invalidOption, "there is no \(what) for referenced table \"\(target.table.text)\"",
                hint: "Give it a primary key first.", position: target.table.position, sqlState: "42830")
        }
        return (path, columns)
    }
}
