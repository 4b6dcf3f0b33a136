internal import Base
internal import Catalog
internal import Mirrors
internal import Platform

/// Questions to a server, on one connection that is opened when needed. They need only the privileges SELECT and
/// REPLICATION CLIENT.
final class MySQLServer {
    private static let settingsNanos: UInt64 = 1_000_000_000

    /// What is asked anew once a second.
    private struct Settings {
        var variables: [String: String] = [:]
        var readNanos: UInt64
        var isReplica: Bool?
    }

    let catalog: CatalogSpec
    let check: CancellationCheck
    private var connection: MySQLConnection?
    private var settings: Settings?
    /// MySQL 8.2 has renamed it.
    private var statusStatements = ["SHOW MASTER STATUS", "SHOW BINARY LOG STATUS"]

    init(_ catalog: CatalogSpec, check: @escaping CancellationCheck) { (self.catalog, self.check) = (catalog, check) }

    func close() { (connection, settings) = (nil, nil) }

    @discardableResult
    func ask(_ sql: String, width: Int = 1) throws(LeibrixError) -> [[String]] {
        try check()
        if connection == nil { connection = try MySQLConnection.make(catalog) }
        return try connection?.rows(sql, width: width) ?? []
    }

    /// nil where the server answers with one of these errors.
    func ask(_ sql: String, width: Int = 1, unless errors: [UInt32]) throws(LeibrixError) -> [[String]]? {
        do throws(LeibrixError) { return try ask(sql, width: width) } catch {
            guard let connection, errors.contains(connection.errorNumber) else { throw error }
            return nil
        }
    }

    func variable(_ name: String) throws(LeibrixError) -> String? {
        let now = Clock.system.monotonicNanos()
        if let settings, now - settings.readNanos < Self.settingsNanos { return settings.variables[name] }
        let found = try ask(
            """
            SHOW GLOBAL VARIABLES WHERE Variable_name IN ('log_bin', 'binlog_format', 'binlog_row_image', 'server_uuid',
              'server_id', 'log_slave_updates', 'log_replica_updates', 'wsrep_on', 'binlog_order_commits',
              'lower_case_table_names', 'version', 'gtid_mode', 'binlog_row_value_options', 'log_bin_compress')
            """, width: 2)
        settings = Settings(variables: Dictionary(found.map { ($0[0], $0[1]) }) { $1 }, readNanos: now)
        return settings?.variables[name]
    }

    func status(_ name: String) throws(LeibrixError) -> String? {
        try ask("SHOW GLOBAL STATUS LIKE '\(name)'", width: 2).first?[1]
    }

    /// The binlog's files, oldest first, with the position of each one's end.
    func files() throws(LeibrixError) -> [(name: String, end: BinlogPosition)] {
        try ask("SHOW BINARY LOGS", width: 2).map { ($0[0], BinlogPosition(file: $0[0], offset: UInt64($0[1]) ?? 0)) }
    }

    /// File, offset, binlog-do-db and binlog-ignore-db. nil without a binlog.
    private func logStatus() throws(LeibrixError) -> [String]? {
        if let rows = try ask(statusStatements[0], width: 4, unless: [MySQLError.syntax]) { return rows.first }
        statusStatements.reverse()
        return try ask(statusStatements[0], width: 4).first
    }

    func logEnd() throws(LeibrixError) -> BinlogPosition {
        guard let status = try logStatus() else { throw Self.needs("log_bin = ON") }
        return BinlogPosition(file: status[0], offset: UInt64(status[1]) ?? 0)
    }

    func requireRowLog() throws(LeibrixError) {
        for (name, wanted) in [("log_bin", "ON"), ("binlog_format", "ROW"), ("binlog_row_image", "FULL")]
        where try variable(name) != wanted {
            throw Self.needs("\(name) = \(wanted)")
        }
    }

    private static func needs(_ setting: String) -> LeibrixError {
        LeibrixError(
            .sourceUnavailable, "a mirror needs \(setting) at its source", hint: "Change the server's setting.")
    }

    /// Throws `incompatibleSchema` where the binlog omits changes of a schema's tables.
    func requireLogged(schema: String) throws(LeibrixError) {
        if let status = try logStatus() {
            let (only, ignored) = (status[2].parts(between: ","), status[3].parts(between: ","))
            guard only.isEmpty ? !ignored.contains(schema) : only.contains(schema) else {
                throw LeibrixError(
                    .incompatibleSchema, "binlog-do-db or binlog-ignore-db keeps database \(schema) out of the binlog",
                    hint: "Change the server's setting, then REFRESH or CREATE the mirror.")
            }
        }
        for name in ["log_replica_updates", "log_slave_updates"] where try variable(name) == "ON" { return }
        if settings?.isReplica == nil {
            let found = try isReplica()
            settings?.isReplica = found
        }
        guard settings?.isReplica == true else { return }
        throw LeibrixError(
            .incompatibleSchema, "the source is a replica that keeps replicated changes out of its binlog",
            hint: "Set log_replica_updates (MariaDB: log_slave_updates) there, or mirror the primary.")
    }

    private func isReplica() throws(LeibrixError) -> Bool {
        if try variable("wsrep_on") == "ON" { return true }
        for sql in ["SHOW ALL SLAVES STATUS", "SHOW REPLICA STATUS", "SHOW SLAVE STATUS"] {
            if let rows = try ask(sql, unless: [MySQLError.syntax, MySQLError.privilege]) { return !rows.isEmpty }
        }
        // MariaDB wants another privilege for those.
        let (count, flag) = (try status("Slaves_running"), try status("Slave_running"))
        return (count ?? "0") != "0" || flag == "ON"
    }

    func isMariaDB() throws(LeibrixError) -> Bool {
        try variable("version")?.parts(between: "-").contains("MariaDB") == true
    }
}

enum MySQLError {
    static let syntax: UInt32 = 1064
    static let noColumn: UInt32 = 1054
    static let tableAccess: UInt32 = 1142
    static let columnAccess: UInt32 = 1143
    static let noTable: UInt32 = 1146
    static let lockWaitTimeout: UInt32 = 1205
    static let privilege: UInt32 = 1227
    static let definitionChanged: UInt32 = 1412
    static let executionTimeout: UInt32 = 3024
}
