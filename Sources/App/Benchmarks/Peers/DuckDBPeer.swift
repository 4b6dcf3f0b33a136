internal import Base
internal import Columnar
internal import DuckDBKit

/// DuckDB's own tables in memory, as its tuning guide advises: in a database that is attached with COMPRESS, and
/// checkpointed after the load.
enum DuckDBPeer {
    static let name: String = "DuckDB in memory, compressed"

    /// Runs `load`, which creates the tables. Afterwards `connection` finds them by their bare names.
    static func compress(_ connection: Connection, load: () throws -> Void) throws {
        // Otherwise the Parquet files that it has read would count as its memory.
        try connection.execute("SET enable_external_file_cache = false")
        try connection.execute("ATTACH ':memory:' AS peer (COMPRESS)")
        try connection.execute("USE peer")
        try load()
        try connection.execute("CHECKPOINT")
    }

    /// What DuckDB's buffer manager holds.
    static func storedBytes(_ connection: Connection) throws -> Double {
        let rows = try connection.rows("SELECT sum(memory_usage_bytes)::DOUBLE FROM duckdb_memory()")
        guard case .double(let bytes)? = rows.first?.first else {
            throw LeibrixError(.internal, "DuckDB reports no memory use")
        }
        return bytes
    }
}
