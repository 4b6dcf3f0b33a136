// A source's roles, grants and policies as statements for this server. The script is one transaction, so a policy that
// fails takes all grants with it. A relation whose rules cannot be repeated here gets no grant, and a comment says why.
internal import Base
package import Catalog
internal import SQLSyntax

/// What was imported, by its name at the source, which is its name here.
package struct ImportedObjects: Sendable {
    package enum Kind: Sendable { case dataset, mirror, view }

    package var relations: [DatasetName: Kind] = [:]
    /// Of datasets.
    package var columns: [DatasetName: [String]] = [:]
    /// The argument types of each overload.
    package var functions: [DatasetName: [String]] = [:]

    package init() {}
}

package struct AccessScript {
    /// A policy that admits no row. Its condition records which version of the source's policies was installed.
    static let markerPolicy: String = "copied from the source"
    private static let exemptionPolicy: String = "exempt at the source"
    /// Of a role that may create in the source's schema public.
    static let creationRights: [String] = ["CREATE ON SCHEMA public", "CREATE ON DATABASE leibrix"]

    package var ledger: RightsLedger = RightsLedger()
    let source: SourceRights
    let session: SourceSession
    let imported: ImportedObjects
    /// The name by which the source's user logs in. A pooler's may differ from its role's.
    private let login: String
    private let knownRoles: Set<String>

    package init(_ source: SourceRights, _ session: SourceSession, _ imported: ImportedObjects, login: String) {
        (self.source, self.session, self.imported, self.login) = (source, session, imported, login)
        knownRoles = Set(source.roles.map(\.name) + [PrivilegeGrant.everybody])
    }

    package var text: String {
        let head: [String] = [
            "The roles, grants and row policies of database \(session.alias.name), as far as they concern reading.",
            "Review this file, and run it as admin. Edit a copy: leibrix up writes it again when the rights change.",
            "Passwords are not copied: a role can log in after ALTER ROLE … PASSWORD. No role becomes an administrator.",
            "While leibrix up runs, it revokes by itself what the source withdraws. Only this file grants it again.",
        ]
        var sections: [[String]] = [
            head.map(Self.comment), ["BEGIN READ WRITE;"], roles, schemas + creation, functions,
        ]
        sections += relations.map(policies) + [relations.flatMap(grants), ["COMMIT;"]]
        return sections.filter { !$0.isEmpty }.map { $0.joined(separator: "\n") + "\n" }.joined(separator: "\n")
    }

    var relations: [SourceRights.Relation] { source.relations.filter { imported.relations[$0.name] != nil } }
    var readersOfAll: [String] { source.roles.filter(\.readsAll).map(\.name) }

    /// A name with a line break must not end its comment.
    private static func comment(_ text: String) -> String { "-- " + String(text.map { $0.isNewline ? " " : $0 }) }

    /// Here the members of admin are administrators, so the source's role of that name gets another.
    func local(_ role: String) -> String {
        let name: String = role == session.user ? login : role
        return name == UserRecord.adminName ? "admin at the source" : name
    }

    /// Without PostgreSQL's predefined roles. nil if none is left.
    private func list(_ roles: [String]) -> String? {
        let names: [String] = Set(roles).intersection(knownRoles).sorted().map {
            $0 == PrivilegeGrant.everybody ? "PUBLIC" : sqlIdentifier(local($0))
        }
        return names.isEmpty ? nil : names.joined(separator: ", ")
    }

    private func grant(_ what: String, to roles: [String]) -> [String] {
        list(roles).map { ["GRANT \(what) TO \($0);"] } ?? []
    }

    private var roles: [String] {
        var lines: [String] = source.roles.map {
            "CREATE ROLE IF NOT EXISTS \(sqlIdentifier(local($0.name))) \($0.mayLogIn ? "LOGIN" : "NOLOGIN");"
        }
        for role in source.roles {
            if role.mayLogIn, ledger.lockedRoles.contains(local(role.name)) {
                lines.append("ALTER ROLE \(sqlIdentifier(local(role.name))) LOGIN;")
            }
            func memberships(_ groups: [String]) -> [String] {
                groups.compactMap { list([$0]) }.flatMap { grant($0, to: [role.name]) }
            }
            lines += memberships(role.inherited)
            lines += memberships(role.notInherited).map {
                Self.comment("Left out, since members always inherit here: \($0)")
            }
            for (name, value) in (session.roleSettings[role.name] ?? [:]).sorted(by: <) where role.name != session.user
            {
                let value: String = name == "role" ? local(value) : value
                lines.append(SourceSession.statement(setting: name, to: value, of: local(role.name)) + ";")
            }
        }
        return lines
    }

    private var schemas: [String] {
        let needed: [DatasetName] = missingFunctions.map(\.name)
        let present: Set<String> = Set(imported.relations.keys.map(\.schema) + imported.functions.keys.map(\.schema))
        return present.union(needed.map(\.schema)).sorted().flatMap { name -> [String] in
            let (schema, users): (String, [String]) = (sqlIdentifier(name), source.schemas[name] ?? [])
            var lines: [String] = present.contains(name) ? [] : ["CREATE SCHEMA IF NOT EXISTS \(schema);"]
            if !users.contains(PrivilegeGrant.everybody) {
                lines.append("REVOKE USAGE ON SCHEMA \(schema) FROM PUBLIC;")
            }
            return lines + grant("USAGE ON SCHEMA \(schema)", to: users + readersOfAll)
        }
    }

    private var creation: [String] { Self.creationRights.flatMap { grant($0, to: source.creators) } }

    /// The reasons of the relations that get no grant.
    package var ungranted: [DatasetName: String] {
        relations.reduce(into: [:]) { $0[$1.name] = obstacle(to: $1) }
    }

    /// Those that policies call and that were not imported, each after those that it calls.
    private var missingFunctions: [SourceRights.Function] {
        missingFunctions(of: relations.filter { $0.hasRowSecurity && obstacle(to: $0) == nil })
    }

    func missingFunctions(of secured: [SourceRights.Relation]) -> [SourceRights.Function] {
        source.functions(calledBy: secured.flatMap(\.policies).map(\.condition)) {
            imported.functions[$0.name] == nil
        }
    }

    private var functions: [String] {
        var lines: [String] = []
        for function in missingFunctions {
            let rights: String = function.isDefiner ? " REVIEW IT: it will run with an administrator's rights." : ""
            lines += [
                Self.comment("A policy calls this function, which was not imported." + rights),
                function.definition + ";",
            ]
            guard !function.callers.contains(PrivilegeGrant.everybody) else { continue }
            let object: String = "EXECUTE ON FUNCTION \(function.name.sql)(\(function.argumentTypes))"
            lines += ["REVOKE \(object) FROM PUBLIC;"] + grant(object, to: function.callers)
        }
        for (name, signatures) in imported.functions.sorted(by: { $0.key.sql < $1.key.sql }) {
            let callers: [String] = source.callers(of: name).filter { $0 != PrivilegeGrant.everybody }
            lines += signatures.flatMap { grant("EXECUTE ON FUNCTION \(name.sql)(\($0))", to: callers) }
        }
        return lines
    }

    /// Why a grant here could show more than at the source.
    func obstacle(to relation: SourceRights.Relation) -> String? {
        if let hazard = source.hazard(of: relation, imported) { return hazard }
        let isView: Bool = imported.relations[relation.name] == .view
        if relation.isInvoker, !isView { return "it is loaded as a dataset, which cannot have security_invoker" }
        if isView, let table = source.tableFilteredForOwner(behind: relation.name, imported) {
            return "the policies of \(table) apply to a view's owner at the source, and would not here"
        }
        guard relation.hasRowSecurity else { return source.skippedCheck(behind: relation.name, imported) }
        if isView { return "it has row security of its own, and is a view of its table here" }
        for policy in relation.policies {
            if let missing = policy.reads.first(where: { imported.relations[$0] == nil }) {
                return "its policy \(policy.name) reads \(missing), which was not imported"
            }
            if !knownRoles.isSuperset(of: policy.roles) { return "its policy \(policy.name) is for a predefined role" }
        }
        return nil
    }

    private func policies(of relation: SourceRights.Relation) -> [String] {
        guard relation.hasRowSecurity, obstacle(to: relation) == nil else { return [] }
        // By name, since the members of a role with BYPASSRLS do not inherit it.
        let exempt: String = relation.exempt.map { sqlString(local($0)) }.joined(separator: ", ")
        let exemption: String = "current_user IN (\(exempt))"
        var policies: [SourceRights.Policy] = relation.policies
        if !exempt.isEmpty {
            policies.append(
                SourceRights.Policy(name: Self.exemptionPolicy, condition: exemption, roles: relation.exempt))
        }
        let current: Set<String> = Set(policies.map(\.name))
        let retired: [String] = ledger.policyNames[relation.name, default: []].union([Self.exemptionPolicy])
            .subtracting(current).sorted().map { "DROP POLICY IF EXISTS \(sqlIdentifier($0)) ON \(relation.name.sql);" }
        return ["ALTER TABLE \(relation.name.sql) ENABLE ROW LEVEL SECURITY;"] + retired + marker(of: relation.name)
            + policies.flatMap { policy -> [String] in
                guard let roles = list(policy.roles) else { return [] }
                let subject: String = "\(sqlIdentifier(policy.name)) ON \(relation.name.sql)"
                let kind: String = policy.isPermissive ? "" : " AS RESTRICTIVE"
                let condition: String =
                    policy.isPermissive || exempt.isEmpty ? policy.condition : "\(exemption) OR (\(policy.condition))"
                return [
                    "DROP POLICY IF EXISTS \(subject);",
                    "CREATE POLICY \(subject)\(kind) FOR SELECT TO \(roles)\n  USING (\(condition));",
                ]
            }
    }

    /// It is for administrators, to whom no policy applies, so that it costs no query anything.
    private func marker(of name: DatasetName) -> [String] {
        guard let version = ledger.versions[name] else { return [] }
        let subject: String = "\(sqlIdentifier(Self.markerPolicy)) ON \(name.sql)"
        return [
            "DROP POLICY IF EXISTS \(subject);",
            "CREATE POLICY \(subject) FOR SELECT TO \(UserRecord.adminName) USING ('\(version)' = '');",
        ]
    }

    private func grants(on relation: SourceRights.Relation) -> [String] {
        if let obstacle = obstacle(to: relation) {
            return [Self.comment("No grants on \(relation.name): \(obstacle).")]
        }
        let columns: [String] = Dictionary(grouping: relation.columnReaders) { $0[0] }.flatMap {
            role, pairs -> [String] in
            let names: String = pairs.map { sqlIdentifier($0[1]) }.joined(separator: ", ")
            return grant("SELECT (\(names)) ON \(relation.name.sql)", to: [role])
        }.sorted()
        let isDataset: Bool = imported.relations[relation.name] == .dataset
        let unplaced: [String] = Set(relation.readers + relation.columnReaders.map { $0[0] }).subtracting(knownRoles)
            .sorted().map { Self.comment("Left out, since \($0) is a predefined role: SELECT ON \(relation.name.sql)") }
        return unplaced + grant("SELECT ON \(relation.name.sql)", to: relation.readers + readersOfAll)
            + columns.map {
                isDataset ? $0 : Self.comment("Left out, since only datasets have grants on columns: \($0)")
            }
    }
}
