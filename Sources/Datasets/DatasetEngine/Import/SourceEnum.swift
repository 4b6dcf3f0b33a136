public import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

/// An enum of a PostgreSQL source, and a table in which a column has it: directly, in an array or below a domain.
public struct SourceEnum: Sendable {
    /// Schema and name.
    public let table: [String]
    public let schema: String
    public let name: String
    public let labels: [String]

    fileprivate init?(json: JSON) {
        guard let table = json["table"]?.all(\.string), table.count == 2, let schema = json["schema"]?.string,
            let name = json["name"]?.string, let labels = json["labels"]?.all(\.string), !labels.isEmpty
        else { return nil }
        (self.table, self.schema, self.name, self.labels) = (table, schema, name, labels)
    }
}

extension DatasetEngine {
    /// Empty for a catalog of another type than postgres. Throws `undefinedCatalog`, `sourceUnavailable`.
    public func enums(tenant: String, catalog name: String, check: @escaping @Sendable () throws(LeibrixError) -> Void)
        async throws(LeibrixError) -> [SourceEnum]
    {
        let spec = try requireCatalog(TenantName(tenant, name))
        guard spec.type == .postgres else { return [] }
        return try await loader.call(check: check) { [loader] (call) throws(LeibrixError) -> [SourceEnum] in
            let answer = try loader.ask(spec, ["do": "enums", "catalog": spec.json], call)
            return (answer["enums"]?.array ?? []).compactMap { SourceEnum(json: $0) }
        }
    }
}

extension ServerAdapter {
    /// In the form that `SourceEnum` is read from.
    func enums(_ connection: Connection) throws(LeibrixError) -> [JSON] {
        let sql = """
            WITH RECURSIVE e(type, enum) AS (
              SELECT oid, oid FROM pg_type WHERE typtype = 'e'
              UNION SELECT t.oid, e.enum FROM e JOIN pg_type t ON e.type IN (t.typbasetype, t.typelem))
            SELECT json_build_object('table', ARRAY[rn.nspname, r.relname], 'schema', tn.nspname, 'name', t.typname,
              'labels', ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder))::text AS found
            FROM e JOIN pg_attribute a ON a.atttypid = e.type AND NOT a.attisdropped
              JOIN pg_class r ON r.oid = a.attrelid AND r.relkind IN ('r', 'p', 'm', 'v', 'f')
              JOIN pg_namespace rn ON rn.oid = r.relnamespace
              JOIN pg_type t ON t.oid = e.enum JOIN pg_namespace tn ON tn.oid = t.typnamespace
            ORDER BY r.oid, a.attnum
            """
        return try remote(sql, connection).compactMap { try? JSON.parse($0[0].text ?? "") }
    }
}
