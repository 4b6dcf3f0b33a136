package import Base
package import Catalog

/// What a client of the source finds when it connects.
package struct SourceSession: Sendable {
    /// Besides custom settings. Others tune PostgreSQL, and decide no answer.
    private static let keptSettings: [String] = ["search_path", "timezone", "datestyle", "intervalstyle"]
    /// Kept where ALTER ROLE or ALTER DATABASE has set them. A session's own values may be those of the connector.
    package static let limits: [String] = ["statement_timeout", "default_transaction_read_only"]

    package let user: String
    package let alias: DatabaseAlias
    /// ALTER ROLE … SET, by role. They may name a customer, so they are nobody else's defaults.
    package let roleSettings: [String: [String: String]]

    package init(_ query: SourceQuery) throws(LeibrixError) {
        let row: [String] = try query("SELECT session_user, current_database()", 2).first ?? ["", ""]
        let stored: [[String]] = try query(
            """
            SELECT rolname, lower(split_part(item, '=', 1)), substr(item, strpos(item, '=') + 1)
            FROM pg_db_role_setting LEFT JOIN pg_roles r ON r.oid = setrole, unnest(setconfig) item
            WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
            ORDER BY setdatabase
            """, 3)
        // No catalog lists the custom settings of postgresql.conf, so those are asked for that definitions name.
        let current: [[String]] = try query(
            #"""
            SELECT lower(name), reset_val FROM pg_settings
            WHERE lower(name) IN (\#(Self.keptSettings.map(sqlString).joined(separator: ", ")))
            UNION SELECT lower(m[1]), current_setting(m[1], true) FROM (
              SELECT pg_get_functiondef(oid) FROM pg_proc WHERE oid >= 16384 AND prokind = 'f'
              UNION ALL SELECT pg_get_viewdef(oid) FROM pg_class WHERE oid >= 16384 AND relkind = 'v'
            ) t(text), regexp_matches(text, $$current_setting\s*\(\s*'(\w+\.[\w.]+)'$$, 'gi') m
            """#, 2)
        self.init(user: row[0], database: row[1], stored: stored, current: current)
    }

    /// `stored` has a role (empty for all), a name and a value, the more specific ones last. `current` has the names
    /// and values of the user's session.
    init(user: String, database: String, stored: [[String]], current: [[String]]) {
        var byRole: [String: [String: String]] = [:]
        for row in stored {
            // Policies ask for the role that a login takes. The URI's user gets that role's grants instead.
            let isRole: Bool = row[1] == "role" && !["", user].contains(row[0])
            guard isRole || (Self.keptSettings + Self.limits).contains(row[1]) || row[1].contains(".") else { continue }
            byRole[row[0], default: [:]][row[1]] = row[2]
        }
        var common: [String: String] = byRole.removeValue(forKey: "") ?? [:]
        for row in current where !row[1].isEmpty {
            let isCustom: Bool = row[0].contains(".")
            let known: String? = byRole[user]?[row[0]] ?? common[row[0]]
            // A custom value may come from the URI's options, or from another client of a pooler.
            if known == nil, isCustom { byRole[user, default: [:]][row[0]] = row[1] }
            if common[row[0]] == nil, !isCustom { common[row[0]] = row[1] }
        }
        (self.user, alias, roleSettings) = (user, DatabaseAlias(name: database, settings: common), byRole)
    }

    /// ALTER ROLE … SET. A search path is stored as the list of quoted names that the statement takes.
    package static func statement(setting name: String, to value: String, of role: String) -> String {
        let names: [String] = value.matches(of: /"((?:[^"]|"")*)"|[^\s,"]+/).map { match in
            match.1.map { String($0.replacing("\"\"", with: "\"")) } ?? match.0.lowercased()
        }
        let values: [String] = name == "search_path" && !names.isEmpty ? names : [value]
        let setting: String = name.split(separator: ".").map { sqlIdentifier(String($0)) }.joined(separator: ".")
        return "ALTER ROLE \(sqlIdentifier(role)) SET \(setting) = \(values.map(sqlString).joined(separator: ", "))"
    }
}
