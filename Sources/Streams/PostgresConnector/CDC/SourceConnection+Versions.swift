// Whether tables have changed, without describing them. DDL gives the catalog rows that it changes a new xmin.
internal import Base
internal import Mirrors

extension SourceConnection {
    /// A digest of the catalog rows of each table, of the tables below and above it, and of its publication. With a
    /// column of a user's type it also covers all enums, domains and composite types.
    func versions(of paths: [[String]]) throws(LeibrixError) -> [String] {
        if paths.isEmpty { return [] }
        let lists = [0, 1].map { part in "ARRAY[\(paths.map { sqlString($0[part]) }.joined(separator: ", "))]::name[]" }
        let found = try rows(
            """
            WITH RECURSIVE wanted(place, oid) AS (
              SELECT place, c.oid FROM unnest(\(lists[0]), \(lists[1])) WITH ORDINALITY w(schema, name, place)
              JOIN pg_namespace n ON nspname = schema JOIN pg_class c ON relnamespace = n.oid AND relname = name
            ), below AS (
              TABLE wanted UNION SELECT place, inhrelid FROM pg_inherits JOIN below ON inhparent = oid
            ), above AS (
              TABLE wanted UNION SELECT place, inhparent FROM pg_inherits JOIN above ON inhrelid = oid
            ), types(version) AS MATERIALIZED (
              SELECT concat((SELECT sum(xmin::text::bigint) FROM pg_enum), ' ', (SELECT sum(a.xmin::text::bigint)
                FROM pg_class c JOIN pg_attribute a ON attrelid = c.oid WHERE relkind = 'c'), ' ',
                (SELECT sum(xmin::text::bigint) FROM pg_type WHERE typtype IN ('d', 'e')))
            )
            SELECT place, md5(string_agg(concat_ws(' ', c.oid, c.xmin, c.relfilenode,
              (SELECT string_agg(xmin::text, ',' ORDER BY attnum)
                 || CASE WHEN max(atttypid) >= 16384 THEN (TABLE types) ELSE '' END
               FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0),
              (SELECT string_agg(concat(indexrelid, '.', xmin, indisvalid), ',' ORDER BY indexrelid)
               FROM pg_index WHERE indrelid = c.oid AND indisunique),
              (SELECT string_agg(concat(k.xmin, '.', (SELECT relname FROM pg_class WHERE oid = confrelid)), ','
                 ORDER BY k.oid) FROM pg_constraint k WHERE conrelid = c.oid AND contype = 'f'),
              (SELECT string_agg(concat(r.oid, '.', p.xmin), ',' ORDER BY r.oid)
               FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid WHERE prrelid = c.oid)
              ), ';' ORDER BY c.oid))
            FROM (TABLE below UNION TABLE above) m JOIN pg_class c ON c.oid = m.oid GROUP BY place
            """, width: 2)
        let versions = Dictionary(found.map { ($0[0], $0[1]) }) { $1 }
        return paths.indices.map { versions[String($0 + 1)] ?? "" }
    }

    func path(of oid: UInt64) throws(LeibrixError) -> [String]? {
        try rows(
            "SELECT nspname, relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = \(oid)",
            width: 2
        ).first
    }

    /// In a snapshot, once the table is locked: whether it or a partition has another file by now. The snapshot may
    /// see no row of that file (PostgreSQL manual, "Caveats" of MVCC).
    func isRewritten(_ table: SourceTable) throws(LeibrixError) -> Bool {
        try !rows(
            """
            WITH RECURSIVE below(oid) AS (
              SELECT \(table.oid)::oid UNION SELECT inhrelid FROM pg_inherits JOIN below ON inhparent = oid)
            SELECT 1 FROM pg_class JOIN below USING (oid)
            WHERE nullif(relfilenode, 0) IS DISTINCT FROM pg_relation_filenode(oid)
            """
        ).isEmpty
    }
}
