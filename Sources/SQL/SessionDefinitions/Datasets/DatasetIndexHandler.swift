internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore

/// CREATE INDEX on a dataset, and DROP INDEX of such an index. Its name is in the dataset's schema, beside those of
/// tables and their indexes. Like every change of a dataset, it is for administrators.
struct DatasetIndexHandler: StatementWork {
    let context: StatementContext

    /// nil for a statement that concerns no dataset's index.
    func perform(_ statement: TableStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution? {
        guard context.server.datasets is any DatasetDefinitions else { return nil }
        switch statement {
        case .createIndex(let create):
            guard let dataset = try context.names.unshadowedDataset(create.table) else { return nil }
            return try await context.administering(parsed, tag: statement.tag) { () async throws(LeibrixError) in
                try context.privileges.authorize(tag: statement.tag, isTransactional: true)
                return try await createIndex(create, on: dataset, context.requireDatasetDefinitions())
            }
        case .drop(let drop) where drop.kind == .index:
            let owners = try drop.names.map { name throws(LeibrixError) in try context.names.dataset(withIndex: name) }
            guard owners.contains(where: { $0 != nil }) else { return nil }
            return try await context.administering(parsed, tag: statement.tag) { () async throws(LeibrixError) in
                try context.privileges.authorize(tag: statement.tag, isTransactional: true)
                return try await dropIndexes(drop, of: owners, context.requireDatasetDefinitions())
            }
        default: return nil
        }
    }

    /// Returns notices.
    private func createIndex(_ create: CreateIndex, on dataset: DatasetName, _ datasets: any DatasetDefinitions)
        async throws(LeibrixError) -> [LeibrixError]
    {
        let column = try Self.column(of: create).name
        if let name = create.name, context.names.isTaken(name.name, in: dataset.schema) {
            let message = "relation \"\(name.name)\" already exists"
            if create.ifNotExists { return [LeibrixError(.duplicateRelation, message + ", skipping")] }
            throw LeibrixError(.duplicateRelation, message, hint: "Choose another name.", position: name.position)
        }
        let name = create.name?.name ?? freeName(for: column, of: dataset)
        try await context.stoppable(waitsForLoad: true) { (check) async throws(LeibrixError) in
            try await datasets.stoppable(by: check).createIndex(name, on: dataset.key, column: column)
        }
        return []
    }

    /// Throws for whatever an index of a dataset cannot be.
    private static func column(of create: CreateIndex) throws(LeibrixError) -> Identifier {
        func refusal(_ what: String, _ hint: String) -> LeibrixError {
            LeibrixError(.notSupported, "an index on a dataset cannot \(what)", hint: hint, position: create.position)
        }
        if create.isUnique || create.nullsNotDistinct {
            throw refusal("be unique", "A dataset has the rows of its source: enforce uniqueness there.")
        }
        guard create.keys.count == 1, let key = create.keys.first, create.include.isEmpty else {
            throw refusal("have several columns", "Create an index for each column that queries filter selectively.")
        }
        guard let column = key.column else { throw refusal("have an expression", "Index a column.") }
        if create.condition != nil { throw refusal("be partial", "Leave WHERE out.") }
        if key.isDescending || key.nullsFirst != nil || key.operatorClass != nil {
            throw refusal("have an order or an operator class", "It serves = and IN. Name the column alone.")
        }
        guard ["btree", "hash"].contains(create.method) else {
            throw refusal("use access method \"\(create.method)\"", "Leave USING out.")
        }
        return column
    }

    private func freeName(for column: String, of dataset: DatasetName) -> String {
        let wanted = MadeName([column], "idx")
        var (name, number) = (wanted.spelled(for: dataset.name), 0)
        while context.names.isTaken(name, in: dataset.schema) {
            number += 1
            name = wanted.spelled(for: dataset.name, number: number)
        }
        return name
    }

    /// `owners` has the dataset of each name, if any. Every name is checked before the first index is dropped.
    private func dropIndexes(_ drop: DropRelations, of owners: [DatasetName?], _ datasets: any DatasetDefinitions)
        async throws(LeibrixError) -> [LeibrixError]
    {
        var notices: [LeibrixError] = []
        for (name, owner) in zip(drop.names, owners) where owner == nil {
            if case .index? = try context.names.lookup(name) {
                throw LeibrixError(
                    .notSupported, "indexes of tables and of datasets cannot be dropped together",
                    hint: "Drop \"\(name.text)\" in a statement of its own.", position: name.position)
            }
            guard drop.ifExists, try context.names.lookup(name) == nil else {
                throw try context.names.missing(name, wanted: "index")
            }
            notices.append(
                LeibrixError(.undefinedRelation, "index \"\(name.text)\" does not exist, skipping", sqlState: "00000"))
        }
        for case (let name, let owner?) in zip(drop.names, owners) {
            try await datasets.dropIndex(name.last.name, of: owner.key)
        }
        return notices
    }
}
