internal import Acceleration
internal import Base
internal import Catalog
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import SessionDefinitions
internal import TableEngine

/// CREATE ROLLUP and DROP ROLLUP. A rollup's name is unique in its tenant.
struct RollupHandler: StatementWork {
    let context: StatementContext

    /// Returns a notice.
    func run(_ statement: RollupStatement, _ datasets: any DatasetAdministration) async throws(LeibrixError)
        -> LeibrixError?
    {
        let name = statement.name
        let owner = datasets.dataset(withRollup: name.name)
        guard let (target, sql) = statement.definition.map({ ($0.dataset, $0.query) }) else {
            guard let owner else {
                let hint = "leibrix.rollups lists them. Automatic rollups go when they stop paying."
                return try refuse(
                    statement, LeibrixError(.undefinedObject, "rollup \"\(name.name)\" does not exist", hint: hint))
            }
            try await set(nil, named: name.name, on: owner, datasets)
            return nil
        }
        guard owner == nil else {
            return try refuse(
                statement,
                LeibrixError(
                    .duplicateObject, "rollup \"\(name.name)\" already exists", hint: "DROP ROLLUP removes it."))
        }
        let key = try context.names.requireDataset(target).key
        let unready: LeibrixError? = datasets.notReady(key)
        // Alone, the statement reports whether the rollup can be built, and that needs the rows.
        if let unready, context.isOnlyChange { throw unready }
        let facts = try await context.withStandIns(for: sql, and: unready == nil ? nil : key) {
            () async throws(LeibrixError) in try await bind(sql, at: statement.definition?.position ?? 1)
        }
        let shown = DatasetName(key: key).description
        guard let facts, facts.relations.contains(where: { $0.isDataset && $0.shownName == shown }) else {
            throw LeibrixError(
                .notSupported, "the query of a rollup must read its dataset", hint: "Write FROM \(target.last.name).",
                position: target.position)
        }
        let rollup = DatasetSpec.Rollup(sql: sql, definition: try facts.rollupDefinition())
        try await set(rollup, named: name.name, on: key, datasets)
        return nil
    }

    /// Alone it takes effect at once, and is undone if a pipeline goes on and fails.
    private func set(
        _ rollup: DatasetSpec.Rollup?, named name: String, on key: String, _ datasets: any DatasetAdministration
    ) async throws(LeibrixError) {
        let isImmediate: Bool = context.isOnlyChange
        let earlier: DatasetSpec.Rollup? = (datasets as? any DatasetDefinitions)?.definition(of: key)?.rollups[name]
        try await datasets.setRollup(rollup, named: name, on: key)
        guard isImmediate else { return }
        context.work.undo.steps.append { () async throws(LeibrixError) in
            try await datasets.setRollup(earlier, named: name, on: key)
        }
    }

    /// With IF EXISTS or IF NOT EXISTS the error is a notice.
    private func refuse(_ statement: RollupStatement, _ error: LeibrixError) throws(LeibrixError) -> LeibrixError {
        guard statement.isLenient else { throw error }
        return LeibrixError(error.code, error.message + ", skipping")
    }

    private func bind(_ sql: String, at position: Int) async throws(LeibrixError) -> QueryFacts? {
        do throws(LeibrixError) {
            let plan = try await context.planner.enginePlan(context.server.parsed.parse(sql), [], tag: "SELECT")
            let (text, profile) = (plan.text(session: context.describing()), context.profile)
            let token: UInt64 = context.work.definitions == 0 ? 0 : try context.tableTransaction().scanToken
            return try await context.tracked { (control) async throws(LeibrixError) in
                try await context.server.engine.withExecutor(profile, scanToken: token, control) {
                    (executor) throws(LeibrixError) in try executor.declarationFacts(text.sql)
                }
            }
        } catch {
            var error = error
            error.position = error.position.map { $0 + position - 1 }
            throw error
        }
    }
}
