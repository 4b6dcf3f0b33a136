package import Base
package import Catalog

/// For each of a list of stored expressions: its text with the same meaning here, and what it does with a collation that
/// this server lacks, as words that complete "it …".
package typealias CollationCheck = (_ expressions: [(tree: String, sql: String)]) throws(LeibrixError) -> [(
    sql: String, use: String?
)]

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
        /// See `CollationCheck`.
        var collationUse: String?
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
        /// Those that it may read without a grant on the whole relation.
        var readableColumns: Set<String> = []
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

    package enum Reading: Sendable {
        case whole, filtered, denied
        /// The source has no such relation.
        case missing
        /// It would answer in place of a relation that is not here.
        case ambiguous

        /// Why the user gets no grant.
        package var obstacle: String? {
            switch self {
            case .whole: nil
            case .filtered: "policies filter them at the source"
            case .denied, .missing: "it may not read them at the source"
            case .ambiguous: "they would answer for others, whose names differ only in case"
            }
        }
    }

    var roles: [Role] = []
    /// The roles with USAGE, by schema.
    package var schemas: [String: [String]] = [:]
    /// Those that the connected user may use.
    package private(set) var usableSchemas: Set<String> = []
    /// The roles that may create objects in the schema public.
    package var creators: [String] = []
    /// Whether the connected user may.
    package private(set) var mayCreate: Bool = false
    var relations: [Relation] = []
    /// The relations whose names differ only in case, by that name in lower case.
    var namesakes: [DatasetName: [DatasetName]] = [:]
    var columns: ColumnKinds = ColumnKinds()
    var views: [DatasetName: View] = [:]
    var functions: [Function] = []

    init() {}

    /// What the connected user reads of a relation.
    package func reading(_ name: DatasetName, _ imported: ImportedObjects, _ query: SourceQuery) throws(LeibrixError)
        -> Reading
    {
        guard let relation = relations.first(where: { $0.name == name }) else { return .missing }
        let loaded: [String] = imported.columns[name] ?? []
        guard relation.isReadable || !loaded.isEmpty && relation.readableColumns.isSuperset(of: loaded) else {
            return .denied
        }
        guard namesake(answeredBy: name, imported) == nil else { return .ambiguous }
        // Only the owners' privileges are in question: the source checks this user's when it loads a copy.
        guard views[name]?.isMaterialized == true || skippedCheck(behind: name, ImportedObjects()) == nil else {
            return .denied
        }
        guard relations.contains(where: \.hasRowSecurity) else { return .whole }
        let rows: [[String]] = try query(SourceRowSecurity.query(schema: name.schema, name: name.name), 3)
        return SourceRowSecurity(rows: rows).filter == nil ? .whole : .filtered
    }

    /// The roles that may call all its overloads.
    package func callers(of name: DatasetName) -> [String] {
        let lists: [Set<String>] = functions.filter { $0.name == name }.map { Set($0.callers) }
            .filter { !$0.contains(PrivilegeGrant.everybody) }
        guard let first = lists.first else { return [PrivilegeGrant.everybody] }
        return Array(lists.reduce(first) { $0.intersection($1) })
    }

    /// The groups, and all roles that inherit from one of them.
    func members(of groups: [String]) -> Set<String> {
        var (found, open): (Set<String>, [String]) = ([], groups)
        while let group = open.popLast() {
            if found.insert(group).inserted { open += roles.filter { $0.inherited.contains(group) }.map(\.name) }
        }
        return found
    }

    /// Whether the connected user may call all its overloads.
    package func mayCall(_ name: DatasetName) -> Bool {
        let overloads: [Function] = functions.filter { $0.name == name }
        return !overloads.isEmpty && overloads.allSatisfy(\.isCallable)
    }
}

extension SourceRights {
    private static let ownSchemas: String = "nspname !~ '^pg_' AND nspname <> 'information_schema'"

    package init(_ query: SourceQuery, _ check: CollationCheck) throws(LeibrixError) {
        self.init()
        roles = try Self.readRoles(query)
        try readSchemas(query)
        (relations, views) = (try Self.readRelations(query, check), try Self.readViews(query))
        namesakes = Dictionary(grouping: relations.map(\.name), by: Self.folded).filter { $0.value.count > 1 }
        if relations.contains(where: \.hasRowSecurity) { columns = try Self.readColumnKinds(query) }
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

    /// A text that changes with any right or collation. It reads only the catalog, and waits for no table's lock.
    package static func version(_ query: SourceQuery) throws(LeibrixError) -> String {
        let parts: [String] = [
            """
            (oid, relnamespace, relname, relowner, relacl, relrowsecurity, relforcerowsecurity, reloptions) FROM pg_class
            WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND relpersistence <> 't' AND oid >= 16384
            """,
            "(attrelid, attname, attacl) FROM pg_attribute WHERE attacl IS NOT NULL AND attrelid >= 16384",
            """
            (attrelid, attname, attcollation) FROM pg_attribute
            WHERE (attcollation NOT IN (0, 100) OR atttypid >= 16384) AND attrelid >= 16384
            """,
            "(oid, xmin) FROM pg_collation WHERE oid >= 16384", "(oid, xmin) FROM pg_policy",
            "(oid, xmin) FROM pg_rewrite WHERE oid >= 16384",
            "(oid, xmin) FROM pg_proc WHERE oid >= 16384", "(roleid, member, xmin) FROM pg_auth_members",
            "(oid, rolname, rolsuper, rolinherit, rolcanlogin, rolbypassrls) FROM pg_roles",
            "(nspname, nspowner, nspacl) FROM pg_namespace WHERE \(ownSchemas)",
            "(session_user, datdba, datacl) FROM pg_database WHERE datname = current_database()",
        ]
        let all: String = parts.map { "SELECT ROW" + $0.replacing(" FROM ", with: "::text FROM ") }
            .joined(separator: " UNION ALL ")
        let sql: String = "SELECT md5(string_agg(item, ',' ORDER BY item COLLATE \"C\")) FROM (\(all)) t(item)"
        return try query(sql, 1).first?[0] ?? ""
    }

    private mutating func readSchemas(_ query: SourceQuery) throws(LeibrixError) {
        let list: String = "coalesce(nspacl, acldefault('n', nspowner))"
        let rows: [[String]] = try query(
            """
            SELECT nspname, \(Self.holders("USAGE", list)), \(Self.holders("CREATE", list)),
              has_schema_privilege(oid, 'CREATE'), has_schema_privilege(oid, 'USAGE')
            FROM pg_namespace WHERE \(Self.ownSchemas)
            """, 5)
        for row in rows {
            if row[4] == "t" { usableSchemas.insert(row[0]) }
            schemas[row[0]] = Self.names(row[1])
            if row[0] == TableCatalog.publicSchema { (creators, mayCreate) = (Self.names(row[2]), row[3] == "t") }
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

    private static func readRelations(_ query: SourceQuery, _ check: CollationCheck) throws(LeibrixError)
        -> [Relation]
    {
        var policies: [String: [Policy]] = [:]
        let found: [[String]] = try query(
            """
            SELECT polrelid, polname, pg_get_expr(polqual, polrelid),
              (SELECT json_agg(\(role("id"))) FROM unnest(polroles) id), polpermissive,
              (SELECT json_agg(DISTINCT ARRAY[nspname, relname]) FROM pg_depend JOIN pg_class c ON c.oid = refobjid
               JOIN pg_namespace n ON n.oid = relnamespace
               WHERE classid = 'pg_policy'::regclass AND objid = p.oid AND refclassid = 'pg_class'::regclass), polqual
            FROM pg_policy p WHERE polcmd IN ('r', '*') AND polqual IS NOT NULL ORDER BY 2
            """, 7)
        for (row, checked) in zip(found, try check(found.map { (tree: $0[6], sql: $0[2]) })) {
            let reads: [DatasetName] = pairs(row[5]).map { DatasetName(schema: $0[0], name: $0[1]) }
            policies[row[0], default: []].append(
                Policy(
                    name: row[1], condition: checked.sql, roles: names(row[3]), isPermissive: row[4] == "t",
                    reads: reads, collationUse: checked.use))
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
              has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'),
              (SELECT json_agg(attname) FROM pg_attribute WHERE attrelid = c.oid AND attacl IS NOT NULL
                AND has_schema_privilege(n.oid, 'USAGE') AND has_column_privilege(c.oid, attnum, 'SELECT'))
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND \(ownSchemas) ORDER BY 2, 3
            """, 10
        ).map { row in
            Relation(
                name: DatasetName(schema: row[1], name: row[2]), readers: names(row[3]), columnReaders: pairs(row[4]),
                hasRowSecurity: row[5] == "t", exempt: names(row[6]), policies: policies[row[0]] ?? [],
                isInvoker: row[7] == "t", isReadable: row[8] == "t", readableColumns: Set(names(row[9])))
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
