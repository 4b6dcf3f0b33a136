// Owners, comments, settings, row security and grants as statements. An export writes the difference from a bare
// object, and a plan the difference from the server's.
internal import Base
internal import Catalog

extension Definition {
    /// The statements that give `old` what this one has besides its own `statements`.
    package func attachments(after old: Definition) -> [String] {
        var all: [String] = []
        if owner != old.owner {
            all.append("ALTER \(word) \(key.sql) OWNER TO \(owner.map { sqlIdentifierIfNeeded($0) } ?? "CURRENT_USER")")
        }
        for column in Self.changedKeys(comments, old.comments) {
            let subject = column.isEmpty ? "\(word) \(key.sql)" : "COLUMN \(key.sql).\(sqlIdentifierIfNeeded(column))"
            all.append("COMMENT ON \(subject) IS \(comments[column].map { sqlString($0) } ?? "NULL")")
        }
        for name in Self.changedKeys(settings, old.settings) {
            let path: String = name.split(separator: ".").map { sqlIdentifierIfNeeded(String($0)) }.joined(
                separator: ".")
            all.append("ALTER ROLE \(key.sql) " + (settings[name].map { "SET \(path) = \($0)" } ?? "RESET \(path)"))
        }
        if let isEnabled = isRowSecurityEnabled, isEnabled != old.isRowSecurityEnabled {
            all.append("ALTER \(word) \(key.sql) \(isEnabled ? "ENABLE" : "DISABLE") ROW LEVEL SECURITY")
        }
        if let isForced = isRowSecurityForced, isForced != old.isRowSecurityForced {
            all.append("ALTER \(word) \(key.sql) \(isForced ? "" : "NO ")FORCE ROW LEVEL SECURITY")
        }
        return all + grantChanges(after: old)
    }

    package var dropStatement: String {
        switch kind {
        case .policy: "DROP POLICY \(sqlIdentifierIfNeeded(key.detail)) ON \(key.sql)"
        // A dataset's new version has no index on a column that it lacks.
        case .index: "DROP INDEX IF EXISTS \(key.sql)"
        // Unlike DROP MIRROR, it can be rolled back.
        case .mirror: "DROP TABLE \(key.sql)"
        default: "DROP \(kind.rawValue.uppercased()) \(key.sql)"
        }
    }

    /// What ALTER and COMMENT call it.
    private var word: String {
        [.mirror, .source, .lookupTable, .stream, .sink].contains(kind) ? "TABLE" : kind.rawValue.uppercased()
    }

    private static func changedKeys(_ new: [String: String], _ old: [String: String]) -> [String] {
        Set(new.keys).union(old.keys).filter { new[$0] != old[$0] }.sorted()
    }

    private func grantChanges(after old: Definition) -> [String] {
        guard grants != old.grants || exceptions != old.exceptions else { return [] }
        var revoked: Set<Grant> = old.grants.subtracting(grants).filter { $0.grantee != owner }
        var granted: Set<Grant> = grants.subtracting(old.grants)
        revoked.formUnion(exceptions.subtracting(old.exceptions).map { Grant("SELECT", to: $0) })
        // An exception cannot be taken back, but a plain grant to PUBLIC has none.
        if exceptions.isEmpty, !old.exceptions.isEmpty {
            granted.formUnion(grants.filter { $0.grantee == PrivilegeGrant.everybody })
        }
        // Revoking a privilege takes its option, and the grants on single columns, with it.
        for whole in revoked where !whole.isOption && whole.subject == nil {
            revoked.remove(Grant(whole.privilege, to: whole.grantee, isOption: true))
            granted.formUnion(grants.filter { $0.grantee == whole.grantee && $0.privilege == whole.privilege })
        }
        for option in granted where option.isOption { granted.remove(Grant(option.privilege, to: option.grantee)) }
        return statements(for: revoked, isGrant: false) + statements(for: granted, isGrant: true)
    }

    private func statements(for changed: Set<Grant>, isGrant: Bool) -> [String] {
        // A statement names several privileges or several columns, and those of a role or a dataset one by one.
        let groups: [Grant: [Grant]] = Dictionary(grouping: changed) { grant in
            if kind == .role { return grant }
            return Grant(kind == .dataset ? grant.privilege : "", to: grant.grantee, isOption: grant.isOption)
        }
        return groups.map { group, members -> String in
            let isEverybody: Bool = group.grantee == PrivilegeGrant.everybody
            let grantee: String = isEverybody ? "PUBLIC" : sqlIdentifierIfNeeded(group.grantee)
            let what: String =
                kind == .role ? group.role.map { sqlIdentifierIfNeeded($0) } ?? group.privilege : list(members)
            guard !isGrant else {
                return "\(grantPrefix)GRANT \(what) TO \(grantee)" + (group.isOption ? " WITH GRANT OPTION" : "")
            }
            // What a grantee has granted on goes with the option. The next plan gives back what the files have of it.
            let cascades: Bool = kind != .role && kind != .dataset && !isEverybody
            return "\(grantPrefix)REVOKE \(group.isOption ? "GRANT OPTION FOR " : "")\(what) FROM \(grantee)"
                + (cascades ? " CASCADE" : "")
        }.sorted()
    }

    private func list(_ members: [Grant]) -> String {
        let columns: [String] = members.compactMap(\.subject).sorted().map { sqlIdentifierIfNeeded($0) }
        let privileges: String = Set(members.map(\.privilege)).sorted().joined(separator: ", ")
        let target: String =
            switch kind {
            case .defaults: key.detail
            case .schema, .sequence, .function, .procedure, .dataset: "\(kind.rawValue.uppercased()) \(key.sql)"
            default: key.sql
            }
        let isOfColumns: Bool = columns.count == members.count
        return privileges + (isOfColumns ? " (\(columns.joined(separator: ", ")))" : "") + " ON " + target
    }

    private var grantPrefix: String {
        guard kind == .defaults else { return "" }
        let place: String = key.schema.isEmpty ? "" : "IN SCHEMA \(sqlIdentifierIfNeeded(key.schema)) "
        return "ALTER DEFAULT PRIVILEGES FOR ROLE \(sqlIdentifierIfNeeded(key.name)) \(place)"
    }
}
