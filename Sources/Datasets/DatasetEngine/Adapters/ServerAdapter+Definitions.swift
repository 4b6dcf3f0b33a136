// The PostgreSQL scanner reads the definitions of a whole database at once, and caches them with its attachment. That
// costs the source more than reading a small table, so the cache is cleared only when a definition has changed.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform

extension ServerAdapter {
    private static let cachedVersionsMax: Int = 1_024
    /// By instance and attachment. A forgotten one only costs a reading.
    private static let cachedVersions: Lock<[[String]: String]> = Lock([:])

    /// A changed row of the catalog has a new xmin. The scanner also divides a table among threads by its pages, so
    /// their magnitude counts too.
    private static let versionQuery: String = """
        WITH own AS (SELECT oid, xmin, relpages FROM pg_class
          WHERE oid >= 16384 AND relpersistence <> 't' AND relkind IN ('r', 'p', 'm', 'v', 'f', 'c'))
        SELECT concat_ws('/', count(*), sum(hashtext(version))) AS version FROM (
          SELECT concat_ws(' ', oid, xmin, length(relpages::text)) FROM own
          UNION ALL SELECT concat_ws(' ', attname, atttypid, xmin) FROM pg_attribute
            WHERE attrelid >= 16384 AND attnum > 0 AND attrelid IN (SELECT oid FROM own)
          UNION ALL SELECT xmin::text FROM pg_type WHERE oid >= 16384 AND typrelid = 0 AND typelem = 0
          UNION ALL SELECT xmin::text FROM pg_enum
          UNION ALL SELECT xmin::text FROM pg_namespace) versions(version)
        """

    /// Before a table of the attachment is named or listed.
    func renewDefinitions(_ connection: Connection) throws(LeibrixError) {
        guard dialect == .postgres else { return }
        // Each instance has a folder of its own.
        let instance: String? = try connection.rows("SELECT current_setting('temp_directory')").first?.first?.text
        let key: [String] = [instance ?? "", attached]
        let version: String = try remote(Self.versionQuery, connection).first?.first?.text ?? ""
        guard Self.cachedVersions.withLock({ $0[key] }) != version else { return }
        try connection.execute("CALL pg_clear_cache()")
        Self.cachedVersions.withLock { versions in
            if versions.count >= Self.cachedVersionsMax { versions = [:] }
            versions[key] = version
        }
    }
}
