// Reads pg_catalog as the caller, and leaves out the relations and columns that the caller may not read.
internal import Base
internal import Doorway
internal import ExploreSQL

struct RelationCatalog<Session: DoorSession> {
    let session: ReadOnlySession<Session>

    private static var readableRelations: String {
        """
        SELECT n.nspname::text AS schema, c.relname::text AS name, c.relkind::text AS kind,
          obj_description(c.oid, 'pg_class') AS comment, c.relrowsecurity AS row_security
        FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND has_schema_privilege(n.oid, 'USAGE')
          AND has_any_column_privilege(c.oid, 'SELECT')
        """
    }

    func list(matching search: String) async throws(LeibrixError) -> JSON {
        let sql = """
            \(Self.readableRelations) AND NOT c.relispartition
              AND n.nspname NOT IN ('pg_catalog', 'information_schema', 'leibrix')
              AND strpos(lower(concat(n.nspname, '.', c.relname, ' ', obj_description(c.oid, 'pg_class'))), lower($1)) > 0
            ORDER BY 1, 2
            """
        let all: [JSON] = try await session.objects(sql, [search]).map { row in
            let name = RelationName(schema: row["schema"]?.string ?? "", name: row["name"]?.string ?? "")
            return .compact([
                "relation": .string(name.shown), "kind": Self.kind(row), "comment": row["comment"] ?? .null,
            ])
        }
        let list = BoundedList(all)
        let notice = """
            The list is cut after \(list.items.count) of \(all.count) relations, at the limit of \
            \(list.reachedLimit(of: "relations")). Narrow it with search.
            """
        return .compact([
            "relations": .array(list.items), "truncated": .bool(list.isTruncated),
            "notices": list.isTruncated ? .strings([notice]) : .null,
        ])
    }

    /// nil if there is none that the caller may read.
    func find(_ name: RelationName) async throws(LeibrixError) -> Relation? {
        let (named, parameters) = ("n.nspname::text = $1 AND c.relname::text = $2", [name.schema, name.name])
        guard let found = try await session.objects("\(Self.readableRelations) AND \(named)", parameters).first else {
            return nil
        }
        let own = "pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace"
        let columns: [JSON] = try await session.objects(
            """
            SELECT a.attname::text AS name, format_type(a.atttypid, a.atttypmod) AS type, a.attnotnull AS not_null,
              col_description(c.oid, a.attnum) AS comment
            FROM \(own) JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid
            WHERE \(named) AND a.attnum > 0 AND NOT a.attisdropped AND has_column_privilege(c.oid, a.attnum, 'SELECT')
            ORDER BY a.attnum
            """, parameters)
        let keyColumns: [JSON] = try await session.objects(
            """
            SELECT k.conname::text AS key, k.contype::text AS kind, a.attname::text AS name,
              tn.nspname::text AS target_schema, t.relname::text AS target, r.attname::text AS referenced
            FROM \(own) JOIN pg_catalog.pg_constraint k ON k.conrelid = c.oid
              JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum = ANY (k.conkey)
              LEFT JOIN pg_catalog.pg_class t ON t.oid = k.confrelid
              LEFT JOIN pg_catalog.pg_namespace tn ON tn.oid = t.relnamespace
              LEFT JOIN pg_catalog.pg_attribute r
                ON r.attrelid = t.oid AND r.attnum = k.confkey[array_position(k.conkey, a.attnum)]
            WHERE \(named) AND (k.contype IN ('p', 'u') OR k.contype = 'f' AND has_any_column_privilege(t.oid, 'SELECT'))
            ORDER BY k.conkey[1], k.conname, array_position(k.conkey, a.attnum)
            """, parameters)
        return try await withStructTypes(Relation(name, row: found, columns: columns, keyColumns: keyColumns))
    }

    /// pg_catalog has a generated name for a struct's type, and only a result's description has its fields.
    private func withStructTypes(_ relation: Relation) async throws(LeibrixError) -> Relation {
        var relation: Relation = relation
        let indexes: [Int] = relation.columns.indices.filter { relation.columns[$0].type.hasPrefix("struct_") }
        guard !indexes.isEmpty else { return relation }
        let list: String = indexes.map { sqlIdentifier(relation.columns[$0].name) }.joined(separator: ", ")
        let empty = try await session.table(
            "SELECT \(list) FROM \(relation.name.sql) LIMIT 0", rowsMax: 0, bytesMax: .max)
        for (index, column) in zip(indexes, empty.columns) {
            relation.columns[index].type = column["type"]?.string ?? ""
        }
        return relation
    }

    func require(_ name: RelationName) async throws(LeibrixError) -> Relation {
        guard let relation = try await find(name) else {
            throw LeibrixError(
                .undefinedRelation, "there is no relation \(name.shown.prefix(200)) that you may read",
                hint: "list_relations has their names.")
        }
        return relation
    }

    /// Of a dataset or a mirror. Other relations are always current, and have none.
    func freshness(of name: RelationName, tenant: String) async throws(LeibrixError) -> JSON {
        let listed: String = name.schema == "public" ? name.name : name.schema + "." + name.name
        var rows: [JSON] = try await session.objects(
            """
            SELECT state, changed_at, refreshed_at, stale_since, refresh_ms, fresh_within_seconds, snapshot_id, time_column
            FROM leibrix.datasets WHERE tenant = $1 AND dataset = $2
            """, [tenant, listed])
        if rows.isEmpty {
            rows = try await session.objects(
                "SELECT state, lag_ms FROM leibrix.mirrors WHERE tenant = $1 AND schema = $2 AND mirror = $3",
                [tenant, name.schema, name.name])
        }
        guard let members = rows.first?.members else { return .null }
        return .object(members.filter { !$0.value.isNull })
    }

    static func kind(_ row: JSON) -> JSON {
        switch row["kind"]?.string {
        case "v": "view"
        case "m": "materialized view"
        case "f": "stream"
        default: "table"
        }
    }
}
