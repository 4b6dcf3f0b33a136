internal import Base

/// How row security in a PostgreSQL source bears on one of its relations. Datasets and mirrors both decide by it.
package struct SourceRowSecurity: Sendable {
    /// A table, and a role to which its policies apply.
    package typealias Restriction = (table: String, role: String)

    /// A table with row security that shares rows with the relation: through views, as a parent or as a partition.
    package private(set) var securedTable: String?
    /// Whether it calls a function of a database that has row security. What a function reads is not recorded.
    package private(set) var callsFunction: Bool = false
    /// A table that it reads through a `security_invoker` view, so that each reader gets other rows.
    package private(set) var invokerTable: String?
    /// Policies apply to the owner of a view that it is or reads.
    package private(set) var ownerRestriction: Restriction?
    /// Policies filter what the connected user reads of it.
    package private(set) var filter: Restriction?

    /// From the rows of `query`.
    package init(rows: [[String]]) {
        for row in rows where row.count == 3 {
            switch row[0] {
            case "secured": securedTable = row[1]
            case "function": callsFunction = true
            case "invoker": invokerTable = row[1]
            case "owner": ownerRestriction = (row[1], row[2])
            default: filter = (row[1], row[2])
            }
        }
    }

    /// Whether a copy may have rows that the source hides from some of its users.
    package var isProtected: Bool { securedTable != nil || callsFunction }

    /// Why one copy cannot serve all readers.
    package var invokerReason: String? {
        invokerTable.map { "it reads \($0), which has row-level security, with security_invoker" }
    }

    /// An item of WITH RECURSIVE: the relation, and all that it reads through views. `via` is the view that names each.
    /// Below a materialized view `is_live` is false, since a reader evaluates nothing there.
    package static func reads(schema: String, name: String) -> String {
        """
        reads(oid, via, is_live) AS (
          SELECT c.oid, 0::oid, true FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
          WHERE nspname = \(sqlString(schema)) AND relname = \(sqlString(name))
          UNION SELECT d.refobjid, v.oid, r.is_live AND v.relkind = 'v'
          FROM reads r JOIN pg_class v ON v.oid = r.oid JOIN pg_rewrite w ON ev_class = v.oid AND ev_type = '1'
          JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = w.oid
          WHERE d.refclassid = 'pg_class'::regclass AND d.refobjid <> v.oid),
        calls(oid, is_live) AS (
          SELECT coalesce(o.oprcode::oid, d.refobjid), r.is_live AND v.relkind = 'v'
          FROM reads r JOIN pg_class v ON v.oid = r.oid JOIN pg_rewrite w ON ev_class = v.oid AND ev_type = '1'
          JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = w.oid
          LEFT JOIN pg_operator o ON d.refclassid = 'pg_operator'::regclass AND o.oid = d.refobjid
          WHERE d.refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass))
        """
    }

    /// It reads only the catalog, and locks no table.
    package static func query(schema: String, name: String) -> String {
        """
        WITH RECURSIVE \(reads(schema: schema, name: name)),
        parents(oid) AS (
          SELECT oid FROM reads UNION SELECT inhparent FROM parents p JOIN pg_inherits ON inhrelid = p.oid),
        children(oid) AS (
          SELECT oid FROM reads UNION SELECT inhrelid FROM children c JOIN pg_inherits ON inhparent = c.oid),
        secured AS (
          SELECT t.oid, via, is_live, o.rolname,
            via = 0 OR EXISTS (SELECT FROM pg_options_to_table(v.reloptions)
              WHERE CASE option_name WHEN 'security_invoker' THEN option_value::boolean END) AS is_invoker,
            NOT (o.rolsuper OR o.rolbypassrls)
              AND (t.relforcerowsecurity OR NOT pg_has_role(o.oid, t.relowner, 'USAGE')) AS restricts_owner
          FROM reads r JOIN pg_class t ON t.oid = r.oid AND t.relrowsecurity
          LEFT JOIN pg_class v ON v.oid = via LEFT JOIN pg_roles o ON o.oid = v.relowner),
        facts(kind, oid, role) AS (
          SELECT 'secured', oid, current_user FROM pg_class
          WHERE relrowsecurity AND oid IN (TABLE parents UNION TABLE children)
          UNION SELECT 'function', 0, current_user FROM calls c JOIN pg_proc p ON p.oid = c.oid
          WHERE provolatile <> 'i' AND EXISTS (SELECT FROM pg_class WHERE relrowsecurity)
          UNION SELECT 'invoker', oid, current_user FROM secured WHERE is_live AND is_invoker AND via <> 0
          UNION SELECT 'owner', oid, rolname FROM secured WHERE NOT is_invoker AND restricts_owner
          UNION SELECT 'filter', oid, CASE WHEN is_invoker THEN current_user ELSE rolname END FROM secured
          WHERE is_live AND CASE WHEN is_invoker THEN row_security_active(oid) ELSE restricts_owner END)
        SELECT DISTINCT ON (kind) kind::text AS kind, oid::regclass::text AS name, quote_ident(role) AS role
        FROM facts ORDER BY 1, 2, 3
        """
    }
}
