internal import Analyzer
package import Base
package import Catalog
internal import ControlStore
package import DuckDBKit
package import SQLSyntax
internal import Visitors

/// What a user's grants and row policies make of datasets and tables. The session's values stand in the conditions
/// as constants, so users who see the same rows and columns share plans and cached results.
package struct AccessProfile: Sendable {
    package internal(set) var policies: [RowPolicy] = []
    var trust: Trust = Trust()
    /// Empty for a user who reads everything.
    var key = ""
    /// A condition calls now() or the like.
    var isVolatile = false
    var tables = TablePolicies.unrestricted

    init() {}

    package init(_ context: StatementContext) {
        tables = TablePolicies.of(context)
        defer {
            if !policies.isEmpty { trust = Trust(context) }
            key += trust.key
        }
        if tables !== TablePolicies.unrestricted {
            (policies, isVolatile) = (tables.entries(context), tables.isVolatile)
            // Plans of changes also hold the policies for INSERT, UPDATE and DELETE.
            key = (policies.map(\.key) + tables.own.map(\.signature)).joined()
        }
        if context.session.token?.hidesRows == true {
            (policies, key) = (policies + [RowPolicy(schema: "", name: "", condition: "-- guard\n")], key + "guard")
        }
        let restricted = context.user.isAdministrator ? [] : context.rightsDirectory.restricted
        guard !restricted.isEmpty else { return }
        let requester: Requester = context.privileges.requester
        for spec in restricted {
            if let names = spec.access.rights.decide(.select, for: requester).columns.names {
                key += JSON(names: ["columns", spec.name] + names).text()
            }
            guard var condition = Self.condition(on: spec, for: requester, context) else { continue }
            if !context.settings.isOn("row_security") { condition = PolicyText.refusal(of: spec.qualifiedName) }
            // It was read when it was stored. Should it be unreadable now, no row is shown.
            do throws(LeibrixError) { try add(condition, on: spec, context) } catch {
                try? add("false", on: spec, context)
            }
        }
    }

    /// What the user's rows of a dataset must meet; nil for all rows.
    static func condition(on spec: DatasetSpec, for requester: Requester, _ context: StatementContext) -> String? {
        guard spec.access.rights.decide(.select, for: requester).filtersRows else { return nil }
        var conditions: [(name: String, isRestrictive: Bool, sql: String)] = []
        for (name, policy) in spec.access.rowSecurity.policies(for: requester.roles) {
            guard let using = policy.using else { continue }
            func enforced(inlining functions: SettingFunctions?) -> String {
                PolicyText(using, on: spec.qualifiedName, context.tableCatalog, inlining: functions)
                    .enforced(named: name, context.rightsDirectory)
            }
            let functions: SettingFunctions = settingFunctions(context, owner: nil)
            let inlined: String = enforced(inlining: functions)
            let sql: String = areSet(functions.requiredSettings, context) ? inlined : enforced(inlining: nil)
            conditions.append((name, policy.isRestrictive, sql))
        }
        return RowSecurity.combine(conditions).map { "(\($0.sql))" }.joined(separator: " AND ")
    }

    /// Those of administrators and of the relation's owner, who could have written the same into the policy.
    static func settingFunctions(_ context: StatementContext, owner: String?) -> SettingFunctions {
        SettingFunctions(context.tableCatalog) { $0 == owner || context.users.user($0)?.isAdministrator == true }
    }

    static func areSet(_ settings: Set<String>, _ context: StatementContext) -> Bool {
        settings.allSatisfy { context.settings.value($0) != nil }
    }

    package mutating func add(_ condition: String, on spec: DatasetSpec, _ context: StatementContext)
        throws(LeibrixError)
    {
        let sql = try Self.rewritten(condition, context).assemble { Self.sql($0, context) ?? "NULL" }.sql
        policies.append(RowPolicy(schema: spec.relationPath.schema, name: spec.relationPath.name, condition: sql))
        key += JSON(names: ["rows", spec.name, sql]).text()
        isVolatile = isVolatile || Self.isVolatile(sql, context)
    }

    package static func rewritten(_ condition: String, _ context: StatementContext) throws(LeibrixError) -> RewrittenSQL
    {
        let rewritten = try SQLText(condition).forEngine(database: context.server.configuration.database)
        guard rewritten.parameters.isEmpty, rewritten.references.allSatisfy({ sql($0, context) != nil }) else {
            throw LeibrixError(
                .notSupported, "a policy cannot use parameters or this state of a session",
                hint: "Use current_user, session_user and current_setting('name').")
        }
        return rewritten
    }

    /// Catalog functions such as pg_has_role answer by the roles of the moment.
    static func isVolatile(_ sql: String, _ context: StatementContext) -> Bool {
        let names = (try? SQLText(sql)).map { engine in engine.tokens.compactMap { engine.name($0) } } ?? []
        return names.contains {
            context.server.volatileNames.contains($0) || $0.hasPrefix("pg_") || $0.hasPrefix("local")
        }
    }

    /// A setting that is not set is NULL, which hides rows.
    static func sql(_ reference: SessionReference, _ context: StatementContext) -> String? {
        switch reference {
        case .currentUser: PolicySlots.mark + sqlString(context.currentUserName)
        case .sessionUser: PolicySlots.mark + sqlString(context.login.name)
        case .currentDatabase: sqlString(context.server.configuration.database)
        case .currentSetting(.text(let name), _):
            context.settings.value(name.lowercased()).map { PolicySlots.mark + sqlString($0) }
                ?? "CAST(NULL AS VARCHAR)"
        default: nil
        }
    }
}

extension ExecutionProfile {
    package func restricted(by access: AccessProfile) -> ExecutionProfile {
        var profile = self
        (profile.rowPolicies, profile.trust) = (access.policies, access.trust)
        profile.key += access.key
        return profile
    }
}
