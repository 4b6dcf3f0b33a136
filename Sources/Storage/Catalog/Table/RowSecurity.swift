/// The row policies of a table, materialized view or dataset, and whether they apply.
package struct RowSecurity: Sendable, Hashable {
    package static let policiesMax: Int = 256
    package static let conditionBytesMax: Int = 4_096

    /// ENABLE ROW LEVEL SECURITY. Without it the policies are stored and have no effect.
    package var isEnabled = false
    /// FORCE ROW LEVEL SECURITY: the policies apply to the owner too.
    package var isForced = false
    package var policies: [String: TablePolicy] = [:]

    package init() {}

    package var isEmpty: Bool { !isEnabled && !isForced && policies.isEmpty }

    /// Those for one of the roles or for PUBLIC, in the order of their names.
    package func policies(for roles: Set<String>) -> [(name: String, policy: TablePolicy)] {
        policies.filter { $1.roles.contains(PrivilegeGrant.everybody) || !$1.roles.isDisjoint(with: roles) }
            .sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// What a row must meet: one of the permissive policies, which come first and have no name, and each restrictive
    /// one. Without a permissive policy no row does.
    package static func combine(_ conditions: [(name: String, isRestrictive: Bool, sql: String)])
        -> [(name: String, sql: String)]
    {
        let permissive: [String] = conditions.filter { !$0.isRestrictive }.map { "(\($0.sql))" }
        guard !permissive.isEmpty else { return [("", "false")] }
        return [("", permissive.joined(separator: " OR "))]
            + conditions.filter(\.isRestrictive).map { ($0.name, $0.sql) }
    }

    /// The name of a policy that is for the role.
    package func policy(for role: String) -> String? { policies.filter { $0.value.roles.contains(role) }.keys.min() }
}

package struct TablePolicy: Sendable, Hashable {
    package enum Command: String, Sendable {
        case all = "ALL"
        case select = "SELECT"
        case insert = "INSERT"
        case update = "UPDATE"
        case delete = "DELETE"
    }

    /// An expression as it was written, with what its names meant then.
    package struct Condition: Sendable, Hashable {
        /// In PostgreSQL's dialect, its relations with their schemas.
        package var text: String
        /// The policy's own relation, with the columns that the text names.
        package var own: PolicyDependency
        package var dependencies: [PolicyDependency]
        /// False in a dataset's policy of an earlier release, until its dependencies have been looked up.
        package var isBound: Bool = true

        /// A dataset's policy is part of the dataset's record, so `own` need not identify it.
        package init(onDataset text: String, dependencies: [PolicyDependency]) {
            self.init(text, own: PolicyDependency(.dataset, schema: "", name: ""), dependencies: dependencies)
        }

        package init(_ text: String, own: PolicyDependency, dependencies: [PolicyDependency]) {
            (self.text, self.own, self.dependencies) = (text, own, dependencies)
        }
    }

    package var command: Command
    package var roles: Set<String>
    package var isRestrictive: Bool
    /// USING: for existing rows.
    package var using: Condition?
    /// WITH CHECK: for new rows. Without it they must meet `using`.
    package var check: Condition?

    package init(_ command: Command, roles: Set<String>, isRestrictive: Bool) {
        (self.command, self.roles, self.isRestrictive) = (command, roles, isRestrictive)
    }

    package var conditions: [Condition] { [using, check].compactMap(\.self) }
}

extension TableCatalog {
    /// By name, of the materialized views that the stream host defines. They are stored here and not with the views,
    /// so that they are transactional and stay in force while a view is replaced or rebuilt.
    package var hostViewSecurity: [String: RowSecurity] { schema(Self.publicSchema)?.hostViewSecurity ?? [:] }

    /// Whether any relation has a policy or a setting of row security. O(1).
    package var hasRowSecurity: Bool { !securedRelations.isEmpty || !hostViewSecurity.isEmpty }
}
