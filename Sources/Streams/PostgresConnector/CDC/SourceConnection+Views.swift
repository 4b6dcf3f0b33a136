// A view's query, and what it depends on. PostgreSQL locks the view's tables while it writes the query, so this is not
// asked by the thread that applies the log.
internal import Base
internal import Catalog
internal import Mirrors

extension SourceConnection {
    private static let builtInExtensions = ["citext", "hstore", "pg_trgm"]

    func viewsVersion() throws(LeibrixError) -> String {
        try rows(
            """
            SELECT md5(concat(string_agg(concat_ws(' ', c.oid, relnamespace, relname, r.xmin, relowner, reloptions,
              (SELECT sum(xmin::text::bigint) FROM pg_attribute WHERE attrelid = c.oid)), ',' ORDER BY r.oid),
              ARRAY(SELECT (oid, relowner, relforcerowsecurity) FROM pg_class WHERE relrowsecurity ORDER BY oid),
              ARRAY(SELECT oid FROM pg_roles WHERE rolsuper OR rolbypassrls ORDER BY oid),
              (SELECT sum(xmin::text::bigint) FROM pg_proc WHERE oid >= 16384), ' ',
              (SELECT sum(xmin::text::bigint) FROM pg_inherits)))
            FROM pg_rewrite r JOIN pg_class c ON c.oid = ev_class WHERE c.oid >= 16384 AND relpersistence <> 't'
            """
        ).first?[0] ?? ""
    }

    func rowSecurity(of path: [String]) throws(LeibrixError) -> SourceRowSecurity {
        SourceRowSecurity(rows: try rows(SourceRowSecurity.query(schema: path[0], name: path[1]), width: 3))
    }

    func describeView(_ path: [String]) throws(LeibrixError) -> SourceView? {
        let found = try rows(
            """
            SELECT c.oid, pg_get_viewdef(c.oid), scale(0::money::numeric),
              (SELECT json_agg(attname ORDER BY attnum) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0),
              EXISTS (SELECT FROM pg_options_to_table(reloptions)
                WHERE CASE option_name WHEN 'security_invoker' THEN option_value::boolean END),
              (SELECT min(format_type(b.oid, NULL)) FROM \(Self.columns(readBy: "c.oid"))
                AND (b.typtype IN ('r', 'm') OR b.typname IN ('inet', 'cidr', 'tsvector', 'tsquery', 'hstore'))),
              EXISTS (SELECT FROM pg_options_to_table(reloptions)
                WHERE CASE option_name WHEN 'security_barrier' THEN option_value::boolean END),
              EXISTS (SELECT FROM pg_rewrite r, pg_operator o WHERE ev_class = c.oid AND oprname = '/'
                AND oprleft = 'money'::regtype AND strpos(ev_action::text, ':opno ' || o.oid || ' ') > 0),
              EXISTS (SELECT FROM pg_rewrite r JOIN pg_depend ON objid = r.oid JOIN pg_class p ON p.oid = refobjid
                WHERE ev_class = c.oid AND p.relkind = 'p'
                  AND strpos(pg_get_viewdef(c.oid), 'ONLY ' || p.oid::regclass) > 0)
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE nspname = \(sqlString(path[0])) AND relname = \(sqlString(path[1])) AND relkind IN ('v', 'm')
            """, width: 9)
        guard let row = found.first, let oid = UInt32(row[0]), !row[1].isEmpty else {
            return try describePartition(path)
        }
        var view = SourceView()
        (view.query, view.moneyScale) = (row[1], Int(row[2]) ?? 2)
        view.columns = (try? JSON.parse(row[3]))?.array?.compactMap(\.string) ?? []
        (view.collations, view.collationsIfPresent) = try collationUse(ofView: oid)
        let security: SourceRowSecurity = try rowSecurity(of: path)
        (view.isInvoker, view.isBarrier, view.invokerReason) = (row[4] == "t", row[6] == "t", security.invokerReason)
        (view.securedTable, view.typeLostInDatasets) = (security.securedTable, row[5].isEmpty ? nil : row[5])
        view.bypassedPolicies =
            security.ownerRestriction.map { "row-level security of \($0.table) applies to its owner \($0.role)" }
        if row[7] == "t" { view.refusal = "it divides money, which is numeric here" }
        if row[8] == "t" { view.refusal = "it reads a partitioned table with ONLY, and so none of its rows" }
        for used in try dependencies(ofView: oid) {
            let (kind, name) = (used[0], [used[1], used[2]])
            if kind == "relation" {
                view.relations.append(name)
            } else if Self.builtInExtensions.contains(used[3]) {
                view.builtIns.insert(name)
            } else if kind == "function" {
                view.functions.append(name)
            } else if kind == "collation" {
                view.namedCollation = name.joined(separator: ".")
            } else if kind != "type", view.refusal == nil {
                // One of the same name here would be another.
                view.refusal = "it uses the source's \(kind) \(name.joined(separator: "."))"
            }
        }
        view.columnNumbers = try rows(
            """
            SELECT nspname, relname, attname, attrelid, attnum
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace, \(Self.columns(readBy: "\(oid)"))
              AND c.oid = attrelid
            """, width: 5)
        // The engine orders by a collation only in a statement that reads a relation of the source.
        if view.relations.isEmpty { view.collationsIfPresent.use = view.collations }
        return view
    }

    /// To follow FROM: the columns that a view reads, each with its type `b`, which is the one below a domain.
    static func columns(readBy view: String) -> String {
        """
        pg_rewrite w JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = w.oid
        JOIN pg_attribute a ON attrelid = d.refobjid AND attnum = d.refobjsubid JOIN pg_type t ON t.oid = atttypid
        JOIN pg_type b ON b.oid = CASE t.typtype WHEN 'd' THEN t.typbasetype ELSE t.oid END WHERE w.ev_class = \(view)
        """
    }

    /// As a view of its topmost table, which has its rows.
    private func describePartition(_ path: [String]) throws(LeibrixError) -> SourceView? {
        let found: [[String]] = try rows(
            """
            SELECT rn.nspname, r.relname, coalesce(pg_get_partition_constraintdef(c.oid), 'true'),
              (SELECT json_agg(attname ORDER BY attnum) FROM pg_attribute
               WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
              EXISTS (SELECT FROM pg_partition_ancestors(c.oid) JOIN pg_partitioned_table ON partrelid = relid
                WHERE relid <> c.oid AND (partstrat = 'h' OR partstrat = 'r' AND 0 <> ANY (partcollation::oid[])))
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            JOIN pg_class r ON r.oid = pg_partition_root(c.oid) JOIN pg_namespace rn ON rn.oid = r.relnamespace
            WHERE n.nspname = \(sqlString(path[0])) AND c.relname = \(sqlString(path[1])) AND c.relispartition
            """, width: 5)
        guard let row = found.first else { return nil }
        let table: DatasetName = DatasetName(schema: row[0], name: row[1])
        var view: SourceView = SourceView()
        (view.columns, view.relations) = ((try? JSON.parse(row[3]))?.names ?? [], [[row[0], row[1]]])
        view.query =
            "SELECT \(view.columns.map(sqlIdentifier).joined(separator: ", ")) FROM \(table.sql) WHERE \(row[2])"
        if row[4] == "t" { view.refusal = "it is a partition by a hash or a range of texts" }
        return view
    }

    /// Kind, schema, name and extension of all relations, and of all other objects that are not built in.
    private func dependencies(ofView oid: UInt32) throws(LeibrixError) -> [[String]] {
        let catalogs = [
            ("relation", "pg_class", "rel"), ("function", "pg_proc", "pro"), ("operator", "pg_operator", "opr"),
            ("type", "pg_type", "typ"), ("collation", "pg_collation", "coll"),
            ("text search configuration", "pg_ts_config", "cfg"),
        ]
        let objects = catalogs.map { kind, catalog, prefix in
            "SELECT '\(kind)', \(prefix)namespace, \(prefix)name FROM \(catalog) "
                + "WHERE d.refclassid = '\(catalog)'::regclass AND oid = d.refobjid"
        }
        return try rows(
            """
            SELECT DISTINCT kind, nspname, name, (
              SELECT extname FROM pg_depend e JOIN pg_extension x ON x.oid = e.refobjid
              WHERE e.classid = d.refclassid AND e.objid = d.refobjid AND e.deptype = 'e')
            FROM pg_rewrite r JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = r.oid
            CROSS JOIN LATERAL (\(objects.joined(separator: " UNION ALL "))) o(kind, namespace, name)
            JOIN pg_namespace n ON n.oid = namespace
            WHERE ev_class = \(oid) AND rulename = '_RETURN'
              AND CASE kind WHEN 'relation' THEN d.refobjid <> ev_class ELSE d.refobjid >= 16384 END
            ORDER BY 1, 2, 3
            """, width: 4)
    }
}
