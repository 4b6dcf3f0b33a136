internal import Base
internal import Catalog
internal import ColumnBinding
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

extension AccessHandler {
    func perform(_ statement: PolicyStatement, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        guard let dataset = try dataset(statement.relation) else {
            return try await TablePolicyHandler(context).perform(statement, parsed)
        }
        guard statement.check == nil, ["ALL", "SELECT"].contains(statement.command) else {
            throw LeibrixError(
                .notSupported, "a policy for changes is not supported on a dataset",
                hint: "Datasets are read-only: write FOR SELECT and USING.")
        }
        if case .setRowSecurity(_, isForced: .some) = statement.action {
            throw LeibrixError(
                .notSupported, "FORCE ROW LEVEL SECURITY is not supported on a dataset",
                hint: "A dataset has no owner: its policies apply to all but administrators.")
        }
        try requireAdministrator(statement.tag, on: dataset)
        var reading: PolicyStatement = statement
        reading.command = TablePolicy.Command.select.rawValue
        let roles = Set<String>(try roles(statement.roles))
        let using: TablePolicy.Condition? =
            if let written = statement.condition { try await checked(written, on: dataset.spec) } else { nil }
        let edit = PolicyEdit(statement: reading, roles: roles, using: using, check: nil)
        return try await context.administering(parsed, tag: statement.tag) { () async throws(LeibrixError) in
            let name: DatasetName = dataset.spec.qualifiedName
            var trial: DatasetAccess = dataset.spec.access
            let notice: String? = try edit.apply(to: &trial, of: name)
            try await change(dataset) { (access) throws(LeibrixError) in _ = try edit.apply(to: &access, of: name) }
            return context.wanted(notice.map { [TablePolicyHandler.notice($0)] } ?? [])
        }
    }

    /// The condition as it is stored, once the engine has planned it.
    private func checked(_ written: String, on spec: DatasetSpec) async throws(LeibrixError) -> TablePolicy.Condition {
        try PolicyBinder(context).requireWrittenCasts(in: written, on: spec.qualifiedName)
        let found = try await PolicyBinder(context).bind(written, on: spec.qualifiedName.name)
        let bound = TablePolicy.Condition(onDataset: found.condition, dependencies: found.dependencies)
        // A dump has an invalid policy as such.
        guard bound.lostColumn == nil else { return bound }
        let condition = PolicyText(bound, on: spec.qualifiedName, context.tableCatalog)
            .enforced(named: "", context.datasetDirectory)
        var trial = AccessProfile(context)
        try trial.add(condition, on: spec, context)
        let (profile, query) = (context.profile.restricted(by: trial), "SELECT 1 FROM \(spec.sqlName)")
        let token = context.work.definitions == 0 ? 0 : try context.tableTransaction().scanToken
        do throws(LeibrixError) {
            try await context.tracked { (control) async throws(LeibrixError) in
                try await context.server.engine.withExecutor(profile, scanToken: token, control) {
                    (executor) throws(LeibrixError) in
                    _ = try executor.connection.prepare(query)
                }
            }
        } catch  where error.code == .undefinedRelation {
            // A dataset that is not READY here is described by its source.
            let portable = try await context.tracked { (control) async throws(LeibrixError) in
                try await PortablePolicies(context: context, control: control, readsRows: false).portable(
                    SQLText(condition))
            }
            _ = try await context.planner.enginePlan(
                context.server.parsed.parse("\(query) WHERE (\(portable))"), [], tag: "SELECT")
        } catch  where error.shows(.nonBooleanPolicy) {
            throw .policyNotBoolean
        } catch {
            var error = context.planner.explained(error)
            error.position = nil
            throw error
        }
        return bound
    }
}

extension LeibrixError {
    static var policyNotBoolean: LeibrixError {
        LeibrixError(
            .typeMismatch, "argument of POLICY must be type boolean", hint: "Write a condition, as in WHERE.",
            sqlState: "42804")
    }
}
