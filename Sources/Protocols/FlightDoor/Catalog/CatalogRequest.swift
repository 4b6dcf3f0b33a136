// Flight SQL's catalog calls as queries of information_schema, run as the caller: each sees what its rights allow.
internal import Base
internal import Doorway
internal import RPCDoor
internal import SessionLink
internal import ValueFormats

struct CatalogRequest {
    enum Kind: String {
        case sqlInfo = "CommandGetSqlInfo"
        case types = "CommandGetXdbcTypeInfo"
        case catalogs = "CommandGetCatalogs"
        case schemas = "CommandGetDbSchemas"
        case tables = "CommandGetTables"
        case tableTypes = "CommandGetTableTypes"
        case primaryKeys = "CommandGetPrimaryKeys"
        case exportedKeys = "CommandGetExportedKeys"
        case importedKeys = "CommandGetImportedKeys"
        case crossReference = "CommandGetCrossReference"
    }

    static let systemSchemas = "('pg_catalog', 'information_schema', 'leibrix')"

    let kind: Kind
    let fields: ProtoMessage

    var includesSchemas: Bool { kind == .tables && fields.number(5) == 1 }

    var table: ArrowTable {
        func names(_ prefix: String = "") -> [ArrowTable.Field] {
            [
                .optional(prefix + "catalog_name"), .optional(prefix + "db_schema_name"),
                .required(prefix + "table_name"),
            ]
        }
        switch kind {
        case .sqlInfo: return ServerInfo.table
        case .types: return ServerInfo.typeTable
        case .catalogs: return ArrowTable([.required("catalog_name")])
        case .schemas: return ArrowTable([.optional("catalog_name"), .required("db_schema_name")])
        case .tableTypes: return ArrowTable([.required("table_type")])
        case .tables:
            return ArrowTable(
                names() + [.required("table_type")] + (includesSchemas ? [.required("table_schema", .binary)] : []))
        case .primaryKeys:
            return ArrowTable(
                names() + [.required("column_name"), .required("key_sequence", .int32), .optional("key_name")])
        case .exportedKeys, .importedKeys, .crossReference:
            let rule = ArrowTable.Kind.integer(bits: 8, isSigned: false)
            let sides = ["pk_", "fk_"].flatMap { names($0) + [.required($0 + "column_name")] }
            return ArrowTable(
                sides + [
                    .required("key_sequence", .int32), .optional("fk_key_name"), .optional("pk_key_name"),
                    .required("update_rule", rule), .required("delete_rule", rule),
                ])
        }
    }

    /// nil where the answer is constant.
    var sql: String? {
        switch kind {
        case .sqlInfo, .types: return nil
        case .catalogs: return "SELECT current_database()"
        case .tableTypes: return "VALUES ('LOCAL TEMPORARY'), ('SYSTEM TABLE'), ('TABLE'), ('VIEW')"
        case .schemas:
            return """
                SELECT catalog_name, schema_name FROM information_schema.schemata
                WHERE \(matches("catalog_name =", "schema_name LIKE")) ORDER BY 2
                """
        case .tables:
            let types = fields.texts(4).map(sqlString).joined(separator: ", ")
            return """
                SELECT * FROM (
                  SELECT table_catalog, table_schema, table_name,
                    CASE WHEN table_schema IN \(Self.systemSchemas) THEN 'SYSTEM TABLE'
                      WHEN table_type IN ('VIEW', 'LOCAL TEMPORARY') THEN table_type ELSE 'TABLE' END AS kind
                  FROM information_schema.tables
                  UNION SELECT current_database(), schemaname, matviewname, 'VIEW' FROM pg_matviews) t
                WHERE \(matches("table_catalog =", "table_schema LIKE", "table_name LIKE"))
                \(types.isEmpty ? "" : "AND kind IN (\(types))") ORDER BY 2, 3
                """
        case .primaryKeys:
            return """
                SELECT current_database(), n.nspname, t.relname, a.attname, array_position(c.conkey, a.attnum), c.conname
                FROM \(Self.keyColumns)
                WHERE c.contype = 'p' AND \(isTable("")) ORDER BY 2, 3, 5
                """
        case .exportedKeys: return foreignKeys(isTable("p"), order: "6, 7")
        case .importedKeys: return foreignKeys(isTable(""), order: "2, 3")
        case .crossReference: return foreignKeys(isTable("p") + " AND " + isTable("", from: 4), order: "2, 3")
        }
    }

    private static let keyColumns = """
        pg_constraint c JOIN pg_class t ON t.oid = c.conrelid JOIN pg_namespace n ON n.oid = t.relnamespace
        JOIN pg_attribute a ON a.attrelid = t.oid AND a.attnum = ANY (c.conkey)
        """

    /// The rules are numbered in the order cascade, restrict, set null, no action, set default.
    private func foreignKeys(_ condition: String, order: String) -> String {
        """
        SELECT current_database(), pn.nspname, pt.relname, pa.attname, current_database(), n.nspname, t.relname,
          a.attname, array_position(c.conkey, a.attnum), c.conname, i.relname,
          strpos('crnad', c.confupdtype::text) - 1, strpos('crnad', c.confdeltype::text) - 1
        FROM \(Self.keyColumns)
        JOIN pg_class pt ON pt.oid = c.confrelid JOIN pg_namespace pn ON pn.oid = pt.relnamespace
        JOIN pg_attribute pa ON pa.attrelid = pt.oid AND pa.attnum = c.confkey[array_position(c.conkey, a.attnum)]
        LEFT JOIN pg_class i ON i.oid = c.conindid
        WHERE c.contype = 'f' AND \(condition) ORDER BY \(order), 10, 9
        """
    }

    private func isTable(_ prefix: String, from first: Int = 1) -> String {
        matches("current_database() =", prefix + "n.nspname =", prefix + "t.relname =", from: first)
    }

    /// One comparison for each of the consecutive fields that the request has.
    private func matches(_ comparisons: String..., from first: Int = 1) -> String {
        zip(comparisons, first...).map { comparison, field in
            fields.text(field).map { "\(comparison) \(sqlString($0))" } ?? "true"
        }.joined(separator: " AND ")
    }
}

extension FlightCall {
    func send(_ request: CatalogRequest) async throws(LeibrixError) {
        var rows: [[JSON]]
        if let sql = request.sql {
            rows = try await query(sql, in: session.catalogTransaction).map { $0.map { JSON.optional($0) } }
        } else if request.kind == .sqlInfo {
            rows = ServerInfo.rows(Set(try request.fields.repeatedNumber(1)), version: service.version)
        } else {
            rows = ServerInfo.typeRows(code: request.fields.number(1).map { Int64(bitPattern: $0) })
        }
        for index in rows.indices where request.includesSchemas {
            rows[index].append(.string(Base64.encode(try await schema(of: rows[index][1...2].compactMap(\.string)))))
        }
        try await stream.send(arrow: request.table.schema)
        for start in stride(from: 0, to: rows.count, by: FlightLimits.catalogRowsPerBatch) {
            try await stream.send(arrow: request.table.batch(rows[start...].prefix(FlightLimits.catalogRowsPerBatch)))
        }
    }

    /// Without columns for a relation that the caller cannot read.
    private func schema(of path: [String]) async throws(LeibrixError) -> [UInt8] {
        let statement = FlightStatement(
            "SELECT * FROM " + path.map(sqlIdentifier).joined(separator: "."), transaction: nil)
        return try await session.withLink(in: session.catalogTransaction, for: stream) {
            link async throws(LeibrixError) in
            let schema = try? await atomically(link) { () async throws(LeibrixError) in
                try await statement.resultSchema(link.sql)
            }
            return schema ?? ArrowMessage.schema([])
        }
    }
}
