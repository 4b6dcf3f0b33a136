package import Base
internal import Catalog
internal import SQLSyntax
package import SessionCore

/// What statements on schemas and relations do to datasets.
struct DatasetDependents: StatementWork {
    let context: StatementContext

    /// COMMENT ON TABLE or COLUMN, where the name is a dataset's.
    func comment(on name: SQLSyntax.ObjectName, column: Identifier?, text: String?) async throws(LeibrixError) {
        let tag: String = DatasetStatement.comment(name, column: column, text: text).tag
        try context.privileges.authorize(tag: tag, isTransactional: true)
        let datasets = try context.requireDatasetDefinitions()
        try await context.stoppable(waitsForLoad: true) { (check) async throws(LeibrixError) in
            try await datasets.stoppable(by: check).comment(
                on: context.names.requireDataset(name).key, column: column?.name, text: text)
        }
    }

    /// For ALTER SCHEMA … RENAME. Each moves at once, and moves back if the statement or its commit fails.
    func moveDatasets(from old: String, to new: String) async throws(LeibrixError) {
        for dataset in context.names.datasets where dataset.schema == old {
            let moved = DatasetName(schema: new, name: dataset.name)
            context.work.undo.steps.append { [context] () async throws(LeibrixError) in
                try await context.run(["ALTER DATASET \(moved.sql) SET SCHEMA \(sqlIdentifier(old))"])
            }
            try await context.run(["ALTER DATASET \(dataset.sql) SET SCHEMA \(sqlIdentifier(new))"])
        }
    }

    /// Before DROP SCHEMA.
    func dropDatasets(in schemas: Set<String>, cascade: Bool) async throws(LeibrixError) {
        var left = context.names.datasets.filter { schemas.contains($0.schema) }
        while !left.isEmpty {
            // One that a policy reads goes after that policy's dataset.
            let dataset = left.remove(
                at: left.firstIndex { (try? PolicyGuard(context).refuse(dropOf: $0)) != nil } ?? 0)
            guard cascade else { throw DropHandler.depended("schema \(dataset.schema)", "dataset \(dataset.name)") }
            try await context.run(["DROP DATASET \(dataset.sql)"])
        }
    }
}

extension StatementContext {
    package func requireDatasetDefinitions() throws(LeibrixError) -> any DatasetDefinitions {
        guard let definitions = datasetsForChange() as? any DatasetDefinitions else {
            throw LeibrixError(
                .notSupported, "this database has no datasets",
                hint: "Connect to database \(SQLServerConfiguration.firstDatabase).")
        }
        return definitions
    }
}
