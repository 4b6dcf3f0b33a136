internal import Base
package import Catalog
internal import DuckDBKit
internal import SQLSyntax

extension StatementContext {
    /// nil for a table that the user reads and writes whole. Whatever bypasses the engine's plans must ask this first.
    package func rowRules(on table: TableID) -> RowRules? {
        user.isAdministrator ? nil : derived.tablePolicies.rules(on: table)
    }

    func profile(for scope: RowScope) -> ExecutionProfile {
        var profile = profile
        guard !profile.rowPolicies.isEmpty else { return profile }
        let policies = derived.tablePolicies
        switch scope {
        case .reader: break
        case .target(let tables, let commands):
            for rules in tables.compactMap(policies.rules) {
                let entry = policies.entry("target", rules, for: commands, self)
                profile.rowPolicies.append(entry)
                profile.key += entry.key
            }
        case .integrity(let tables):
            for rules in policies.own
            where rules.relation.id.map(tables.contains) == true || privileges.owns(rules.relation.owner) {
                let entry = policies.entry("scope 0", rules, for: [.select], self)
                profile.rowPolicies.removeAll { $0 == entry }
                profile.key += "without" + entry.key
            }
        }
        return profile
    }

    /// Whether an error about a table must not show its rows. Without a table, whether that holds for any.
    func hidesRows(of subject: LeibrixError.Subject?) -> Bool {
        guard !user.isAdministrator, !derived.tablePolicies.own.isEmpty else { return false }
        let table = subject.flatMap { tableCatalog.table(schema: $0.schema, name: $0.table) }
        return table.map { rowRules(on: $0.id) != nil } ?? true
    }
}

extension RowPolicy {
    /// Its part of a profile's key.
    var key: String { JSON(names: ["rows", schema, name, condition]).text() }
}
