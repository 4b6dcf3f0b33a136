package import Base
internal import CDuckDB

/// A local file or an object, opened through DuckDB: with the connection's secrets, and only in the folders and buckets
/// that its instance may read. Calls block, and need the connection to be idle.
@safe
package final class ReadableFile {
    package private(set) var size = 0
    private let connection: Connection
    private let isLocal: Bool
    private var handle: duckdb_file_handle?

    package init(_ path: String, _ connection: Connection) throws(LeibrixError) {
        self.connection = connection
        isLocal = path.hasPrefix("/")
        unsafe handle = nil
        try accessing { () throws(LeibrixError) in
            var context: duckdb_client_context?
            unsafe duckdb_connection_get_client_context(connection.handle, &context)
            defer { unsafe duckdb_destroy_client_context(&context) }
            var system = unsafe duckdb_client_context_get_file_system(context)
            defer { unsafe duckdb_destroy_file_system(&system) }
            var options = unsafe duckdb_create_file_open_options()
            defer { unsafe duckdb_destroy_file_open_options(&options) }
            _ = unsafe duckdb_file_open_options_set_flag(options, DUCKDB_FILE_FLAG_READ, true)
            guard unsafe duckdb_file_system_open(system, path, options, &handle) == DuckDBSuccess else {
                throw unsafe Self.failure(duckdb_file_system_error_data(system))
            }
            size = unsafe Int(duckdb_file_handle_size(handle))
            guard size >= 0 else { throw unsafe Self.failure(duckdb_file_handle_error_data(handle)) }
        }
    }

    deinit { unsafe duckdb_destroy_file_handle(&handle) }

    /// `count` bytes at `offset`; fewer at the end of the file.
    package func read(_ count: Int, at offset: Int) throws(LeibrixError) -> [UInt8] {
        guard offset >= 0, offset < size, count > 0 else { return [] }
        let wanted = min(count, size - offset)
        var bytes: [UInt8] = []
        try accessing { () throws(LeibrixError) in
            var hasFailed = unsafe duckdb_file_handle_seek(handle, Int64(offset)) != DuckDBSuccess
            bytes = unsafe [UInt8](unsafeUninitializedCapacity: wanted) { buffer, filled in
                while filled < wanted, !hasFailed {
                    let got = unsafe duckdb_file_handle_read(
                        handle, buffer.baseAddress! + filled, Int64(wanted - filled))
                    hasFailed = got < 0
                    if got <= 0 { break }
                    filled += Int(got)
                }
            }
            if hasFailed { throw unsafe Self.failure(duckdb_file_handle_error_data(handle)) }
        }
        return bytes
    }

    /// Object stores look up their secrets in the catalog, which takes a transaction.
    private func accessing(_ body: () throws(LeibrixError) -> Void) throws(LeibrixError) {
        guard !isLocal else { return try body() }
        try connection.execute("BEGIN")
        defer { try? connection.execute("ROLLBACK") }
        try body()
    }

    private static func failure(_ data: duckdb_error_data?) -> LeibrixError {
        var data = unsafe data
        defer { unsafe duckdb_destroy_error_data(&data) }
        guard let text = unsafe duckdb_error_data_message(data) else { return LeibrixError(.io, "it cannot be read") }
        let isDenied = unsafe duckdb_error_data_error_type(data) == DUCKDB_ERROR_PERMISSION
        let message = unsafe String(cString: text)
        // Some errors come as DuckDB's JSON.
        let plain = (try? JSON.parse(message))?["exception_message"]?.string ?? message
        let isForbidden = isDenied || plain.contains("disabled by configuration")
        return .duckDB((isForbidden ? "Permission Error: " : "IO Error: ") + plain)
    }
}
