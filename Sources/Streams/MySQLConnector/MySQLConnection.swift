internal import Base
internal import CMariaDB
internal import Catalog
internal import Mirrors

/// A blocking connection to MySQL or MariaDB.
@safe
final class MySQLConnection {
    private let handle: UnsafeMutablePointer<MYSQL>

    /// Follows the catalog's sslmode: `preferred` unless it says otherwise.
    static func make(_ catalog: CatalogSpec) throws(LeibrixError) -> MySQLConnection {
        let mode = catalog["sslmode"]?.lowercased() ?? "preferred"
        do throws(LeibrixError) { return try MySQLConnection(catalog, usesTLS: mode != "disabled", mode: mode) } catch {
            guard mode == "preferred", error.message.contains("SSL") else { throw error }
            return try MySQLConnection(catalog, usesTLS: false, mode: mode)
        }
    }

    private init(_ catalog: CatalogSpec, usesTLS: Bool, mode: String) throws(LeibrixError) {
        guard catalog["uri"] == nil, let host = catalog["host"] else {
            throw LeibrixError(
                .notSupported, "a mirror of MySQL needs a catalog with host, not uri",
                hint: "Give host, port, user, password and database.")
        }
        guard let made = unsafe lbx_mysql_new(usesTLS ? 1 : 0, mode.hasPrefix("verify") ? 1 : 0) else {
            throw LeibrixError(.memoryBudget, "out of memory")
        }
        unsafe handle = made
        let port = catalog["port"].flatMap { UInt32($0) } ?? 3306
        guard
            unsafe mysql_real_connect(handle, host, catalog["user"] ?? "", catalog["password"] ?? "", nil, port, nil, 0)
                != nil
        else { throw failure }
        if usesTLS, mode != "preferred", unsafe mysql_get_ssl_cipher(handle) == nil {
            throw LeibrixError(.sourceUnavailable, "MySQL: the server does not offer TLS")
        }
        try rows("SET time_zone = '+00:00', sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES', lock_wait_timeout = 10")
    }

    deinit { unsafe mysql_close(handle) }

    /// Of the last call.
    var errorNumber: UInt32 { unsafe mysql_errno(handle) }

    private var failure: LeibrixError {
        let text = unsafe String(cString: mysql_error(handle))
        return LeibrixError(
            .sourceUnavailable, "MySQL: \(text.isEmpty ? "the server ended the stream" : text)",
            hint: "Check the server's address and settings, and the user's privileges.")
    }

    /// NULL is the empty text. Every row has at least `width` values.
    @discardableResult
    func rows(_ sql: String, width: Int = 1) throws(LeibrixError) -> [[String]] {
        var rows: [[String]] = []
        try query(sql, width: width) { rows.append($0.map { String(decoding: $0 ?? [], as: UTF8.self) }) }
        return rows
    }

    /// Streams the result. After an error of `body` the connection is unusable.
    func query(_ sql: String, width: Int, _ body: ([[UInt8]?]) throws(LeibrixError) -> Void) throws(LeibrixError) {
        guard unsafe mysql_real_query(handle, sql, UInt(sql.utf8.count)) == 0 else { throw failure }
        guard let result = unsafe mysql_use_result(handle) else { return }
        defer { unsafe mysql_free_result(result) }
        let count = Int(unsafe mysql_num_fields(result))
        guard count >= width else { throw LogReader.malformed }
        while let row = unsafe mysql_fetch_row(result), let lengths = unsafe mysql_fetch_lengths(result) {
            let values = (0..<count).map { column in
                unsafe row[column].map { unsafe Array(UnsafeRawBufferPointer(start: $0, count: Int(lengths[column]))) }
            }
            do throws(LeibrixError) { try body(values) } catch {
                // Freeing the result would read all the rest of it.
                unsafe mariadb_cancel(handle)
                throw error
            }
        }
        if unsafe mysql_errno(handle) != 0 { throw failure }
    }

    func requestBinlog(file: String, offset: UInt64, serverID: UInt32) throws(LeibrixError) {
        guard unsafe lbx_mysql_request_binlog(handle, file, UInt(offset), serverID) == 0 else { throw failure }
    }

    var isReadable: Bool { unsafe lbx_mysql_is_readable(handle) != 0 }

    func readEvent() throws(LeibrixError) -> [UInt8] {
        var size = 0
        guard let start = unsafe lbx_mysql_read_event(handle, &size) else { throw failure }
        return unsafe Array(UnsafeBufferPointer(start: start, count: size))
    }
}
