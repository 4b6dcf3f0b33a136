internal import Base
package import Catalog
internal import SQLSyntax

/// The policies of one relation that apply to a restricted user, in the engine's SQL. The session's values are left
/// open, so all sessions of the user share them.
package final class RowRules: Sendable {
    private struct Rule {
        let name: String
        let policy: TablePolicy
        let using: RewrittenSQL?
        let check: RewrittenSQL?
        /// `using` with the bodies of `SettingFunctions`, and the settings that these require.
        let inlined: RewrittenSQL?
        let requiredSettings: Set<String>
    }

    package let relation: SecuredRelation
    /// Equal for two users if the same policies apply to them.
    package let signature: String
    let isVolatile: Bool
    private let rules: [Rule]

    init(_ relation: SecuredRelation, roles: Set<String>, _ catalog: TableCatalog, _ context: StatementContext) {
        rules = relation.security.policies(for: roles).map { name, policy in
            func rewritten(_ condition: TablePolicy.Condition, _ functions: SettingFunctions?) -> RewrittenSQL? {
                let text = condition.enforced(named: name, catalog, context.rightsDirectory, inlining: functions)
                // It was read when it was stored. Should it be unreadable now, no row meets it.
                return (try? AccessProfile.rewritten(text, context)) ?? (try? AccessProfile.rewritten("false", context))
            }
            let functions: SettingFunctions = AccessProfile.settingFunctions(context, owner: relation.owner)
            let inlined: RewrittenSQL? = policy.using.flatMap { rewritten($0, functions) }
            return Rule(
                name: name, policy: policy, using: policy.using.flatMap { rewritten($0, nil) },
                check: policy.check.flatMap { rewritten($0, nil) }, inlined: inlined,
                requiredSettings: functions.requiredSettings)
        }
        self.relation = relation
        signature = JSON(names: [relation.name.key] + rules.map(\.name)).text()
        isVolatile = rules.contains { rule in
            guard rule.policy.command == .all || rule.policy.command == .select else { return false }
            return rule.using.map { AccessProfile.isVolatile($0.assemble { _ in "NULL" }.sql, context) } == true
        }
    }

    /// What an existing row must meet for all these commands, with the session's values as constants.
    func filter(for commands: [TablePolicy.Command], _ context: StatementContext) -> String {
        func using(_ rule: Rule) -> RewrittenSQL? {
            AccessProfile.areSet(rule.requiredSettings, context) ? rule.inlined : rule.using
        }
        return commands.flatMap { command in
            conditions(for: command, using) { AccessProfile.sql($0, context) ?? "NULL" }
        }.map { "(\($0.sql))" }.joined(separator: " AND ")
    }

    /// What a written row must meet. For SELECT that is the policies' USING.
    package func checks(ofNewRowsFor command: TablePolicy.Command) -> [CheckConstraint] {
        conditions(for: command, { command == .select ? $0.using : $0.check ?? $0.using }, session: Self.mark)
            .map { .policy($0.name, $0.sql) }
    }

    /// For the statements that fail on an existing row which the policies would otherwise hide.
    package func checks(ofExistingRowsFor command: TablePolicy.Command) -> [CheckConstraint] {
        conditions(for: command, \.using, session: Self.mark).map { .policy($0.name, $0.sql) }
    }

    /// First the permissive policies together, without a name, then each restrictive one.
    private func conditions(
        for command: TablePolicy.Command, _ side: (Rule) -> RewrittenSQL?, session: (SessionReference) -> String
    ) -> [(name: String, sql: String)] {
        RowSecurity.combine(
            rules.filter { $0.policy.command == command || $0.policy.command == .all }.compactMap { rule in
                side(rule).map { (rule.name, rule.policy.isRestrictive, $0.assemble(session: session).sql) }
            })
    }

    /// As in a filter, a setting that is not set is NULL.
    private static func mark(_ reference: SessionReference) -> String {
        guard case .currentSetting(let name, _) = reference else { return reference.mark }
        return SessionReference.currentSetting(name, missingOK: true).mark
    }
}

extension CheckConstraint {
    /// No constraint that anybody has made. Unlike theirs, its SQL is the engine's already.
    fileprivate static func policy(_ name: String, _ condition: String) -> CheckConstraint {
        CheckConstraint(id: TableID(2), name: name, sql: "(\(condition)) IS TRUE")
    }

    package var isOfPolicy: Bool { id == TableID(2) }
}
