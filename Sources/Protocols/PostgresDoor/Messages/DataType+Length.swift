internal import Catalog
internal import Columnar
internal import Doorway

extension ResultColumn {
    /// pg_type.typlen: bytes of a value, -1 when it varies.
    var postgresLength: Int16 {
        // What users make, an enumeration, has four bytes.
        if let declared { return PostgresType[declared.oid]?.length ?? 4 }
        return PostgresType[type.postgres.oid]?.length ?? -1
    }
}
