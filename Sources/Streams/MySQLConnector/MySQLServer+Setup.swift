// What a server and its user need before a mirror can be created. These queries change nothing.
internal import Base
internal import Catalog
internal import Mirrors

extension MySQLServer {
    func tables() throws(LeibrixError) -> [ListedTable] {
        try ask(
            """
            SELECT table_schema, table_name, table_type FROM information_schema.tables
            WHERE table_schema NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys') ORDER BY 1, 2
            """, width: 3
        ).map {
            ListedTable(path: [$0[0], $0[1]], kind: $0[2] == "VIEW" ? .view : $0[2] == "SEQUENCE" ? .other : .table)
        }
    }

    func missingSetup() throws(LeibrixError) -> [String] {
        var missing: [String] = []
        let hasLog = try variable("log_bin") == "ON"
        if !hasLog {
            missing.append("The binlog is off. Add log_bin to [mysqld] in the server's option file, and restart it.")
        }
        for (name, wanted) in [("binlog_format", "ROW"), ("binlog_row_image", "FULL"), ("log_bin_compress", "OFF")] {
            guard let value = try variable(name), value != wanted else { continue }
            missing.append(
                "\(name) is \(value). Add \(name) = \(wanted) to [mysqld] in the server's option file, and restart it.")
        }
        // A privilege can come from a role, or under another name, so the server is asked first.
        if hasLog, (try? statements(of: [], at: logEnd().fileStart).readAnchor()) != nil { return missing }
        let global = try ask("SHOW GRANTS").map { $0[0] }.filter { $0.contains(" ON *.* ") }
        let lacking = [["REPLICATION SLAVE"], ["REPLICATION CLIENT", "BINLOG MONITOR"]].filter { names in
            !global.contains { grant in (names + ["ALL PRIVILEGES"]).contains { grant.contains($0) } }
        }
        if !lacking.isEmpty {
            let list = lacking.map { $0[0] }.joined(separator: ", ")
            missing.append("The user may not read the binlog. Run there: GRANT \(list) ON *.* TO \(try account());")
        }
        return missing
    }

    func requirePrivileges(on table: SourceTable) throws(LeibrixError) {
        let refusals = [MySQLError.tableAccess, MySQLError.columnAccess]
        guard try ask("SELECT 1 FROM \(table.quotedName) LIMIT 0", unless: refusals) == nil else { return }
        let name = table.path.map { "`\($0.replacing("`", with: "``"))`" }.joined(separator: ".")
        throw LeibrixError(
            .permissionDenied, "the user may not read \(table.text)",
            hint: "Run there: GRANT SELECT ON \(name) TO \(try account());")
    }

    /// Throws where the server's settings would log rows of the table that cannot be read.
    func requireReadableRows(of table: SourceTable) throws(LeibrixError) {
        let hasJSON = table.columns.contains { MySQLType($0.declared).name == "json" }
        if hasJSON, try variable("binlog_row_value_options") == "PARTIAL_JSON" {
            throw LeibrixError(
                .incompatibleSchema, "the binlog has only parts of the JSON values of \(table.text)",
                hint: "Run there, and let the application connect again: SET PERSIST binlog_row_value_options = '';")
        }
        guard table.key.isEmpty, !table.columns.contains(where: { $0.name.lowercased() == "my_row_id" }),
            try ask("SELECT my_row_id FROM \(table.quotedName) LIMIT 0", unless: [MySQLError.noColumn]) != nil
        else { return }
        throw LeibrixError(
            .incompatibleSchema, "\(table.text) has a generated primary key, which the server hides",
            hint: "Run there: SET PERSIST show_gipk_in_create_table_and_information_schema = ON;")
    }

    /// As GRANT names it.
    private func account() throws(LeibrixError) -> String {
        let parts = try ask("SELECT current_user()").first?[0].parts(between: "@") ?? []
        return sqlString(parts.dropLast().joined(separator: "@")) + "@" + sqlString(parts.last ?? "%")
    }
}
