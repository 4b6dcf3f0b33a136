internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore

/// What a statement does to the row security of a table, materialized view or dataset, with its names resolved.
struct PolicyEdit: Sendable {
    let statement: PolicyStatement
    let roles: Set<String>
    let using: TablePolicy.Condition?
    let check: TablePolicy.Condition?

    /// Returns the text of a notice.
    func apply(to relation: inout SecuredRelation) throws(LeibrixError) -> String? {
        switch statement.action {
        case .create(let name, let isRestrictive):
            let command = TablePolicy.Command(rawValue: statement.command) ?? .all
            let policy = TablePolicy(command, roles: [PrivilegeGrant.everybody], isRestrictive: isRestrictive)
            if statement.orReplace { relation.security.policies[name] = nil }
            try add(edited(policy, of: relation), name, to: &relation)
            guard !relation.security.isEnabled else { break }
            return "policy \"\(name)\" has no effect until ALTER TABLE \(relation.name) ENABLE ROW LEVEL SECURITY"
        case .alter(let name):
            let policy = try remove(name, from: &relation)
            try add(edited(policy, of: relation), name, to: &relation)
        case .rename(let name, let new):
            let policy = try remove(name, from: &relation)
            try add(policy, new, to: &relation)
        case .drop(let name, let ifExists):
            if ifExists, relation.security.policies[name] == nil {
                return "\(Self.title(name, relation)) does not exist, skipping"
            }
            _ = try remove(name, from: &relation)
        case .setRowSecurity(let isEnabled, let isForced):
            if let isEnabled { relation.security.isEnabled = isEnabled }
            if let isForced { relation.security.isForced = isForced }
        }
        return nil
    }

    /// Unlike a table's, a dataset's first policy turns row security on.
    func apply(to access: inout DatasetAccess, of name: DatasetName) throws(LeibrixError) -> String? {
        var relation = SecuredRelation(dataset: name, access.rowSecurity)
        if case .create = statement.action, !access.isRowSecurityDisabled { relation.security.isEnabled = true }
        let notice: String? = try apply(to: &relation)
        // A DISABLE that only ends what the last policy has left on must not make the next policy useless.
        let isLeftOn: Bool = access.filtersRows && access.rowSecurity.policies.isEmpty
        access.rowSecurity = relation.security
        if case .setRowSecurity(let isEnabled?, _) = statement.action {
            access.isRowSecurityDisabled = !isEnabled && !isLeftOn
        }
        return notice
    }

    private func edited(_ policy: TablePolicy, of relation: SecuredRelation) throws(LeibrixError) -> TablePolicy {
        var policy = policy
        if !roles.isEmpty { policy.roles = roles }
        (policy.using, policy.check) = (using ?? policy.using, check ?? policy.check)
        if policy.check != nil, policy.command == .select || policy.command == .delete {
            throw LeibrixError(.syntax, "WITH CHECK cannot be applied to SELECT or DELETE", hint: "Write USING.")
        }
        if policy.using != nil, policy.command == .insert {
            throw LeibrixError(.syntax, "only WITH CHECK expression allowed for INSERT", hint: "Write WITH CHECK.")
        }
        guard relation.isTable || policy.check == nil && [.all, .select].contains(policy.command) else {
            throw LeibrixError(
                .notSupported, "a policy for changes is not supported on \(relation.title)",
                hint: "Materialized views are read-only: write FOR SELECT and USING.")
        }
        return policy
    }

    private func add(_ policy: TablePolicy, _ name: String, to relation: inout SecuredRelation) throws(LeibrixError) {
        guard relation.security.policies.updateValue(policy, forKey: name) == nil else {
            throw LeibrixError(
                .duplicateObject, "\(Self.title(name, relation)) already exists", hint: "ALTER POLICY changes it.")
        }
        guard relation.security.policies.count <= RowSecurity.policiesMax else {
            throw LeibrixError(
                .limitExceeded, "a \(relation.kind) has at most \(RowSecurity.policiesMax) policies",
                hint: "One policy serves many users by current_user.")
        }
    }

    private func remove(_ name: String, from relation: inout SecuredRelation) throws(LeibrixError) -> TablePolicy {
        if let policy = relation.security.policies.removeValue(forKey: name) { return policy }
        throw LeibrixError(
            .undefinedObject, "\(Self.title(name, relation)) does not exist", hint: "pg_policies lists them.")
    }

    private static func title(_ name: String, _ relation: SecuredRelation) -> String {
        "policy \"\(name)\" for \(relation.kind) \"\(relation.name.name)\""
    }
}
