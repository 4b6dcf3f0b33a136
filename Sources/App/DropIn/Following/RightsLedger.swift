// What `up --drop-in` remembers of its source's rights, so that it can tell a grant that the source has withdrawn from
// one that an administrator has added here. Two rules decide what is revoked, and both hold at every check, so neither
// a restart nor an outdated copy of access.sql undoes them:
//
// 1. A permission that the source once gave, and no longer gives, is revoked.
// 2. A relation whose policies differ from those that were installed here is closed to the source's roles.
//
// Nothing here ever grants.
package import Base
internal import Catalog
internal import Reactor

package struct RightsLedger: Sendable, Equatable {
    package struct Revocation: Sendable {
        package let statements: [String]
        package let reason: String
    }

    /// Everybody may create in the schema public of a new server.
    private static let defaultCreation = Permission(.creation, [TableCatalog.publicSchema], PrivilegeGrant.everybody)

    /// The URI's user at the source, and the name by which it logs in here.
    package var sourceUser: String = ""
    package var login: String = ""
    private var everAllowed: Set<Permission> = [defaultCreation]
    /// The versions of relations' policies when they were first seen. They count as installed until access.sql has
    /// recorded others, since earlier releases' files recorded none.
    private var firstVersions: [DatasetName: String] = [:]
    /// The names that relations' policies have had at the source.
    private(set) var policyNames: [DatasetName: Set<String>] = [:]
    /// The roles that were made NOLOGIN here, which access.sql has to undo when the source does.
    private(set) var lockedRoles: Set<String> = []
    /// Of the rules that were last recorded. Relations without row security have the empty text.
    private(set) var versions: [DatasetName: String] = [:]

    package init() {}

    package mutating func record(_ rules: SourceRules) {
        everAllowed.formUnion(rules.allowed.union(rules.unsafe))
        // Gaining an exemption shows no hidden row here, so only the lost ones belong to a version.
        let lost: [Permission] = everAllowed.filter {
            $0.kind == .exemption && !rules.allowed.contains($0) && rules.roles.contains($0.role)
        }
        let lostByName: [DatasetName?: [Permission]] = Dictionary(grouping: lost, by: \.name)
        versions = [:]
        for (name, rows) in rules.rowRules {
            let roles: [String] = (lostByName[name] ?? []).map(\.role).sorted()
            versions[name] = rows.map { Self.digest($0.definition + roles) } ?? ""
            if firstVersions[name] == nil { firstVersions[name] = versions[name] }
            if let rows { policyNames[name, default: []].formUnion(rows.policyNames) }
        }
    }

    /// What has to be revoked of `local`, by the rules that were last recorded.
    package mutating func revocations(_ rules: SourceRules, _ local: LocalRights) -> [Revocation] {
        var found: [Revocation] = []
        for permission in local.held {
            if permission.kind == .login, rules.allowed.contains(permission) { lockedRoles.remove(permission.role) }
            guard let reason = reason(against: permission, rules, local) else { continue }
            if permission.kind == .login { lockedRoles.insert(permission.role) }
            found.append(Revocation(statements: local.statements(revoking: permission), reason: reason))
        }
        return found.sorted { $0.statements.lexicographicallyPrecedes($1.statements) }
    }

    private func reason(against permission: Permission, _ rules: SourceRules, _ local: LocalRights) -> String? {
        let isWithdrawn: Bool = everAllowed.contains(permission) && !rules.allowed.contains(permission)
        let withdrawal: String? = isWithdrawn ? "the source does not allow it" : nil
        guard let name = permission.name else { return withdrawal }
        if permission.kind == .function { return rules.functions.contains(name) ? withdrawal : nil }
        if local.renamed.contains(name) { return isWithdrawn ? "the source has renamed it" : nil }
        // A table that is missing for now sends no rows, and may be on its way back.
        guard let rowRules = rules.rowRules[name] else { return nil }
        if isWithdrawn { return rules.unsafe.contains(permission) ? "it would show other rows here" : withdrawal }
        guard let rowRules, let version = versions[name], rules.roles.contains(permission.role),
            !rowRules.unrestricted.contains(permission.role)
        else { return nil }
        let isInstalled: Bool = local.installed[name].map { $0.contains(version) } ?? (firstVersions[name] == version)
        return isInstalled ? nil : "its policies have changed at the source"
    }

    private static func digest(_ parts: [String]) -> String {
        let bytes: [UInt8] = Digest.sha256(Array(JSON(names: parts).text().utf8))
        return bytes.prefix(16).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}

extension RightsLedger {
    package var json: JSON {
        func list(_ rows: [[String]]) -> JSON {
            .array(rows.sorted { $0.lexicographicallyPrecedes($1) }.map { JSON(names: $0) })
        }
        return [
            "source_user": .string(sourceUser), "login": .string(login), "allowed": list(everAllowed.map(\.words)),
            "first_versions": list(firstVersions.map { [$0.key.schema, $0.key.name, $0.value] }),
            "policies": list(policyNames.map { [$0.key.schema, $0.key.name] + $0.value.sorted() }),
            "locked_roles": JSON(names: lockedRoles.sorted()),
        ]
    }

    /// nil if any part cannot be read.
    package init?(json: JSON) {
        func rows(_ key: String) -> [[String]]? {
            let rows: [[String]]? = json[key]?.array?.map { $0.names ?? [] }
            return rows?.allSatisfy { $0.count >= 2 } == true ? rows : nil
        }
        guard let sourceUser = json["source_user"]?.string, let login = json["login"]?.string,
            let allowed = rows("allowed"), let first = rows("first_versions"), let policies = rows("policies"),
            let locked = json["locked_roles"]?.names
        else { return nil }
        self.init()
        (self.sourceUser, self.login, lockedRoles) = (sourceUser, login, Set(locked))
        for words in allowed {
            guard let permission = Permission(words: words) else { return nil }
            everAllowed.insert(permission)
        }
        for row in first { firstVersions[DatasetName(schema: row[0], name: row[1])] = row.last }
        for row in policies { policyNames[DatasetName(schema: row[0], name: row[1])] = Set(row[2...]) }
    }
}
