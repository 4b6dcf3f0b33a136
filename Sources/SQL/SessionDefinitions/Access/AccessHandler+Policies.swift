internal import Base
internal import Catalog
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
        let roles = Set(try roles(statement.roles))
        let condition: PolicyBinder.Bound? =
            if let written = statement.condition { try await checked(written, on: dataset.spec) } else { nil }
        return try await context.administering(parsed, tag: statement.tag) { () async throws(LeibrixError) in
            if case .drop(let name, ifExists: true) = statement.action, dataset.spec.access.policies[name] == nil {
                return [LeibrixError(.undefinedObject, "policy \"\(name)\" does not exist, skipping")]
            }
            try await change(dataset) { (access) throws(LeibrixError) in
                if statement.orReplace, case .create(let name, _) = statement.action { access.policies[name] = nil }
                try access.apply(statement.action, roles, condition)
            }
            return []
        }
    }

    /// The condition as it is stored, once the engine has planned it.
    private func checked(_ written: String, on spec: DatasetSpec) async throws(LeibrixError) -> PolicyBinder.Bound {
        let bound = try await PolicyBinder(context).bind(written, on: spec.qualifiedName.name)
        var policy = DatasetAccess.Policy(roles: [], isRestrictive: false, condition: bound.condition)
        policy.dependencies = bound.dependencies
        let condition = PolicyText(policy, on: spec.qualifiedName, context.tableCatalog)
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

extension DatasetAccess {
    fileprivate mutating func apply(
        _ action: PolicyStatement.Action, _ roles: Set<String>, _ bound: PolicyBinder.Bound?
    )
        throws(LeibrixError)
    {
        switch action {
        case .create(let name, let isRestrictive):
            var policy = Policy(
                roles: roles.isEmpty ? [PrivilegeGrant.everybody] : roles, isRestrictive: isRestrictive,
                condition: bound?.condition ?? "false")
            policy.dependencies = bound?.dependencies
            try add(policy, name)
        case .alter(let name):
            var policy = try remove(name)
            if !roles.isEmpty { policy.roles = roles }
            if let bound { (policy.condition, policy.dependencies) = (bound.condition, bound.dependencies) }
            try add(policy, name)
        case .rename(let name, let new): try add(remove(name), new)
        case .drop(let name, _):
            // Dropping the last policy must not show all rows.
            rowSecurity = filtersRows
            _ = try remove(name)
        case .setRowSecurity(let isOn, _): rowSecurity = isOn
        }
    }

    private mutating func add(_ policy: Policy, _ name: String) throws(LeibrixError) {
        guard policies.updateValue(policy, forKey: name) == nil else {
            throw LeibrixError(.duplicateObject, "policy \"\(name)\" already exists", hint: "ALTER POLICY changes it.")
        }
        guard policies.count <= Self.policiesMax else {
            throw LeibrixError(
                .limitExceeded, "a dataset has at most \(Self.policiesMax) policies",
                hint: "One policy serves many users by current_user.")
        }
    }

    private mutating func remove(_ name: String) throws(LeibrixError) -> Policy {
        if let policy = policies.removeValue(forKey: name) { return policy }
        throw LeibrixError(.undefinedObject, "policy \"\(name)\" does not exist", hint: "leibrix.policies lists them.")
    }
}

extension LeibrixError {
    static var policyNotBoolean: LeibrixError {
        LeibrixError(
            .typeMismatch, "argument of POLICY must be type boolean", hint: "Write a condition, as in WHERE.",
            sqlState: "42804")
    }
}
