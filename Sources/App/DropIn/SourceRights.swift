package import Base
package import Catalog

/// Who may read what in a PostgreSQL database. Roles go by their names, and PUBLIC by `public`.
package struct SourceRights: Sendable {
    struct Role: Sendable {
        let name: String
        var mayLogIn: Bool = false
        /// A superuser, or a member of pg_read_all_data.
        var readsAll: Bool = false
        /// Those whose privileges it has, and those that it can only take by SET ROLE.
        var inherited: [String] = []
        var notInherited: [String] = []
    }

    struct Policy: Sendable {
        let name: String
        let condition: String
        var roles: [String] = [PrivilegeGrant.everybody]
        var isPermissive: Bool = true
        /// The relations that its subqueries name.
        var reads: [DatasetName] = []
    }

    struct Relation: Sendable {
        let name: DatasetName
        var readers: [String] = []
        /// A role and a column.
        var columnReaders: [[String]] = []
        var hasRowSecurity: Bool = false
        /// The roles to which its policies do not apply.
        var exempt: [String] = []
        /// Those that apply to SELECT.
        var policies: [Policy] = []
        var isInvoker: Bool = false
        /// By the connected user.
        var isReadable: Bool = false
    }

    struct Function: Sendable {
        let name: DatasetName
        let definition: String
        var callers: [String] = [PrivilegeGrant.everybody]
        var isDefiner: Bool = false
        /// By the connected user.
        var isCallable: Bool = false
        var argumentTypes: String = ""
    }

    package enum Reading: Sendable { case whole, filtered, denied }

    var roles: [Role] = []
    /// The roles with USAGE, by schema.
    var schemas: [String: [String]] = [:]
    var relations: [Relation] = []
    var views: [DatasetName: View] = [:]
    var functions: [Function] = []

    init() {}

    /// What the connected user reads of a relation.
    package func reading(_ name: DatasetName, _ query: SourceQuery) throws(LeibrixError) -> Reading {
        guard relations.contains(where: { $0.name == name && $0.isReadable }) else { return .denied }
        // Only the owners' privileges are in question: the source checks this user's when it loads a copy.
        guard views[name]?.isMaterialized == true || skippedCheck(behind: name, ImportedObjects()) == nil else {
            return .denied
        }
        guard relations.contains(where: \.hasRowSecurity) else { return .whole }
        let rows: [[String]] = try query(SourceRowSecurity.query(schema: name.schema, name: name.name), 3)
        return SourceRowSecurity(rows: rows).filter == nil ? .whole : .filtered
    }

    /// Whether the connected user may call all its overloads.
    package func mayCall(_ name: DatasetName) -> Bool {
        let overloads: [Function] = functions.filter { $0.name == name }
        return !overloads.isEmpty && overloads.allSatisfy(\.isCallable)
    }
}

extension SourceRights {
    private static let ownSchemas: String = "nspname !~ '^pg_' AND nspname <> 'information_schema'"

    package init(_ query: SourceQuery) throws(LeibrixError) {
        self.init()
        roles = try Self.readRoles(query)
        let usage: String = Self.holders("USAGE", "coalesce(nspacl, acldefault('n', nspowner))")
        for row in try query("SELECT nspname, \(usage) FROM pg_namespace WHERE \(Self.ownSchemas)", 2) {
            schemas[row[0]] = Self.names(row[1])
        }
        (relations, views) = (try Self.readRelations(query), try Self.readViews(query))
        functions = try query(
            """
            SELECT nspname, proname, pg_get_functiondef(p.oid),
              \(Self.holders("EXECUTE", "coalesce(proacl, acldefault('f', proowner))")), prosecdef,
              has_function_privilege(p.oid, 'EXECUTE'), oidvectortypes(proargtypes)
            FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace JOIN pg_language l ON l.oid = prolang
            WHERE p.oid >= 16384 AND \(Self.ownSchemas) AND prokind = 'f' AND lanname IN ('sql', 'plpgsql')
              AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = p.oid AND deptype = 'e')
            ORDER BY 1, 2, p.oid
            """, 7
        ).map { row in
            Function(
                name: DatasetName(schema: row[0], name: row[1]), definition: row[2], callers: Self.names(row[3]),
                isDefiner: row[4] == "t", isCallable: row[5] == "t", argumentTypes: row[6])
        }
    }

    private static func readRoles(_ query: SourceQuery) throws(LeibrixError) -> [Role] {
        let memberships: String =
            "SELECT json_agg(DISTINCT \(role("roleid"))) FROM pg_auth_members WHERE member = r.oid AND"
        return try query(
            """
            SELECT rolname, rolcanlogin AND has_database_privilege(r.oid, current_database(), 'CONNECT'),
              rolsuper OR EXISTS (SELECT FROM pg_roles a
                WHERE a.rolname = 'pg_read_all_data' AND pg_has_role(r.oid, a.oid, 'USAGE')),
              (\(memberships) pg_has_role(r.oid, roleid, 'USAGE')), (\(memberships) NOT pg_has_role(r.oid, roleid, 'USAGE'))
            FROM pg_roles r WHERE rolname !~ '^pg_' ORDER BY 1
            """, 5
        ).map { row in
            Role(
                name: row[0], mayLogIn: row[1] == "t", readsAll: row[2] == "t", inherited: names(row[3]),
                notInherited: names(row[4]))
        }
    }

    private static func readRelations(_ query: SourceQuery) throws(LeibrixError) -> [Relation] {
        var policies: [String: [Policy]] = [:]
        let found: [[String]] = try query(
            """
            SELECT polrelid, polname, pg_get_expr(polqual, polrelid),
              (SELECT json_agg(\(role("id"))) FROM unnest(polroles) id), polpermissive,
              (SELECT json_agg(DISTINCT ARRAY[nspname, relname]) FROM pg_depend JOIN pg_class c ON c.oid = refobjid
               JOIN pg_namespace n ON n.oid = relnamespace
               WHERE classid = 'pg_policy'::regclass AND objid = p.oid AND refclassid = 'pg_class'::regclass)
            FROM pg_policy p WHERE polcmd IN ('r', '*') AND polqual IS NOT NULL ORDER BY 2
            """, 6)
        for row in found {
            let reads: [DatasetName] = pairs(row[5]).map { DatasetName(schema: $0[0], name: $0[1]) }
            policies[row[0], default: []].append(
                Policy(name: row[1], condition: row[2], roles: names(row[3]), isPermissive: row[4] == "t", reads: reads)
            )
        }
        return try query(
            """
            SELECT c.oid, nspname, relname, \(holders("SELECT", "coalesce(relacl, acldefault('r', relowner))")),
              (SELECT json_agg(ARRAY[\(role("grantee")), attname] ORDER BY attnum) FROM pg_attribute, aclexplode(attacl)
               WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND privilege_type = 'SELECT'),
              relrowsecurity,
              (SELECT json_agg(rolname ORDER BY rolname) FROM pg_roles r WHERE relrowsecurity AND (rolsuper
                OR rolbypassrls OR NOT relforcerowsecurity AND pg_has_role(r.oid, relowner, 'USAGE'))),
              EXISTS (SELECT FROM pg_options_to_table(reloptions)
                WHERE CASE option_name WHEN 'security_invoker' THEN option_value::boolean END),
              has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND \(ownSchemas) ORDER BY 2, 3
            """, 9
        ).map { row in
            Relation(
                name: DatasetName(schema: row[1], name: row[2]), readers: names(row[3]), columnReaders: pairs(row[4]),
                hasRowSecurity: row[5] == "t", exempt: names(row[6]), policies: policies[row[0]] ?? [],
                isInvoker: row[7] == "t", isReadable: row[8] == "t")
        }
    }

    private static func role(_ oid: String) -> String {
        """
        CASE WHEN \(oid) = 0 THEN 'public' WHEN pg_get_userbyid(\(oid)) = 'pg_database_owner'
          THEN (SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database())
          ELSE pg_get_userbyid(\(oid)) END
        """
    }

    private static func holders(_ privilege: String, _ list: String) -> String {
        "(SELECT json_agg(DISTINCT \(role("grantee"))) FROM aclexplode(\(list)) WHERE privilege_type = '\(privilege)')"
    }

    private static func names(_ json: String) -> [String] { (try? JSON.parse(json))?.names ?? [] }

    private static func pairs(_ json: String) -> [[String]] {
        ((try? JSON.parse(json))?.array ?? []).compactMap(\.names).filter { $0.count == 2 }
    }
}
