// How tables of MySQL, and of servers that speak its protocol, are marked, and what becomes of their types.
//
// The scanner reads most types as they are. It does not for these:
//   tinyint(1)                          BOOLEAN while all values are 0 and 1, else TINYINT
//   decimal of more than 38 digits      DOUBLE where that keeps every digit, else refused
//   timestamp                           in UTC: a session has the server's zone otherwise
//   dates without a month or a day      refused
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit

struct MySQLColumn {
    let name: String
    let type: String
    /// With its display width: tinyint(1).
    let fullType: String
    let precision: Int64

    var isFlag: Bool { fullType.hasPrefix("tinyint(1)") && !fullType.contains("unsigned") }
    var isWide: Bool { type == "decimal" && precision > 38 }
    /// The scanner gives a number or a text for it, but the server compares it otherwise: 5 is the year 2005 there.
    var hasOwnComparisons: Bool { ["year", "time", "json", "enum", "set", "uuid", "inet4", "inet6"].contains(type) }
}

extension ServerAdapter {
    /// A table is marked by the time of its last change, in whole seconds: while that is now, another change may still get the same.
    /// Views and some engines have none (InnoDB only until the first change), and MySQL 8 remembers it for a day unless information_schema_stats_expiry
    /// is 0: then nothing tells. By each table's place.
    ///
    /// An equal mark proves nothing. MariaDB records when a transaction began to write, and not when it committed.
    /// Neither server records a TRUNCATE, and both forget the time at a restart or when they close the table.
    func mysqlPolls(_ tables: [(schema: String, name: String)], _ connection: Connection) throws(LeibrixError) -> [Int64: SourcePoll] {
        // Only with both names as constants does the server open no other table.
        let queries = tables.enumerated().map { place, table in
            """
            SELECT concat_ws('/', t.TABLE_TYPE, t.UPDATE_TIME, t.CREATE_TIME) AS mark,
              t.TABLE_TYPE = 'VIEW' OR (t.UPDATE_TIME IS NULL AND (coalesce(t.ENGINE, '') <> 'InnoDB' OR t.CREATE_OPTIONS LIKE '%partitioned%')) AS is_blind,
              coalesce(t.UPDATE_TIME >= NOW() - INTERVAL 2 SECOND, 0) AS is_fresh, concat(NOW(6)) AS now, \(place) AS place,
              concat_ws('/', t.TABLE_TYPE, t.CREATE_TIME) AS created
            FROM information_schema.TABLES t WHERE t.TABLE_SCHEMA = \(sqlString(table.schema)) AND t.TABLE_NAME = \(sqlString(table.name))
            """
        }
        let expiry = try serverSettings(connection)["information_schema_stats_expiry"] ?? "0"
        var polls: [Int64: SourcePoll] = [:]
        for row in try remote(queries.joined(separator: " UNION ALL "), connection) {
            let isBlind = row[1].int64 == 1 || expiry != "0"
            let (base, isSettled) = (
                Self.mark(storage: row[5].text ?? "", changes: row[0].text ?? ""), row[2].int64 != 1
            )
            let mark = isSettled && !isBlind ? base : "\(base)/\(row[3].text ?? "")"
            polls[row[4].int64 ?? 0] = SourcePoll(mark: mark, location: base, isCertain: !isBlind, isSettled: isSettled)
        }
        return polls
    }

    /// From the catalog's options, or from its `uri`: `mysql://user:password@host:port/database?name=value`, or `name=value name=value`.
    func serverOption(_ names: [String]) -> String? {
        guard let uri = catalog["uri"] else { return catalog[names[0]] }
        var found: [String: String] = [:]
        var pairs = uri.split(separator: " ")
        if let scheme = uri.firstRange(of: "://") {
            let authority = uri[scheme.upperBound...].prefix { $0 != "/" && $0 != "?" }.split(separator: "@")
            let login = authority.dropLast().joined(separator: "@").split(separator: ":", maxSplits: 1)
            for (name, text) in zip(["user", "password"], login) {
                found[name] = PercentEncoding.lenientlyDecoded(String(text))
            }
            found["host"] = authority.last.map { String($0.hasPrefix("[") ? $0.dropFirst().prefix { $0 != "]" } : $0.prefix { $0 != ":" }) }
            found["database"] = PercentEncoding.lenientlyDecoded(
                String(uri[scheme.upperBound...].prefix { $0 != "?" }.drop { $0 != "/" }.dropFirst()))
            pairs = uri.drop { $0 != "?" }.dropFirst().split(separator: "&")
        }
        for pair in pairs.map({ $0.split(separator: "=", maxSplits: 1) }) where pair.count == 2 { found[pair[0].lowercased()] = String(pair[1]) }
        return names.firstNonNil { found[$0] }
    }

    /// The scanner's defaults make every tinyint(1) a BOOLEAN, and leave timestamps in the server's zone. StarRocks and
    /// Doris have no read-only transactions and none of MySQL's hints, and they prepare nothing but queries.
    var mysqlSettings: [String] {
        let isMySQL = catalog.type == .mysql
        let settings = ["enable_transactions", "sql_buffer_result", "query_timeout_enabled"].map {
            "\($0) = \(isMySQL)"
        }
        return (settings + ["tinyint1_as_boolean = false", "session_time_zone = '\(isMySQL ? "+00:00" : "")'"])
            .map { "SET GLOBAL mysql_\($0)" }
    }

    private func serverSettings(_ connection: Connection) throws(LeibrixError) -> [String: String] {
        guard catalog.type == .mysql else { return [:] }
        let names = ["tx_isolation", "transaction_isolation", "information_schema_stats_expiry"]
        let sql = "SHOW VARIABLES WHERE Variable_name IN (\(names.map(sqlString).joined(separator: ", ")))"
        let rows = try remote(sql, connection).compactMap { row in row[0].text.flatMap { name in row[1].text.map { (name, $0) } } }
        return Dictionary(rows, uniquingKeysWith: { first, _ in first })
    }

    func describeMySQL(
        _ table: inout SourceTable, _ schema: String, _ name: String, _ use: SourceUse, _ connection: Connection
    ) throws(LeibrixError) {
        // By the attachment: the count is of the snapshot that the load reads.
        if !use.delegates {
            table.rowsTotal = try connection.rows("SELECT count(*) FROM \(table.relation)").first?.first?.int64
        }
        let settings = try serverSettings(connection)
        let level = settings["transaction_isolation"] ?? settings["tx_isolation"] ?? "REPEATABLE-READ"
        if !["REPEATABLE-READ", "SERIALIZABLE"].contains(level) { table.looseIsolation = level }
        let columns = try mysqlColumns(schema, name, connection)
        let unfit = try misfits(columns, schema, name, connection)
        let served = Dictionary(use.columns.map { ($0.foldedName, $0.type) }, uniquingKeysWith: { first, _ in first })
        var expressions: [(column: String, sql: String)] = []
        for column in columns {
            let known = served[ColumnDefinition.folded(column.name)]
            if column.isWide, unfit.contains(column.name) {
                throw Self.unfit(
                    column.name, "has numbers that would lose digits", hint: "Load a view that casts it, to decimal(38, 6) for instance.")
            }
            if column.hasOwnComparisons {
                expressions.append((column.name, SQLText.withoutPushdown(sqlIdentifier(column.name))))
            }
            guard column.isFlag, known == nil || known == .boolean else { continue }
            guard unfit.contains(column.name) else {
                expressions.append((column.name, Self.flag(column.name)))
                continue
            }
            guard known == nil else {
                throw Self.unfit(
                    column.name, "was BOOLEAN and has other values than 0 and 1 by now", hint: "Create the dataset anew: the column is a TINYINT then.")
            }
        }
        defer {
            if use.delegates, catalog.type == .mysql {
                table.remote = mysqlRemote(schema, name, columns, table.columns)
            }
        }
        guard !expressions.isEmpty else { return }
        table.relation = Self.replacing(expressions, in: table.relation)
        table.columns = try SourceAdapters.columns(of: table.relation, connection)
    }

    /// Of StarRocks and Doris. MySQL itself has collations and zero dates: see ServerAdapter+Pushdown.
    func delegates(_ use: SourceUse) -> Bool { use.delegates && catalog.type == .starrocks }

    func remoteTable(_ schema: String, _ name: String, _ columns: [ColumnDefinition], _ connection: Connection) throws(LeibrixError) -> RemoteTable {
        let comparesBytes = try remote("SELECT CASE WHEN 'a' = 'A' OR 'a' = 'a ' THEN 0 ELSE 1 END AS c", connection).first?.first?.int64 == 1
        return RemoteTable(
            catalog, dialect: comparesBytes ? "starrocks" : "mysql", name: "\(spelled(schema)).\(spelled(name))", cells: columns.map { spelled($0.name) },
            columns: columns
        ) { sql, types, _ in
            // A sum may be declared with more than 38 digits, which the scanner would read as a float.
            let asked = types.enumerated().map { $1 == "HUGEINT" || $1.hasPrefix("DECIMAL") ? "concat(c\($0)) AS c\($0)" : "c\($0)" }
            return reading(asked, of: sql, as: types, by: "mysql_query")
        }
    }

    /// A value that came since the column was looked at ends the load: nothing but 0 and 1 has a truth.
    private static func flag(_ column: String) -> String {
        let name = sqlIdentifier(column)
        return "CASE WHEN \(name) IN (0, 1) OR \(name) IS NULL THEN \(name) = 1 ELSE error('column ' || \(sqlString(column)) || ' has the value ' || \(name)) END"
    }

    private func mysqlColumns(_ schema: String, _ name: String, _ connection: Connection) throws(LeibrixError) -> [MySQLColumn] {
        let sql = """
            SELECT COLUMN_NAME AS c, lower(DATA_TYPE) AS t, lower(COLUMN_TYPE) AS f, CAST(coalesce(NUMERIC_PRECISION, 0) AS SIGNED) AS p
            FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = \(sqlString(schema)) AND TABLE_NAME = \(sqlString(name))
            ORDER BY ORDINAL_POSITION
            """
        return try remote(sql, connection).compactMap { row in
            guard let name = row[0].text, let type = row[1].text, let full = row[2].text else { return nil }
            return MySQLColumn(name: name, type: type, fullType: full, precision: row[3].int64 ?? 0)
        }
    }

    /// Columns with values that are no flags, or that DOUBLE would change.
    private func misfits(
        _ columns: [MySQLColumn], _ schema: String, _ name: String, _ connection: Connection
    ) throws(LeibrixError) -> Set<String> {
        let asked = columns.filter { $0.isFlag || $0.isWide }
        guard !asked.isEmpty else { return [] }
        let tests = asked.enumerated().map { place, column in
            let name = spelled(column.name)
            let test = column.isFlag ? "\(name) NOT IN (0, 1)" : "CAST(\(name) + 0e0 AS DECIMAL(65, 30)) <> \(name)"
            return "max(CASE WHEN \(test) THEN 1 ELSE 0 END) AS c\(place)"
        }
        let row = try remote("SELECT \(tests.joined(separator: ", ")) FROM \(spelled(schema)).\(spelled(name))", connection).first ?? []
        return Set(zip(asked, row).filter { $0.1.int64 == 1 }.map(\.0.name))
    }

    /// Dates such as 2024-00-00 end a load with a message that has no place.
    func mysqlPlace(of error: LeibrixError, _ table: [String], _ connection: Connection) throws(LeibrixError) -> LeibrixError {
        // The transaction that failed takes no more statements.
        try? connection.execute("ROLLBACK")
        let (schema, name) = parts(table)
        for column in try mysqlColumns(schema, name, connection) where ["date", "datetime", "timestamp"].contains(column.type) {
            let place = spelled(column.name)
            let test = "\(place) <> 0 AND (MONTH(\(place)) = 0 OR DAYOFMONTH(\(place)) = 0)"
            let sql = "SELECT concat(\(place)) AS d FROM \(spelled(schema)).\(spelled(name)) WHERE \(test) LIMIT 1"
            guard let found = try remote(sql, connection).first?.first?.text else { continue }
            return Self.unfit(
                column.name, "of \(schema).\(name) has a date without a month or a day: \(found)",
                hint: "Correct the rows, or load a view that turns such dates into NULL.")
        }
        return error
    }
}
